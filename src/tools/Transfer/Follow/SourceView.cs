using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.Transfer;

internal enum SourceKind
{
    /// <summary>One primary with its replicas.</summary>
    Server,

    /// <summary>The same, found through a sentinel.</summary>
    Sentinel,

    Cluster,
}

/// <summary>A member that does not answer, or at whose address another server does.</summary>
internal sealed record AbsentMember(Endpoint Address, string Problem)
{
    public override string ToString() => $"{Address}: {Problem}";
}

/// <summary>A shard of the source. Without a cluster there is one, with all slots. Its primary is null if that does not answer.</summary>
internal sealed record SourceShard(SlotRanges Slots, SourceInfo? Primary)
{
    public static SlotRanges AllSlots { get; } = SlotRanges.Between(0, SlotIndex.Count - 1);

    public IReadOnlyList<SourceInfo> Replicas { get; init; } = [];

    /// <summary>Members that also act as its primary, as for some seconds of a failover.</summary>
    public IReadOnlyList<SourceInfo> Rivals { get; init; } = [];

    public IReadOnlyList<AbsentMember> Absent { get; init; } = [];

    /// <summary>
    /// The absent members that may be running, since a member has a link to them. In a cluster, a link can have another address than its
    /// node, so the number of links counts too.
    /// </summary>
    public IEnumerable<AbsentMember> OutOfReach => Primary?.Replicas.Count() > Replicas.Count ? Absent
        : Absent.Where(absent => Replicas.Append(Primary).Any(member => member?.Replicas.Contains(absent.Address) == true));

    /// <summary>Whether the address of a replica leads to another member from here, as behind NAT or a tunnel.</summary>
    public bool HasHiddenReplica => Absent.Count == 0 && Replicas.Append(Primary).Sum(static it => it?.Replicas.Count()) > Replicas.Count;

    /// <summary>Why its primary is not known for sure, or does not have just these slots. Otherwise null.</summary>
    public string? Problem => Primary is null ? Absent.Count > 0 ? $"{Absent[0]}" : "its replicas have no primary"
        : Rivals is [var rival, ..] ? $"both {Primary.Address} and {rival.Address} are primaries. If no failover is under way, stop one"
        : Primary.MovesSlots ? $"{Primary.Address} is moving slots. If that was interrupted, finish it with redis-cli --cluster fix"
        : null;

    public bool HasExactly(SlotRanges slots) => Slots.Ranges.SequenceEqual(slots.Ranges);
}

/// <summary>The source, as its members describe it. The shards have no slot in common, and are in the order of their slots.</summary>
internal sealed record SourceView(SourceKind Kind, IReadOnlyList<SourceShard> Shards)
{
    /// <summary>All that have answered, also sentinels, nodes without slots, and servers that are no members.</summary>
    public IReadOnlyList<SourceInfo> Servers { get; init; } = [];

    /// <summary>What the members of a cluster disagree about, or null.</summary>
    public string? Conflict { get; init; }

    public IEnumerable<SourceInfo> Primaries => Shards.Select(static shard => shard.Primary).OfType<SourceInfo>();

    public long KeyCount => Primaries.Sum(static primary => primary.KeyCount);

    /// <summary>Null if each shard has one primary, which answers, and no slot is moving.</summary>
    public string? Problem => Shards.Select(static shard => shard.Problem).FirstOrDefault(static it => it is not null) ?? Conflict;

    public override string ToString() => string.Join(", ", Primaries.Select(static primary => primary.Address));
}
