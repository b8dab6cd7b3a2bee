using Hexad.Core;

namespace Hexad.Options;

// A cluster that stays one shard.
public sealed partial class NodeOptions
{
    [Option("cluster-single-shard", false, Sample = "# cluster-single-shard yes",
        Help = "Hexad only. Whether the cluster stays one shard, whose nodes are standalone servers to clients: any keys may meet in a "
            + "command, and there are as many databases as the option databases says. All nodes must agree on both.")]
    public partial bool ClusterSingleShard { get; set; }

    [Option("primary-port", 0, Max = 65535, Sample = "# primary-port 6380",
        Help = "Hexad only. TCP port on which every node of a single shard leads to the current primary, and every node of a "
            + "sharded cluster is a standalone server with all keys. 0 means none. It uses TLS with tls-replication yes, or if port is 0.")]
    public partial int PrimaryPort { get; set; }

    [Option("primary-port-order", PortOrder.Strict, Live = true,
        Help = "Hexad only. How primary-port of a sharded cluster runs a pipeline: strict (in order, as one server) or relaxed (in order "
            + "only within a hash slot, and MGET, MSET and DEL are not atomic; faster, for caches). MULTI is always atomic.")]
    public partial PortOrder PrimaryPortOrder { get; set; }

    [Option("primary-port-unknown-outcome", UnknownOutcome.Error, Live = true,
        Help = "Hexad only. What a client of primary-port gets if its command may or may not have run, as in a failover: error "
            + "(UNCOMMITTED) or close (only a closed connection, as from a Redis that dies). Workers of job queues need close. "
            + "Some clients then send the command again, so it can run twice.")]
    public partial UnknownOutcome PrimaryPortUnknownOutcome { get; set; }

    [Option("primary-port-bind", null,
        Help = "Hexad only. The address on which a node of a sharded cluster listens for primary-port. Empty means those of bind.")]
    public partial string? PrimaryPortBind { get; set; }

    [Option("primary-port-shared", false,
        Help = "Hexad only. Whether nodes of one cluster on a Linux machine use the same primary-port, so that the kernel spreads "
            + "the clients over them. A node then listens there only while it is in a cluster. Never give two clusters the same one.")]
    public partial bool PrimaryPortShared { get; set; }

    [Option("primary-port-closed", false, Live = true, Sample = "",
        Help = "Hexad only. Whether this node does not listen on a shared primary-port, as while its cluster is being set up.")]
    public partial bool PrimaryPortClosed { get; set; }

    [Option("primary-port-close-when-isolated", false, Live = true,
        Help = "Hexad only. Whether a node that has reached no serving shard for 5 seconds closes primary-port, primary-port-plain and "
            + "their connections, so that clients try another address. The ports open again as soon as it reaches one.")]
    public partial bool PrimaryPortCloseWhenIsolated { get; set; }

    [Option("primary-port-plain", 0, Live = true, Max = 65535,
        Help = "Hexad only. A second port like primary-port, but always without TLS, so that clients can move to "
            + "TLS one by one. 0 means none.")]
    public partial int PrimaryPortPlain { get; set; }

    /// <summary>Whether the service of a machine chooses the ports for clients at each start, so CONFIG REWRITE leaves them out.</summary>
    [Option("client-ports-managed", false, Hidden = true)]
    public partial bool ClientPortsManaged { get; set; }

    /// <summary>Whether a durable single shard may begin with one voter, and keeps only one until three members are in sync.</summary>
    [Option("cluster-single-voter", false, Hidden = true)]
    public partial bool ClusterStartsAlone { get; set; }

    /// <summary>Whether the machine is about to stop. Its probes fail, so that load balancers send no new clients.</summary>
    [Option("machine-stopping", false, Live = true, Hidden = true)]
    public partial bool MachineStopping { get; set; }

    /// <summary>The commands that this node's operator has. Only the service of a machine manages the ports.</summary>
    public NodeAdvice Advice => ClientPortsManaged ? NodeAdvice.OnMachine : NodeAdvice.ByHand;

    [Option("primary-port-tls-only", false, Live = true, Sample = "",
        Help = "Hexad only. Whether primary-port-plain refuses new connections, with an error that names primary-port.")]
    public partial bool PrimaryPortTlsOnly { get; set; }

    [Option("redelivery-window", 0, Live = true, Max = 3_600_000, Sample = "# redelivery-window 5000",
        Help = "Hexad only. Milliseconds for which a shard remembers the last element that each client has taken with BLPOP or "
            + "BRPOP, and puts it back at a failover. A job then runs twice rather than never. In a sharded cluster, this holds for the "
            + "clients of primary-port. 0 means not at all.")]
    public partial int RedeliveryWindowMs { get; set; }

    [Option("redelivery-lists", JobLists.Known, Live = true, Sample = "# redelivery-lists queue:*,celery",
        Help = "Hexad only. The lists to which redelivery-window applies: all, or glob patterns that are separated by commas. The default "
            + "has the queues of Sidekiq, RQ and Celery. Leave out lists that serve as locks or semaphores, since a crash would add tokens "
            + "to them.")]
    public partial string RedeliveryLists { get; set; }

    [Option("sentinel-port", 0, Live = true, Max = 65535, Sample = "# sentinel-port 26379",
        Help = "Hexad only. TCP port on which a node of a cluster answers as a sentinel. 0 means none. It uses TLS with "
            + "tls-replication yes, or if port is 0, unless it names primary-port-plain.")]
    public partial int SentinelPort { get; set; }

    [Option("sentinel-port-target", SentinelTarget.Port, Live = true, Sample = "",
        Help = "Hexad only. The port that sentinel-port names: port (the ordinary one; only in a single shard), primary-port or "
            + "primary-port-plain. With the last two, clients log in to sentinel-port as they do there, and primary-port-shared holds "
            + "for it too.")]
    public partial SentinelTarget SentinelPortTarget { get; set; }

    [Option("sentinel-announce-port", 0, Live = true, Max = 65535,
        Help = "Hexad only. The port at which clients reach this node's sentinel-port, behind NAT. 0 means sentinel-port itself.")]
    public partial int SentinelAnnouncePort { get; set; }

    [Option("sentinel-master-name", "mymaster", Live = true, Check = OptionCheck.Name,
        Help = "Hexad only. The name by which clients ask the sentinel port for the primary.")]
    public partial string SentinelMasterName { get; set; }

    [Option("sentinel-password", null, Live = true, Sensitive = true,
        Help = "Hexad only. Password of the sentinel port. A user of the node who has a password may log in there, too. Empty means that "
            + "none is needed; protected mode then admits local clients only.")]
    public partial string? SentinelPassword { get; set; }

    /// <summary>Whether keys are divided into hash slots, so that clients have to know the cluster.</summary>
    public bool IsSharded => ClusterEnabled && !ClusterSingleShard;

    private string? SingleShardContradiction =>
        ClusterSingleShard && !ClusterEnabled ? "cluster-single-shard needs cluster-enabled yes"
        : !ClusterEnabled && PrimaryPort != 0 ? "primary-port needs cluster-enabled yes"
        : ClusterSingleShard && !string.IsNullOrEmpty(PrimaryPortBind) ? "a single shard cannot have primary-port-bind"
        : PrimaryPortPlain != 0 && (PrimaryPort == 0 || PrimaryPort == PrimaryPortPlain)
            ? "primary-port-plain needs a primary-port with another number"
        : SentinelPort == 0 ? null
        : SentinelContradiction;

    private string? SentinelContradiction => SentinelPortTarget switch
    {
        SentinelTarget.Port when !ClusterSingleShard => "sentinel-port needs cluster-single-shard yes, or a sentinel-port-target",
        SentinelTarget.Port => null,
        SentinelTarget.PrimaryPort when PrimaryPort == 0 => "sentinel-port-target names primary-port, which is 0",
        SentinelTarget.PrimaryPortPlain when PrimaryPortPlain == 0 => "sentinel-port-target names primary-port-plain, which is 0",
        _ when !string.IsNullOrEmpty(PrimaryPortBind) => "sentinel-port cannot name a port with primary-port-bind",
        _ when SentinelPort == PrimaryPort || SentinelPort == PrimaryPortPlain => "sentinel-port needs a number of its own",
        _ => null,
    };
}
