using System;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Web;

/// <summary>Writes the answer of a page from a reply in RESP3, which has taken <paramref name="elapsedUs"/>.</summary>
internal delegate ReportAnswer ReplyFormat(ReadOnlySpan<byte> reply, long elapsedUs);

/// <summary>
/// One command of a viewer, in a session of its own on a link without a socket. So it is checked, waits and passes the commit point as
/// that of any client does.
/// </summary>
internal sealed class ViewerCall : ILinkCarrier
{
    private const int PatienceMs = 3_000;
    private const int MaxReplyBytes = 1024 * 1024;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Link _link;
    private readonly Session _session;
    private readonly ReplyFormat _format;
    private readonly long _beganNs;
    private CallState _state;
    private long _elapsedUs;

    public ViewerCall(NodeState node, ServingModule serving, Viewer viewer, Link origin, ReplyFormat format)
    {
        (_node, _serving, _format, IsLocal) = (node, serving, format, viewer.IsLocal);
        (_beganNs, Deadline) = (node.Host.Ticks(), node.Now.Monotonic + PatienceMs);
        _link = new Link(LinkKind.Client, node.Segments) { Carrier = this, Remote = origin.Remote, Local = origin.Local };
        _session = serving.Sessions.Add(_link);
        (_session.User, _session.Resp3) = (viewer.User, true);
    }

    private enum CallState
    {
        Waiting,
        Replied,

        /// <summary>The node has closed the session, or has taken the reply back.</summary>
        Lost,
        Ended,
    }

    public bool IsLocal { get; }

    /// <summary>When <see cref="End"/> is due. A carrier is notified in the middle of other work, and must not end then.</summary>
    public MonotonicMs Deadline { get; private set; }

    public void Run(params ReadOnlySpan<byte[]> arguments)
    {
        var encoder = new CommandEncoder();
        encoder.Begin(arguments.Length);
        foreach (byte[] argument in arguments) encoder.Add(argument);
        _session.Receive(encoder.Bytes);
    }

    /// <summary>Ends the session, which cancels a command that still runs.</summary>
    public ReportAnswer End()
    {
        Invariant.That(_state != CallState.Ended);
        ReportAnswer answer = _state switch
        {
            CallState.Waiting => ReportAnswer.Failure($"UNAVAILABLE There is no reply after {PatienceMs / 1000} seconds. "
                + "A shard may be down, or the index is being built."),
            CallState.Lost => ReportAnswer.Failure("UNAVAILABLE The node has dropped the reply."),
            _ when _link.Output.Length > MaxReplyBytes => ReportAnswer.Failure("ERR The reply is too long for the dashboard."),
            _ => _format(_link.Output.ToArray(), _elapsedUs),
        };
        _state = CallState.Ended;
        _serving.Sessions.Remove(_session);
        _link.Output.Close();
        return answer;
    }

    void ILinkCarrier.Released()
    {
        if (!_link.Output.IsEmpty && _link.Output.Sendable == _link.Output.Length) Settle(CallState.Replied);
    }

    void ILinkCarrier.Withdrawn(long from) => Settle(CallState.Lost);

    void ILinkCarrier.Closed(CloseMode mode) => Settle(CallState.Lost);

    private void Settle(CallState outcome)
    {
        if (_state != CallState.Waiting) return;
        (_state, Deadline, _elapsedUs) = (outcome, _node.Now.Monotonic, (_node.Host.Ticks() - _beganNs) / 1000);
    }
}
