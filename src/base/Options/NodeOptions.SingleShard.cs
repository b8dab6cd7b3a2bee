namespace Hexad.Options;

// A cluster that stays one shard.
public sealed partial class NodeOptions
{
    [Option("cluster-single-shard", false, Sample = "# cluster-single-shard yes",
        Help = "Hexad only. Whether the cluster stays one shard, whose nodes are standalone servers to clients: any keys may meet in a "
            + "command, and there are as many databases as the option databases says. All nodes must agree on both.")]
    public partial bool ClusterSingleShard { get; set; }

    [Option("primary-port", 0, Max = 65535, Sample = "# primary-port 6380",
        Help = "Hexad only. TCP port on which every node of a single shard leads to the current primary. 0 means none. It uses TLS with "
            + "tls-replication yes, or if port is 0.")]
    public partial int PrimaryPort { get; set; }

    [Option("redelivery-window", 0, Live = true, Max = 3_600_000, Sample = "# redelivery-window 5000",
        Help = "Hexad only. Milliseconds for which a single shard remembers the last element that each client has taken with BLPOP or "
            + "BRPOP, and puts it back at a failover. A job then runs twice rather than never. 0 means not at all.")]
    public partial int RedeliveryWindowMs { get; set; }

    [Option("sentinel-port", 0, Max = 65535, Sample = "# sentinel-port 26379",
        Help = "Hexad only. TCP port on which every node of a single shard answers as a sentinel. 0 means none. It uses TLS with "
            + "tls-replication yes, or if port is 0.")]
    public partial int SentinelPort { get; set; }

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
        : !ClusterSingleShard && (PrimaryPort != 0 || SentinelPort != 0) ? "primary-port and sentinel-port need cluster-single-shard yes"
        : null;
}
