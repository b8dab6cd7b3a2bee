using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Bus;

namespace Hexad.Migration;

/// <summary>
/// The end of an export from a durable shard. The source does not serve the slots from the start of the move. It serves them again only
/// if the rules of its shard let it give up, which they do until it has proposed a record without them.
/// </summary>
internal sealed class DurableGiving
{
    /// <summary>Requests for the slots wait meanwhile. A target that has to replace an in-sync member first is too late.</summary>
    private const int PatienceMs = 3_000;

    private readonly ClusterModule _cluster;
    private readonly SlotSet _slots;
    private MonotonicMs _giveUpAt;

    private DurableGiving(ClusterModule cluster, SlotSet slots, Move move, MonotonicMs now) =>
        (_cluster, _slots, Move, _giveUpAt) = (cluster, slots, move, now + PatienceMs);

    public Move Move { get; }

    /// <summary>Whether a decided record lacks the slots.</summary>
    public bool HasGiven => _cluster.Shards!.Leading is { } record && !record.Slots.Overlaps(Move.Slots);

    /// <summary>Stops serving the slots and begins their move; null if the shard cannot give them now.</summary>
    public static DurableGiving? Begin(ClusterModule cluster, SlotSet slots, ShardId target, MonotonicMs now)
    {
        if (cluster.Shards?.BeginGiving(SlotRanges.Of(slot => slots.Has(slot) ? 1 : 0), target) is not { } move) return null;
        cluster.Routing.SetGiving(slots, isGiving: true);
        return new DurableGiving(cluster, slots, move, now);
    }

    /// <summary>The link to the target has ended: there is no reason to wait for it.</summary>
    public void Hurry() => _giveUpAt = default;

    /// <summary>Gives up if the target has had its time, and serves the slots again. Returns whether it did.</summary>
    public bool TryGiveUp(MonotonicMs now)
    {
        if (now < _giveUpAt || !_cluster.Shards!.TryGiveUp(Move)) return false;
        _cluster.Routing.SetGiving(_slots, isGiving: false);
        return true;
    }
}
