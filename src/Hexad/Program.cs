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
    private const string Usage = """
        Usage: hexad PROGRAM [argument…]

          init [option]…                     Sets up the first machine of a cluster
          join TOKEN [option]…               Sets up a further machine
          status [--wait SECONDS]            Shows machines, shards, the backup, and what is wrong
          add-user NAME                      Creates a user for an application
          connect [CLIENT]                   Prints settings for a client library, or for HAProxy
          clients [option]…                  Opens or closes the sentinel port, or a port without TLS
          scale [option]…                    Shows what fits, or changes the memory, the copies or the shards
          drain MACHINE [--lost]             Takes a machine out
          backup DIRECTORY|URL|off           Lets the cluster keep a continuous backup
          restore [DIRECTORY|URL]            Copies the data of a backup into the cluster
          export URL|FILE.rdb                Copies all data to Redis or Valkey
          import URL|FILE.rdb|--cut-over     Moves the data of Redis or Valkey into the cluster
          regions [option]…                  Lists, names or forgets regions, and lets users reach a standby
          token                              Prints a new token for join
          service start|stop|restart         Controls the service of this machine
          address IP                         Gives this machine a new address
          rotate password|authority|secrets  Replaces a secret on all machines
          mend NODE|secrets|slots [option]…  Goes on after damage to a last copy or a secret, or a loss of keys
          certificate                        Shows or replaces your own certificate on this machine
          discard DIRECTORY                  Deletes files that this machine has set aside

          server [CONF]… [--option value]…   Runs one node per configuration file (redis-server)
          cli [option]… [command]…           Sends commands to a server, interactively or one at a time (redis-cli)
          trib COMMAND [option]… [node]…     Creates, checks and changes a cluster (redis-trib, redis-trib.rb)
          benchmark [option]… [command]…     Measures the performance of a server (redis-benchmark)
          check-rdb FILE                     Checks whether an RDB file can be loaded (redis-check-rdb)
          check-aof [--fix] FILE.manifest    Checks an append-only file, and cuts off a damaged end (redis-check-aof)
          up [option]…                       Starts a local cluster on this machine
          down [option]…                     Stops the local cluster
          kubernetes-zone SERVICE FILE       Writes the zone of this pod into a configuration file

        Run "hexad PROGRAM --help" for the options of a program. If hexad is started under a name in parentheses,
        for example through a symbolic link, it runs that program.
        """;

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
            case ScratchFolder.Verb:
                return ScratchFolder.Own();
            case "sample-config":
                Console.Write(SampleConfig.Write());
                return 0;
            case "--version" or "-v" or "version":
                return PrintVersion();
            case "sentinel":
                return ServerProgram.Run("redis-sentinel", rest);
            case "--help" or "-h" or "help":
                return Explain(0);
            default:
                IEnumerable<string> names = Programs.SelectMany(p => (IEnumerable<string>)[p.Name, .. p.OtherNames]);
                string? question = ClusterCommands.Has(arguments[0])
                    ? $"Did you mean '{Invocation.Command} trib {arguments[0]}'?"
                    : arguments[0] is "start" or "stop" or "restart" ? $"Did you mean '{Invocation.Command} service {arguments[0]}'?"
                    : Misspelling.Question(arguments[0], names);
                Console.Error.WriteLine($"hexad: unknown program '{arguments[0]}'. {question}\n");
                return Explain(1);
        }
    }

    private static readonly MachinePrograms OfMachine = new(static nodeCount => new NodeLauncher(nodeCount));

    private static readonly IReadOnlyList<SubProgram> Programs =
    [
        new("server", ["redis-server"], ServerProgram.Run),
        new("cli", ["redis-cli"],
            FirstProcess.EndsOnSigterm((name, arguments) => CliProgram.Run(name, arguments, new HelpSource(BuiltInDocs.Write)))),
        new("trib", ["redis-trib", "redis-trib.rb"], FirstProcess.EndsOnSigterm(TribProgram.Run)),
        new("benchmark", ["redis-benchmark"], FirstProcess.EndsOnSigterm(BenchmarkProgram.Run)),
        new("check-rdb", ["redis-check-rdb"], FirstProcess.EndsOnSigterm(CheckRdb.Run)),
        new("check-aof", ["redis-check-aof"], FirstProcess.EndsOnSigterm(CheckAof.Run)),
        new("up", [], RunLocalCluster),
        new("down", [], RunLocalCluster),
        new("kubernetes-zone", [], FirstProcess.EndsOnSigterm(KubernetesZone.Run)),
        .. OfMachine.Names.Select(static name => new SubProgram(
            name, [], FirstProcess.EndsOnSigterm((_, arguments) => RunOnMachine(name, arguments)))),
    ];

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
        (code == 0 ? Console.Out : Console.Error).WriteLine(Usage);
        return code;
    }

    private sealed record SubProgram(string Name, string[] OtherNames, Func<string, string[], int> Run);
}
