using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Benchmark;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Host.Process;
using Hexad.Machines;
using Hexad.Options;
using Hexad.Up;

namespace Hexad;

/// <summary>
/// The executable. It contains all programs of a Redis Cluster installation. The first argument selects the program, or the name under
/// which the executable is started, such as <c>redis-cli</c>: <c>make install</c> creates these links. Names that start with <c>valkey-</c>
/// work, too.
/// </summary>
internal static class Program
{
    private static int Main(string[] arguments)
    {
        ProgramChoice.TakeFastest();
        if (Environment.GetEnvironmentVariable(Platform.Variable) is { } host and not ("" or "native" or "portable"))
        {
            Console.Error.WriteLine($"hexad: {Platform.Variable} must be native or portable, not '{host}'.");
            return 1;
        }

        arguments = ProcessArguments.Recover(arguments);
        string name = Path.GetFileName(Invocation.Typed);
        if (Find(name) is { } byName) return byName.Run(Invocation.Typed, arguments);
        if (name is "redis-sentinel" or "valkey-sentinel") return ServerProgram.Run(name, arguments);
        if (arguments.Length == 0) return Explain(1);
        string[] rest = arguments[1..];
        if (Find(arguments[0]) is { } byArgument) return byArgument.Run($"{Invocation.Typed} {arguments[0]}", rest);
        switch (arguments[0])
        {
            case "names":
                foreach (SubProgram program in Programs)
                    foreach (string other in program.OtherNames) Console.WriteLine(other);
                return 0;
            case "instruction-set":
                return Print($"{Platform.InstructionSet}\n");
            case ScratchFolder.Verb:
                return ScratchFolder.Own();
            case "--version" or "-v":
                return PrintVersion();
            case "sentinel":
                return ServerProgram.Run("redis-sentinel", rest);
            case "--help" or "-h":
                return Explain(0);
            default:
                NameUnknown(arguments[0]);
                return 1;
        }
    }

    private static readonly MachinePrograms OfMachine = new(static nodeCount => new NodeLauncher(nodeCount));

    private static readonly ProgramGroup[] Groups =
    [
        .. OfMachine.HelpByTask.Select(static task => new ProgramGroup(task.Title, Array.ConvertAll(task.Commands, Verb))),
        new("Try it on one machine",
        [
            new("up", static () => UpProgram.HelpOf("up"), RunLocalCluster),
            new("down", static () => UpProgram.HelpOf("down"), RunLocalCluster),
        ]),
        new("The programs of Redis",
        [
            StandIn(new("server", "[CONF]… [--OPTION VALUE]…", "Runs one node per configuration file", [], "hexad.conf --port 7000"),
                ServerProgram.Run),
            StandIn(new("cli", "[OPTION]… [COMMAND]…", "Sends commands to a server", [], "set hello world"),
                FirstProcess.EndsOnSigterm((name, arguments) => CliProgram.Run(name, arguments, new HelpSource(BuiltInDocs.Write)))),
            StandIn(new("trib", "COMMAND [OPTION]… [NODE]…", "Manages a manually configured cluster", [], "check 127.0.0.1:7000"),
                FirstProcess.EndsOnSigterm(TribProgram.Run), "redis-trib.rb"),
            StandIn(new("benchmark", "[OPTION]… [COMMAND]…", "Measures the performance of a server", [], "-t get -P 16"),
                FirstProcess.EndsOnSigterm(BenchmarkProgram.Run)),
            StandIn(new("check-rdb", "FILE", "Checks whether an RDB file can be loaded", [], "dump.rdb"),
                FirstProcess.EndsOnSigterm(CheckRdb.Run)),
            StandIn(new("check-aof", "[OPTION]… FILE.manifest", "Checks or repairs an append-only file", [], "appendonly.aof.manifest"),
                FirstProcess.EndsOnSigterm(CheckAof.Run)),
        ]),
        new("Other commands",
        [
            new("kubernetes-zone", static () => KubernetesZone.Help, FirstProcess.EndsOnSigterm(KubernetesZone.Run)),
            Printer(new("sample-config", "", "Prints a configuration file with the options of a node.", [], "> hexad.conf"),
                static _ => Print(SampleConfig.Write())),
            Printer(new("completion", "bash|zsh|fish", "Prints the completions for a shell.", [], "bash >> ~/.bash_completion"),
                PrintCompletions),
            Printer(new("man-page", "", "Prints the man page.", [], "| man -l -"), PrintManPage),
            Printer(new("version", "", "Prints the version.", [], ""), static _ => PrintVersion()),
            new("help", HelpOfHelp, static (_, arguments) => PrintHelp(arguments)),
        ]),
    ];

    private static IEnumerable<SubProgram> Programs => Groups.SelectMany(static group => group.Programs);

    private static SubProgram Verb(ProgramHelp help) =>
        new(help.Name, () => help, FirstProcess.EndsOnSigterm((_, arguments) => RunOnMachine(help.Name, arguments)));

    // Its own --help has the form of the Redis program, which scripts read.
    private static SubProgram StandIn(ProgramHelp help, Func<string, string[], int> run, params string[] furtherNames)
    {
        string[] names = [$"redis-{help.Name}", .. furtherNames];
        string options = help.Argument.Contains("OPTION", StringComparison.Ordinal) ? $" Its options: hexad {help.Name} --help" : "";
        string summary = $"{help.Summary} ({string.Join(", ", names)}).{options}";
        return new SubProgram(help.Name, () => help with { Summary = summary }, run) { OtherNames = names };
    }

    private static SubProgram Printer(ProgramHelp help, Func<string[], int> run) =>
        new(help.Name, () => help, (_, arguments) => arguments is [.., "--help" or "-h"] ? Print(help.Text()) : run(arguments));

    private static ProgramHelp HelpOfHelp() =>
        new("help", "[COMMAND]", "Explains a command.", [], "create") { Choices = [.. Programs.Select(static program => program.Name)] };

    private static int PrintHelp(string[] arguments)
    {
        if (arguments is [] or [['-', ..] or "sentinel" or "names" or "instruction-set", ..]) return Explain(0);
        if (Find(arguments[0]) is { } program) return Print(program.Help().Text());
        int code = Explain(0);
        NameUnknown(arguments[0]);
        return code;
    }

    private static int PrintManPage(string[] arguments) => Print(ManPage.Of(Groups));

    private static int PrintCompletions(string[] arguments)
    {
        if (arguments is [var shell] && Completions.For(shell, [.. Programs.Select(static program => program.Help())]) is { } script)
            return Print(script);
        Console.Error.WriteLine("hexad completion: Name a shell: bash, zsh or fish.");
        return 1;
    }

    private static int Print(string text)
    {
        Console.Write(text);
        return 0;
    }

    private static void NameUnknown(string name)
    {
        string? meant = name switch
        {
            "start" or "stop" or "restart" => $"service {name}",
            "doctor" or "check" => "status",
            "init" => "create",
            _ when ClusterCommands.Has(name) => $"trib {name}",
            _ => Misspelling.Nearest(name, Programs.SelectMany(static program => program.OtherNames.Prepend(program.Name))),
        };
        Console.Error.WriteLine($"hexad: unknown program{(ProgramHelp.MayRepeat(name) ? $" '{name}'" : "")}. "
            + (meant is null ? "" : $"Did you mean '{Invocation.Command} {meant}'? ") + $"See '{Invocation.Command} --help'.");
    }

    private static int RunOnMachine(string name, string[] arguments)
    {
        MachinePrograms.UseServerRules(new DirectiveRules(CommandTable.IsCommand, Serving.ForeignCommands.Has, CommandTable.FaultOfUser));
        return OfMachine.Run(name, arguments, ToolConsole.OfProcess());
    }

    private static int RunLocalCluster(string name, string[] arguments) => UpProgram.Run(name, arguments, PrintVersion);

    // Scripts that install or detect a Redis server look for the second line.
    private static int PrintVersion()
    {
        Console.WriteLine($"Hexad {Versions.Hexad}, compatible with Redis {Versions.Redis}, {Build.OfProgram}");
        return ServerProgram.Run("hexad", ["--version"]);
    }

    private static SubProgram? Find(string name)
    {
        const string ValkeyPrefix = "valkey-";
        if (name.StartsWith(ValkeyPrefix, StringComparison.Ordinal)) name = "redis-" + name[ValkeyPrefix.Length..];
        foreach (SubProgram program in Programs)
            if (program.Name == name || Array.IndexOf(program.OtherNames, name) >= 0) return program;
        return null;
    }

    private static int Explain(int code)
    {
        List<HelpParagraph> lines = [new("", "Usage: hexad COMMAND [argument]…")];
        foreach (ProgramGroup group in Groups)
        {
            lines.AddRange([new("", ""), new("", $"{group.Title}:")]);
            lines.AddRange(group.Programs.Select(static program => new HelpParagraph(program.Name, program.Help().Brief)));
        }

        lines.AddRange([new("", ""), new("", "'hexad help COMMAND' shows options and examples. Under a name in parentheses, "
            + "for example through a symbolic link, hexad runs that program.")]);
        (code == 0 ? Console.Out : Console.Error).Write(ProgramHelp.Layout(lines));
        return code;
    }
}
