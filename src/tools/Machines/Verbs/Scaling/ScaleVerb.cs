using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad scale</c> shows the size of a cluster, or makes another one its goal.</summary>
internal static class ScaleVerb
{
    public const string NodeMemory = "--node-memory", Replicas = AdvisedFlags.Replicas, Shards = "--shards";
    public const string DryRun = "--dry-run", Cancel = "--cancel", Force = "--force", AllowEviction = "--allow-eviction";

    private const int MaxReplicas = 4;

    public static readonly MachineCommand Command = new("scale", "", """
        Shows or changes the memory, replicas and shards of the cluster. Clients keep working during a change.
        Without options, it prints the capacity, the usage, and the cheapest way to grow.
        If this command is interrupted, the cluster finishes or undoes the change by itself.
        """,
        [
            new(NodeMemory, "SIZE", "maxmemory of each node"),
            new(Replicas, "COUNT", "Replicas of each shard"),
            new(Shards, "COUNT", "The number of shards; it reshards a single shard"),
            new(DryRun, "", "Prints the plan and any refusals, and changes nothing"),
            new(Cancel, "", "Undoes a change that has not finished"),
            new(Force, "", "Overrides a refusal that mentions this option"),
            new(AllowEviction, "", "Lets a cache evict the keys that do not fit"),
            VerbRun.Json,
            Consent.Yes,
        ], Run)
    { Example = "--node-memory 8gb --dry-run" };

    private static int Run(CommandLine line)
    {
        var request = new ResizeRequest(line.Value(NodeMemory) is { } size ? InitCommand.NodeBytesOf(size) : null,
            line.Number(Replicas, 1, MaxReplicas), line.Number(Shards, 1, ClusterGoal.MaxNodes))
        {
            IsForced = line.Has(Force),
            AllowsEviction = line.Has(AllowEviction),
        };
        line.ShowProgress("Examining the cluster");
        ScaleObservation observation = ScaleObservation.Take(line);
        bool isDividing = observation.State.Goal.IsDividing;
        if (line.Has(Cancel)) return isDividing ? DivisionCommand.Cancel(line, observation) : new ResizeCommand(line, observation).Cancel();
        if (!((string[])[NodeMemory, Replicas, Shards]).Any(line.Has)) return ScaleOutput.Show(line, ScaleOverview.Of(observation));
        if (request.Shards is > 1 and int shardCount && (isDividing || observation.State.Cluster.IsSingleShard))
        {
            if (line.Has(NodeMemory))
                throw MachineException.Usage($"Resharding takes only {Shards} and {Replicas}. Change the memory before or after it.");
            return DivisionCommand.Run(line, observation, shardCount, request);
        }

        return new ResizeCommand(line, observation).Run(request);
    }
}
