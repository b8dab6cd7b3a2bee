using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> reports about the size of a cluster.</summary>
internal sealed class SizeFindings(ScaleObservation observation)
{
    // From the second share on, memory-full is a risk.
    private const double FillingShare = 0.75, NearlyFullShare = 0.9;

    // In a container, the default of earlier releases leaves room for a third more.
    private const double NotedGain = 1.4;

    private readonly ClusterSize _size = observation.Size;
    private readonly GrowthAdvice _advice = new(observation);

    private ManagedState State => observation.State;

    private IEnumerable<ObservedNode> Primaries => State.Cluster.Nodes.Where(static node => node.Serves);

    private bool IsChanging => State.Goal.IsResizing || State.Goal.IsDividing;

    public IEnumerable<Finding> All() => [.. OfChange(), .. OfMemory(), .. OfRegions(), .. OfCopies()];

    /// <summary>Gives a full shard the advice that suits these machines. One that clients or a key group fill keeps its own.</summary>
    public Finding WithNextStep(Finding found)
    {
        if (found.Code != FindingCode.MemoryFull || IsChanging) return found;
        bool namesCause = Primaries.Any(node => node.Address == found.Subject
            && (ClientBuffers.AreOnlyShortage(node) || (!State.Cluster.IsSingleShard && ClusterSize.IsFilledByGroup(node))));
        return namesCause ? found : found with { Remedy = _advice.NextStep() + "\n    Or delete keys." };
    }

    public IEnumerable<Finding> OfChange()
    {
        if (State.Goal.Resize is not { } resize) yield break;
        Remedy wait = "To wait for the manager: " + observation.Commands.ForMachine("status", "--wait");
        Remedy cancel = observation.Scale(ScaleVerb.Cancel);
        string wanted = ScaleObservation.Describe(resize.To);
        yield return resize.State switch
        {
            ResizeState.Applying => Finding.Risk(FindingCode.Resizing, "", $"The cluster changes to {wanted}.", Progress(resize),
                wait + "\n    To undo the change: " + cancel),
            ResizeState.Undoing => Finding.Risk(FindingCode.Resizing, "",
                $"The cluster goes back to {ScaleObservation.Describe(resize.From)}.",
                $"Its change is undone, since {resize.CauseText}. {Progress(resize)}",
                State.Status.Reason != WaitReason.NoRoom ? wait
                    : "That size has no room either. To keep the present one: " + Keeping(resize)),
            _ => Finding.Note(FindingCode.ResizeUndone, "", $"The cluster has not changed to {wanted}.",
                $"That was undone, since {resize.CauseText}.", "Fix that, and repeat the command. To end this note: " + cancel),
        };
    }

    public IEnumerable<Finding> OfRegions()
    {
        foreach (RegionSize standby in observation.Standbys.Where(it => it.IsKnown && _size.NodeMemoryBytes > 0 && it.IsSmallerThan(_size)))
        {
            yield return TooSmall(standby.Name, $"The standby {standby.Name}", standby.CapacityBytes, _size.CapacityBytes,
                $"'hexad scale' on {standby.Machine} prints the step that suits its machines.");
        }

        foreach (RegionSize source in observation.Sources.Where(static it => it is { TakesWrites: true, NodeMemoryBytes: > 0 }))
        {
            if (!source.IsLargerThan(_size)) continue;
            yield return TooSmall("", "This standby", _size.CapacityBytes, source.CapacityBytes, _advice.Match(source));
        }
    }

    private static bool HasKeysToEvict(ObservedNode node) =>
        ShardRoom.CanEvictAnyKey(node) || (ShardRoom.CanEvict(node) && node.Info.HasExpiringKeys);

    private Finding TooSmall(string subject, string standby, long standbyBytes, long sourceBytes, Remedy remedy) =>
        Finding.Note(FindingCode.StandbyTooSmall, subject,
            $"{standby} holds {SizeText.Of(standbyBytes)}, and its source {SizeText.Of(sourceBytes)}.",
            $"It stops when the data outgrows it, which takes {SizeText.Of(State.DataBytes)} now.", remedy);

    private IEnumerable<Finding> OfMemory()
    {
        if (IsChanging || _size.NodeMemoryBytes == 0) yield break;
        ObservedNode? fullest = Primaries.Where(static node => !HasKeysToEvict(node)).MaxBy(static node => node.DataBytes);
        double share = (double)(fullest?.DataBytes ?? 0) / _size.NodeMemoryBytes;
        if (share >= NearlyFullShare) yield break;
        if (fullest is not null && share >= FillingShare)
        {
            yield return Finding.Note(FindingCode.MemoryFilling, fullest.Address,
                $"The shard of {fullest.Address} uses {(int)(share * 100)}% of its memory for data.", "At the limit, it refuses writes.",
                _advice.NextStep());
        }
        else if (observation.AdvisedNodeBytes is { } bytes && bytes >= _size.NodeMemoryBytes * NotedGain
            && State.Goal.Machines.All(static machine => machine.Stays))
        {
            yield return Finding.Note(FindingCode.MemoryUnused, "", $"The machines have memory for nodes of {SizeText.Of(bytes)}.",
                $"The limit is {SizeText.Of(_size.NodeMemoryBytes)}.", _advice.UseMemory(bytes));
        }
    }

    private IEnumerable<Finding> OfCopies()
    {
        if (IsChanging || observation.LastingReplicas != 1 || !Primaries.Any(static node => node.IsMember)) yield break;
        const int Replicas = ClusterGoal.FewestMachines - 1;
        Remedy scale = observation.Scale(ScaleVerb.Replicas, $"{Replicas}");
        int missingCount = observation.MachinesFor(_size.Shards, Replicas) - observation.Staying.Length;
        yield return Finding.Note(FindingCode.TwoCopies, "", "The cluster keeps only two copies of its data.", ResizePlan.CostOfTwoCopies,
            missingCount <= 0 ? "To keep three: " + scale
            : "Three copies need more nodes, or leave fewer shards. " + _advice.Join(missingCount) + "\n    Then, or if less room will do: "
                + scale);
    }

    private AdvisedCommand Keeping(Resize resize)
    {
        List<Argument> arguments = [ScaleVerb.Replicas, $"{_size.Replicas}", ScaleVerb.Shards, $"{_size.Shards}"];
        if (resize.AppliedTo(_size).NodeMemoryBytes != _size.NodeMemoryBytes)
            arguments.AddRange([ScaleVerb.NodeMemory, ScaleObservation.Megabytes(_size.NodeMemoryBytes)]);
        return observation.Scale([.. arguments]);
    }

    private string Progress(Resize resize)
    {
        ClusterSize target = resize.Target;
        List<string> left = [];
        int share = Layout.SlotCount / target.Shards;
        int placedCount = State.Cluster.Nodes[0].Views.Select(view => Math.Min(view.Slots.Count, share))
            .OrderDescending().Take(target.Shards).Sum();
        int slotCount = (share * target.Shards) - placedCount;
        if (resize.ChangesShards && slotCount > 0) left.Add($"move {slotCount} slots");
        int shardCount = Math.Min(target.Shards, Primaries.Count(node => node.Durability?.CaughtUp.Count != target.Copies));
        if (resize.ChangesLayout && shardCount > 0) left.Add($"bring {shardCount} of the shards to {target.Copies} copies");
        if (!resize.From.HasMemoryOf(resize.To) && !_size.HasMemoryOf(target)) left.Add("set the memory");
        return left.Count == 0 ? "It takes its last steps." : $"It has yet to {string.Join(", and to ", left)}.";
    }
}
