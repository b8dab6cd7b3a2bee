using System;
using System.Linq;
using System.Text.Json;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>A finding in the output of <c>doctor --cluster-json</c> or <c>hexad status --json</c>.</summary>
internal sealed record PrintedFinding(
    FindingCode Code, Severity Severity, string Subject, string Problem, string Remedy, PrintedCommand[] Commands)
{
    /// <summary>Whether it follows from another, so that people do not see its remedy.</summary>
    public bool IsFolded { get; init; }

    /// <summary>Reads both streams of a run. The text for people must have each command that the JSON has.</summary>
    public static PrintedFinding[] AllIn(string output)
    {
        if (output.Split('\n').LastOrDefault(IsDocument) is not { } line) return [];
        using JsonDocument document = JsonDocument.Parse(line);
        if (!document.RootElement.TryGetProperty("findings", out JsonElement list)) return [];
        PrintedFinding[] findings = [.. list.EnumerateArray().Select(FindingOf)];
        string prose = ProseOf(output);
        foreach (PrintedCommand command in findings.Where(static found => !found.IsFolded).SelectMany(static found => found.Commands))
            ClusterLife.Require(prose.Contains(command.Text), Rule.NoDeadEnd, $"only the JSON has the command {command.Text}");
        foreach (PrintedFinding found in findings)
        {
            ClusterLife.Require(found.Commands.Where(static it => it.Condition == Precondition.DataUnneeded).All(found.WarnsBefore),
                Rule.NoDestruction, $"a remedy does not say first that it deletes data: {found.Remedy}");
        }

        // The operator types only what people see.
        return Array.ConvertAll(findings, found => found with { Commands = Array.FindAll(found.Commands, it => prose.Contains(it.Text)) });
    }

    /// <summary>The output without its JSON.</summary>
    public static string ProseOf(string output) => string.Join('\n', output.Split('\n').Where(static line => !IsDocument(line)));

    private bool WarnsBefore(PrintedCommand command) => ((string[])["delet", "lose", "lost"])
        .Any(word => $"{Problem} {Remedy.Split(command.Text)[0]}".Contains(word, StringComparison.OrdinalIgnoreCase));

    private static bool IsDocument(string line) => line.StartsWith("{\"command\":", StringComparison.Ordinal);

    private static PrintedFinding FindingOf(JsonElement found) => new(CodeOf<FindingCode>(found, "code"),
        CodeOf<Severity>(found, "severity"), Text(found, "subject"), $"{Text(found, "problem")} {Text(found, "reason")}".TrimEnd(),
        Text(found, "remedy"), [.. found.GetProperty("commands").EnumerateArray().Select(CommandOf)])
    {
        IsFolded = found.TryGetProperty("follows", out _),
    };

    private static PrintedCommand CommandOf(JsonElement command) =>
        new(CodeOf<CommandProgram>(command, "program"), Text(command, "verb"), Texts(command, "arguments"), Text(command, "text"))
        {
            Placeholders = PrintedCommand.PlaceholdersAmong(Texts(command, "placeholders")),
            Machine = command.GetProperty("machine").GetString(),
            Condition = CodeOf<Precondition>(command, "condition"),
            Subject = Text(command, "subject"),
        };

    private static T CodeOf<T>(JsonElement parent, string name) where T : struct, Enum =>
        Codes.Parse<T>(Text(parent, name)) ?? throw new FormatException($"Unknown {name} in {parent}");

    private static string Text(JsonElement parent, string name) => parent.GetProperty(name).GetString()!;

    private static string[] Texts(JsonElement parent, string name) =>
        [.. parent.GetProperty(name).EnumerateArray().Select(static element => element.GetString()!)];
}
