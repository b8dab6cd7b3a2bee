using System.Collections.Generic;
using System.Linq;

namespace Hexad.Reconciling;

/// <summary>Keeps a shard from evicting keys for the source's, since those of the shard may be newer.</summary>
internal static class Room
{
    /// <summary>Null if each shard can take its number of bytes, or may evict.</summary>
    public static Failure? LackFor(Reconciliation work, IEnumerable<long> bytesOfShards) =>
        !work.Policy.AllowsEviction && bytesOfShards.Index().Any(it => it.Item > 0 && work.Target.RoomOf(it.Index) < it.Item)
            ? new(FailureKind.WouldEvict, "A shard is too close to its maxmemory, and would evict keys that may be newer than the backup.")
            : null;

    /// <summary>Whether any amount of keys could make a shard evict, although the policy forbids that.</summary>
    public static bool IsLimited(Reconciliation work) => !HasEachShard(work, long.MaxValue);

    /// <summary>Whether each shard can take a number of bytes, or may evict.</summary>
    public static bool HasEachShard(Reconciliation work, long bytes) =>
        LackFor(work, Enumerable.Repeat(bytes, work.Target.ShardCount)) is null;
}
