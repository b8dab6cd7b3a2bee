// A client can send faster than its requests run if they wait for other nodes, a lock or a pause. The node then stops reading, and TCP
// slows the client down. There are two exceptions:
//
// - A client that waits for other clients is read on, since its end must be noticed before it takes an element.
// - A client may send everything before it reads, so requests and replies must never both be held back. Its waiting requests may be as long
//   as its unread replies, and other nodes hold replies back only while it is read. So it takes about twice the shorter of the two.
using System;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Decides whether a client whose requests wait is read.</summary>
public static class Backpressure
{
    /// <summary>The length of waiting requests beyond which a client uses the <see cref="ReadAheadBudget"/>.</summary>
    internal const int MaxWaitingBytes = 256 * 1024;

    /// <summary>Stops or resumes reading, as the session's buffers require now.</summary>
    public static void Apply(Session session)
    {
        if (session.Link is not { } link) return;
        // A request that waits for a pause does not count, whatever its length: it must not run if its client leaves.
        bool isHeld = session.HeldBytes > 0 && !session.IsAnswering;
        int waitingBytes = session.PendingBytes - (isHeld ? session.HeldBytes : 0);
        int excessBytes = WaitsForNode(session) ? (int)Math.Max(0, waitingBytes - Math.Max(MaxWaitingBytes, link.Output.Length)) : 0;
        ReadAheadBudget budget = session.Serving.Sessions.ReadAhead;
        bool growsInPause = excessBytes > 0 && isHeld && !session.IsForwarded
            && (session.Serving.Pause.Scope != PauseScope.None || session.Serving.ApplicationPause.IsHolding(session));
        budget.Set(session, excessBytes, growsInPause);
        bool stops = growsInPause ? budget.IsSpentInPause(session)
            : excessBytes > 0 && budget.IsSpent(session.Serving.State.Options.MaxMemoryBytes);
        if (stops == link.IsStoppedFor(ReadingStop.WaitingRequests)) return;
        link.SetReading(session.Serving.State.Host, ReadingStop.WaitingRequests, reading: !stops);
        if (stops) session.Serving.Sessions.ReportInputStopped(session);
    }

    private static bool WaitsForNode(Session session) => session is { IsClient: true, IsClosing: false }
        && (session.Flags & SessionFlags.Blocked) != 0 && (session.WaitsFor is null || session.IsAnswering);
}
