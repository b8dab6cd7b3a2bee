using System;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Web;

/// <summary>
/// A connection to the client port of another node, for one question of the page at a time:
///
///     AUTH ─▶ +OK ─▶ CLUSTER REPORT … ─▶ the answer ─▶ idle, until the next question or its deadline
///
/// The question leaves only after the login has succeeded. Until then the connection may have other rights: those of the last viewer, of
/// the default user, or of the user that the certificate of this node names.
/// </summary>
internal sealed class PeerCall : ILinkOwner
{
    private const int MaxBytes = 2 * 1024 * 1024;
    private const int PatienceMs = 3_000;
    private const int IdleMs = 2_000, AwaitsRetryMs = 30_000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Link _link;
    private readonly InputBuffer _input = new();
    private PeerQuestion? _question;
    private bool _isOpen, _isLoggingIn;

    public PeerCall(NodeState node, ServingModule serving, Endpoint at)
    {
        (_node, _serving, At) = (node, serving, at);
        _link = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = at,
            Local = node.Source,
            UsesTls = node.Options.TlsCluster,
            ConnectTimeoutMs = PatienceMs,
            Owner = this,
        };
        node.Host.Connect(_link);
    }

    public Endpoint At { get; }

    /// <summary>When the connection is closed, if nothing happens until then.</summary>
    public MonotonicMs Deadline { get; private set; }

    public bool IsClosed { get; private set; }

    public bool IsIdle => _question is null && !IsClosed;

    public void Ask(PeerQuestion question)
    {
        (_question, Deadline) = (question, _node.Now.Monotonic + PatienceMs);
        if (_isOpen) Begin();
    }

    /// <summary>Closes the connection. A question that is open gets this error.</summary>
    public void Fail(string error)
    {
        if (!IsClosed) _link.Close(_node.Host, CloseMode.Now);
        End(error);
    }

    /// <summary>The deadline has come. A slow TLS handshake goes on, so that the viewer's next attempt finds a connection.</summary>
    public void TimeOut()
    {
        const string Error = "UNAVAILABLE The node does not answer.";
        if (_link.IsInHandshake) Answer(ReportAnswer.Failure(Error));
        else Fail(Error);
    }

    void ILinkOwner.Opened(Link link)
    {
        _isOpen = true;
        if (_question is not null) Begin();
        else Deadline = _node.Now.Monotonic + AwaitsRetryMs;
    }

    void ILinkOwner.Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (IsClosed) return;
        _input.Append(bytes);
        PeerReply reply = PeerReply.Read(_input.Waiting, MaxBytes);
        if (reply.Kind == PeerReplyKind.Incomplete && _input.Length <= MaxBytes) return;
        bool isExpected = _question is not null && reply.Length == _input.Length;
        _input.Clear();
        if (reply.Kind == PeerReplyKind.Error) Fail(reply.Text);
        else if (!isExpected || reply.Kind != (_isLoggingIn ? PeerReplyKind.Status : PeerReplyKind.Text))
            Fail("UNAVAILABLE The reply of the node cannot be read.");
        else if (_isLoggingIn) SendCommand();
        else Answer(new ReportAnswer(reply.Text));
    }

    void ILinkOwner.Drained(Link link)
    {
    }

    void ILinkOwner.Closed(Link link, LinkFault fault) => End("UNAVAILABLE There is no connection to the client port of the node.");

    private void Begin()
    {
        _isLoggingIn = _question!.Login is not null;
        if (_question.Login is { } login) PeerCommand.Send(_serving, _link, login);
        else SendCommand();
    }

    private void SendCommand()
    {
        _isLoggingIn = false;
        PeerCommand.Send(_serving, _link, _question!.Command);
    }

    private void End(string error)
    {
        IsClosed = true;
        _input.Release();
        Answer(ReportAnswer.Failure(error));
    }

    private void Answer(ReportAnswer answer)
    {
        PeerQuestion? question = _question;
        (_question, Deadline) = (null, _node.Now.Monotonic + IdleMs);
        question?.Done(answer);
    }
}

/// <summary>A command for another node, the AUTH that precedes it, and who gets the answer.</summary>
internal sealed record PeerQuestion(string[]? Login, string[] Command, Action<ReportAnswer> Done);
