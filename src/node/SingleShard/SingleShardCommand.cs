using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>CLUSTER SINGLE-SHARD.</summary>
public static class SingleShardCommand
{
    /// <summary>Lets the nodes of a single shard restart as a sharded cluster.</summary>
    [Command("CLUSTER|SINGLE-SHARD", arity: -3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "action:(CHECK | CONVERT | CANCEL | END) [FORCE]",
        Summary = "Lets the nodes of a single shard restart as a sharded cluster, or lists the clients that would then fail.",
        Complexity = "O(N) where N is the number of clients and databases.")]
    public static void Run(ref CommandContext call, Session session, ClusterModule? cluster, SingleShardModule? shard)
    {
        bool checks = call.IsKeyword(2, "CHECK"u8), converts = call.IsKeyword(2, "CONVERT"u8);
        bool cancels = call.IsKeyword(2, "CANCEL"u8);
        bool isForced = converts && call.Count == 4 && call.IsKeyword(3, "FORCE"u8);
        ShardStage stage = converts ? ShardStage.Converting : ShardStage.Ended;
        if (cluster is null) call.Reply.Error(ErrorReplies.ClusterDisabled);
        else if (!(checks || converts || cancels || call.IsKeyword(2, "END"u8)) || (call.Count > 3 && !isForced))
            call.Reply.Error(ErrorReplies.Syntax);
        else if (shard is null) call.Reply.Error("ERR This cluster is not a single shard"u8);
        else if (checks) Write(call.Reply, shard.Warnings());
        else if (cancels && shard.WhyNoCancel() is { } obstacle) call.Reply.Error("ERR " + obstacle);
        else if (cancels) cluster.Operate(ref call, session, static op => op.CancelConversion());
        else if ((WhyNotNow(cluster.Machine, stage) ?? (converts ? shard.WhyNoConversion(isForced) : shard.WhyNoEnd())) is { } reason)
            call.Reply.Error("ERR " + reason);
        else cluster.Operate(ref call, session, op => op.EndSingleShard(stage));
    }

    private static string? WhyNotNow(ClusterMachine machine, ShardStage stage)
    {
        if (machine.Layout!.Stage != ShardStage.Lasting && machine.Layout.Stage != stage)
            return $"This shard has had {(machine.Layout.HasEnded ? "END" : "CONVERT")} already: restart its nodes as a sharded cluster";
        return stage == ShardStage.Converting && machine.Nodes.All.FirstOrDefault(static node => node.Services?.Priority is null) is { } old
            ? $"{old.Address}:{old.Port} does not answer, or is older than version 0.4.0" : null;
    }

    private static void Write(ReplyWriter reply, string[] lines)
    {
        reply.Array(lines.Length);
        foreach (string line in lines) reply.Bulk(line);
    }
}
