using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Lets a worker write commands and times as the operator's own process would.</summary>
internal static class OperatorShell
{
    private const string Before = "shell.before", After = "shell.after", Cli = "shell.cli", Zone = "shell.zone";

    public static readonly string[] Arguments = [Before, After, Cli, Zone];

    public static Operation NoteIn(Operation operation, CommandText commands) => operation.With(
        (Before, commands.MachineFrame.Before), (After, commands.MachineFrame.After),
        (Cli, commands.Program("cli")), (Zone, Ambient.Variable("TZ")));

    /// <summary>It also sets the time zone of this process.</summary>
    public static CommandText Adopt(Operation operation)
    {
        if (operation[Zone] is { } zone) Ambient.SetVariable("TZ", zone);
        TimeZoneInfo.ClearCachedData();
        return ClusterLog.CommandsFor(CommandLineForm.Verbs) with
        {
            MachineFrame = new CommandFrame(operation[Before] ?? "hexad", operation[After] ?? ""),
            Program = name => name == "cli" && operation[Cli] is { } typed ? typed : CommandText.Verbs.Program(name),
        };
    }
}
