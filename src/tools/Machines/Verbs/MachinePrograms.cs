using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>The commands that set a machine up and run it.</summary>
/// <param name="openLauncher">Prepares this process for a number of nodes.</param>
public sealed class MachinePrograms(Func<int, INodeLauncher> openLauncher)
{
    public IEnumerable<(string Title, ProgramHelp[] Commands)> HelpByTask =>
        ByTask.Select(static task => (task.Title, Array.ConvertAll(task.Commands, static command => command.Help)));

    internal MachineCommand[] Commands => [.. ByTask.SelectMany(static task => task.Commands)];

    private (string Title, MachineCommand[] Commands)[] ByTask =>
    [
        ("Set up a cluster", [Create, Join, Token, RunCommand.Command]),
        ("Connect applications", [ConnectCommand.Command, UserCommand.Command, ClientsCommand.Command, CertificateCommand.Command]),
        ("Operate", [StatusCommand.Command, OperationsVerb.Command, Service, RotateCommand.Command, ManagerVerb.Command,
            ChangesVerb.Command]),
        ("Change the cluster", [ScaleVerb.Command, DrainCommand.Command, AddressCommand.Command, KeyGroupsVerb.Command,
            RebalanceVerb.Command, ApplyCommand.Command]),
        ("Back up and migrate data", [BackupCommands.Backup, RestoreVerb.Command, ConflictsVerb.Command, ImportVerb.Command,
            ExportVerb.Command]),
        ("Run a second region", [RegionsCommand.Command, RoleVerbs.Switch, RoleVerbs.Promote, RoleVerbs.Standby]),
        ("Repair", [RecoverVerb.Command, MendCommand.Command, DiscardCommand.Command]),
    ];

    private MachineCommand Create => new("create", "", """
        Sets up the first machine of a cluster with the recommended defaults. It serves at once, with one copy of the data.
        After two joins, the cluster has three copies, and acknowledges a write once two have it on disk.
        With --sharded, it serves only after the two joins. A standby or a rebuilt cluster inherits its settings.
        """, InitCommand.CreateFlags, RunCreate)
    { Example = "--backup s3://backups/shop\n--sharded\n--from-backup s3://backups/shop --key-file backup.key" };

    private MachineCommand Join => new("join", "TOKEN",
        "Adds this machine to a cluster, and starts its service. 'hexad create' and 'hexad token' print a token.",
        JoinCommand.Flags, RunJoin)
    { Example = "TOKEN\n--token-file token --successor-of 10.0.0.1" };

    private static MachineCommand Token => new("token", "",
        "Prints a new token for 'hexad join'. It gives its holder all secrets of the cluster.",
        [new("--valid", "DURATION", "How long it can be used (default: 1d)"), Readmission.For], PrintToken)
    { Example = "--valid 10m" };

    private MachineCommand Service => new("service", "start|stop|restart|check|run|wait", """
        Starts, stops or checks the Hexad service on this machine.
          start     Starts it, with systemd or in the background. If it runs, starts its nodes that are down.
          stop      Hands the primaries over to other machines, and stops it.
          restart   Both, and waits until its nodes have caught up. Then the next machine can restart.
          check     Reports whether it is safe to stop now, and whether it would start again. stop and restart check that too.
          run       Runs it in the foreground.
          wait      Waits until its nodes have caught up.
        """, [StopCommands.Yes, VerbRun.Json], ControlService)
    { Example = "restart" };

    /// <summary>Tells the checks of configuration files what only the server knows. The program calls it before any command.</summary>
    public static void UseServerRules(DirectiveRules rules) => MachineSystem.Real.DirectiveRules = rules;

    /// <summary>Runs one of the commands of <see cref="HelpByTask"/>; returns the exit code.</summary>
    public int Run(string name, string[] arguments, ToolConsole console) =>
        Commands.Single(command => command.Name == name).Run(arguments, console);

    private static int PrintToken(CommandLine line)
    {
        if (line.Value(Readmission.For.Name) is { } returning)
            Readmission.Allow(line.Machine, new MachineIdentity(line.Machine).AddressOf(returning) ?? returning);
        long expiration = Ambient.UnixMs + (line.DurationMs("--valid") ?? JoinToken.DefaultLifetimeMs);
        line.Print($"{AuditLog.Issued(line.Machine, JoinToken.IssueWithNames(line.Machine, Peers.Of(line.Machine), expiration))}");
        return 0;
    }

    // A container has the same command at each start, also after its token file has gone, or its certificate or settings have changed.
    private static void NameIgnoredArguments(CommandLine line, Action compareWithDirectory)
    {
        try
        {
            compareWithDirectory();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            line.Print($"Warning: The service runs as {line.Directory.Root} is set up, and ignores the other arguments. {e.Message}");
        }
    }

    private int RunCreate(CommandLine line)
    {
        var create = new InitCommand(line);
        return SetUp(line, create.SetUp, create.Report);
    }

    private int RunJoin(CommandLine line)
    {
        var join = new JoinCommand(line);
        return SetUp(line, join.SetUp, join.Report);
    }

    private int SetUp(CommandLine line, Action write, Action<SetupState> report)
    {
        var control = new ServiceControl(line.Directory);
        line.ShowProgress("Setting up this machine");
        NewMachine.Attempt(() =>
        {
            if (line.Has("--foreground") && control.UsesSystemd)
                throw new MachineException($"systemd runs the service of {line.Directory.Root}. With --foreground, add --dir.");
            if (line.Has("--foreground") && line.Directory.Exists) NameIgnoredArguments(line, write);
            else write();
        });
        if (line.Has("--foreground"))
        {
            line.Console.Progress?.Dispose();
            return new MachineService(line.Machine, openLauncher).Run(whenStarted: ReportAside);
        }

        try
        {
            control.Start();
            report(control.AwaitMembership(line.Print, line.Console.Progress));
        }
        catch (Exception e) when (MachineException.IsExpected(e) && Retirement.HasRetired(line.Directory))
        {
            // A former member learns of its removal once it runs, and its secrets vanish under this command.
            throw new MachineException(Retirement.Explanation(line.Directory));
        }

        if (!control.UsesSystemd)
            line.Print($"\nThe service runs in the background. After a reboot, start it with '{line.Typed("service start")}'.");
        return 0;

        void ReportAside()
        {
            try
            {
                report(control.AwaitMembership(line.Print));
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                line.Print(e.Message);
            }
        }
    }

    private int ControlService(CommandLine line)
    {
        if (OperationWorker.IsVerb(line.Argument)) return new OperationWorker(line.Machine, line.Console).Run(line.Argument!);
        if (line.Argument is not ("start" or "stop" or "restart" or "check" or "run" or "wait" or "duties" or ImportWorker.Verb))
            throw MachineException.Usage("Name what to do: start, stop, restart, check, run or wait.");
        if (line.Has(VerbRun.Json.Name) && line.Argument is "run" or "duties" or ImportWorker.Verb)
            throw MachineException.Usage($"The output of '{line.Argument}' is the service's log, so it takes no {VerbRun.Json.Name}.");
        var control = new ServiceControl(line.Machine);
        var checks = new StopCommands(line);
        switch (line.Argument)
        {
            case "check":
                return checks.Check();
            case "run":
                Stream? lifeline = new ContainerFolder(line.Machine).IsRunning ? line.Console.Input : null;
                return new MachineService(line.Machine, openLauncher) { Lifeline = lifeline }.Run();
            case "duties":
                using (var duties = new DutyProcess(line.Machine, line.Console) { Apply = given => ApplyCommand.Capture(line, given) })
                    return duties.Run();
            case ImportWorker.Verb:
                using (var worker = new ImportWorker(line.Machine, line.Console)) return worker.Run();
            case "stop":
                checks.Stop();
                return 0;
            case "start":
                line.ShowProgress(ServiceControl.Starting);
                checks.CheckFiles();
                control.Start();
                OwnAddress.Require(line.Machine, line.Commands);
                control.AwaitMembership(line.Print, line.Console.Progress);
                checks.NameIgnoredEdits();
                checks.WarnOfUnusableFiles();
                return 0;
            case "restart":
                checks.Restart();
                break;
        }

        OwnAddress.Require(line.Machine, line.Commands);
        line.ShowProgress("Waiting until the nodes have caught up");
        bool haveCaughtUp = control.AwaitNodes();
        checks.NameIgnoredEdits();
        if (haveCaughtUp && line.Argument == "restart") line.Print("The service has restarted, and its nodes have caught up.");
        return haveCaughtUp ? 0 : throw new MachineException(
            $"The service runs, but its nodes have not caught up. Stop no other machine, and see '{line.Typed("status")}'.");
    }
}
