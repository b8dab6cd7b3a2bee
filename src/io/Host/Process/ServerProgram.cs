using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Log;
using Hexad.Host.Loop;
using Hexad.Host.Native;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving.Seam;

namespace Hexad.Host.Process;

/// <summary>
/// The program <c>hexad server</c>, known as <c>redis-server</c>: reads its arguments and configurations, goes into the
/// background if asked, and runs each node on a thread of its own until all have ended.
/// </summary>
public static class ServerProgram
{
    private const string NoSupervisor = "The option supervised has no effect: the environment variable NOTIFY_SOCKET is not set. "
        + "In the systemd unit, set Type=notify. Upstart is not supported.";

    // As shells report a program that has died of SIGABRT.
    private const int ExitAborted = 128 + 6;
    private const string NoSentinel = "Sentinel mode is not available: Hexad needs no separate sentinels. Three nodes with "
        + "cluster-single-shard yes fail over by themselves, and answer as sentinels on their sentinel-port. "
        + "Try 'hexad up --single-shard', and see docs/operations/single-shard.md.\n";

    /// <summary>Runs the program; its exit code.</summary>
    /// <param name="programName">The name it was started under, for the help.</param>
    /// <param name="arguments">The arguments after that.</param>
    public static int Run(string programName, string[] arguments)
    {
        // As Redis: the name of the program asks for it, or the option, which may stand behind the configuration file.
        if (programName.EndsWith("-sentinel", StringComparison.Ordinal) || Array.IndexOf(arguments, "--sentinel") >= 0)
            return Refuse(NoSentinel);
        if (arguments.Length > 0 && Immediate(programName, arguments) is { } code) return code;
        bool onlyChecks = Array.IndexOf(arguments, "--check-config") >= 0;
        arguments = Array.FindAll(arguments, static argument => argument != "--check-config");
        bool portable = TakeLoop(ref arguments) || !Platform.IsNative;
        ServerArguments parsed = ServerArguments.Parse(arguments);
        ConfigInput input = ConfigInput.OfProcess(parsed.StandardInput);

        var loaded = new List<ConfigLoader>();
        string?[] files = parsed.Files;
        if (files.Length == 0) files = [null];
        foreach (string? file in files)
        {
            ConfigLoader one = Load(file, parsed, input);
            if (RefusalOf(one) is { } refusal) return Refuse(refusal);
            loaded.Add(one);
        }

        if (ThreadChoice.Fault is { } fault) return Refuse(fault + "\n");
        // The first hash loads OpenSSL, and ends the process if that fails. It must not be a client's, when no descriptor may be left.
        SHA256.HashData(""u8);
        if (onlyChecks) return Approve(loaded);
        if (loaded.Select(static one => DataDirectory.RefusalOf(one.Options)).FirstOrDefault(static it => it is not null) is { } unwritable)
            return Refuse(unwritable);

        // As Redis: a supervisor wants the process that it has started, so daemonize does not count.
        bool isSupervised = loaded.Any(one => Supervisor.IsWanted(one.Options.Supervised));
        bool background = !isSupervised && loaded.Any(one => one.Options.Daemonize);
        if (background && Platform.IsNative && !Daemon.IsDaemon)
        {
            foreach (ConfigLoader one in loaded)
            {
                using var probe = new NodeProcess(one.Options, portable, isDaemon: true, fileLimit: 0);
                if (probe.Check() is { } refused) return Refuse(refused + "\n");
            }

            return DaemonStarter.Run(input.ForDaemon());
        }

        return RunNodes(programName, loaded, portable, background, isSupervised);
    }

    internal static ConfigLoader Load(string? file, ServerArguments parsed, ConfigInput input) => ConfigLoader.Load(new ConfigSources
    {
        Path = file,
        StandardInput = input.StandardInput,
        CommandLine = parsed.Lines,
        DefaultProtectedMode = Environment.GetEnvironmentVariable(ConfigLoader.ProtectedModeVariable),
        Read = input.Read,
        CommandExists = Engine.CommandTable.IsCommand,
        CommandIsMissing = Hexad.Serving.ForeignCommands.Has,
        UserFault = Engine.CommandTable.FaultOfUser,
    });

    /// <summary>Why this host cannot run a configuration, with a line break; null if it can.</summary>
    internal static string? RefusalOf(ConfigLoader loaded) =>
        loaded.Error ?? (!Platform.IsNative && PortableProcess.Refusal(loaded.Options) is { } lacking ? lacking + "\n" : null);

    /// <summary>What a process does once, before its first node starts.</summary>
    internal static void PrepareProcess()
    {
        AddressSpace.MapLargeMallocs(Databases.MaxOwnBlockBytes);
        if (Platform.IsNative) LinuxSpareDescriptors.Reserve();
        ManagedHeap.Watch();
    }

    /// <summary>Passes each signal to the nodes that run at its time, until the result is disposed.</summary>
    internal static Signals PassSignals(Func<NodeProcess[]> nodes, Action<StopReason> stop)
    {
        void Insist()
        {
            foreach (NodeProcess node in nodes()) node.Insist();
            Signals.ExitNow(1);
        }

        void Reload()
        {
            foreach (NodeProcess node in nodes()) node.RequestReload();
        }

        void Abort()
        {
            foreach (NodeProcess node in nodes()) node.Aborted();
            Signals.ExitNow(ExitAborted);
        }

        return new Signals(stop, Insist, Reload, Abort);
    }

    private static int RunNodes(string programName, List<ConfigLoader> loaded, bool portable, bool isDaemon, bool isSupervised)
    {
        Supervisor? supervisor = isDaemon && Platform.IsNative ? DaemonStarter.Find(loaded.Count)
            : Supervisor.Find(isSupervised, loaded.Count);
        long wanted = loaded.Sum(one => NodeProcess.WantedDescriptors(one.Options));
        long share = HostFacts.RaiseFileLimit(wanted) / loaded.Count;
        PrepareProcess();
        ProcessTitle? title = loaded.Count == 1 && loaded[0].Options.SetProcessTitle ? new ProcessTitle(programName) : null;
        NodeProcess[] nodes =
        [
            .. loaded.Select(one => new NodeProcess(one.Options, portable, isDaemon, share, isSupervised)
            {
                Title = title,
                WhenPhaseChanges = supervisor is null ? null : supervisor.Report,
            }),
        ];
        foreach (NodeProcess node in nodes)
            if (node.Check() is { } refused) return Refuse(refused + "\n");
        for (int i = 0; i < nodes.Length; i++)
        {
            foreach (string warning in loaded[i].Warnings) nodes[i].Warn(warning);
            if (loaded[i].Options.Supervised is Supervision.Systemd or Supervision.Upstart && !isSupervised)
                nodes[i].Warn(NoSupervisor);
        }

        supervisor?.Send("STATUS=Loading the data");

        void Stop(StopReason reason)
        {
            foreach (NodeProcess node in nodes) node.RequestStop(reason);
        }

        using Signals signals = PassSignals(() => nodes, Stop);
        int worst = 0;
        Thread[] threads = [.. nodes.Select(node => new Thread(() =>
        {
            int code = node.Run(isDaemon);
            // Alone, the end of the process does that faster.
            if (nodes.Length > 1) node.Release();
            if (code == 0) return;
            node.ReportFailure();
            supervisor?.ReportFailure(node.FailureReport);
            // They were started together: when one cannot go on, the operator wants to know, not to find out later.
            Interlocked.CompareExchange(ref worst, code, 0);
            Stop(StopReason.Terminate);
        }, NodeLoop.StackBytes) { Name = node.Name })];
        foreach (Thread thread in threads) thread.Start();
        foreach (Thread thread in threads) thread.Join();
        return worst;
    }

    /// <summary>What needs no node: version, help, checks; null when the arguments are none of these.</summary>
    private static int? Immediate(string programName, string[] arguments)
    {
        switch (arguments[0])
        {
            case "-v" or "--version":
                Build build = Build.OfProgram;
                Console.WriteLine($"Redis server v={Versions.Redis} sha={build.GitSha1}:{(build.IsModified ? 1 : 0)} malloc=native "
                    + $"bits=64 build=hexad-{Versions.Hexad}");
                return 0;
            case "-h" or "--help":
                Console.Error.WriteLine(Usage(programName));
                // As Redis: help is asked for on the error stream and ends with 1.
                return 1;
            case "--test-memory":
                return Refuse("Hexad has no memory test. Use memtester or memtest86+ instead.\n");
            case "--check-system":
                return SystemCheck.Run();
            default:
                return null;
        }
    }

    private static bool TakeLoop(ref string[] arguments)
    {
        int at = Array.IndexOf(arguments, "--loop");
        if (at < 0 || at + 1 >= arguments.Length) return false;
        bool portable = arguments[at + 1] == "portable";
        arguments = [.. arguments[..at], .. arguments[(at + 2)..]];
        return portable;
    }

    private static int Approve(List<ConfigLoader> loaded)
    {
        foreach (string warning in loaded.SelectMany(static one => one.Warnings)) Console.Error.WriteLine(warning);
        Console.WriteLine("The configuration is valid.");
        return 0;
    }

    private static int Refuse(string text)
    {
        LogOutput.WriteError(text.TrimEnd('\n'));
        return 1;
    }

    private static string Usage(string name) => $"""
        Usage: {name} [FILE]... [--option value...]... [-]
               {name} -                       Read the configuration from standard input
               {name} --version               Print the version
               {name} --help                  Print this help
               {name} --check-config ...      Check the files and options, and start no node
               {name} --check-system          Check for system settings that reduce performance

        Each FILE configures one node. All nodes run in the same process, each in its own thread.
        Options on the command line override those in the files and apply to every node.
          --loop epoll|portable               Event loop to use. "portable" is slower, but works without epoll

        Examples:
               {name}                         Run a node with the default configuration, on port 6379
               {name} /etc/hexad/6379.conf
               {name} a.conf c.conf           Run two nodes in one process
               {name} --port 7777 --replicaof 127.0.0.1 8888
               echo 'maxmemory 128mb' | {name} -
        """;
}
