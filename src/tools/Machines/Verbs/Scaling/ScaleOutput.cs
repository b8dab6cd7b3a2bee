using System.Collections.Generic;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad scale</c> reports.</summary>
/// <param name="Lines">For people.</param>
/// <param name="Refusals">Why nothing was changed, each with the way on.</param>
internal sealed record ScaleProposal(IReadOnlyList<string> Lines, IReadOnlyList<Finding> Refusals)
{
    /// <summary>The figures of the lines, for programs. Each has a <c>kind</c>.</summary>
    public IReadOnlyList<(string Name, object? Value)[]> Results { get; init; } = [];

    /// <summary>Findings that refuse nothing.</summary>
    public IReadOnlyList<Finding> Notes { get; init; } = [];

    /// <summary>What the operator gives up.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>Prints a <see cref="ScaleProposal"/> as text, and adds it to the document of <c>--json</c>.</summary>
internal static class ScaleOutput
{
    public static ClusterLog LogOf(CommandLine line) => line.Log(line.Commands);

    /// <summary>The whole output of a command that changes nothing; returns its exit code.</summary>
    public static int Show(CommandLine line, ScaleProposal proposal)
    {
        Print(line, proposal);
        return proposal.Refusals.Count == 0 ? 0 : 1;
    }

    public static void Print(CommandLine line, ScaleProposal proposal)
    {
        ToolConsole console = line.Console;
        foreach (string text in proposal.Lines) console.WriteLine(text);
        foreach (string warning in proposal.Warnings) console.WriteLine($"*** {warning}");
        foreach (Finding note in proposal.Notes) console.WriteLine(Problem.TextOf(note));
        foreach (Finding refusal in proposal.Refusals)
            console.WriteLine($"Refused: {$"{refusal.Problem} {refusal.Reason}".TrimEnd()}\n    {refusal.Remedy}");
        if (proposal.Refusals.Count > 0 || line.Has(ScaleVerb.DryRun)) console.WriteLine("Nothing was changed.");
        console.Flush();
        line.Report.Findings = [.. proposal.Refusals, .. proposal.Notes];
        line.Report.Results.AddRange(proposal.Results);
        line.Report.Warnings.AddRange(proposal.Warnings);
    }

    public static int ExitCodeOf(ClusterLog log) => log.Errors == 0 ? 0 : 1;

    public static (string, object?)[] ResultOf(string kind, ClusterSize size) =>
    [
        ("kind", kind), ("shards", size.Shards), ("replicas", size.Replicas), ("node_memory", size.NodeMemoryBytes),
        ("backlog", size.BacklogBytes), ("capacity", size.NodeMemoryBytes == 0 ? null : size.CapacityBytes),
    ];
}
