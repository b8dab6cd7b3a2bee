using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>
/// Lets the cluster itself in when clients have used up <c>maxclients</c>: other nodes with their calls, and the replicas and tools that
/// log in as <see cref="SessionTable.ManagementUser"/>. Otherwise one full node would stop the clients of all, and nobody could end that.
/// Any other connection beyond the limit gets its error with its first request, or after a moment.
/// </summary>
internal sealed class ReservedConnections(NodeState node, ServingModule serving, CallsModule calls) : ILinkOwner
{
    private const int MaxWaiting = 32, MaxAdmitted = 64, GreetingTimeoutMs = 500, MaxRequestBytes = 1024;

    private readonly List<(Link Link, MonotonicMs Until, byte[] Input)> _waiting = [];
    private readonly List<Session> _admitted = [];

    /// <summary>Takes a connection for which there is no room; false if it is to be refused at once.</summary>
    public bool TryTake(Link link)
    {
        if (serving.Sessions.ManagementUser is null && !MayBeNode(link)) return false;
        if (_waiting.Count == MaxWaiting) Refuse(_waiting[0].Link);
        link.Owner = this;
        _waiting.Add((link, node.Now.Monotonic + GreetingTimeoutMs, []));
        return true;
    }

    public void Tick()
    {
        while (_waiting is [var first, ..] && first.Until <= node.Now.Monotonic) Refuse(first.Link);
        _admitted.RemoveAll(static session => session.IsClosing);
    }

    public void Opened(Link link) => Invariant.Unreachable("the link was accepted");

    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        int index = _waiting.FindIndex(entry => entry.Link == link);
        byte[] input = [.. _waiting[index].Input, .. bytes];
        bool isPartial = input.Length < MaxRequestBytes && IsPartialRequest(input);
        _waiting[index] = _waiting[index] with { Input = isPartial ? input : [] };
        if (!isPartial) Decide(link, input);
    }

    public void Drained(Link link)
    {
    }

    public void Closed(Link link, LinkFault fault) => EndWait(link);

    // An array has one line, and each of its arguments two.
    private static bool IsPartialRequest(ReadOnlySpan<byte> input) => input is [(byte)'*']
        || (input is [(byte)'*', >= (byte)'1' and <= (byte)'9' and var digit, ..] && input.Count((byte)'\n') <= 2 * (digit - '0'));

    private void Decide(Link link, ReadOnlySpan<byte> bytes)
    {
        if (IsGreeting(link, bytes) || (IsManagementLogin(bytes) && _admitted.Count < MaxAdmitted))
        {
            Try(link, bytes);
        }
        else if (IsPingOfReplica(link, bytes))
        {
            link.Output.Write("-NOAUTH Authentication required.\r\n"u8);
            serving.Commit.SendReply(link);
        }
        else
        {
            Refuse(link);
        }
    }

    private bool MayBeNode(Link link) => link.Listener is { LeadsToPrimary: false, IsUnix: false }
        && calls.IsStarted && calls.Nodes.Any(static peer => peer is { IsMyself: false, CallToken: not null });

    private bool IsGreeting(Link link, ReadOnlySpan<byte> bytes) =>
        bytes is [(byte)'*', _, ..] && bytes[2..].StartsWith("\r\n$7\r\nCLUSTER\r\n$5\r\nCALLS\r\n"u8) && MayBeNode(link);

    private bool IsManagementLogin(ReadOnlySpan<byte> bytes) => serving.Sessions.ManagementLogin() is { } login && bytes.StartsWith(login);

    // A replica logs in only after the reply.
    private bool IsPingOfReplica(Link link, ReadOnlySpan<byte> bytes) => bytes.SequenceEqual("*1\r\n$4\r\nPING\r\n"u8)
        && serving.Sessions.ManagementUser is not null && calls.Access.RequiresLogin && MayBeNode(link);

    // A greeting that is accepted takes the link from its session.
    private void Try(Link link, ReadOnlySpan<byte> request)
    {
        EndWait(link);
        serving.Sessions.Admit(link);
        link.Owner!.Received(link, request);
        if (link.Owner is not Session session) return;
        if (serving.Sessions.IsManagement(session)) _admitted.Add(session);
        else serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    private void Refuse(Link link)
    {
        EndWait(link);
        serving.Sessions.Reject(link);
    }

    private void EndWait(Link link) => _waiting.RemoveAll(entry => entry.Link == link);
}
