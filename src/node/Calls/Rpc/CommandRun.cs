using System;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>
/// Runs commands for an RPC, in a session of their own with the client's user, database and protocol. They are checked and wait as
/// any client's do. Their replies go to the handler and have not passed the commit point: its response does that.
/// </summary>
public sealed class CommandRun(NodeState node, ServingModule serving, IncomingRpc call, Action<byte[]> done) : ILinkCarrier
{
    private Session? _session;
    private string? _refusal;
    private FrameFlags _refusalFlags;

    /// <inheritdoc/>
    public bool IsLocal { get; init; }

    /// <inheritdoc/>
    public long? CallerId => call.ClientId;

    /// <inheritdoc/>
    public bool HasCallerHere => call.From.IsMyself;

    /// <summary>Runs encoded commands. Nothing else runs between the last of them and the delivery of the replies.</summary>
    public void Begin(ReadOnlySpan<byte> commands)
    {
        Session session = _session =
            serving.Sessions.Add(new Link(LinkKind.Client, node.Segments) { Carrier = this, Remote = call.ClientAddress });
        (session.User, session.Db, session.Resp3) = (call.User, node.Databases[call.Database], call.Resp3);
        session.Name = call.NameOfClient;
        session.Flags |= SessionFlags.SkipsCommit;
        call.Cancelled = End;
        session.Receive(commands);
        EndIfDone();
    }

    void ILinkCarrier.Released()
    {
    }

    void ILinkCarrier.Withdrawn(long from)
    {
    }

    void ILinkCarrier.Closed(CloseMode mode) => call.Yield(_ => EndIfDone());

    void ILinkCarrier.Continued() => EndIfDone();

    void ILinkCarrier.TimedOutAtLock(string error) => (_refusal, _refusalFlags) = (error, FrameFlags.LockTimeout);

    void ILinkCarrier.Refused(string error)
    {
        if (RefusalDecoder.KindOf(error) is RefusalKind.Temporary or RefusalKind.ReadOnly) _refusal = error;
    }

    private void EndIfDone()
    {
        if (_session is not { Link.Output: var output } session || !(session.IsIdle || session.IsClosing)) return;
        byte[] replies = output.IsCut || output.Length > Frame.MaxMessageBytes ? [] : output.ToArray();
        End();
        if (_refusal is not null) call.Refuse(_refusal, _refusalFlags);
        else if (replies.Length > 0) done(replies);
        else call.Fail("ERR A node has dropped its reply: that was too long, or the user has been deleted");
    }

    private void End()
    {
        if (_session is not { } session) return;
        _session = null;
        serving.Sessions.Remove(session);
        session.Link!.Output.Close();
    }
}
