using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Why the cluster cannot take a size. Only what the change makes worse counts, so one in trouble can improve.</summary>
internal sealed class SizeRefusals(ScaleObservation observation, ClusterSize wanted, ResizeRequest request)
{
    /// <summary>What advice lets the data fill.</summary>
    public const int RoomyPercent = 70;

    // Beyond it, status would report memory-full at once.
    private const int FullestPercent = 90;
    private const string Quorum = ScaleObservation.QuorumOption;

    private readonly ClusterSize _present = observation.Size;

    private ManagedState State => observation.State;

    private ObservedCluster Cluster => State.Cluster;

    private bool TakesRoom => wanted.NodeRoomBytes < _present.NodeRoomBytes || wanted.Shards < _present.Shards;

    private bool KnowsAllData => Cluster.Nodes.Count(static node => node is { Serves: true, IsLoading: false }) >= _present.Shards;

    /// <summary>The figures count only if all machines have reported them.</summary>
    public IEnumerable<Finding> All() => observation.DropsCopiesInOutage(wanted) ? OfQuorum()
        : OfState().ToArray() is [_, ..] obstacles ? obstacles
        : [.. OfMachineMemory(), .. OfMachineCount(), .. OfData(), .. OfDisks(), .. OfQuorum(), .. OfRegions()];

    public IEnumerable<Finding> OfData()
    {
        if (!TakesRoom || wanted.Holds(Cluster, FullestPercent) || (request.AllowsEviction && observation.CanEvict)) yield break;
        long dataBytes = wanted.FullestShardBytes(Cluster);
        long roomyBytes = MachineSettings.MegabytesWithBacklog((dataBytes * 100 / RoomyPercent) >> 20) << 20;
        int missingCount = observation.MachinesFor(_present.Shards, wanted.Replicas) - observation.Staying.Length;
        Remedy remedy = roomyBytes <= observation.AdvisedNodeBytes ? "This size has room: " + WithMemory(roomyBytes)
            : wanted.Replicas > _present.Replicas && missingCount > 0 ? new GrowthAdvice(observation).Join(missingCount)
            : "Keep the present size, or delete keys first.";
        yield return Finding.Risk(FindingCode.DataTooLarge, "", $"The data does not fit into {ScaleObservation.Describe(wanted)}.",
            $"The fullest shard would have {SizeText.Of(dataBytes + wanted.BacklogBytes)} with its backlog, which is more than "
            + $"{FullestPercent}%." + ClientBuffers.Remark(Cluster.Nodes, observation.Commands),
            remedy + (observation.CanEvict ? $"\n    Or add {ScaleVerb.AllowEviction}, and lose the keys that do not fit."
                : request.AllowsEviction ? $"\n    {ScaleVerb.AllowEviction} needs a maxmemory-policy that begins with allkeys." : ""));
    }

    /// <summary>A standby grows before its source, and shrinks after it.</summary>
    public IEnumerable<Finding> OfRegions()
    {
        if (request.IsForced || wanted.CapacityBytes == _present.CapacityBytes) yield break;
        const string Anyway = $" To go on without that, add {ScaleVerb.Force}.", Stops = "A standby stops when the data outgrows it.";
        bool grows = wanted.CapacityBytes > _present.CapacityBytes;
        string capacity = ScaleObservation.CapacityText(wanted.CapacityBytes);
        foreach (RegionSize region in grows ? observation.Standbys : observation.Sources)
        {
            string theirs = ScaleObservation.CapacityText(region.CapacityBytes);
            if (!region.IsKnown)
            {
                yield return Finding.Risk(FindingCode.RegionAbsent, region.Name, $"The region {region.Name} does not report its size.",
                    Stops, "Bring it back first." + Anyway);
            }
            else if (grows && region.IsSmallerThan(wanted))
            {
                yield return Finding.Risk(FindingCode.StandbyTooSmall, region.Name,
                    $"The standby {region.Name} holds {theirs}, and this cluster would hold {capacity}.", Stops,
                    "First run " + GrowthAdvice.Enlargement(region, wanted) + "." + Anyway);
            }
            else if (!grows && region.IsLargerThan(wanted))
            {
                long nodeBytes = GrowthAdvice.NodeBytesLike(wanted.Shards, wanted.NodeMemoryBytes, region.Shards) >> 20 << 20;
                yield return Finding.Risk(FindingCode.StandbyTooSmall, "",
                    $"This standby would hold {capacity}, and its source {region.Name} holds {theirs}.", Stops,
                    "First run " + ScaleObservation.ScaleOf(region, nodeBytes) + "." + Anyway);
            }
        }
    }

    private IEnumerable<Finding> OfState()
    {
        CommandText commands = observation.Commands;
        Remedy status = "Fix that first. To see how: " + commands.ForMachine("status");
        Remedy byHand = MemoryByHand();
        if (State.Goal.WhyNotUnderstood is { } reason) yield return Finding.Risk(FindingCode.UnknownGoal, "", reason, "", status);
        foreach (ManagedMachine machine in State.Goal.Machines.Where(static machine => machine.State != MachineState.Lost))
        {
            if (!observation.IsWhollyUp(machine))
            {
                yield return Finding.Risk(FindingCode.MachineAbsent, machine.Name, $"The machine {machine.Name} is not wholly up.",
                    "So it is unknown what it can bear.", status + byHand);
            }
            else if (observation.MemoryOf(machine) is null || State.NodesOf(machine).Any(static node => node.Version != Versions.Hexad))
            {
                yield return Finding.Risk(FindingCode.MixedVersions, machine.Name, $"{machine.Name} does not run Hexad {Versions.Hexad}.",
                    "", "Finish the upgrade first." + byHand);
            }
        }

        if (State.Goal.StartsAlone && wanted.Replicas != _present.Replicas)
        {
            yield return Finding.Risk(FindingCode.TooFewMachines, "", "The replicas can be chosen once the cluster has three machines.",
                "Until then, each machine has a copy.", "Let another machine join. To print a token for that: "
                + commands.ForMachine("token").If(Precondition.Chosen));
        }

        if (State.Status.Phase is ManagerPhase.Paused or ManagerPhase.Absent)
        {
            yield return Finding.Risk(State.Status.Phase == ManagerPhase.Paused ? FindingCode.ManagerPaused : FindingCode.ManagerAbsent,
                "", "No manager would make the change.", $"{State.Status.Text}.", status + byHand);
        }

        if (!wanted.HasMemoryOf(_present) && Cluster.Nodes.All(static node => node.Info["facts_shared_settings"] == "0"))
        {
            yield return Finding.Risk(FindingCode.WeakSetting, "shared-settings", "Shared settings are off.",
                "So the cluster cannot store the memory of its nodes.",
                "To switch them on: " + commands.ForCluster("shared-settings", Cluster.Any, "on").If(Precondition.Chosen));
        }

        Operation? obstacle = RefusingOperation();
        if (obstacle?.Kind == OperationKind.Division)
        {
            Finding busy = observation.Busy("Its shard is being resharded.");
            yield return busy with { Remedy = busy.Remedy + byHand };
        }
        else if (OtherWork(obstacle) is { } work)
        {
            yield return observation.Busy(work);
        }
    }

    // It needs neither the manager nor all machines. So a dead machine can be replaced by a smaller one.
    private Remedy MemoryByHand()
    {
        ClusterSize resized = wanted with { Shards = _present.Shards };
        bool hasRoom = resized.NodeRoomBytes > _present.NodeRoomBytes || (KnowsAllData && resized.Holds(Cluster, FullestPercent));
        return !hasRoom || wanted.NodeMemoryBytes == _present.NodeMemoryBytes ? ""
            : "\n    If it cannot wait, this sets the memory, and checks neither the machines nor a standby: "
                + ConfigSet("maxmemory", $"{wanted.NodeMemoryBytes}", "repl-backlog-size", $"{wanted.BacklogBytes}");
    }

    // A join waits for the running change, which may wait for this command.
    private Operation? RefusingOperation() => Conflicts.Refusing(
        observation.Operations.Where(other => !State.Goal.IsResizing || other.Kind is not (OperationKind.Join or OperationKind.Drain)),
        ClusterOperations.KindOf(_present, wanted));

    private string? OtherWork(Operation? obstacle) => obstacle switch
    {
        { Kind: OperationKind.Join } => $"The machine {obstacle.Owner} is joining.",
        { Kind: OperationKind.Drain } => $"The machine {obstacle.Owner} is leaving.",
        _ when (TakesRoom || wanted.Shards != _present.Shards) && !KnowsAllData => "Not all shards have their data at hand.",
        null => null,
        _ => "An import, a restore, a backup or the first copy of a standby is under way.",
    };

    private IEnumerable<Finding> OfMachineMemory()
    {
        if (request.NodeMemoryBytes is not { } nodeBytes || nodeBytes <= _present.NodeMemoryBytes) yield break;
        ManagedMachine[] small = [.. State.Goal.Machines.Where(machine => machine.State != MachineState.Lost
            && observation.IsTooSmall(machine, nodeBytes))];
        if (small is not [var first, ..]) yield break;
        string names = string.Join(", ", small.Select(static machine => machine.Name));
        Remedy remedy = small.All(static machine => !machine.Stays)
            ? "Wait for the end of the drain: " + observation.Commands.ForMachine("status", "--wait")
            : GrowthAdvice.LargerMachines + "." + (observation.AdvisedNodeBytes is { } fitting && fitting > _present.NodeMemoryBytes
                ? "\n    This fits now: " + WithMemory(fitting) : "");
        yield return Finding.Risk(FindingCode.MachineTooSmall, names, $"Nodes of {SizeText.Of(nodeBytes)} do not fit on {names}.",
            $"{first.Name} would need {SizeText.Of(NewMachine.NeededBytes(nodeBytes, first.Addresses.Count))} of memory, and has "
            + $"{SizeText.Of(observation.MemoryOf(first) ?? 0)}.", remedy);
    }

    private IEnumerable<Finding> OfMachineCount()
    {
        int neededCount = observation.MachinesFor(wanted.Shards, wanted.Replicas), count = observation.Staying.Length;
        if (neededCount <= count || (wanted.Shards <= _present.Shards && wanted.Replicas <= _present.Replicas)) yield break;
        yield return Finding.Risk(FindingCode.TooFewMachines, "", $"That size needs {neededCount} machines, and the cluster has {count}.",
            "Each copy of a shard is on another machine" + (State.Goal.KeepsSpares && neededCount > wanted.Copies
                ? ", and the nodes of one machine are spares." : "."), new GrowthAdvice(observation).Join(neededCount - count));
    }

    // A rewrite stores the data once more. The manager checks each copy and each move again.
    private IEnumerable<Finding> OfDisks()
    {
        if (wanted.Replicas <= _present.Replicas) yield break;
        static long DataOf(IEnumerable<ObservedNode> nodes) => nodes.Sum(static node => node.Info.Number("used_memory_dataset") ?? 0);
        long shareBytes = DataOf(Cluster.Nodes.Where(static node => node.Serves)) * wanted.Copies / observation.Staying.Length;
        foreach (ManagedMachine machine in observation.Staying)
        {
            long presentBytes = DataOf(State.NodesOf(machine)), neededBytes = (2 * shareBytes) - presentBytes;
            if (shareBytes <= presentBytes || observation.Services[machine.Name].Report?.Disk is not { TotalBytes: > 0 } disk
                || disk.FreeBytes >= neededBytes) continue;
            yield return Finding.Risk(FindingCode.DiskFull, machine.Name, $"The disk of {machine.Name} has no room for more copies.",
                $"It needs about {SizeText.Of(Math.Max(1 << 20, neededBytes))} free, and has {SizeText.Of(disk.FreeBytes)}.",
                "Enlarge the disk, or move other files off it.");
        }
    }

    public IEnumerable<Finding> OfQuorum()
    {
        if (wanted.Replicas >= _present.Replicas || observation.WriteQuorum <= wanted.Replicas) yield break;
        yield return Finding.Risk(FindingCode.WritesRefused, Quorum, "The shards would refuse writes.",
            $"{Quorum} is {observation.WriteQuorum}.",
            "A shard waits for all its copies in sync without that option: " + ConfigSet(Quorum, "0"));
    }

    private AdvisedCommand ConfigSet(params Argument[] options) =>
        observation.Commands.ForNode(Cluster.Nodes[0].Host, Cluster.Nodes[0].Port, "CONFIG", ["SET", .. options]).If(Precondition.Chosen);

    private AdvisedCommand WithMemory(long nodeBytes)
    {
        List<Argument> arguments = [ScaleVerb.NodeMemory, ScaleObservation.Megabytes(nodeBytes)];
        if (wanted.Replicas != _present.Replicas) arguments.AddRange([ScaleVerb.Replicas, $"{wanted.Replicas}"]);
        if (wanted.Shards != _present.Shards) arguments.AddRange([ScaleVerb.Shards, $"{wanted.Shards}"]);
        return observation.Scale([.. arguments]);
    }
}
