using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The shape into which a single shard would be divided, and what that would do to the calls that it has observed.</summary>
internal sealed class DivisionPlan(
    ScaleObservation observation, ObservedNode primary, DivisionForecast forecast, int shardCount, ResizeRequest request)
{
    private const int LabelWidth = 10;
    private const double NotableCores = 0.5;

    private readonly ClusterSize _present = observation.Size;

    /// <summary>All key groups that the cluster is to have.</summary>
    public KeyGroups Groups => forecast.Target;

    public KeyGroups PresentGroups => forecast.Present;

    /// <summary>A lack of machines does not lower them: only the operator does.</summary>
    public int Replicas => request.Replicas ?? observation.LastingReplicas;

    public ScaleProposal Proposal => new([.. Lines()],
        [.. OfMachines(), .. new SizeRefusals(observation, Wanted, request).OfQuorum(), .. request.IsForced ? [] : OfCalls()])
    {
        Results = [.. Results()],
        Warnings = [.. Warnings()],
    };

    private IReadOnlyList<CallCostEstimate> Costs { get; init; } = [];

    private ClusterSize Wanted => _present with { Shards = shardCount, Replicas = Replicas };

    private int MachineCount => observation.MachinesFor(shardCount, Replicas);

    public static DivisionPlan For(CommandLine line, ScaleObservation observation, int shardCount, ResizeRequest request)
    {
        ObservedNode primary = observation.State.Cluster.Nodes.FirstOrDefault(static node => node.Serves)
            ?? throw new MachineException($"The shard has no primary. See '{line.Typed("status")}'.");
        using var session = new NodeSession(line.Machine, [new Endpoint(primary.Host, primary.Port)]);
        var report = new InfoFields(session.Call("CLUSTER", "SINGLE-SHARD", "CHECK", "CALLS").Text);
        var forecast = new DivisionForecast(report, KeyGroupsField.Read(primary.Info["cluster_key_groups"]), shardCount);
        return new DivisionPlan(observation, primary, forecast, shardCount, request)
        {
            Costs = CallCostEstimate.Measure(forecast.Costs, line.Machine, session, observation.State.Cluster),
        };
    }

    private static IEnumerable<string> Labeled(string label, params IEnumerable<string> texts) =>
        texts.DefaultIfEmpty("none").Select((text, index) => (index == 0 ? label : "").PadRight(LabelWidth) + text);

    private static string Duration(long ms) => TimeSpan.FromMilliseconds(ms) switch
    {
        { TotalDays: >= 2 } time => $"{time.Days} days",
        { TotalHours: >= 2 } time => $"{(int)time.TotalHours} hours",
        { TotalMinutes: >= 2 } time => $"{(int)time.TotalMinutes} minutes",
        var time => $"{(int)time.TotalSeconds} s",
    };

    private static string ForCalls(ForecastGroup group) => group.Calls.Length == 0 ? "" : $", for {string.Join(", ", group.Calls)}";

    private string SizeOf(ForecastGroup group) => $"{(group.Bytes < 1 << 20 ? "less than 1 MB" : $"about {SizeText.Of(group.Bytes)}")} "
        + $"({100 * group.Bytes / Math.Max(1, forecast.DataBytes)}% of the data)";

    private IEnumerable<string> Lines() =>
    [
        .. Labeled("Now:", $"{ScaleObservation.Describe(_present)}, for {ScaleObservation.CapacityText(_present.CapacityBytes)} of data"),
        .. Labeled("Then:", $"{ScaleObservation.Describe(Wanted)}, for {ScaleObservation.CapacityText(Wanted.CapacityBytes)} of data"),
        .. Labeled("Machines:", $"{MachineCount} are needed, and the cluster has {observation.Staying.Length}"),
        .. Labeled("Losses:", $"the data survives the loss of {observation.LossesOf(Wanted)} of them at once"),
        .. Labeled("Groups:", forecast.Groups.Where(static it => it.IsChanged).Select(static it => $"adds {it.Group}{ForCalls(it)}")
            .DefaultIfEmpty("adds none")),
        .. Labeled("Largest:", forecast.Groups.Take(1).Where(static it => it.Bytes > 0)
            .Select(it => $"the group {it.Group.Name} keeps {SizeOf(it)} on one shard").DefaultIfEmpty("no group has data")),
        .. Labeled("Slower:", forecast.Slower),
        .. Costs.Count == 0 ? [] : Labeled("Costs:", Costs.Select(static cost => cost.Text)),
        .. Labeled("Failing:", forecast.Failing),
        $"The shard has watched its calls for {Duration(forecast.WatchedMs)}, and knows nothing of other calls. Let rare jobs run first.",
    ];

    private IEnumerable<string> Warnings()
    {
        foreach (string warning in ResizePlan.CostsOfFewerCopies(observation, Wanted)) yield return warning;
        foreach (CallCostEstimate cost in Costs.Where(static cost => cost.Cores >= NotableCores))
        {
            yield return $"At its rate, the copies for {cost.Observed.Call} would need {CallCostEstimate.Rounded(cost.Cores)} cores, and "
                + "each node has one. Give its keys one hash tag first, or use larger machines instead of resharding.";
        }

        if (forecast.Overflowed is [_, ..] calls)
        {
            yield return $"The list has overflowed, so this plan is incomplete: calls such as {string.Join(", ", calls)} use more "
                + "prefixes than the shard keeps. If keys begin with ids, only hash tags help.";
        }

        foreach (Finding overridden in request.IsForced ? OfCalls() : []) yield return overridden.Problem;
    }

    private IEnumerable<(string, object?)[]> Results()
    {
        yield return ScaleOutput.ResultOf("present", _present);
        yield return [.. ScaleOutput.ResultOf("target", Wanted), ("machines", MachineCount)];
        yield return
        [
            ("kind", "observation"), ("watched_ms", forecast.WatchedMs), ("bytes", forecast.DataBytes),
            ("overflowed", forecast.Overflowed.Length > 0),
        ];
        foreach ((KeyGroup group, long bytes, bool isChanged, _) in forecast.Groups)
            yield return [("kind", "group"), ("name", group.Name), ("prefixes", group.PrefixText), ("bytes", bytes), ("added", isChanged)];
        foreach (string call in forecast.Slower) yield return [("kind", "slower"), ("text", call)];
        foreach (CallCostEstimate cost in Costs)
        {
            yield return
            [
                ("kind", "cost"), ("call", cost.Observed.Call), ("bytes", cost.Observed.Bytes), ("per_second", cost.Observed.PerSecond),
                ("now_us", (long?)(1000 * cost.NowMs)), ("then_us", (long)(1000 * cost.ThenMs)),
            ];
        }

        foreach (string call in forecast.Failing) yield return [("kind", "failing"), ("text", call)];
    }

    private IEnumerable<Finding> OfMachines()
    {
        int count = observation.Staying.Length;
        if (count >= MachineCount) yield break;
        Remedy remedy = new GrowthAdvice(observation).Join(MachineCount - count);
        int fewer = Replicas - 1;
        if (fewer >= Math.Max(1, observation.WriteQuorum))
        {
            remedy += $"\n    With {fewer + 1} copies, {observation.MachinesFor(shardCount, fewer)} suffice. To see what that costs: "
                + (Remedy)observation.Scale(ScaleVerb.Shards, $"{shardCount}", ScaleVerb.Replicas, $"{fewer}", ScaleVerb.DryRun);
        }

        yield return Finding.Risk(FindingCode.TooFewMachines, "", $"That shape needs {MachineCount} machines, and the cluster has {count}.",
            "Each machine keeps its one node, as a copy or a spare.", remedy);
    }

    // Without a name, FORGET would also drop the calls that need their groups.
    private Remedy WaysAround(IEnumerable<string> callNames)
    {
        Remedy remedy = "Larger machines keep all calls as they are. " + GrowthAdvice.LargerMachines + ". Then: "
            + (Remedy)observation.Scale(ScaleVerb.NodeMemory, Placeholder.Size);
        foreach (Argument name in callNames.Select(observation.Commands.Quoted))
        {
            AdvisedCommand forget = observation.Commands.ForNode(primary.Host, primary.Port, "CLUSTER", "SINGLE-SHARD", "FORGET", name);
            remedy += "\n    If the application no longer makes this call: " + (Remedy)forget.If(Precondition.Chosen);
        }

        return remedy + $"\n    To split the shard all the same, add {ScaleVerb.Force}.";
    }

    private IEnumerable<Finding> OfCalls()
    {
        if (forecast.Failing is [var first, ..] failing)
        {
            string others = failing.Count > 1 ? $", and {failing.Count - 1} more" : "";
            yield return Finding.Risk(FindingCode.CallsWouldFail, "", $"Several shards would refuse {first}{others}.", "",
                WaysAround(forecast.FailingNames));
        }

        if (forecast.Dominant is { } group)
        {
            yield return Finding.Risk(FindingCode.GroupTooLarge, group.Group.Name,
                $"The key group {group.Group} would have {SizeOf(group)}{ForCalls(group)}.",
                "A group stays on one shard, so further shards would add little room.", WaysAround(group.Calls));
        }
    }
}
