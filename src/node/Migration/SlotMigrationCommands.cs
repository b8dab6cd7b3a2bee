// The commands of atomic migrations. Two servers have them under different names; both families stand before the same engine.
//
//   Redis 8.4, at the target:   CLUSTER MIGRATION IMPORT | STATUS | CANCEL
//   Valkey 9, at the source:    CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS, CANCELSLOTMIGRATIONS
//
// IMPORT and MIGRATESLOTS take FORCE as their last argument, which only Hexad has (TargetReplicas). CLUSTER HELP lists it; COMMAND DOCS
// has the arguments of the other servers.
//
// CLUSTER SYNCSLOTS is what nodes say to each other: EXPORT, ACK and READY to the source, OFFER, COPIED and GIVEN to the
// target, TAKEN and DROPPED to replicas, REPORT for the dashboard. So the user of the nodes needs no other command for any of this.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

public static class SlotMigrationCommands
{
    [Command("CLUSTER|MIGRATION", arity: -4, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "8.4.0",
        syntax: "subcommand:(IMPORT import:{start-slot:integer end-slot:integer}+ | CANCEL cancel:(ID task-id | ALL) | " +
            "STATUS status:([ID task-id] | [ALL]))",
        Summary = "Moves hash slots to this node in one step, and reports or cancels such migrations.",
        Complexity = "O(N) where N is the number of slots in the ranges.", Traits = Traits.NeedsSlots)]
    public static void Migration(ref CommandContext call, Session session, ClusterModule? cluster, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        SlotMigrations migrations = slotMigrations!;
        if (call.IsKeyword(2, "IMPORT"u8)) Import(ref call, migrations);
        else if (!call.IsKeyword(2, "STATUS"u8) && !call.IsKeyword(2, "CANCEL"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if (Chosen(ref call, migrations) is { } tasks)
        {
            if (call.IsKeyword(2, "CANCEL"u8)) call.Reply.Integer(tasks.FindAll(migrations.TryCancel).Count);
            else Report(call.Reply, tasks);
        }
    }

    [Command("CLUSTER|MIGRATESLOTS", arity: -4, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "9.0.0",
        syntax: "migration-group:{slotsrange-token:SLOTSRANGE range:{start-slot:integer end-slot:integer}+ node-token:NODE node-id}+",
        Summary = "Moves hash slots of this node to other nodes in one step.",
        Complexity = "O(N) where N is the number of slots in the ranges.", Traits = Traits.NeedsSlots)]
    public static void MigrateSlots(ref CommandContext call, Session session, ClusterModule? cluster, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out ClusterModule part)) return;
        var orders = new List<(ClusterNode Target, SlotSet Slots)>();
        bool isForced = call.IsKeyword(call.Count - 1, "FORCE"u8);
        for (int i = 2; i < call.Count - (isForced ? 1 : 0); i += 2)
        {
            int node = i + 1;
            while (node < call.Count && !call.IsKeyword(node, "NODE"u8)) node++;
            if (!call.IsKeyword(i, "SLOTSRANGE"u8) || node + 1 >= call.Count)
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return;
            }

            if (!TryRanges(ref call, i + 1, node, out SlotSet slots)) return;
            string id = Encoding.Latin1.GetString(call[node + 1]);
            bool isId = HexId.TryParse(id, out HexId parsed);
            ClusterNode? target = isId ? part.Machine.Nodes.Find(new NodeId(parsed)) : null;
            string? error = !isId ? $"Invalid node name: {id}" : target is null ? $"Unknown node name: {id}"
                : orders.Exists(order => order.Slots.Overlaps(slots.Bits)) ? "Slot ranges in migrations overlap"
                : slotMigrations!.WhyNoOrder(target, slots, isForced);
            if (error is not null)
            {
                call.Reply.Error("ERR " + error);
                return;
            }

            orders.Add((target!, slots));
            i = node;
        }

        if (!call.MayBlock) call.Reply.Error("ERR CLUSTER MIGRATESLOTS cannot wait for the target in a transaction or a script"u8);
        else slotMigrations!.Order(session, orders, isForced);
    }

    [Command("CLUSTER|GETSLOTMIGRATIONS", arity: 2, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "9.0.0",
        Summary = "Lists the running and the last atomic migrations of hash slots.",
        Complexity = "O(N) where N is the number of migrations.")]
    public static void GetSlotMigrations(ref CommandContext call, Session session, ClusterModule? cluster, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        IReadOnlyList<SlotTask> tasks = slotMigrations!.Tasks;
        call.Reply.Array(tasks.Count);
        for (int i = tasks.Count - 1; i >= 0; i--)
        {
            SlotTask task = tasks[i];
            call.Reply.Map(11);
            Field(call.Reply, "name", task.Id.ToString());
            Field(call.Reply, "operation", task.IsImport ? "IMPORT" : "EXPORT");
            Field(call.Reply, "slot_ranges", task.Slots.Describe(' '));
            Field(call.Reply, "target_node", task.Target.ToString());
            Field(call.Reply, "source_node", task.Source.ToString());
            Field(call.Reply, "create_time", task.CreatedAt.Value / 1000);
            Field(call.Reply, "last_update_time", task.ChangedAt.Value / 1000);
            Field(call.Reply, "last_ack_time", task.HeardAt.Value / 1000);
            Field(call.Reply, "state", ValkeyState(task));
            Field(call.Reply, "message", task.Message);
            Field(call.Reply, "cow_size", 0);
        }
    }

    [Command("CLUSTER|CANCELSLOTMIGRATIONS", arity: 2, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster, since: "9.0.0",
        Summary = "Cancels all atomic migrations of hash slots away from this node.",
        Complexity = "O(N) where N is the number of migrations.")]
    public static void CancelSlotMigrations(
        ref CommandContext call, Session session, ClusterModule? cluster, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        SlotMigrations migrations = slotMigrations!;
        int cancelled = 0;
        foreach (SlotTask task in new List<SlotTask>(migrations.Tasks)) cancelled += !task.IsImport && migrations.TryCancel(task) ? 1 : 0;
        if (cancelled == 0) call.Reply.Error("ERR No migrations ongoing"u8);
        else call.Reply.Ok();
    }

    [Command("CLUSTER|SYNCSLOTS", arity: -3, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading, Group.Cluster,
        since: "8.4.0", Tips = "nondeterministic_output",
        Summary = "Contains what nodes say to each other during an atomic migration of hash slots.", Complexity = "O(1)",
        Traits = Traits.ControlsMigration | Traits.NeedsSlots)]
    public static void SyncSlots(
        ref CommandContext call, Session session, StorageModule storage, ClusterModule? cluster, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        SlotMigrations migrations = slotMigrations!;
        bool isFromPrimary = (session.Flags & SessionFlags.Primary) != 0;
        SlotExport? export = migrations.Export?.Session == session ? migrations.Export : null;
        if (call.Count == 4 && call.IsKeyword(2, "ACK"u8) && export is not null)
        {
            if (NumberText.TryInt64(call[3], out long bytes)) export.Confirmed(bytes);
        }
        else if (call.Count == 3 && call.IsKeyword(2, "READY"u8) && export is not null)
        {
            export.Ready(default);
        }
        else if (call.Count == 4 && call.IsKeyword(2, "READY"u8) && export is not null && HexId.TryParse(call[3], out HexId shard))
        {
            export.Ready(new ShardId(shard));
        }
        else if (call.Count == 6 && call.IsKeyword(2, "TAKEN"u8) && isFromPrimary && HexId.TryParse(call[3], out HexId owner)
            && NumberText.TryInt64(call[4], out long epoch) && TrySlots(call[5], out SlotSet taken))
        {
            migrations.TakenByPrimary(new NodeId(owner), taken, (ulong)epoch);
            call.Propagation.Force();
        }
        else if (call.Count == 4 && call.IsKeyword(2, "DROPPED"u8) && isFromPrimary && TrySlots(call[3], out SlotSet dropped))
        {
            migrations.Drop(dropped);
            call.Propagation.Force();
        }
        else if (call.Count == 4 && call.IsKeyword(2, "STORE"u8) && isFromPrimary && HexId.TryParse(call[3], out HexId request))
        {
            if (!storage.Aof.IsLoading) migrations.Storage.Begin(request, wantsSnapshot: false);
        }
        else if (call.Count is >= 6 and <= 8 && call.IsKeyword(2, "EXPORT"u8) && HexId.TryParse(call[3], out HexId id) && !isFromPrimary
            && HexId.TryParse(call[4], out HexId target) && TrySlots(call[5], out SlotSet slots) && call.MayBlock)
        {
            Export(ref call, session, migrations, id, new NodeId(target), slots);
        }
        else if (isFromPrimary)
        {
            migrations.ForeignImports.Note(call.Arguments);
        }
        else if (call.Count is 5 or 6 && call.IsKeyword(2, "OFFER"u8) && HexId.TryParse(call[3], out HexId offer)
            && TrySlots(call[4], out SlotSet offered) && (call.Count == 5 || call.IsKeyword(5, "FORCE"u8)))
        {
            Import(ref call, migrations, offered, isForced: call.Count == 6, offer);
        }
        else if (call.Count == 3 && call.IsKeyword(2, "REPORT"u8))
        {
            call.Reply.Bulk(migrations.NodeReport());
        }
        else
        {
            call.Reply.Error(ErrorReplies.Syntax);
        }
    }

    [Command("TRIMSLOTS", arity: -5, Flags.Write, Group.Server, since: "8.4.0",
        syntax: "RANGES ranges:{numranges:integer slots:{startslot:integer endslot:integer}+}", Categories = Acl.Keyspace | Acl.Dangerous,
        Summary = "Deletes the keys of hash slots that this node does not serve.",
        Complexity = "O(N) where N is the number of keys in the slots.", Traits = Traits.EmptiesSlots)]
    public static void TrimSlots(ref CommandContext call, Session session, ClusterModule? cluster, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out ClusterModule part) || !TryCountedRanges(ref call, out SlotSet slots))
            return;
        if ((session.Flags & SessionFlags.Primary) != 0)
        {
            // Redis sends this after an atomic migration.
            slotMigrations!.Drop(slots);
            call.Propagation.Force();
            return;
        }

        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            bool deletesKeys = session.IsClient && call.Services.Databases.CountInSlot(new SlotIndex((ushort)slot)) > 0;
            string? refusal = part.Machine.Slots.Owner(slot) == part.Machine.Myself.Root ? "is served by this node"
                : deletesKeys ? StrayKeys.WhyNeeded(part, slot) : null;
            if (refusal is null) continue;
            call.Reply.Error($"ERR the slot {slot} {refusal}");
            return;
        }

        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            SlotRemoval.Remove(call.Services, new SlotIndex((ushort)slot), RemovalReport.AsCommand);
        call.Reply.Ok();
    }

    // RANGES count first last …
    private static bool TryCountedRanges(ref CommandContext call, out SlotSet slots)
    {
        slots = null!;
        if (!call.IsKeyword(1, "RANGES"u8)) call.Reply.Error("ERR missing ranges argument"u8);
        else if (!call.TryLong(2, out long count)) return false;
        else if (call.Count % 2 == 0 || count != (call.Count - 3) / 2) call.Reply.Error("ERR invalid number of ranges"u8);
        else return TryRanges(ref call, 3, call.Count, out slots);
        return false;
    }

    // CLUSTER SYNCSLOTS EXPORT id target slots [OFFERED | FORCED] [WHOLE]
    private static void Export(ref CommandContext call, Session session, SlotMigrations migrations, HexId id, NodeId target, SlotSet slots)
    {
        bool takesParts = !call.IsKeyword(call.Count - 1, "WHOLE"u8), isOffered = call.Count > (takesParts ? 6 : 7);
        if (takesParts && call.Count == 8) call.Reply.Error(ErrorReplies.Syntax);
        else if (isOffered && !migrations.HasOffered(id, target, slots, isForced: call.IsKeyword(6, "FORCED"u8)))
            call.Reply.Error("ERR This node has not offered these slots"u8);
        else if (migrations.TryExport(session, id, target, slots, takesParts) is { } refusal) call.Reply.Error(refusal);
        else call.Reply.Ok();
    }

    private static void Import(ref CommandContext call, SlotMigrations migrations)
    {
        bool isForced = call.IsKeyword(call.Count - 1, "FORCE"u8);
        if (TryRanges(ref call, 3, call.Count - (isForced ? 1 : 0), out SlotSet slots))
            Import(ref call, migrations, slots, isForced, offer: null);
    }

    private static void Import(ref CommandContext call, SlotMigrations migrations, SlotSet slots, bool isForced, HexId? offer)
    {
        if (migrations.TryImport(slots, isForced, offer, out SlotTask? task) is { } error) call.Reply.Error("ERR " + error);
        else call.Reply.Bulk(task!.Id.ToString());
    }

    // ID task-id | ALL
    private static List<SlotTask>? Chosen(ref CommandContext call, SlotMigrations migrations)
    {
        var tasks = new List<SlotTask>(migrations.Tasks);
        tasks.Reverse();
        if (call.Count == 4 && call.IsKeyword(3, "ALL"u8)) return tasks;
        if (call.Count == 5 && call.IsKeyword(3, "ID"u8))
        {
            string id = Encoding.Latin1.GetString(call[4]);
            return tasks.FindAll(task => task.Id.ToString() == id);
        }

        call.Reply.Error(ErrorReplies.Syntax);
        return null;
    }

    private static void Report(ReplyWriter reply, List<SlotTask> tasks)
    {
        reply.Array(tasks.Count);
        foreach (SlotTask task in tasks)
        {
            bool isPaused = task.PausedAt.Value != 0;
            bool hasCode = task is { State: SlotTaskState.Failed, FaultCode.Length: > 0 };
            reply.Map(hasCode ? 13 : 12);
            Field(reply, "id", task.Id.ToString());
            Field(reply, "slots", task.Slots.Describe(' '));
            Field(reply, "source", task.Source.ToString());
            Field(reply, "dest", task.Target.ToString());
            Field(reply, "operation", task.IsImport ? "import" : "migrate");
            Field(reply, "state", RedisState(task));
            Field(reply, "last_error", task.Message);
            if (hasCode) Field(reply, "error_code", task.FaultCode);
            Field(reply, "retries", 0);
            Field(reply, "create_time", task.CreatedAt.Value);
            Field(reply, "start_time", task.StartedAt.Value);
            Field(reply, "end_time", task.IsOver ? task.ChangedAt.Value : 0);
            Field(reply, "write_pause_ms", isPaused && task.IsOver ? task.ChangedAt.Value - task.PausedAt.Value : 0);
        }
    }

    private static string RedisState(SlotTask task) => task.State switch
    {
        SlotTaskState.Waiting => "none",
        SlotTaskState.Copying => task.IsImport ? "accumulate-buf" : "send-bulk-and-stream",
        SlotTaskState.Following => task.IsImport ? "streaming-buf" : "send-stream",
        SlotTaskState.HandingOver => task.IsImport ? "takeover" : "handoff",
        SlotTaskState.Completed => "completed",
        SlotTaskState.Cancelled => "canceled",
        _ => "failed",
    };

    private static string ValkeyState(SlotTask task) => task.State switch
    {
        SlotTaskState.Waiting => "connecting",
        SlotTaskState.Copying => task.IsImport ? "receiving-snapshot" : "snapshotting",
        SlotTaskState.Following => task.IsImport ? "waiting-for-paused" : "replicating",
        SlotTaskState.HandingOver => task.IsImport ? "failover-requested" : "failover-granted",
        SlotTaskState.Completed => "success",
        SlotTaskState.Cancelled => "cancelled",
        _ => "failed",
    };

    private static void Field(ReplyWriter reply, string name, string value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void Field(ReplyWriter reply, string name, long value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }

    private static bool TrySlots(ReadOnlySpan<byte> text, out SlotSet slots)
    {
        slots = SlotSet.Parse(Encoding.Latin1.GetString(text), ',') ?? new SlotSet();
        return slots.Count > 0;
    }

    /// <summary>Reads pairs of a first and a last slot. False after an error reply.</summary>
    public static bool TryRanges(ref CommandContext call, int from, int end, out SlotSet slots)
    {
        slots = new SlotSet();
        if (end <= from || (end - from) % 2 != 0)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return false;
        }

        for (int i = from; i < end; i += 2)
        {
            bool isRange = NumberText.TryInt64(call[i], out long first) & NumberText.TryInt64(call[i + 1], out long last);
            if (!isRange || first < 0 || last >= SlotIndex.Count)
            {
                call.Reply.Error("ERR Invalid or out of range slot"u8);
                return false;
            }

            if (first > last)
            {
                call.Reply.Error($"ERR start slot number {first} is greater than end slot number {last}");
                return false;
            }

            for (long slot = first; slot <= last; slot++)
            {
                if (slots.Add((int)slot)) continue;
                call.Reply.Error($"ERR Slot {slot} specified multiple times");
                return false;
            }
        }

        return true;
    }
}
