namespace Hexad.Durability;

/// <summary>The four parts of a node that the shard's rules direct.</summary>
public sealed record ShardPorts(IShardHost Host, IShardRouting Routing, IMemberData Data, IReplyGate Gate);

/// <summary>What has happened at this node since its start.</summary>
internal sealed class ShardCounts
{
    public long Elections { get; set; }

    /// <summary>Removals from the in-sync set, in terms that have ended.</summary>
    public long Removals { get; set; }
}
