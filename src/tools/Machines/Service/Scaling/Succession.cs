using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// A join and a drain in one change of the goal. Apart, the join would add shards and the drain would remove them again.
/// </summary>
internal static class Succession
{
    public const string Request = "SUCCESSION";

    // It has the address of the predecessor. A machine enters the goal only once, so it counts only once.
    private const string FileName = "predecessor";

    public static string[] Answer(MachineDirectory machine, string predecessor)
    {
        using NodeSession node = NodeSession.ToCluster(machine);
        node.RequireCluster();
        if (WhyNot(ClusterObserver.StateAt(node, machine, CommandText.Verbs), predecessor) is { } reason)
        {
            throw new MachineException(reason);
        }

        if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is { IsOn: true, IsBucket: false } backup
            && backup.Machine == predecessor)
        {
            throw new MachineException($"The backup is written on {predecessor}. "
                + $"Run 'hexad backup {Invocation.Word(backup.Target)} {AdvisedFlags.Replace}' on another machine first.");
        }

        if (machine.FindSecret(BackupTarget.KeySecret) is null || PendingUploads.IsUploaded(machine, predecessor)) return [];
        throw new MachineException($"{predecessor} has history that its bucket lacks. Try again when 'hexad status' is OK. "
            + $"Or join without {AdvisedFlags.SuccessorOf}, and then run 'hexad drain {predecessor}'.");
    }

    public static void Mark(MachineDirectory machine, string predecessor) => MachineDirectory.Write(machine.PathOf(FileName), predecessor);

    /// <summary>The predecessor that this machine's join has named; null if none.</summary>
    public static string? Of(MachineDirectory machine) =>
        Files.Exists(machine.PathOf(FileName)) ? Files.ReadAllText(machine.PathOf(FileName)).Trim() : null;

    /// <summary>The goal with which a machine enters its cluster.</summary>
    public static ClusterGoal Enter(ClusterGoal goal, ManagedMachine own, MachineDirectory machine)
    {
        ClusterGoal joined = goal.WithJoining(own);
        if (Of(machine) is not { } name || name == own.Name || goal.Find(name) is not { Stays: true } predecessor) return joined;
        ManagedMachine leaving = predecessor with { State = MachineState.Draining };
        ClusterGoal succeeded = joined.With(leaving with { Successor = own.Name });
        // A machine that has fallen silent since the check keeps a new line out of the goal, but it must not keep this machine out.
        bool isReadable = GoalAmendment.Add([], goal.Encode(), succeeded, machine.Login) is null;
        return isReadable ? succeeded : joined.With(leaving);
    }

    private static string? WhyNot(ManagedState state, string name)
    {
        IReadOnlyList<ManagedMachine> machines = state.Goal.Machines;
        if (state.Goal.Find(name) is null)
            return $"The cluster has no machine {name}. It has {string.Join(", ", machines.Select(static machine => machine.Name))}.";
        if (machines.FirstOrDefault(machine => state.NodesOf(machine).Count() < machine.Addresses.Count) is { Stays: true } silent)
        {
            return $"Not all nodes of {silent.Name} respond. If it is gone for good, join without {AdvisedFlags.SuccessorOf}, and then run "
                + $"'hexad drain {silent.Name} --lost'.";
        }

        if (state.Goal.StartsAlone)
            return $"The cluster needs three machines first. Join without {AdvisedFlags.SuccessorOf}, and drain {name} afterwards.";
        if (state.Cluster.Nodes.DistinctBy(static node => node.Version).Count() > 1) return "Finish the upgrade of all machines first.";
        bool isBusy = Conflicts.Refusing(ClusterOperations.InGoal(state.Goal, Ambient.UnixMs), OperationKind.Succession) is not null;
        return isBusy ? "The cluster is busy with another change. Run 'hexad status --wait' on one of its machines first." : null;
    }
}
