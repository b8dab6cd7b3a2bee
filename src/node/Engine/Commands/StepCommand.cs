// CLUSTER STEP: a change of the layout that does no harm if it comes late, as from a manager that was paused and has a successor.
//
//   the primary of slot 0 confirms the step's entry ─▶ this node has the record of the plan ─▶ the action's own condition ─▶ the action
//
// The first check stops minorities and replaced managers. Any time can pass after it, so the safety of the data rests on the other two.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.DurableNode;
using Hexad.Migration;
using Hexad.Serving;
using Hexad.SharedFacts;
using Hexad.Wire.Bus;

namespace Hexad.Engine;

public static class StepCommand
{
    private const int ActionAt = 5, MaxArgumentBytes = 64 * 1024;

    [Command("CLUSTER|STEP", arity: -6, Flags.Admin | Flags.Stale | Flags.NoAsyncLoading | Flags.NoScript | Flags.NoMulti, Group.Cluster,
        since: "8.4.0",
        syntax: "entry value record action:(REPLICATE | DETACH | RELEASE | FAILOVER | IMPORT | RESET | FORGET | MEMORY) [argument+]",
        Summary = "Runs a step of the cluster's manager, unless the cluster has changed since that step was planned.",
        Complexity = "O(N) where N is the number of nodes.")]
    public static void Step(
        ref CommandContext call, Session session, NodeState node, ClusterModule? cluster, CallsModule? calls, FactsModule? facts,
        DurableModule? durable, SlotMigrations? slotMigrations)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        var actions = new StepActions(session, cluster!, durable!.Machine!, slotMigrations!, facts!.Settings);
        if (Parse(ref call, actions) is not var (right, act)) return;
        (string entry, string value, string record) = (SharedDocument.ToolPrefix + Text(call[2]), Text(call[3]), Text(call[4]));
        bool isAllowed = session.User is not User user
            || user.Rights.AllowsCommand(node.Commands.FindFull(Encoding.ASCII.GetBytes(right))!);
        if ((isAllowed ? EntryCommand.WhyNot(session, node, [entry], isRead: true) : $"NOPERM This also needs the right +{right}")
            is { } refusal)
        {
            call.Reply.Error(refusal);
            return;
        }

        bool needsRecord = record != "any" || !call.IsKeyword(ActionAt, "FORGET"u8);
        session.Wait();
        calls!.Soon(() => facts.Amend(new Amendment { IfValues = { [entry] = value } }, confirmed =>
        {
            if (!confirmed.HasFitted) actions.Refuse("STALE Another step has replaced this one");
            else if (needsRecord && !durable.Machine!.HasRecord(record)) actions.Refuse("STALE The record of this shard has changed");
            else if (node.IsLoading || node.IsStopping) actions.Refuse("TRYAGAIN This node is loading its data, or shutting down");
            else act();
        }, _ => actions.Refuse("TRYAGAIN The primary of slot 0 has not confirmed this step. Nothing was changed")));
    }

    /// <summary>The action, and the command whose right it needs. Null after an error reply.</summary>
    private static (string Right, Action Act)? Parse(ref CommandContext call, StepActions actions)
    {
        bool isTooLong = false;
        for (int i = 2; i < call.Count; i++) isTooLong |= call[i].Length > MaxArgumentBytes;
        NodeId other = default;
        bool hasNode = call.Count > ActionAt + 1 && NodeId.TryParse(call[ActionAt + 1], out other);
        switch (isTooLong ? "" : Text(call[ActionAt]).ToUpperInvariant(), call.Count - ActionAt - 1)
        {
            case ("REPLICATE", 1) when hasNode: return ("cluster|replicate", () => actions.Replicate(other));
            case ("RELEASE", 2) when hasNode && NumberText.TryInt64(call[call.Count - 1], out long copies) && copies > 0:
                return ("cluster|replicate", () => actions.Release(other, (int)Math.Min(copies, int.MaxValue)));
            case ("DETACH", 0): return ("cluster|replicate", actions.Detach);
            case ("FAILOVER", 0): return ("cluster|failover", actions.Failover);
            case ("RESET", 0): return ("cluster|reset", actions.Reset);
            case ("FORGET", 1) when hasNode: return ("cluster|forget", () => actions.Forget(other));
            case ("MEMORY", 2) when NumberText.TryInt64(call[ActionAt + 1], out long limitBytes) && limitBytes >= 0
                && NumberText.TryInt64(call[ActionAt + 2], out long backlogBytes) && backlogBytes > 0:
                (string entry, string value) = (SharedDocument.ToolPrefix + Text(call[2]), Text(call[3]));
                return ("config|set", () => actions.SetMemory(entry, value, limitBytes, backlogBytes));
            case ("IMPORT", _):
                if (!SlotMigrationCommands.TryRanges(ref call, ActionAt + 1, call.Count, out SlotSet slots)) return null;
                return ("cluster|migration", () => actions.Import(slots));
            default:
                call.Reply.Error(ErrorReplies.Syntax);
                return null;
        }
    }

    private static string Text(ReadOnlySpan<byte> argument) => Encoding.Latin1.GetString(argument);
}

/// <summary>The actions of CLUSTER STEP with their conditions. Each ends the wait of the session.</summary>
internal sealed class StepActions(
    Session session, ClusterModule cluster, ShardMachine shard, SlotMigrations migrations, SharedSettings settings)
{
    private const string NoSpare = "STALE This node is no spare";

    private ClusterNode Myself => cluster.Machine.Myself;

    // A record shows a move only when its keys have arrived.
    private bool IsMoving => shard.HasOpenMoves || migrations.Tasks.Any(static task => !task.IsOver);

    private bool IsSpare => Myself.IsReplica ? (shard.Shard.IsNone || IsStranded) && Myself.Primary is not { ServesSlots: true }
        : !Myself.ServesSlots && !IsMoving && Myself.Replicas.All(static replica => replica.IsMissing)
            && shard.Record is null or { Slots.IsEmpty: true };

    // Its shard has no data, and may have no primary that could release it.
    private bool IsStranded => shard.Record is { Slots.IsEmpty: true, Moves.IsEmpty: true }
        && (!shard.IsReady || Myself.Primary is not { IsMissing: false });

    public void Refuse(string error) => session.EndWait(reply => reply.Error(error));

    public void Replicate(NodeId id)
    {
        if (!IsSpare) Refuse(NoSpare);
        else if (cluster.Machine.Nodes.Find(id) is not { IsPrimary: true } primary) Refuse($"STALE This node knows no primary {id}");
        else if (TryLeave(op => op.WhyNoReplica(primary))) cluster.OperateAfterWait(session, op => op.Replicate($"{id}"));
    }

    public void Detach()
    {
        if (!IsSpare) Refuse(NoSpare);
        else if (TryLeave(static _ => null)) cluster.OperateAfterWait(session, static op => op.Detach());
    }

    public void Reset()
    {
        if (!IsSpare) Refuse(NoSpare);
        else if (TryLeave(static op => op.WhyNoReset))
        {
            cluster.ForgetDefinitions();
            cluster.OperateAfterWait(session, static op => op.Reset(hard: false));
        }
    }

    public void Release(NodeId id, int copies)
    {
        if (IsMoving) Refuse("STALE Slots of this shard are moving");
        else if (cluster.Machine.Nodes.Find(id) is { IsMissing: false, IsHexad: false })
            Refuse($"ERR Node {id} is another server");
        else if (shard.Release(id, copies, error => End("TRYAGAIN", error)) is { } refusal) Refuse("STALE " + refusal);
    }

    public void SetMemory(string entry, string value, long limitBytes, long backlogBytes) => settings.SetOptionsIf(session, entry, value,
        new Dictionary<string, long> { ["maxmemory"] = limitBytes, ["repl-backlog-size"] = backlogBytes });

    public void Failover() => End("STALE", shard.Failover(FailoverKind.Planned));

    public void Import(SlotSet slots)
    {
        if (shard.Leading is null || IsMoving) Refuse("STALE This node is not the primary of a durable shard, or its slots are moving");
        else if (migrations.TryImport(slots, isForced: false, offer: null, out SlotTask? task) is { } error) Refuse("ERR " + error);
        else session.EndWait(reply => reply.Bulk(task!.Id.ToString()));
    }

    // A silent replica may have the last copy unless its primary answers.
    public void Forget(NodeId id)
    {
        if (cluster.Machine.Nodes.Find(id) is not { } node) session.EndWait(static reply => reply.Ok());
        else if (node.ServesSlots || shard.IsInSync(id)
            || (node.IsMissing ? node.Primary is { IsMissing: true, ServesSlots: true } : node.IsReplica))
            Refuse($"STALE Node {id} has slots, or a copy that its shard may need");
        else cluster.OperateAfterWait(session, op => op.Forget($"{id}"));
    }

    // A spare can be the last member of a shard without slots.
    private bool TryLeave(Func<Operator, string?> whyNot)
    {
        string? error = cluster.Operate(whyNot) ?? shard.TryLeave();
        if (error is not null) Refuse("ERR " + error);
        return error is null;
    }

    private void End(string code, string? error)
    {
        if (error is null) session.EndWait(static reply => reply.Ok());
        else Refuse($"{code} {error}");
    }
}
