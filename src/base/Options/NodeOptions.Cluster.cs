// Options: Redis Cluster.
// OptionAttribute.cs explains the declarations.
using Hexad.Core;

namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("cluster-enabled", false, Sample = "# cluster-enabled yes",
        Help = "Whether the node runs in cluster mode.")]
    public partial bool ClusterEnabled { get; set; }

    [Option("cluster-config-file", "nodes.conf", Sample = "# cluster-config-file nodes-6379.conf",
        Help = "File in which the node stores the state of the cluster. Do not edit it, and give each node its own.")]
    public partial string ClusterConfigFile { get; set; }

    [Option("cluster-node-timeout", 15000L, Live = true, Updates = OptionUpdates.Cluster, Sample = "# cluster-node-timeout 15000",
        Help = "Milliseconds after which a node that does not respond is marked as possibly failing (PFAIL), at least 200.")]
    public partial long ClusterNodeTimeoutMs { get; set; }

    [Option("cluster-call-timeout", 30000, Live = true, Min = 1, Max = 3_600_000,
        Help = "Hexad only. Milliseconds for which a node tries to run a client's command on other shards, for example during a "
            + "failover, before the client gets an error. It should be well above the node timeout.")]
    public partial int ClusterCallTimeoutMs { get; set; }

    [Option("cluster-fast-suspicion", true, Live = true, Updates = OptionUpdates.Cluster, Sample = "",
        Help = "Hexad only. Whether a primary is marked as possibly failing before cluster-node-timeout has passed, when its host refuses "
            + "connections and its replicas have lost it. Turn this off on all nodes if a firewall may reset every port of a living host.")]
    public partial bool ClusterFastSuspicion { get; set; }

    [Option("cluster-databases", 1, Min = 1, Max = 32768,
        Help = "Number of databases in cluster mode. All nodes must have the same number. A hash slot is in all databases, and moves with "
            + "the keys of all of them.")]
    public partial int ClusterDatabases { get; set; }

    [Option("cluster-port", 0, Max = 65535,
        Help = "TCP port of the cluster bus. 0 means the client port plus 10000.")]
    public partial int ClusterPort { get; set; }

    [Option("cluster-bus-secret", null, Live = true, Sensitive = true, Updates = OptionUpdates.Cluster,
        Help = "Secret that nodes must know to connect to each other on the cluster bus. All nodes have to be Hexad nodes. Empty means "
            + "that everybody can connect.")]
    public partial string? ClusterBusSecret { get; set; }

    [Option("cluster-bus-accepted-secret", null, Live = true, Sensitive = true, Updates = OptionUpdates.Cluster,
        Help = "Another secret that nodes may connect with, while cluster-bus-secret is being changed. With \"none\", nodes without a "
            + "secret may connect, too.")]
    public partial string? ClusterBusAcceptedSecret { get; set; }

    [Option("cluster-bus-port-protected-mode", false, Live = true,
        Help = "Whether the node refuses a configuration with which anybody can connect to its cluster bus. A secret or TLS "
            + "(tls-cluster) prevents that.")]
    public partial bool ClusterBusPortProtectedMode { get; set; }

    [Option("cluster-announce-ip", null, Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.Address,
        Help = "IP address that this node announces to clients and other nodes, for example behind NAT. Empty means the address that "
            + "other nodes detect.")]
    public partial string? ClusterAnnounceIp { get; set; }

    [Option("cluster-announce-client-ipv4", null, Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.IpV4,
        Help = "IP address that clients connected over IPv4 get for this node, if it differs from the address for other nodes.")]
    public partial string? ClusterAnnounceClientIpV4 { get; set; }

    [Option("cluster-announce-client-ipv6", null, Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.IpV6,
        Help = "IP address that clients connected over IPv6 get for this node, if it differs from the address for other nodes.")]
    public partial string? ClusterAnnounceClientIpV6 { get; set; }

    [Option("cluster-announce-client-port", 0, Live = true, Updates = OptionUpdates.Cluster, Max = 65535,
        Help = "TCP port that clients get for this node, if it differs from the port for other nodes. 0 means that it does not.")]
    public partial int ClusterAnnounceClientPort { get; set; }

    [Option("cluster-announce-client-tls-port", 0, Live = true, Updates = OptionUpdates.Cluster, Max = 65535,
        Help = "TLS port that clients get for this node, if it differs from the port for other nodes. 0 means that it does not.")]
    public partial int ClusterAnnounceClientTlsPort { get; set; }

    [Option("cluster-announce-port", 0, Live = true, Updates = OptionUpdates.Cluster, Max = 65535,
        Help = "TCP port for clients that this node announces, for example behind NAT. 0 means the value of port.")]
    public partial int ClusterAnnouncePort { get; set; }

    [Option("cluster-announce-tls-port", 0, Live = true, Updates = OptionUpdates.Cluster, Max = 65535,
        Help = "TLS port for clients that this node announces, for example behind NAT. 0 means the value of tls-port.")]
    public partial int ClusterAnnounceTlsPort { get; set; }

    [Option("cluster-announce-bus-port", 0, Live = true, Updates = OptionUpdates.Cluster, Max = 65535,
        Help = "Cluster bus port that this node announces, for example behind NAT. 0 means the port it listens on.")]
    public partial int ClusterAnnounceBusPort { get; set; }

    [Option("cluster-announce-hostname", null, Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.HostName,
        Help = "Hostname that this node announces to clients and other nodes. Empty means none.")]
    public partial string? ClusterAnnounceHostname { get; set; }

    [Option("cluster-announce-human-nodename", null, Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.NodeName,
        Help = "Readable name of this node, which log messages show next to the node ID. Empty means none.")]
    public partial string? ClusterAnnounceHumanName { get; set; }

    [Option("cluster-durable-commit", CommitQuorum.All, Live = true,
        Help = "Hexad only. Which in-sync members of a durable shard must store a write before it is acknowledged: all, or a majority, "
            + "which is all but one of three or more. A majority hides one slow disk or replica, and survives the loss of any one "
            + "member. It takes effect while all members have appendfsync always and may be elected.")]
    public partial CommitQuorum ClusterDurableCommit { get; set; }

    [Option("cluster-durable-script-timeout", 30_000, Live = true, Min = 0,
        Help = "Hexad only. Milliseconds after which the primary of a durable shard gives way to an in-sync replica if a script, or the "
            + "transaction around it, has not ended. The script is ended, and none of its writes is kept. A node that is busy with "
            + "any other command counts as alive for as long. 0 means no limit.")]
    public partial int ClusterDurableScriptTimeoutMs { get; set; }

    [Option("cluster-durable-timeout", 2000, Live = true, Min = 100, Max = 3_600_000,
        Help = "Hexad only. Milliseconds after which a durable shard replaces an unresponsive primary, or drops such a replica. "
            + "Writes wait for that long. No value can lose a write.")]
    public partial int ClusterDurableTimeoutMs { get; set; }

    [Option("cluster-machine", null, Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.Name,
        Help = "Hexad only. Name of the machine of this node. Shards and voters are spread over as many machines as "
            + "possible. Empty means the address of the node.")]
    public partial string? ClusterMachine { get; set; }

    [Option("cluster-adopt-shard", null, Check = OptionCheck.Name, Sample = "",
        Help = "Hexad only. ID of a durable shard with whose files this node may take hash slots at its start, although it is no member. "
            + "Make sure that no member of that shard runs. Empty means that such a node does not start.")]
    public partial string? ClusterAdoptShard { get; set; }

    [Option("cluster-scale-order", null, Live = true, Sample = "",
        Help = "Hexad only. The shape that the latest run of --cluster scale or shrink has asked for. These commands set and read it. "
            + "It has no effect on the node.")]
    public partial string? ClusterScaleOrder { get; set; }

    [Option("cluster-preferred-endpoint-type", EndpointType.Ip, Live = true,
        Help = "How redirections and CLUSTER SLOTS identify a node: ip, hostname, or unknown-endpoint (clients keep the address they are "
            + "connected to).")]
    public partial EndpointType ClusterEndpointType { get; set; }

    [Option("cluster-replica-validity-factor", 10, Live = true, Updates = OptionUpdates.Cluster, Alias = "cluster-slave-validity-factor",
        Help = "Limits the age of the data of a replica that starts a failover: it must have been connected to its primary within this "
            + "many times cluster-node-timeout, and since it started. 0 means no limit.")]
    public partial int ClusterReplicaValidityFactor { get; set; }

    [Option("cluster-migration-barrier", 1, Live = true, Updates = OptionUpdates.Cluster,
        Help = "Number of replicas a primary must keep before one of them may migrate to an orphaned primary.")]
    public partial int ClusterMigrationBarrier { get; set; }

    [Option("cluster-allow-replica-migration", true, Live = true, Updates = OptionUpdates.Cluster,
        Help = "Whether replicas may migrate to primaries that have no working replica left.")]
    public partial bool ClusterAllowReplicaMigration { get; set; }

    [Option("cluster-require-full-coverage", true, Live = true, Updates = OptionUpdates.Cluster,
        Help = "Whether the whole cluster stops serving queries while any hash slot has no node that serves it.")]
    public partial bool ClusterRequireFullCoverage { get; set; }

    [Option("cluster-replica-no-failover", false, Live = true, Updates = OptionUpdates.Cluster, Alias = "cluster-slave-no-failover",
        Help = "Whether this replica never starts an automatic failover. A manual failover still works.")]
    public partial bool ClusterReplicaNoFailover { get; set; }

    [Option("cluster-allow-reads-when-down", false, Live = true,
        Help = "Whether this node serves reads while the cluster is down.")]
    public partial bool ClusterAllowReadsWhenDown { get; set; }

    [Option("cluster-allow-pubsubshard-when-down", true, Live = true,
        Help = "Whether this node serves shard channels while the cluster is down.")]
    public partial bool ClusterAllowShardPubSubWhenDown { get; set; }

    [Option("cluster-slot-stats-enabled", "no", Live = true, Updates = OptionUpdates.Observation,
        Help = "Which metrics CLUSTER SLOT-STATS returns for each hash slot: one or more of cpu, net and mem, yes for all, or no. The "
            + "number of keys is always available.")]
    public partial SlotStatSelection SlotStats { get; set; }

    [Option("cluster-transaction-max-bytes", 67108864L, Live = true, Min = 1024, Max = 402653184, Unit = OptionUnit.Memory,
        Help = "Maximum size of the commands of a transaction across hash slots on primary-port, in bytes. Each argument counts with 16 "
            + "more.")]
    public partial long ClusterTransactionMaxBytes { get; set; }

    [Option("cluster-link-sendbuf-limit", 0ul, Live = true, Updates = OptionUpdates.Cluster, Unit = OptionUnit.Memory,
        Help = "Maximum size of the send buffer of a cluster bus connection, in bytes. A connection that exceeds it is closed. 0 means "
            + "no limit.")]
    public partial ulong ClusterLinkSendBufferLimitBytes { get; set; }

    [Option("cluster-ping-interval", 0L, Live = true, Hidden = true, Pending = "a fixed ping interval")]
    public partial long ClusterPingIntervalMs { get; set; }
}
