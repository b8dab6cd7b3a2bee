using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Reads all long work of a cluster as operations. Kinds that are older than <see cref="Operation"/> keep their released records, so the
/// operations for them have no id, and are never stored.
/// </summary>
public static class ClusterOperations
{
    public const string ImportEntry = "manager-import", ImportReportEntry = "manager-import-progress", CutOverEntry = "manager-cut-over";

    /// <summary>Those in the other entries of the shared document that have not ended.</summary>
    public static IEnumerable<Operation> BesideGoal(IReadOnlyDictionary<string, string> entries)
    {
        var import = new EntryFields(entries.GetValueOrDefault(ImportEntry) ?? "");
        if (entries.ContainsKey(ImportEntry) && import["stage"] is not ("Done" or "Cancelled" or "Ended"))
        {
            OperationState state = import["stage"] switch
            {
                "Stopped" => OperationState.Failed,
                "Cancelling" => OperationState.Cancelling,
                _ => OperationState.Running,
            };
            yield return Of(OperationKind.Import, import["machine"]) with { State = state };
        }

        if (entries.ContainsKey(CutOverEntry)) yield return Of(OperationKind.CutOver);
        foreach (Operation recorded in Operation.AllIn(entries).Where(static it => !it.HasEnded)) yield return recorded;
    }

    /// <summary>The owner of a join or a drain is the machine that it concerns.</summary>
    public static IEnumerable<Operation> InGoal(ClusterGoal? goal, long unixMs)
    {
        if (goal is null) yield break;
        foreach (ManagedMachine machine in goal.Machines.Where(static machine => machine.State != MachineState.Active))
            yield return Of(machine.Stays ? OperationKind.Join : OperationKind.Drain, machine.Name);
        if (goal.Resize is { IsUnderWay: true } resize)
        {
            OperationState state = resize.State == ResizeState.Undoing ? OperationState.Cancelling : OperationState.Running;
            yield return Of(resize.ChangesShards ? OperationKind.Reshard : KindOf(resize.From, resize.To)) with { State = state };
        }

        if (goal.Division is { HasEnded: false } division)
            yield return Of(OperationKind.Division) with { Stage = Codes.Of(division.Stage) };
        if (goal.ToolPauseUntilUnixMs > unixMs) yield return Of(OperationKind.ManualChange);
        foreach (SlotLease hold in goal.WithoutExpiredHolds(unixMs).SlotHolds) yield return Of(hold.Kind);
    }

    /// <summary>Those that the nodes store, from their INFO.</summary>
    public static IEnumerable<Operation> OnNodes(IEnumerable<InfoFields> nodes) =>
        nodes.SelectMany(KindsOn).Distinct().Select(static kind => Of(kind));

    /// <summary>Those that a machine stores in its directory.</summary>
    public static IEnumerable<Operation> OnMachine(string address, bool hasRebuildPlan, bool hasTheftMark)
    {
        if (hasRebuildPlan) yield return Of(OperationKind.Rebuild, address);
        if (hasTheftMark) yield return Of(OperationKind.Theft);
    }

    /// <summary>The most disruptive part of a change of size.</summary>
    public static OperationKind KindOf(ClusterSize present, ClusterSize wanted)
    {
        if (wanted.NodeRoomBytes < present.NodeRoomBytes || wanted.Shards < present.Shards) return OperationKind.Shrink;
        if (wanted.Shards != present.Shards) return OperationKind.Reshard;
        return wanted.HasLayoutOf(present) ? OperationKind.MemoryGrowth : OperationKind.ReplicaChange;
    }

    private static IEnumerable<OperationKind> KindsOn(InfoFields node)
    {
        if (node["standby_state"] == "importing") yield return OperationKind.Import;
        if (node["standby_state"] == "copying") yield return OperationKind.StandbyCopy;
        if (node["cluster_key_groups_move"] is not null) yield return OperationKind.KeyMove;
    }

    private static Operation Of(OperationKind kind, string? owner = null) => new("", kind) { Owner = owner ?? "" };
}
