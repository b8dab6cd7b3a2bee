using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>
/// Lets other nodes in when clients have used up <c>maxclients</c>; otherwise one full node would stop the clients of all. A connection
/// beyond the limit gets its error when its first bytes show that it is no node, or when it has not become one for calls in time.
/// </summary>
internal sealed class ReservedConnections(NodeState node, ServingModule serving, CallsModule calls) : ILinkOwner
{
    private const int MaxWaiting = 16, GreetingTimeoutMs = 500;

    private readonly List<(Link Link, MonotonicMs Until)> _waiting = [];

    /// <summary>Takes a connection for which there is no room; false if it is to be refused at once.</summary>
    public bool TryTake(Link link)
    {
        if (_waiting.Count == MaxWaiting || link.Listener is not { LeadsToPrimary: false, IsUnix: false }) return false;
        if (!calls.IsStarted || !calls.Nodes.Any(static peer => peer is { IsMyself: false, CallToken: not null })) return false;
        link.Owner = this;
        _waiting.Add((link, node.Now.Monotonic + GreetingTimeoutMs));
        return true;
    }

    public void Tick()
    {
        while (_waiting is [var first, ..] && first.Until <= node.Now.Monotonic) End(first.Link);
    }

    public void Opened(Link link) => Invariant.Unreachable("the link was accepted");

    // A node sends its greeting in one piece.
    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (bytes is [(byte)'*', _, ..] && bytes[2..].StartsWith("\r\n$7\r\nCLUSTER\r\n$5\r\nCALLS\r\n"u8))
        {
            serving.Sessions.Admit(link);
            link.Owner!.Received(link, bytes);
        }

        End(link);
    }

    public void Drained(Link link)
    {
    }

    public void Closed(Link link, LinkFault fault) => _waiting.RemoveAll(entry => entry.Link == link);

    private void End(Link link)
    {
        _waiting.RemoveAll(entry => entry.Link == link);
        if (link.Owner == this) serving.Sessions.Reject(link);
        else if (link.Owner is Session session) serving.Sessions.Close(session, CloseMode.AfterFlush);
    }
}
