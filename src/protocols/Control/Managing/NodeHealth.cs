// What one manager has seen of the nodes, by its own clock:
//
//   Healthy ─ silent, cannot store, or does not catch up ─▶ Failing ─ for the delay ─▶ Lost
//   Failing ─ well again ─▶ Returned ─ for a minute, or the delay if that is less ─▶ Healthy
//   Lost    ─ well again ─▶ Returned ─ for the delay ─▶ Healthy
//
// A restart counts as a short failure. A machine that is joining does not wait that minute.
// With a takeover of a single shard, the operator gives up the nodes that are silent, so they count as no copy of it, like spares.
//
// The delay runs from the first failure since the node was last in sync. So a node in a crash loop becomes Lost, although it answers while
// it loads. Only its first return counts before it is in sync again.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

internal enum Condition
{
    Healthy,

    /// <summary>It still counts as a copy.</summary>
    Failing,
    Lost,

    /// <summary>It counts as a copy, but gets nothing new, and no other copy is dropped in its favour.</summary>
    Returned,
}

internal sealed class NodeHealth(IEnumerable<string> lostIds)
{
    private const int ShortProbationMs = 60_000, StallMs = 60_000;

    private Dictionary<string, History> _nodes =
        lostIds.Distinct().ToDictionary(static id => id, static _ => new History { Condition = Condition.Lost });

    public Condition this[string id] => _nodes.GetValueOrDefault(id)?.Condition ?? Condition.Healthy;

    public IEnumerable<string> With(Condition condition) => _nodes.Keys.Where(id => this[id] == condition).Order(StringComparer.Ordinal);

    /// <summary>See <see cref="ManagerStatus.LostIds"/>.</summary>
    public IEnumerable<string> LostIds => _nodes.Keys.Where(id => _nodes[id].WasLost).Order(StringComparer.Ordinal);

    /// <summary>
    /// The nodes that are not lost, and may have a copy of this primary's shard. Gossip does not show the shard of a replaced primary, so a
    /// node that this manager has never observed counts for all shards.
    /// </summary>
    public int PossibleCopies(ObservedNode primary) =>
        _nodes.Values.Count(node => node.Condition != Condition.Lost && (node.Shard is null || node.Shard == ShardOf(primary)));

    public static bool IsCatchingUp(ObservedNode node, ObservedCluster cluster) =>
        cluster.Find(node.Self.MasterId) is { Durability.State: "primary" } && node.Durability?.State != "in-sync";

    public void Observe(ManagedObservation observation, long nowMs)
    {
        ObservedCluster cluster = observation.Cluster;
        long delayMs = observation.Goal.DelayMs;
        _nodes = cluster.Nodes.Select(static node => node.Id).Concat(observation.Silent.Select(static view => view.Id))
            .ToDictionary(static id => id, id => _nodes.GetValueOrDefault(id) ?? new History());
        long takeoverTime = RecentTakeoverTime(cluster, delayMs);
        foreach (NodeView view in observation.Silent)
        {
            // A node that only refuses the manager is a copy like any other.
            ObservedNode? peer = cluster.Nodes.FirstOrDefault(node => node.Durability?.InSync.Contains(view.Id) == true
                && node.Hears(view.Id));
            if (peer is not null) _nodes[view.Id].Shard = ShardOf(peer);
            else if (_nodes[view.Id].SeenAfterTakeover < takeoverTime) _nodes[view.Id].Shard = view.Id;
            bool isAlive = peer is not null || cluster.IsReportedBusy(view.Id);
            _nodes[view.Id].Fail(nowMs, observation.IsGone(view) ? 0 : isAlive ? long.MaxValue : delayMs);
        }

        foreach (ObservedNode node in cluster.Nodes)
        {
            History history = _nodes[node.Id];
            history.SeenAfterTakeover = Math.Max(history.SeenAfterTakeover, takeoverTime);
            history.Shard = ShardOf(node.IsMember ? node : cluster.Find(node.Self.MasterId) ?? node);
            bool isCutOff = 2 * cluster.Nodes.Count(other => other.ViewOf(node.Id) is { } view && (view.IsGone || view.Has("fail?")))
                > cluster.Nodes.Count;
            history.Follow(node, IsCatchingUp(node, cluster), nowMs, delayMs);
            long probationMs = observation.Goal.MachineOf(node) is { State: MachineState.Joining } ? 0 : ShortProbationMs;
            if (node.Storage.CannotStore || isCutOff || nowMs - history.ProgressMs > StallMs) history.Fail(nowMs, delayMs);
            else history.Recover(nowMs, delayMs, probationMs, IsBehind(node, cluster));
        }
    }

    // In Unix seconds, or 0. An older takeover says nothing about a node that a new manager finds silent.
    private static long RecentTakeoverTime(ObservedCluster cluster, long delayMs)
    {
        ObservedNode? primary = cluster.Nodes.FirstOrDefault(static node => node is { IsSingleShard: true, Durability.State: "primary" });
        if (primary is null) return 0;
        long time = primary.Durability!.Term.TakeoverTime;
        long? ageMs = (primary.Info.Number("server_time_usec") / 1000) - (time * 1000);
        return ageMs < delayMs ? time : 0;
    }

    // A replaced primary starts without knowing its successor.
    private static bool IsBehind(ObservedNode node, ObservedCluster cluster) => node.IsLoading || IsCatchingUp(node, cluster)
        || (node is { IsMember: true, Durability.State: not ("primary" or "in-sync") }
            && cluster.Nodes.Any(other => other.Durability?.State == "primary" && ShardOf(other) == ShardOf(node)));

    private static string ShardOf(ObservedNode node) => node.IsMember ? node.Durability!.Shard : node.Id;

    private sealed class History
    {
        private long _returnedMs, _probationMs, _mostBytes = -1;
        private string? _runId;

        // Both since it was last in sync.
        private long? _firstFailureMs;
        private int _returnCount;

        public Condition Condition { get; set; }

        public bool WasLost => Condition == Condition.Lost || _probationMs == long.MaxValue;

        public string? Shard { get; set; }

        /// <summary>The time of the last takeover after which it has responded.</summary>
        public long SeenAfterTakeover { get; set; }

        /// <summary>When it was last in sync, or had more data than ever on the way there.</summary>
        public long ProgressMs { get; private set; }

        public void Follow(ObservedNode node, bool isCatchingUp, long nowMs, long delayMs)
        {
            if (_runId is not null && _runId != node.Info["run_id"])
            {
                Fail(nowMs, _returnCount > 0 ? delayMs : long.MaxValue);
                _mostBytes = -1;
            }

            _runId = node.Info["run_id"];
            long bytes = node.ReplicationOffset + (node.Info.Number("master_sync_read_bytes") ?? 0)
                + (node.Info.Number("loading_loaded_bytes") ?? 0);
            if (!isCatchingUp || node.IsLoading || bytes > _mostBytes) (ProgressMs, _mostBytes) = (nowMs, isCatchingUp ? bytes : -1);
        }

        public void Fail(long nowMs, long delayMs)
        {
            if (Condition is Condition.Healthy or Condition.Returned) Condition = Condition.Failing;
            _firstFailureMs ??= nowMs;
            if (nowMs - _firstFailureMs >= delayMs) Condition = Condition.Lost;
        }

        public void Recover(long nowMs, long delayMs, long shortProbationMs, bool isBehind)
        {
            if (Condition == Condition.Lost && isBehind && _returnCount > 0) return;
            if (Condition is Condition.Failing or Condition.Lost)
            {
                _probationMs = Condition == Condition.Lost ? long.MaxValue : Math.Max(_probationMs, shortProbationMs);
                (Condition, _returnedMs) = (Condition.Returned, nowMs);
                _returnCount++;
            }

            if (!isBehind) (_firstFailureMs, _returnCount) = (null, 0);
            if (nowMs - _returnedMs >= Math.Min(_probationMs, delayMs)) (Condition, _probationMs) = (Condition.Healthy, 0);
        }
    }
}
