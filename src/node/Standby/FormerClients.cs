// After a switch, no client may stay on the old side. Load balancers and the DNS learn of it later than the node, and send clients back
// for a while. So for five minutes all of them are disconnected at growing intervals, and one that tries to write at once.
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Standby;

/// <summary>Disconnects the clients that have come for the side that accepts writes, so that they look for it again.</summary>
internal sealed class FormerClients(NodeState node, ServingModule serving)
{
    /// <summary>The notice to each node that its cluster is about to be sealed.</summary>
    public const string Topic = "standby.dismiss";

    /// <summary>The notice before that one. A node responds when the jobs that it has handed out have arrived.</summary>
    public const string PrepareTopic = "standby.prepare";

    // The time for the replies to calls that are under way, and for the seal that follows a notice.
    private const int GraceMs = 1_000, PollMs = 5;

    private static readonly int[] RoundsAtMs = [0, 2_000, 4_000, 10_000, 60_000, 300_000];

    private readonly Dictionary<Session, MonotonicMs> _leaving = [];
    private readonly HashSet<Session> _tools = [];
    private Stage _stage;
    private MonotonicMs _beganAt, _pollAt;
    private int _round;

    private enum Stage
    {
        Off,
        Notified,
        Sealed,
    }

    public MonotonicMs NextWake => _leaving.Count > 0 || _stage == Stage.Notified ? _pollAt
        : _stage == Stage.Sealed ? _beganAt + RoundsAtMs[_round] : new MonotonicMs(long.MaxValue);

    public void Begin()
    {
        if (_stage != Stage.Off && node.Now.Monotonic - _beganAt < GraceMs && _round == 1) return;
        (_stage, _beganAt, _round, serving.Refusals.BeforeWrite) = (Stage.Notified, node.Now.Monotonic, 0, BeforeWrite);
    }

    /// <summary>A session has sent CLUSTER STANDBY.</summary>
    public void Spare(Session tool)
    {
        if (_tools.Add(tool)) _tools.RemoveWhere(static session => session.IsClosing);
    }

    public void Tick()
    {
        if (_stage != Stage.Off) FollowRole();
        if (_stage != Stage.Off && node.Now.Monotonic >= _beganAt + RoundsAtMs[_round])
        {
            foreach (Session session in serving.Sessions.ToArray())
                if (SeeksWrites(session) && !IsOperator(session)) Dismiss(session);
            if (++_round == RoundsAtMs.Length) End();
        }

        _pollAt = node.Now.Monotonic + PollMs;
        foreach ((Session session, MonotonicMs until) in _leaving)
        {
            if (MayGetReply(session) && node.Now.Monotonic < until) continue;
            _leaving.Remove(session);
            serving.Sessions.Close(session, CloseMode.AfterFlush);
        }
    }

    // Standbys and readers of the stream of changes are among these. A new session may be a tool that has yet to send its order.
    private bool IsOperator(Session session) => session.LastCommand is not { } last || (last.Flags & Flags.Admin) != 0
        || _tools.Contains(session) || (_round > 0 && node.Now.Monotonic - session.CreatedAt < GraceMs)
        || serving.Sessions.MayBeMachineTool(session);

    // On the port, a blocking call counts as under way at first.
    private static bool MayGetReply(Session session) => session.IsAnswering && (session.LastCommand?.Flags & Flags.Blocking) is 0 or null;

    // A cluster client knows only the nodes of this side. The sentinels of a single shard name the ordinary port.
    private bool SeeksWrites(Session session) => session is { IsClient: true, IsForwarded: false, Link.Listener: { } listener }
        && (listener.LeadsToPrimary || (!node.Options.IsSharded && !session.SeesCluster));

    private void FollowRole()
    {
        if (node.ClusterRefusesWrites) _stage = Stage.Sealed;
        else if (_stage == Stage.Sealed || node.Now.Monotonic - _beganAt >= GraceMs) End();
    }

    private void End() => (_stage, serving.Refusals.BeforeWrite) = (Stage.Off, null);

    // Workers of job queues exit at READONLY, and connect again after a closed connection.
    private void BeforeWrite(Session session)
    {
        FollowRole();
        if (_stage == Stage.Off || !SeeksWrites(session)) return;
        if (serving.Commit.ClosesSilently(session.Link)) serving.Sessions.Close(session, CloseMode.AfterFlush);
        else Dismiss(session);
    }

    private void Dismiss(Session session) => _leaving.TryAdd(session, node.Now.Monotonic + GraceMs);
}
