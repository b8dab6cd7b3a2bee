using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>A node that responds, with its line of CLUSTER NODES. The status is null if its server has no durable shards.</summary>
public sealed record PlacedNode(string Address, NodeView View, Location Location, DurabilityStatus? Durability)
{
    public string Id => View.Id;

    /// <summary>False for Redis, which has no option for that.</summary>
    public bool CanNameZone { get; init; } = true;
}

/// <summary>A primary with slots, and the nodes that respond and could go on with its data, itself included.</summary>
internal sealed record PlacedShard(PlacedNode Primary, IReadOnlyList<PlacedNode> Copies)
{
    public DurabilityStatus? Record => Primary.Durability is { IsMember: true } status ? status : null;
}

/// <summary>A zone or a machine: what can be lost at once.</summary>
internal readonly record struct FailureDomain(bool IsZone, string Name)
{
    public string Kind => IsZone ? "zone" : "machine";

    public static FailureDomain Of(PlacedNode node, bool isZone) => new(isZone, isZone ? node.Location.Zone : node.Location.Machine);

    public bool Has(PlacedNode node) => Of(node, IsZone) == this;

    public override string ToString() => $"{Kind} {Name}";
}
