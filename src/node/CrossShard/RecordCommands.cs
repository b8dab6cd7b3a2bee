// The commands about intents and decisions: one for operators and tools, and the one that carries them in the stream and the log.
using System;
using System.Linq;
using System.Text;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

public static class RecordCommands
{
    private const int MaxHoldMs = 600_000;

    [Command("CLUSTER|TRANSACTIONS", arity: -3, Flags.Admin | Flags.Stale | Flags.NoScript | Flags.NoMulti, Group.Cluster, since: "8.4.0",
        syntax: "action:(LIST | END end:{id outcome:(COMMIT | ABORT)} | HOLD milliseconds:integer | RELEASE)",
        Summary = "Lists or ends this node's open transactions across shards, or holds back new ones for a backup.",
        Complexity = "O(N) where N is the number of open transactions.")]
    public static void Operate(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster,
        CrossShardModule? crossShard)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        LocalShard shard = crossShard!.Shard;
        shard.FollowRole();
        if (call.Count == 3 && call.IsKeyword(2, "LIST"u8)) List(call.Reply, shard.Parts, node.Now.Wall);
        else if (call.Count == 5 && call.IsKeyword(2, "END"u8)) End(ref call, session, serving, crossShard);
        else if (call.Count == 4 && call.IsKeyword(2, "HOLD"u8)) Hold(ref call, session, shard);
        else if (call.Count != 3 || !call.IsKeyword(2, "RELEASE"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else call.Reply.Integer(shard.Data.BackupHolds.Remove(session.Id, out MonotonicMs until) && until > node.Now.Monotonic ? 1 : 0);
    }

    [Command("CLUSTER|SYNCTXN", arity: 4, Flags.Write | Flags.Admin | Flags.Stale | Flags.Loading | Flags.NoScript, Group.Cluster,
        since: "8.4.0", syntax: "change:(STORE record | DELETE id)", Doc = DocFlags.SysCmd, Feature = "transactions",
        Traits = Traits.StoresRecord,
        Summary = "Stores or deletes a record of a transaction across shards, in the stream of a primary.",
        Complexity = "O(N) where N is the length of the record.")]
    public static void Sync(ref CommandContext call, Session session, CrossShardModule? crossShard)
    {
        if ((session.Flags & SessionFlags.Primary) == 0) call.Reply.Error("ERR CLUSTER SYNCTXN is accepted only from the primary"u8);
        else if (ChangeOf(call) is not { } change) call.Reply.Error("ERR The record of a transaction is malformed"u8);
        else
        {
            // A server without cluster mode takes the keys of a cluster node, and could ask no coordinator.
            crossShard?.Shard.Apply(change);
            call.Services.Changes++;
            call.Reply.Ok();
        }
    }

    private static RecordChange? ChangeOf(in CommandContext call)
    {
        if (call.IsKeyword(2, "STORE"u8))
            return LocalShard.Decode(call[3].ToArray()) is { } record ? new RecordChange(record.Id, record) : null;
        var fields = new FieldReader(call[3]);
        var id = PartId.Read(ref fields);
        return call.IsKeyword(2, "DELETE"u8) && fields.IsComplete ? new RecordChange(id, null) : null;
    }

    private static void List(ReplyWriter reply, OpenParts parts, UnixMs now)
    {
        OpenPart[] stored = [.. parts.All.Where(static part => part.Record is not null).OrderBy(static part => part.Record!.Time.Value)];
        reply.Array(stored.Length);
        foreach (OpenPart part in stored)
        {
            var intent = part.Record as Intent;
            reply.Map(5);
            reply.Bulk("id"u8);
            reply.Bulk(part.Id.Transaction.ToString());
            reply.Bulk("kind"u8);
            reply.Bulk(intent is null ? "decision"u8 : "intent"u8);
            reply.Bulk("age-ms"u8);
            reply.Integer(Math.Max(0, now.Value - part.Record!.Time.Value));
            Slots(reply, "slots"u8, intent is null ? [part.Id.Slot] : SlotsOf(intent.Part.Locks));
            Slots(reply, "waits-for"u8, intent is null ? [.. part.Awaited] : [intent.CoordinatorSlot]);
        }
    }

    private static int[] SlotsOf(LockSet locks) => [.. locks.Slots(isExclusive: true).Union(locks.Slots(isExclusive: false))];

    private static void Slots(ReplyWriter reply, ReadOnlySpan<byte> name, int[] slots)
    {
        reply.Bulk(name);
        reply.Array(slots.Length);
        foreach (int slot in slots) reply.Integer(slot);
    }

    private static void End(ref CommandContext call, Session session, ServingModule serving, CrossShardModule module)
    {
        (string id, bool commits) = (Encoding.Latin1.GetString(call[3]), call.IsKeyword(4, "COMMIT"u8));
        if (!commits && !call.IsKeyword(4, "ABORT"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if (!module.Shard.Data.CanWrite || !call.MayBlock) call.Reply.Error("ERR This node is no primary, or its writes are paused"u8);
        else if (commits && module.Shard.RecordsOf(id).Any(static part => part.Record is Decision))
            call.Reply.Error("ERR This node has run its part. ABORT deletes its decision, and the shards that wait may drop theirs"u8);
        else
        {
            session.Wait();
            module.After(0, () =>
            {
                int count = module.Shard.End(id, commits);
                serving.Commit.Gate.ReadsEverything(session);
                session.EndWait(reply => reply.Integer(count));
            });
        }
    }

    // The hold ends with the connection, so a tool that dies leaves none. RELEASE replies whether it has lasted.
    private static void Hold(ref CommandContext call, Session session, LocalShard shard)
    {
        if (!NumberText.TryInt64(call[3], out long ms) || ms is < 1 or > MaxHoldMs)
            call.Reply.Error($"ERR The duration must be between 1 and {MaxHoldMs} milliseconds");
        else if (!shard.Data.IsLeading) call.Reply.Error("ERR This node is no primary"u8);
        else
        {
            shard.Data.BackupHolds[session.Id] = shard.Data.Now.Monotonic + ms;
            call.Reply.Ok();
        }
    }
}
