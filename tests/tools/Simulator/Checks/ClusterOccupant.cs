using Hexad.Cluster;
using Hexad.Durability;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>A cluster node as the checkers see it: its view of the cluster, and how its replication stands.</summary>
public abstract class ClusterOccupant : Occupant
{
    /// <summary>The node's part in the cluster; null as long as it has not read its files.</summary>
    public abstract ClusterMachine? Cluster { get; }

    /// <summary>Its part in durable shards; null as long as it has not read its records.</summary>
    public abstract ShardMachine? Shards { get; }

    /// <summary>Its data as a member of a durable shard.</summary>
    public abstract IMemberData Member { get; }

    /// <summary>The commit offset of its term; null unless it is a durable primary that has committed something.</summary>
    public abstract Core.ReplicationOffset? Committed { get; }

    /// <summary>Whether it acknowledges no write, whatever it commits, since too few replicas are in sync.</summary>
    public abstract bool RefusesWrites { get; }

    /// <summary>An offset within the last write that it has added to its stream.</summary>
    public abstract Core.ReplicationOffset LastWrite { get; }

    /// <summary>The path of its nodes.conf.</summary>
    public abstract string ConfigFile { get; }

    /// <summary>What its append-only file holds.</summary>
    public abstract LogWatch Log { get; }

    /// <summary>How its replication stands.</summary>
    public abstract ReplicationStatus Replication { get; }

    /// <summary>Whether what was on disk at the start has been loaded.</summary>
    public abstract bool HasLoaded { get; }

    /// <summary>Whether it has begun to shut down, or keeps a signal for the end of its script.</summary>
    public abstract bool IsShuttingDown { get; }

    /// <summary>Whether it refuses writes after an error of its disk. It tries the disk again only every few seconds.</summary>
    public abstract bool HasDiskError { get; }

    /// <summary>The state that its history came out of, as it says itself; none when it came out of nothing.</summary>
    public abstract DataState Origin { get; }

    /// <summary>How often it gave a replica a whole copy of its data since it started.</summary>
    public abstract long FullResyncs { get; }

    /// <summary>How often it let a replica go on where it had stopped.</summary>
    public abstract long PartialResyncs { get; }

    /// <summary>How many keys it holds.</summary>
    public abstract long KeyCount { get; }

    /// <summary>How many keys have come for slots that it does not own yet.</summary>
    public abstract long IncomingKeyCount { get; }

    /// <summary>Whether it has sent all keys of a migration, so that only later writes follow.</summary>
    public abstract bool HasCopiedSlots { get; }

    /// <summary>Where it has a key.</summary>
    public abstract KeyPlace Place(string key);

    /// <summary>Whole-structure checks of the node's data and of its memory accounting; slow.</summary>
    public abstract void Validate();

    /// <summary>A digest of its keys and their values; slow.</summary>
    public abstract string Digest();

    /// <summary>A line for each key, with a digest of its value.</summary>
    public abstract System.Collections.Generic.SortedSet<string> KeyDigests();

    /// <summary>The state of its data.</summary>
    public DataState State => new(Replication.History, Replication.Offset);
}

/// <summary>Where a node has a key.</summary>
public enum KeyPlace
{
    Nowhere,

    /// <summary>Clients can read it, if the node serves its slot.</summary>
    Visible,

    /// <summary>A slot migration has brought it, or has not removed it yet.</summary>
    Hidden,
}
