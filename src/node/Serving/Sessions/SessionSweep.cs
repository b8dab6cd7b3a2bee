using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>
/// The periodic check of sessions: ends those that have been idle, or over their soft output limit, for too long, takes the buffers of
/// quiet ones, and counts what they have sent. Clients that have not authenticated share a fixed amount of memory for unfinished requests.
///
/// A pass over all sessions takes one period of <c>hz</c>. Among many sessions, one without traffic for two seconds rests: passes skip it
/// for a second or two, and never beyond its <c>timeout</c>. The time is in the list, so that skipping does not touch the session.
/// </summary>
internal sealed class SessionSweep(NodeState node, ServingModule serving)
{
    private const long StrangersInputBytes = 32 * 1024 * 1024;
    private const int QuietMs = 2_000;
    private const int FewestToRest = 200;
    private const int RestMs = 1_000;

    // A prime, which spreads the ends of the rests of consecutive sessions.
    private const int RestStepMs = 389;

    private readonly List<(Session Session, MonotonicMs RestsUntil)> _all = [];
    private int _next;
    private Totals _pass;

    /// <summary>What the last whole pass has found.</summary>
    public Totals LastPass { get; private set; }

    public void Add(Session session)
    {
        session.SweepIndex = _all.Count;
        _all.Add((session, default));
    }

    public void Remove(Session session)
    {
        // The last one takes its place. It misses this pass if that place has had its turn.
        (Session Session, MonotonicMs RestsUntil) last = _all[session.SweepIndex] = _all[^1];
        last.Session.SweepIndex = session.SweepIndex;
        _all.RemoveAt(_all.Count - 1);
    }

    /// <summary>Checks the next of <paramref name="parts"/> equal parts of a pass.</summary>
    public void Slice(int parts)
    {
        for (int left = (_all.Count + parts - 1) / parts; left > 0 && _next < _all.Count; left--)
        {
            (Session session, MonotonicMs restsUntil) = _all[_next];
            if (restsUntil <= node.Now.Monotonic) Check(session);
            if (_next < _all.Count && ReferenceEquals(_all[_next].Session, session)) _next++;
        }

        if (_next >= _all.Count) (LastPass, _pass, _next) = (_pass, default, 0);
    }

    private void Check(Session session)
    {
        Link link = session.Link!;
        bool isQuiet = node.Now.Monotonic - session.LastActive > QuietMs, isStranger = (session.Flags & SessionFlags.Unauthenticated) != 0;
        bool hasSent = session.CountOutput();
        _pass.LongestInputBytes = Math.Max(_pass.LongestInputBytes, session.PendingCapacity);
        _pass.LongestOutputBytes = Math.Max(_pass.LongestOutputBytes, link.Output.Length);
        serving.Sessions.CheckOutput(session);
        if (isQuiet) session.ReleaseInput();
        if (isStranger) _pass.StrangersBytes += session.PendingBytes;
        if (isStranger && _pass.StrangersBytes > StrangersInputBytes && !session.IsClosing) serving.Sessions.QueryBufferExceeded(session);
        if (session.IsClosing) return;

        // A call may have begun to wait for other clients since reading was stopped.
        Backpressure.Apply(session);

        MonotonicMs idleEnd = IdleEndOf(session);
        if (node.Now.Monotonic >= idleEnd)
        {
            node.Host.Log(LogLevel.Verbose, "Closing idle client");
            serving.Sessions.Close(session, CloseMode.Now);
        }
        else if (isQuiet && !isStranger && !hasSent && link.Output.IsEmpty && session.PendingBytes == 0 && _all.Count > FewestToRest)
        {
            MonotonicMs restEnd = node.Now.Monotonic + (RestMs + session.Id * RestStepMs % RestMs);
            CollectionsMarshal.AsSpan(_all)[session.SweepIndex].RestsUntil = restEnd < idleEnd ? restEnd : idleEnd;
        }
        else
        {
            _pass.Active++;
        }
    }

    private MonotonicMs IdleEndOf(Session session)
    {
        const SessionFlags Patient =
            SessionFlags.Replica | SessionFlags.Primary | SessionFlags.Blocked | SessionFlags.Monitor | SessionFlags.PubSub;
        long idleMs = node.Options.ClientTimeoutSeconds * 1000L;
        bool isPatient = (session.Flags & Patient) != 0 || session.IsForwarded || session.Port is { IsAnswering: true }
            || session.Link!.IsKeptWaiting;
        if (idleMs == 0 || isPatient) return new MonotonicMs(long.MaxValue);
        // A client that has waited long for a reply cannot send its next request before that.
        return new MonotonicMs(Math.Max(session.LastActive.Value, session.Link!.Commit.ReleasedAtUs / 1000) + idleMs + 1);
    }

    /// <summary>Of one pass: the sessions that do not rest, their longest buffers, and the unfinished requests of strangers.</summary>
    internal record struct Totals(int Active, long LongestInputBytes, long LongestOutputBytes, long StrangersBytes);
}
