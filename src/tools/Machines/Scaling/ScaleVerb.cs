using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad scale</c> shows the size of a cluster, or makes another one its goal.</summary>
internal static class ScaleVerb
{
    public const string NodeMemory = "--node-memory", Replicas = "--replicas", Shards = "--shards";
    public const string DryRun = "--dry-run", Cancel = "--cancel", Json = "--json", Force = "--force", AllowEviction = "--allow-eviction";

    public static readonly MachineCommand Command = new("scale", "", """
        Shows what fits, what is used, and the next step. With a size, it changes the cluster while clients work.
        If this command is interrupted, the cluster finishes or undoes the change by itself.
        Example: hexad scale --node-memory 8gb --dry-run
        """,
        [
            new(NodeMemory, "SIZE", "maxmemory of each node"),
            new(Replicas, "COUNT", "Replicas of each shard"),
            new(Shards, "COUNT", "The number of shards; it divides a single shard"),
            new(DryRun, "", "Prints the plan and any refusals, and changes nothing"),
            new(Cancel, "", "Undoes a change that has not finished"),
            new(Force, "", "Goes on in spite of a refusal that names this option"),
            new(AllowEviction, "", "Lets a cache evict the keys that do not fit"),
            new(Json, "", "Writes one JSON document; all other text goes to standard error"),
            Consent.Yes,
        ], Run);

    private static int Run(CommandLine line)
    {
        ScaleSurvey survey = ScaleSurvey.Take(line);
        if (line.Has(Cancel)) return DivisionCommand.Cancel(line, survey);
        return line.Number(Shards, 2, ClusterGoal.MaxNodes) is { } shardCount ? DivisionCommand.Run(line, survey, shardCount)
            : ScaleOutput.Show(line, new ScaleProposal([ScaleSurvey.Describe(survey.Size)], []));
    }
}
