using System.Collections.Generic;

namespace Hexad.Control;

/// <summary>A primary with slots, and the nodes that respond and could go on with its data, itself included.</summary>
internal sealed record PlacedShard(ObservedNode Primary, IReadOnlyList<ObservedNode> Copies)
{
    public DurabilityStatus? Record => Primary.Durability is { IsMember: true } status ? status : null;
}

/// <summary>A zone or a machine: what can be lost at once.</summary>
internal readonly record struct FailureDomain(bool IsZone, string Name)
{
    public string Kind => IsZone ? "zone" : "machine";

    public static FailureDomain Of(ObservedNode node, bool isZone) => new(isZone, isZone ? node.Location.Zone : node.Location.Machine);

    public bool Has(ObservedNode node) => Of(node, IsZone) == this;

    public override string ToString() => $"{Kind} {Name}";
}
