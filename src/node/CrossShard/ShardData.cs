using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire.Bus;

namespace Hexad.CrossShard;

/// <summary>This node's role, slots and keys, as the rules see them.</summary>
internal sealed class ShardData(
    NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, CallsModule calls, PartChecks checks,
    PartRunner runner) : IShardData
{
    // A move or a pause asks again well within this time, unless it has stopped waiting.
    private const int LeavingMs = 300;

    private readonly List<(SlotSet Slots, MonotonicMs Until)> _leaving = [];
    private MonotonicMs? _drainsUntil;

    public StepTime Now => node.Now;

    /// <summary>Whether this node is the primary of its shard, also if the cluster is down.</summary>
    public bool IsLeading => cluster.IsStarted && (node.Conditions & (uint)NodeConditions.Replica) == 0 && !node.IsLoading
        && serving.Commit.Gate.MayServe && (node.IsDurableMember || !cluster.Machine.IsComingBack);

    public bool CanWrite => IsLeading && serving.MayWriteDespite(WriteObstacles.All);

    /// <summary>The backups that keep this node from storing new records, by the id of their session, with the end of each hold.</summary>
    public Dictionary<long, MonotonicMs> BackupHolds { get; } = [];

    public bool IsHeldForBackup
    {
        get
        {
            foreach (MonotonicMs until in BackupHolds.Values)
                if (until > Now.Monotonic) return true;
            return false;
        }
    }

    public long Stamp => serving.ChangeLog?.ReadStamp() ?? 0;

    public bool Serves(int slot) => calls.Serves(slot);

    public bool IsLeaving(int slot)
    {
        for (int i = _leaving.Count - 1; i >= 0; i--)
        {
            if (_leaving[i].Until <= Now.Monotonic) _leaving.RemoveAt(i);
            else if (_leaving[i].Slots.Has(slot)) return true;
        }

        return (node.Conditions & (uint)NodeConditions.MovingKeys) != 0 && serving.MigrationHolds.MovesKeysOf(slot);
    }

    /// <summary>Keeps new locks from slots for a short time.</summary>
    public void HoldBack(SlotSet slots)
    {
        _leaving.RemoveAll(entry => entry.Until <= Now.Monotonic || entry.Slots.Equals(slots.Bits));
        _leaving.Add((slots, Now.Monotonic + LeavingMs));
    }

    /// <summary>Stores no new records for a short time, or ends that.</summary>
    public void HoldBackRecords(bool isOn) => _drainsUntil = isOn ? Now.Monotonic + LeavingMs : null;

    public Response? Check(ref Part part, UnixMs time, bool storesRecord)
    {
        if (!storesRecord) return checks.Check(ref part, time);
        if (Lack(Features.Transactions) is { } lack)
            return Response.Refused($"ERR A transaction that writes on several shards is refused: {lack}");
        if (_drainsUntil > Now.Monotonic) return Response.Later("writes are about to be paused");
        return IsHeldForBackup ? Response.Later("a backup holds back transactions") : checks.Check(ref part, time);
    }

    public bool ExpiresBetween(Part part, UnixMs earlier, UnixMs later) => checks.ExpiresBetween(part, earlier, later);

    public byte[] Run(Part part, UnixMs time, RecordChange? change) => runner.Run(part, time, change);

    public void Store(RecordChange change) => runner.Store(change);

    public void Forget(PartId id)
    {
        long end = serving.Commit.Gate.StreamEnd;
        runner.Store(new RecordChange(id, null));
        serving.Commit.Group.Postpone(from: end);
    }

    private string? Lack(FeatureSet needed) =>
        ((node.Conditions & (uint)NodeConditions.OlderMember) != 0 ? serving.Refusals.OlderMembers.Lack(needed) : null)
        ?? (replication.Primary.AllRead(needed) ? null
            : $"a replica of node {calls.Myself.Id} lacks the feature '{needed}'. Upgrade or remove it first");
}
