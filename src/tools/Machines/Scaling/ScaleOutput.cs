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

/// <summary>Prints a <see cref="ScaleProposal"/> as text, and with <c>--json</c> as the document of the cluster tool.</summary>
internal static class ScaleOutput
{
    public static ClusterLog LogOf(CommandLine line) => new(ConsoleOf(line), line.Commands with { IsOnMachine = true });

    /// <summary>The whole output of a command that changes nothing; returns its exit code.</summary>
    public static int Show(CommandLine line, ScaleProposal proposal)
    {
        Print(line, proposal);
        return End(line, proposal, new ClusterReport());
    }

    public static void Print(CommandLine line, ScaleProposal proposal)
    {
        ToolConsole console = ConsoleOf(line);
        foreach (string text in proposal.Lines) console.WriteLine(text);
        foreach (string warning in proposal.Warnings) console.WriteLine($"*** {warning}");
        foreach (Finding note in proposal.Notes) console.WriteLine(Problem.TextOf(note));
        foreach (Finding refusal in proposal.Refusals)
            console.WriteLine($"Refused: {$"{refusal.Problem} {refusal.Reason}".TrimEnd()}\n    {refusal.Remedy}");
        if (proposal.Refusals.Count > 0 || line.Has(ScaleVerb.DryRun)) console.WriteLine("Nothing was changed.");
        console.Flush();
    }

    /// <summary>Writes the document, with the errors of a report; returns the exit code.</summary>
    public static int End(CommandLine line, ScaleProposal proposal, ClusterReport report)
    {
        int exitCode = proposal.Refusals.Count + report.Errors.Count == 0 ? 0 : 1;
        report.Findings = [.. proposal.Refusals, .. proposal.Notes];
        report.Results.AddRange(proposal.Results);
        report.Warnings.AddRange(proposal.Warnings);
        if (line.Has(ScaleVerb.Json)) line.Print(report.Write("scale", line.Has(ScaleVerb.DryRun), exitCode));
        return exitCode;
    }

    public static (string, object?)[] ResultOf(string kind, ClusterSize size) =>
    [
        ("kind", kind), ("shards", size.Shards), ("replicas", size.Replicas), ("node_memory", size.NodeMemoryBytes),
        ("backlog", size.BacklogBytes), ("capacity", size.NodeMemoryBytes == 0 ? null : size.CapacityBytes),
    ];

    /// <summary>Where the text for people goes.</summary>
    private static ToolConsole ConsoleOf(CommandLine line) => line.Has(ScaleVerb.Json) ? line.Console.OnStandardError() : line.Console;
}
