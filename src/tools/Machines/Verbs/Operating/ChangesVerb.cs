using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad changes</c></summary>
internal static class ChangesVerb
{
    private static readonly Flag[] Limits =
    [
        new("--max-age", "DURATION", "The retention period, such as 7d (default: as before, or 24h)"),
        new("--max-size", "SIZE", "How much of it each node keeps, such as 10gb (default: as before, or 1gb)"),
    ];

    private static readonly Flag AcceptGap = new("--accept-gap", "", "Deletes history that a backup or a standby has not read");

    public static readonly MachineCommand Command = new(MachineVerbs.Changes, "[on|off|purge TIME|forget READER]", """
        Controls the change log (CDC), which backups and standbys read. Without an argument, it lists these readers.
          on        Switches the log on, or changes its limits.
          off       Switches it off, with the loss of its history.
          purge     Deletes its history before a time.
          forget    Stops retaining history for a reader that will not come back.
        """, [.. Limits, AcceptGap, .. ToolCall.Flags], Run)
    { Example = "on --max-age 7d --max-size 10gb", MaxArguments = 2 };

    private static int Run(CommandLine line)
    {
        if (line.Arguments is not ["on"]) ToolCall.Forbid(line, "changes on", Limits);
        string[] words = line.Arguments switch
        {
            [] => ["readers"],
            [MachineVerbs.Forget, var reader] => ["readers", "remove", reader],
            ["on" or "off"] or ["purge", _] => ["changes", .. line.Arguments],
            _ => throw MachineException.Usage("Name what to do: on, off, purge TIME or forget READER."),
        };
        return ToolCall.Of(line, [.. Limits, AcceptGap]).Run(words[0], ToolCall.AnyMember(line), words[1..]);
    }
}
