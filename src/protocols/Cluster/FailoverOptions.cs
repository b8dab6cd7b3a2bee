using Hexad.Options;

namespace Hexad.Cluster;

/// <summary>What the options of a node mean for elections.</summary>
public static class FailoverOptions
{
    /// <summary>Whether this node may replace its primary without an operator.</summary>
    public static bool MayFailOver(this NodeOptions options) =>
        !options.ClusterReplicaNoFailover && !(options.ClusterSingleShard && options.ReplicaPriority == 0);
}
