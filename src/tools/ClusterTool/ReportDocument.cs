using System;
using System.Linq;
using System.Text.Json;

using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Lets a <see cref="ClusterReport"/> pass from one process to another as its JSON document.</summary>
public static class ReportDocument
{
    /// <summary>Adds a document to a report, except for its failure.</summary>
    public static void Read(JsonElement root, ClusterReport report, CommandText commands)
    {
        report.Steps.AddRange(root.GetProperty("plan").EnumerateArray().Select(StepOf));
        report.DoneSteps += root.GetProperty("done_steps").GetInt32();
        report.Results.AddRange(root.GetProperty("result").EnumerateArray().Select(FactsOf));
        report.Warnings.AddRange(TextsOf(root.GetProperty("warnings")));
        report.Errors.AddRange(TextsOf(root.GetProperty("errors")).Select(ClusterError.Of));
        if (root.TryGetProperty("losses", out JsonElement losses)) report.Losses.AddRange(losses.EnumerateArray().SelectMany(LossOf));
        if (root.TryGetProperty("findings", out _)) report.Findings = FindingJson.Read(root, commands, machine: null);
    }

    /// <summary>Keeps the beginning of each list. With a count of 0, it fits into the record of an operation.</summary>
    public static ClusterReport Abridged(ClusterReport report, int count)
    {
        var brief = new ClusterReport { DoneSteps = report.DoneSteps, Findings = report.Findings?.Take(count).ToList() };
        brief.Steps.AddRange(report.Steps.Take(count));
        brief.Results.AddRange(report.Results.Take(count));
        brief.Warnings.AddRange(report.Warnings.Take(count).Select(OperationOutput.Shortened));
        brief.Warnings.Add("The report is too large to be stored whole. See the service's log.");
        foreach (ClusterError error in report.Errors.Take(Math.Max(count, 1)))
            brief.Errors.Add(error with { Message = OperationOutput.Shortened(error.Message) });
        if (report.Failure is var (code, message)) brief.Failure = (code, OperationOutput.Shortened(message));
        return brief;
    }

    // The action and the text come first.
    private static Step StepOf(JsonElement step) =>
        new($"{step.GetProperty("action")}", $"{step.GetProperty("text")}") { Facts = FactsOf(step)[2..] };

    // A later release may have further codes.
    private static Loss[] LossOf(JsonElement loss) => Codes.Parse<LossCode>(loss.GetProperty("code").GetString()) is { } code
        ? [new(code, $"{loss.GetProperty("description")}", $"{loss.GetProperty("option")}", loss.GetProperty("accepted").GetBoolean())]
        : [];

    private static string[] TextsOf(JsonElement array) => [.. array.EnumerateArray().Select(static text => $"{text}")];

    private static (string, object?)[] FactsOf(JsonElement facts) =>
        [.. facts.EnumerateObject().Select(static fact => (fact.Name, ValueOf(fact.Value)))];

    private static object? ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        JsonValueKind.Number when value.TryGetInt64(out long number) => number,
        JsonValueKind.Array => TextsOf(value),
        _ => $"{value}",
    };
}
