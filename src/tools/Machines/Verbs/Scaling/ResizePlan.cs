using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What the operator has asked for. Null leaves a part as it is.</summary>
internal sealed record ResizeRequest(long? NodeMemoryBytes, int? Replicas, int? Shards)
{
    /// <summary>Whether the sizes of other regions do not count.</summary>
    public bool IsForced { get; init; }

    public bool AllowsEviction { get; init; }
}

/// <summary>Turns a request into a <see cref="Resize"/>, and describes it. It does no I/O.</summary>
internal sealed class ResizePlan(ScaleObservation observation, ResizeRequest request)
{
    /// <summary>The warning that <see cref="ScaleVerb.AllowEviction"/> has accepted.</summary>
    public const string Eviction = "The keys that do not fit are evicted.";

    public const string CostOfTwoCopies = "While a machine is down, a shard with two copies acknowledges writes on one disk. "
        + "If that fails too, they are lost.";

    private const long DefaultBacklogBytes = 1 << 20;

    private readonly ClusterSize _present = observation.Size;
    private readonly Resize? _running = observation.State.Goal.IsResizing ? observation.State.Goal.Resize : null;

    public ClusterSize Wanted => field ??= WantedSize();

    /// <summary>What the goal is to have; null if the cluster has that size. A repeated command gets the change of the first.</summary>
    public Resize? Change
    {
        get
        {
            if (_running is { State: ResizeState.Applying } && _running.AppliedTo(_present) == Wanted)
                return _running with { AllowsEviction = _running.AllowsEviction || request.AllowsEviction };
            if (_running is null && Wanted == _present) return null;
            // While slots move, the present layout is none to go back to.
            ClusterSize former = _running is not { ChangesShards: true } ? _present
                : Wanted.Shards == _running.From.Shards ? _running.To : _running.From;
            return new Resize(_present with { Shards = former.Shards, Replicas = former.Replicas }, Wanted)
            {
                AllowsEviction = request.AllowsEviction,
            };
        }
    }

    /// <summary>What fewer copies cost. Where a majority commits, two copies survive as many losses at once as three.</summary>
    public static IEnumerable<string> CostsOfFewerCopies(ScaleObservation observation, ClusterSize wanted)
    {
        if (wanted.Replicas >= observation.Size.Replicas) yield break;
        (int now, int then) = (observation.LossesOf(observation.Size), observation.LossesOf(wanted));
        string[] alone = [.. observation.Primaries.Where(static it => it.Durability?.InSync.Count == 1).Select(static it => it.Address)];
        if (alone.Length > 0 && wanted.Copies < Survival.FewestForFloor)
        {
            yield return $"Only {string.Join(", ", alone)} {(alone.Length == 1 ? "has" : "have")} current data, so new writes rest on one "
                + "disk. If that is lost before a replica has caught up, so are they. The following holds after that catch-up.";
        }

        yield return $"The data survives the loss of {then} of its machines at once, "
            + (then < now ? $"instead of {now}." : "as now, but only one copy is left then.")
            + (wanted.Replicas == 1 ? $" {CostOfTwoCopies}" : "");
        yield return $"WAIT and WAITAOF for {wanted.Replicas + 1} or more replicas will run into their timeout.";
    }

    public ScaleProposal Proposal()
    {
        bool isNew = Change != _running || observation.State.Goal.IsDividing;
        return new ScaleProposal([.. Lines()], isNew ? [.. new SizeRefusals(observation, Wanted, request).All()] : [])
        {
            Results = [ScaleOutput.ResultOf("present", _present), ScaleOutput.ResultOf("target", Wanted)],
            Warnings = isNew ? [.. Warnings()] : [],
        };
    }

    private ClusterSize WantedSize()
    {
        ClusterSize basis = _running?.AppliedTo(_present) ?? _present;
        int replicas = request.Replicas ?? basis.Replicas;
        // A machine keeps its number of nodes, so further copies may need those of a shard.
        int shards = request.Shards
            ?? (replicas > basis.Replicas ? Math.Min(basis.Shards, observation.MostShards(replicas)) : basis.Shards);
        ClusterSize wanted = basis with { Replicas = replicas, Shards = shards };
        long bytes = request.NodeMemoryBytes ?? basis.NodeMemoryBytes;
        ClusterSize withBacklog = wanted with { NodeMemoryBytes = bytes, BacklogBytes = MachineSettings.BacklogBytesFor(bytes) };
        bool takesBacklog = wanted != basis && basis.BacklogBytes == DefaultBacklogBytes && !observation.DropsCopiesInOutage(wanted)
            && withBacklog.Holds(observation.State.Cluster, SizeRefusals.RoomyPercent);
        return request.NodeMemoryBytes is not null || takesBacklog ? withBacklog : wanted;
    }

    private IEnumerable<string> Lines()
    {
        yield return $"Now:      {ScaleObservation.Describe(_present)}, "
            + $"for {ScaleObservation.CapacityText(_present.CapacityBytes)} of data";
        if (Change is null) yield break;
        yield return $"Then:     {ScaleObservation.Describe(Wanted)}, for {ScaleObservation.CapacityText(Wanted.CapacityBytes)} of data";
        yield return $"Used:     {SizeText.Of(observation.State.UsedBytes)}";
        if (SizeText.Of(Wanted.BacklogBytes) != SizeText.Of(_present.BacklogBytes))
            yield return $"Backlog:  {SizeText.Of(Wanted.BacklogBytes)} instead of {SizeText.Of(_present.BacklogBytes)}";
        if (Wanted.Shards == 1 && _present.Shards > 1) yield return "It does not become a single shard: scripts keep their limits.";
        if (!Wanted.HasLayoutOf(_present) && observation.MostShards(Wanted.Replicas) > Wanted.Shards)
            yield return $"The machines have nodes for {observation.MostShards(Wanted.Replicas)} shards, and the next join uses them.";
    }

    private IEnumerable<string> Warnings()
    {
        foreach (string cost in CostsOfFewerCopies(observation, Wanted)) yield return cost;
        if (request.Shards is null && request.Replicas is not null && Wanted.Shards < _present.Shards)
        {
            yield return $"The further copies take the nodes of shards, so less data fits. {_present.Shards} such shards need "
                + $"{observation.MachinesFor(_present.Shards, Wanted.Replicas)} machines.";
        }

        var refusals = new SizeRefusals(observation, Wanted, request with { IsForced = false, AllowsEviction = false });
        if (request.AllowsEviction && observation.CanEvict && refusals.OfData().Any()) yield return Eviction;
        foreach (Finding overridden in request.IsForced ? refusals.OfRegions() : [])
            yield return $"{overridden.Problem} {overridden.Reason}";
    }
}
