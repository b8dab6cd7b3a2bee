using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>CLUSTER SINGLE-SHARD.</summary>
public static class SingleShardCommand
{
    private enum Request
    {
        Check,
        CheckCalls,
        Forget,
        Convert,
        ForceConversion,
        Cancel,
        End,
    }

    /// <summary>Lets the nodes of a single shard restart as a sharded cluster.</summary>
    [Command("CLUSTER|SINGLE-SHARD", arity: -3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "action:(CHECK | FORGET | CONVERT | CANCEL | END) [FORCE] [CALLS] [name]",
        Summary = "Lets the nodes of a single shard restart as a sharded cluster, or lists the clients that would then fail.",
        Complexity = "O(N) where N is the number of clients and databases.")]
    public static void Run(
        ref CommandContext call, Session session, ServingModule serving, ClusterModule? cluster, SingleShardModule? shard)
    {
        Request? request = Parse(ref call);
        if (cluster is null) call.Reply.Error(ErrorReplies.ClusterDisabled);
        else if (request is null) call.Reply.Error(ErrorReplies.Syntax);
        else if (shard is null) call.Reply.Error("ERR This cluster is not a single shard"u8);
        else if (WhyNot(request.Value, cluster.Machine, shard) is { } reason) call.Reply.Error("ERR " + reason);
        else if (request == Request.Check) Write(call.Reply, shard.Warnings());
        else if (request == Request.CheckCalls) new ObservedCallsCommand(session, serving, shard.Store).Check();
        else if (request == Request.Forget)
            new ObservedCallsCommand(session, serving, shard.Store).Forget(call.Count == 4 ? Encoding.Latin1.GetString(call[3]) : null);
        else if (request == Request.Cancel) cluster.Operate(ref call, session, static op => op.CancelConversion());
        else cluster.Operate(ref call, session, op => op.EndSingleShard(request == Request.End ? ShardStage.Ended : ShardStage.Converting));
    }

    private static Request? Parse(ref CommandContext call) => call.Count switch
    {
        3 when call.IsKeyword(2, "CHECK"u8) => Request.Check,
        4 when call.IsKeyword(2, "CHECK"u8) && call.IsKeyword(3, "CALLS"u8) => Request.CheckCalls,
        3 or 4 when call.IsKeyword(2, "FORGET"u8) => Request.Forget,
        3 when call.IsKeyword(2, "CONVERT"u8) => Request.Convert,
        4 when call.IsKeyword(2, "CONVERT"u8) && call.IsKeyword(3, "FORCE"u8) => Request.ForceConversion,
        3 when call.IsKeyword(2, "CANCEL"u8) => Request.Cancel,
        3 when call.IsKeyword(2, "END"u8) => Request.End,
        _ => null,
    };

    private static string? WhyNot(Request request, ClusterMachine machine, SingleShardModule shard) => request switch
    {
        Request.Check => null,
        Request.CheckCalls or Request.Forget => shard.IsServing ? null : SingleShardModule.NotPrimary,
        Request.Cancel => shard.WhyNoCancel(),
        Request.End => WhyNotNow(machine, ShardStage.Ended) ?? shard.WhyNoEnd(),
        _ => WhyNotNow(machine, ShardStage.Converting) ?? shard.WhyNoConversion(isForced: request == Request.ForceConversion),
    };

    private static string? WhyNotNow(ClusterMachine machine, ShardStage stage)
    {
        if (machine.Layout!.Stage != ShardStage.Lasting && machine.Layout.Stage != stage)
            return $"This shard has had {(machine.Layout.HasEnded ? "END" : "CONVERT")} already: restart its nodes as a sharded cluster";
        return stage == ShardStage.Converting && machine.Nodes.All.FirstOrDefault(static node => node.Services is null) is { } silent
            ? $"{silent.Address}:{silent.Port} does not answer" : null;
    }

    private static void Write(ReplyWriter reply, string[] lines)
    {
        reply.Array(lines.Length);
        foreach (string line in lines) reply.Bulk(line);
    }
}
