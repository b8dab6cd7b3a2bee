namespace Hexad.Machines;

/// <summary><c>hexad scale --shards</c> for a single shard.</summary>
internal static class DivisionCommand
{
    public static int Run(CommandLine line, ScaleSurvey survey, int shardCount) =>
        throw new MachineException($"This release cannot make {shardCount} shards of {survey.Size.Shards}. See '{line.Typed("scale")}'.");

    public static int Cancel(CommandLine line, ScaleSurvey survey) =>
        throw new MachineException($"The cluster keeps {ScaleSurvey.Describe(survey.Size)}. See '{line.Typed("scale")}'.");
}
