using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Rules that prevent lost writes and double ownership, in one place so that a simulation can replace one by a broken version and check
/// that it finds the damage. Production always uses these.
/// </summary>
internal class SafetyRules
{
    /// <summary>Whether a newer packet has overtaken this one: it changes neither roles nor slots.</summary>
    public virtual bool IsStale(in PacketStamp packet, ClusterNode sender, ClusterLink link) => PacketStamp.IsStale(packet, sender, link);

    /// <summary>Whether a packet waits until the state it follows from is on disk.</summary>
    public virtual bool WaitsForDisk(PacketType type) => true;

    /// <summary>The epoch of the next election: no two have the same.</summary>
    public virtual ulong NextEpoch(ulong current) => current + 1;

    /// <summary>Whether a primary serves only while a majority answers it.</summary>
    public virtual bool NeedsLease => true;

    /// <summary>Whether a node that speaks from another address is looked for there from then on.</summary>
    public virtual bool FollowsAddresses => true;

    /// <summary>Which of two replicas of a shard has more of the data.</summary>
    public virtual int CompareData(ReplicationOffset one, ReplicationOffset other) => one.CompareTo(other);
}
