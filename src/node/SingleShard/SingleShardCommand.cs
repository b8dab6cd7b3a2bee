using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>CLUSTER SINGLE-SHARD.</summary>
public static class SingleShardCommand
{
    /// <summary>Lets the nodes of a single shard restart as an ordinary cluster.</summary>
    [Command("CLUSTER|SINGLE-SHARD", arity: 3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "END",
        Summary = "Lets the nodes of a single shard restart as an ordinary cluster, and closes all databases but the first.",
        Complexity = "O(N) where N is the number of databases.")]
    public static void End(ref CommandContext call, Session session, ClusterModule? cluster, SingleShardModule? shard)
    {
        if (cluster is null) call.Reply.Error(ErrorReplies.ClusterDisabled);
        else if (!call.IsKeyword(2, "END"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if (shard is null) call.Reply.Error("ERR This cluster is not a single shard"u8);
        else if (shard.WhyNoEnd() is { } reason) call.Reply.Error("ERR " + reason);
        else cluster.Operate(ref call, session, static op => op.EndSingleShard());
    }
}
