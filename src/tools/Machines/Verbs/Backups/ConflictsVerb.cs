namespace Hexad.Machines;

/// <summary><c>hexad conflicts</c></summary>
internal static class ConflictsVerb
{
    public static readonly Flag PutBack = new("--put-back", "head|tail", "Puts the old elements of conflicting lists back, at this end");

    private static readonly Flag[] Passed =
    [
        new("--database", "N", "Only the conflicts in these databases, such as 1 or 0,2") { IsRepeatable = true },
        new("--pattern", "GLOB", "Only the conflicts of these keys; can be repeated") { IsRepeatable = true },
        PutBack,
        new("--allow-duplicates", "", "Puts them back also if the list has some of them already"),
        new("--delete", "", "Deletes the backup's versions, and keeps those that applications use"),
    ];

    public static readonly MachineCommand Command = new("conflicts", "",
        "Lists or resolves the keys for which 'hexad restore --merge' has kept two versions.",
        [.. Passed, .. ToolCall.Flags], Run)
    { Example = "--pattern 'queue:*' --put-back tail\n--delete" };

    private static int Run(CommandLine line) => ToolCall.Of(line, Passed).Run("conflicts", ToolCall.AnyMember(line));
}
