// Options: masters and replicas.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("replicaof", "", Alias = "slaveof",
        Help = "Host and port of the primary that this node replicates. The command REPLICAOF changes it while the node runs. " +
            "Not allowed in cluster mode: use CLUSTER REPLICATE instead.")]
    public partial ReplicaSource ReplicaOf { get; set; }

    [Option("masterauth", null, Live = true, Sensitive = true, Alias = "primaryauth",
        Help = "Password that this node sends to its primary. Empty means none.")]
    public partial string? MasterAuth { get; set; }

    [Option("masteruser", null, Live = true, Alias = "primaryuser",
        Help = "Username that this node sends to its primary, together with masterauth. Empty means the default user.")]
    public partial string? MasterUser { get; set; }

    [Option("replica-serve-stale-data", true, Live = true, Updates = OptionUpdates.Replication, Alias = "slave-serve-stale-data",
        Help = "Whether a replica serves clients while it has no connection to its primary. Its data may then be outdated.")]
    public partial bool ReplicaServeStaleData { get; set; }

    [Option("replica-read-only", true, Live = true, Alias = "slave-read-only",
        Help = "Whether a replica refuses writes from clients.")]
    public partial bool ReplicaReadOnly { get; set; }

    [Option("replica-ignore-maxmemory", true, Live = true, Alias = "slave-ignore-maxmemory",
        Help = "Whether a replica ignores maxmemory and leaves eviction to its primary.")]
    public partial bool ReplicaIgnoreMaxMemory { get; set; }

    [Option("replica-lazy-flush", false, Live = true, Alias = "slave-lazy-flush",
        Help = "Whether a replica frees its old data asynchronously, in small steps, during a full synchronization.")]
    public partial bool ReplicaLazyFlush { get; set; }

    [Option("replica-ignore-disk-write-errors", false, Live = true,
        Help = "Whether a replica continues to apply writes while it cannot save to disk. If not, its process exits, unless it "
            + "is a member of a durable shard.")]
    public partial bool ReplicaIgnoreDiskErrors { get; set; }

    [Option("replica-priority", 100, Live = true, Updates = OptionUpdates.Cluster, Alias = "slave-priority",
        Help = "Priority of this replica when a single shard or Redis Sentinel chooses a new primary: the lowest number is preferred. "
            + "0 means never. A sharded cluster ignores it.")]
    public partial int ReplicaPriority { get; set; }

    [Option("replica-announced", true, Live = true,
        Help = "Whether sentinel-port and Redis Sentinel include this replica in their replies to clients.")]
    public partial bool ReplicaAnnounced { get; set; }

    [Option("replica-announce-ip", null, Live = true, Alias = "slave-announce-ip",
        Help = "IP address that a replica announces to its primary, for example behind NAT. Empty means the address of its connection.")]
    public partial string? ReplicaAnnounceIp { get; set; }

    [Option("replica-announce-port", 0, Live = true, Alias = "slave-announce-port", Max = 65535,
        Help = "Port that a replica announces to its primary, for example behind NAT. 0 means the value of port.")]
    public partial int ReplicaAnnouncePort { get; set; }

    [Option("repl-diskless-sync", true, Live = true,
        Help = "Whether a primary sends snapshots to replicas directly, without writing them to disk first.")]
    public partial bool DisklessSync { get; set; }

    [Option("repl-diskless-sync-delay", 5, Live = true,
        Help = "Seconds that a primary waits for more replicas before it starts a full synchronization, so that they share one snapshot. "
            + "It does not wait if it expects no other replica.")]
    public partial int DisklessSyncDelaySeconds { get; set; }

    [Option("repl-diskless-sync-max-replicas", 0, Live = true,
        Help = "Number of waiting replicas at which a primary starts a full synchronization before repl-diskless-sync-delay has passed. "
            + "0 means that only the delay counts.")]
    public partial int DisklessSyncMaxReplicas { get; set; }

    [Option("repl-diskless-load", DisklessLoad.Disabled, Live = true, DenyLoading = true,
        Help = "How a replica that already has data loads a snapshot: swapdb (into memory, and the old data is kept until the new data "
            + "is complete), flushdb or flush-before-load (into memory, after the old data is deleted), or disabled or on-empty-db (into a "
            + "file first). An empty replica always loads directly into memory.")]
    public partial DisklessLoad DisklessLoad { get; set; }

    [Option("dual-channel-replication-enabled", false, Live = true,
        Help = "Has no effect. Valkey sends the replication stream over a second connection during a full synchronization; Hexad nodes "
            + "send both over one.")]
    public partial bool DualChannelReplication { get; set; }

    [Option("repl-disable-tcp-nodelay", false, Live = true, Pending = "combining packets",
        Help = "Whether a primary combines small packets to its replicas, which saves bandwidth but delays replication.")]
    public partial bool ReplicationDisableNoDelay { get; set; }

    [Option("repl-backlog-size", 1048576L, Live = true, Updates = OptionUpdates.Replication, Min = 1, Unit = OptionUnit.Memory,
        Help = "Size of the replication backlog, in bytes. A replica that reconnects avoids a full synchronization if the backlog still "
            + "contains all writes it missed.")]
    public partial long BacklogSizeBytes { get; set; }

    [Option("repl-backlog-ttl", 3600L, Live = true,
        Help = "Seconds after which a primary without replicas frees its replication backlog. 0 means never. In a cluster, "
            + "replicas that are not connected count, too.")]
    public partial long BacklogTtlSeconds { get; set; }

    [Option("repl-timeout", 60, Live = true, Min = 1,
        Help = "Seconds without any data after which a replication connection is closed.")]
    public partial int ReplTimeoutSeconds { get; set; }

    [Option("repl-ping-replica-period", 10, Live = true, Updates = OptionUpdates.Cluster, Alias = "repl-ping-slave-period", Min = 1,
        Help = "Seconds between the pings that a primary sends to its replicas.")]
    public partial int ReplPingPeriodSeconds { get; set; }

    [Option("repl-assumed-version", "7.0", Live = true, Check = OptionCheck.RedisVersion,
        Help = "Hexad only. Version of the replicas that run Redis, which does not report it. Replicas only receive data and commands "
            + "that their version supports: set 7.4 to replicate hash fields that expire, and 8.8 for arrays. Redis 8.0, Valkey "
            + "and a Redis that was the primary of this node are recognized.")]
    public partial string AssumedReplicaVersion { get; set; }

    [Option("repl-assumed-features", "", Live = true,
        Help = "Hexad only. Features that replicas with Redis or Valkey have through modules, with commas: json, sketches, vector-sets, "
            + "time-series, search. Redis 8 is taken to have them, but time-series only from 8.6.")]
    public partial string AssumedReplicaFeatures { get; set; }

    [Option("redis-version", Core.Versions.Redis, Check = OptionCheck.RedisVersion,
        Help = "Hexad only. Version of Redis that INFO, HELLO and scripts report. Clients choose their commands by it; it does not change "
            + "which commands there are.")]
    public partial string RedisVersion { get; set; }

    [Option("min-replicas-to-write", 0, Live = true, Updates = OptionUpdates.Replication, Alias = "min-slaves-to-write",
        Help = "Number of connected replicas that a primary needs to accept writes. Only replicas with a lag of up to "
            + "min-replicas-max-lag count. 0 disables the check.")]
    public partial int MinReplicasToWrite { get; set; }

    [Option("min-replicas-max-lag", 10, Live = true, Updates = OptionUpdates.Replication, Alias = "min-slaves-max-lag",
        Help = "Maximum lag, in seconds, of a replica that counts for min-replicas-to-write. 0 disables the check.")]
    public partial int MinReplicasMaxLagSeconds { get; set; }

    [Option("propagation-error-behavior", PropagationError.Resync, Live = true,
        Help = "What a replica does when a command from its primary fails: resync (confirm nothing beyond it, close the link and "
            + "copy all data, at growing intervals), ignore (log the error and continue), panic or panic-on-replicas (exit). A writable "
            + "replica continues, unless Hexad does not support the command.")]
    public partial PropagationError PropagationErrorBehavior { get; set; }
}
