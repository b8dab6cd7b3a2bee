using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>The programs, subcommands and flags of the executable.</summary>
internal static class Flags
{
    public const string HelpList = "help.txt", CommandLineList = "command-lines.txt";

    // A flag that is misread must not make a client connect to a server of this machine.
    private const string NoServer = "-s /dev/null/no-server";

    private static readonly string[] Programs = ["server", "cli", "trib", "benchmark", "check-rdb", "check-aof", "up", "down"];
    private static readonly string[] MachineVerbs =
    [
        "join", "token", "status", "drain", "rotate", "backup", "restore", "service", "add-user", "address", "certificate",
        "changes", "clients", "connect", "discard", "export", "import", "key-groups", "manager", "mend", "promote", "rebalance", "recover",
        "regions", "scale", "standby", "switch", "apply", "conflicts", "create", "operations", "run",
    ];

    private static readonly string[] Values = ["1", "redis://localhost", "id=1", "slots"];

    /// <summary>The flags and subcommands that the help of each program names, and the other names of the executable.</summary>
    public static Offers InHelp(string program)
    {
        var offers = new Offers();
        offers.Add("names", Run(program, "names").Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        offers.Add("programs", Named(Run(program, "--help"), @"^  ([a-z][\w-]*) "));
        string[] names = [.. Programs, .. MachineVerbs];
        foreach (string command in names.Select(static name => name + " --help").Append("cli --cluster help"))
        {
            Outcome help = Run(program, command);
            offers.Add(command, Named(help, @"(?<=[\s\[|,])(?<!date )(--?[a-zA-Z\d][\w-]*)"));
            if (command is "trib --help" or "cli --cluster help") offers.Add(command, Named(help, @"^  ([a-z][\w-]*) "));
        }

        return offers;
    }

    /// <summary>
    /// Command lines that succeed without a server. Most end with a request for the version or the help, so that they only show that
    /// the flag before it is understood. The sources give the flags to try, because the help does not name all.
    /// </summary>
    public static IEnumerable<string> AcceptedCommandLines(string program, string sources)
    {
        IEnumerable<string> plain =
            from name in Programs.Select(static name => name + " ").Prepend("")
            from flag in (string[])["--version", "-v", "--help"]
            select name + flag;
        string[] inHelp = [.. Named(Run(program, "cli --cluster help"), @" --cluster-([\w-]+)").Distinct()];
        IEnumerable<string?> flagged =
        [
            .. InTool("Cli").Union(inHelp.Select(static name => "--cluster-" + name))
                .Select(flag => Accepted(program, $"cli {NoServer} {flag}")),
            .. InTool("Benchmark").Select(flag => Accepted(program, $"benchmark {NoServer} {flag}")),
            .. InTool("ClusterTool").Union(inHelp.Select(static name => "--" + name))
                .Union(["-a", "--pass", "--password", "--user", "--verbose", "--auto-weights"])
                // A word that is taken for an argument succeeds whatever it is.
                .Where(flag => !Succeeds(program, $"trib help {flag}-unknown 1"))
                .Select(flag => Values.Prepend("").Select(value => $"trib help {flag} {value}".TrimEnd())
                    .FirstOrDefault(line => Succeeds(program, line))),
        ];
        return plain.Concat(["version", "help", "sample-config"]).Where(line => Succeeds(program, line)).Concat(flagged.OfType<string>());

        IEnumerable<string> InTool(string tool) => ((string[])[tool, "Client"])
            .SelectMany(folder => ServerOffers.InSources(Path.Combine(sources, "src/tools", folder), @"""(--?[a-zA-Z\d][\w-]*)"""));
    }

    public static Outcome Run(string program, string commandLine) => Shell.Run(program, commandLine.Split(' '));

    private static bool Succeeds(string program, string commandLine) => Run(program, commandLine).Code == 0;

    // A flag with a value takes the first --version for it, and then fails for want of a server.
    private static string? Accepted(string program, string start) =>
        Values.Prepend("").Select(value => $"{start} {value}".TrimEnd() + " --version").FirstOrDefault(line =>
            Run(program, line) is { Code: 0 } outcome && outcome.Output.StartsWith("redis-", StringComparison.Ordinal));

    private static IEnumerable<string> Named(Outcome help, string pattern) =>
        Regex.Matches(help.Output + help.Error, pattern, RegexOptions.Multiline).Select(static match => match.Groups[1].Value);
}
