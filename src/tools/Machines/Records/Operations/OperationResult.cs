using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;

using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Carries the report of a work to the verb that watches it, in the format of <c>--json</c>.</summary>
internal static class OperationResult
{
    private const int MaxBytes = 32 << 10, MaxItems = 512;

    /// <summary>The report's failure stands for an exception that has ended the work.</summary>
    public static string Encode(ClusterReport report, int exitCode)
    {
        string text = report.Write("", isDryRun: false, exitCode);
        for (int count = MaxItems; Uri.EscapeDataString(text).Length > MaxBytes; count /= 2)
            text = Abridged(report, count).Write("", isDryRun: false, exitCode);
        return text;
    }

    /// <summary>Adds it to a verb's report, and throws the exception that has ended the work.</summary>
    public static void Replay(string result, ClusterReport report, CommandText commands)
    {
        if (result == "") return;
        try
        {
            using var document = JsonDocument.Parse(result);
            Replay(document.RootElement, report, commands);
        }
        catch (Exception e)
            when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw new MachineException($"The operation has ended, but its result cannot be read: {e.Message}");
        }
    }

    private static void Replay(JsonElement root, ClusterReport report, CommandText commands)
    {
        report.Steps.AddRange(root.GetProperty("plan").EnumerateArray().Select(StepOf));
        report.DoneSteps += root.GetProperty("done_steps").GetInt32();
        report.Results.AddRange(root.GetProperty("result").EnumerateArray().Select(FactsOf));
        report.Warnings.AddRange(TextsOf(root.GetProperty("warnings")));
        report.Errors.AddRange(TextsOf(root.GetProperty("errors")));
        if (root.TryGetProperty("findings", out _)) report.Findings = FindingJson.Read(root, commands, machine: null);
        if (!root.TryGetProperty("error", out JsonElement error)) return;
        ErrorCode code = Codes.Parse<ErrorCode>(error.GetProperty("code").GetString()) ?? ErrorCode.Failed;
        throw new MachineException($"{error.GetProperty("message")}", code);
    }

    // Keeps the beginning of each list. With a count of 0, any report fits.
    private static ClusterReport Abridged(ClusterReport report, int count)
    {
        var brief = new ClusterReport { DoneSteps = report.DoneSteps, Findings = report.Findings?.Take(count).ToList() };
        brief.Steps.AddRange(report.Steps.Take(count));
        brief.Results.AddRange(report.Results.Take(count));
        brief.Warnings.AddRange(report.Warnings.Take(count).Select(OperationOutput.Shortened));
        brief.Warnings.Add("The report is too large to be stored whole. See the service's log.");
        brief.Errors.AddRange(report.Errors.Take(Math.Max(count, 1)).Select(OperationOutput.Shortened));
        if (report.Failure is var (code, message)) brief.Failure = (code, OperationOutput.Shortened(message));
        return brief;
    }

    // The action and the text come first.
    private static Step StepOf(JsonElement step) =>
        new($"{step.GetProperty("action")}", $"{step.GetProperty("text")}") { Facts = FactsOf(step)[2..] };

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
