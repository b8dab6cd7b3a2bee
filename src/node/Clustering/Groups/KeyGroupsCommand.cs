using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Clustering;

/// <summary>CLUSTER KEY-GROUPS.</summary>
public static class KeyGroupsCommand
{
    /// <summary>Replies when the change has begun. INFO cluster shows its end. CHECK only returns why none could begin now.</summary>
    /// <remarks>CLOSE, OPEN, SYNC and SETTLE serve the tool that moves keys (docs/design/slot-moves.md).</remarks>
    [Command("CLUSTER|KEY-GROUPS", arity: -3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti | Flags.NoAsyncLoading,
        Group.Cluster, since: "8.4.0", syntax: "action:(ADD groups | REMOVE name | CHECK | SET all | CLOSE move | OPEN | SYNC | SETTLE)",
        Summary = "Begins to add key groups, which keep all keys with certain prefixes in one hash slot, or to remove one.",
        Complexity = "O(1). Afterwards each node looks at all its keys and rewrites its files, in the background.")]
    public static void Run(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out ClusterModule part)) return;
        GroupStatus own = part.Machine.KeyGroups.Stored;
        KeyGroups present = call.IsKeyword(2, "SET"u8) ? KeyGroups.None : own.Stage == GroupStage.Open ? own.Groups : own.Target;
        if (call.Count == 3 && call.IsKeyword(2, "CHECK"u8)) Check(ref call, part);
        else if (call.Count == 3 && call.IsKeyword(2, "OPEN"u8)) SetMove(ref call, session, part, move: null);
        else if (call.Count == 3 && call.IsKeyword(2, "SYNC"u8)) Sync(session, part);
        else if (call.Count == 3 && call.IsKeyword(2, "SETTLE"u8)) Settle(ref call, part);
        else if (call.Count != 4) call.Reply.Error(ErrorReplies.Syntax);
        else if (call.IsKeyword(2, "CLOSE"u8)) Close(ref call, session, part);
        else if (call[3].Length > KeyGroups.MaxTextLength) call.Reply.Error($"ERR {KeyGroups.TooLong}");
        else if (call.IsKeyword(2, "REMOVE"u8)) Begin(ref call, session, part, present.Without(Encoding.UTF8.GetString(call[3])));
        else if (!call.IsKeyword(2, "ADD"u8) && !call.IsKeyword(2, "SET"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if (present.TryAdd(Encoding.UTF8.GetString(call[3]), out KeyGroups? target, out string? error))
            Begin(ref call, session, part, target);
        else call.Reply.Error($"ERR {error}");
    }

    private static void Close(ref CommandContext call, Session session, ClusterModule cluster)
    {
        if (call[3].Length <= (2 * KeyGroups.MaxTextLength) + 1 && GroupMove.Parse(Encoding.UTF8.GetString(call[3])) is { } move)
            SetMove(ref call, session, cluster, move);
        else call.Reply.Error("ERR A move is written as the former key groups, a |, and the new ones"u8);
    }

    private static void SetMove(ref CommandContext call, Session session, ClusterModule cluster, GroupMove? move) =>
        cluster.Operate(ref call, session, op => cluster.KeyGroups.SetMove(op, session, move));

    private static void Sync(Session session, ClusterModule cluster)
    {
        session.Wait();
        cluster.KeyGroups.Log.SeparateWrites(error => session.EndWait(reply =>
        {
            if (error is null) reply.Ok();
            else reply.Error(error);
        }));
    }

    private static void Settle(ref CommandContext call, ClusterModule cluster)
    {
        cluster.KeyGroups.Settle();
        call.Reply.Ok();
    }

    private static void Check(ref CommandContext call, ClusterModule cluster)
    {
        if (cluster.KeyGroups.WhyNotNow() is { } obstacle) call.Reply.Error($"ERR {obstacle}");
        else call.Reply.Ok();
    }

    private static void Begin(ref CommandContext call, Session session, ClusterModule cluster, KeyGroups target) =>
        cluster.Operate(ref call, session, op => cluster.KeyGroups.Begin(op, target));
}
