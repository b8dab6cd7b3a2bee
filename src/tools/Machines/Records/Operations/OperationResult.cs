using System;
using System.Collections.Generic;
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
            text = ReportDocument.Abridged(report, count).Write("", isDryRun: false, exitCode);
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
        ReportDocument.Read(root, report, commands);
        if (!root.TryGetProperty("error", out JsonElement error)) return;
        ErrorCode code = Codes.Parse<ErrorCode>(error.GetProperty("code").GetString()) ?? ErrorCode.Failed;
        throw new MachineException($"{error.GetProperty("message")}", code);
    }
}
