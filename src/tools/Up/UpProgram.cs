using System;
using System.Collections.Generic;
using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>The options of "up". Options that were not given are null: they match any existing cluster.</summary>
public sealed record UpRequest(int? Nodes, int? Replicas, int? Port, string Folder, int? NodeTimeoutMs, bool Detach, string? Server)
{
    private const int DefaultNodes = 6;
    private const int DefaultPort = 6379, PortBesideServer = 7379;
    private const int DefaultNodeTimeoutMs = 15_000;
    private const int MaxDatabases = 32_768;

    /// <summary>Whether the shards are made durable, also those of an existing cluster.</summary>
    public bool Durable { get; init; }

    /// <summary>Whether the log of changes is switched on.</summary>
    public bool LogsChanges { get; init; }

    /// <summary>Whether the cluster gets a standby.</summary>
    public bool HasStandby { get; init; }

    /// <summary>Whether the cluster is one shard that looks like a standalone server.</summary>
    public bool SingleShard { get; init; }

    /// <summary>The <c>primary-port</c> of a cluster with several shards, also of an existing one; 0 for none.</summary>
    public int? PrimaryPort { get; init; }

    /// <summary>The key groups that the cluster gets, also an existing one, as text.</summary>
    public string KeyGroups { get; init; } = "";

    /// <summary>The number of databases.</summary>
    public int? Databases { get; init; }

    /// <summary>The port of a standalone server beside which the new cluster runs; null if there is none.</summary>
    public int? NeighborPort { get; private init; }

    /// <summary>The same for a new cluster: without <c>--port</c>, it leaves the default port to a server such as the package's.</summary>
    public UpRequest BesideServer()
    {
        static bool IsFree(int port) => ServerProcess.IsPortFree("127.0.0.1", port);
        bool hasNeighbor = Port is null && !IsFree(DefaultPort) && IsFree(DefaultPort + Layout.BusPortOffset);
        return hasNeighbor ? this with { Port = PortBesideServer, NeighborPort = DefaultPort } : this;
    }

    /// <summary>Plans a new cluster; null if the numbers do not fit, with the reason in <paramref name="fault"/>.</summary>
    public IReadOnlyList<LocalNode>? Plan(out string fault)
    {
        if (SingleShard) return LocalPlan.MakeSingleShard(Nodes, Replicas, Port ?? DefaultPort, out fault);
        IReadOnlyList<LocalNode>? nodes = LocalPlan.Make(Nodes ?? DefaultNodes, Replicas ?? 1, Port ?? DefaultPort, out fault);
        if (Server is null || nodes?.Count(static node => node.IsMaster) is not 2) return nodes;
        fault = $"Replicas of other servers do not vote, so --server needs 3 primaries. Use --nodes {3 * ((Replicas ?? 1) + 1)} or more.";
        return null;
    }

    /// <summary>Writes the files of a new cluster.</summary>
    public void Write(ClusterFolder folder, IReadOnlyList<LocalNode> nodes)
    {
        folder.Write(nodes, NodeTimeoutMs ?? DefaultNodeTimeoutMs, pinSource: Server is not null, syncsWrites: Durable);
        foreach (LocalNode node in Databases is null ? [] : nodes) folder.SetOptions(node, (DatabasesOption(nodes), $"{Databases}"));
        if (Server is null && !SingleShard) new OneServerPort(nodes, folder) { PreferredPort = NeighborPort }.Write(PrimaryPort);
    }

    /// <summary>Why the port or the databases do not fit these instances, which may not exist yet; null if they do.</summary>
    public string? Misfit(ClusterFolder folder, IReadOnlyList<LocalNode> nodes)
    {
        if (HasStandby && Server is not null) return "--standby needs Hexad on both sides, so it does not work with --server.";
        if (Databases is < 1 or > MaxDatabases) return $"--databases must be between 1 and {MaxDatabases}.";
        if (!Core.KeyGroups.TryParse(KeyGroups, out _, out string? error)) return $"{error}.";
        string usual = LocalPlan.IsSingleShard(nodes) ? "16" : "1";
        bool Differs(LocalNode node) =>
            !folder.IsRemoved(node) && (folder.ReadOption(node, DatabasesOption(nodes)) ?? usual) != $"{Databases}";
        if (Databases is not null && nodes.Any(Differs))
            return $"--databases cannot change the cluster in {Folder}. Stop it, and set {DatabasesOption(nodes)} in each node's file.";
        return PrimaryPort is { } port ? new OneServerPort(nodes, folder).WhyNot(port) : null;
    }

    /// <summary>
    /// Gives instances whose directories have been removed new ones, and says how they join again. Not so with another server, whose
    /// replicas would copy the empty node at the address of their primary.
    /// </summary>
    public void RenewRemoved(ClusterFolder folder, IReadOnlyList<LocalNode> nodes, ToolConsole console)
    {
        LocalNode[] removed = [.. nodes.Where(folder.IsRemoved)];
        LocalNode? model = nodes.FirstOrDefault(node => File.Exists(folder.ConfigFile(node)));
        if (Server is not null || removed.Length == 0) return;
        int timeoutMs = (model is null ? NodeTimeoutMs : folder.ReadNodeTimeoutMs(model)) ?? DefaultNodeTimeoutMs;
        bool syncsWrites = Durable || (model is not null && folder.HasOption(model, "appendfsync"));
        foreach (LocalNode node in removed) folder.WriteConfig(node, LocalPlan.IsSingleShard(nodes), timeoutMs, false, syncsWrites);
        if (model is null) return;
        string[] common = ["databases", "cluster-databases", "cluster-single-shard"];
        foreach (LocalNode node in removed)
        {
            folder.SetOptions(node, [.. common.Select(name => (name, folder.ReadOption(model, name)))]);
            if (!folder.HasOption(model, "sentinel-port")) folder.SetOptions(node, ("sentinel-port", null));
            if (!LocalPlan.IsSingleShard(nodes)) new OneServerPort(nodes, folder).Copy(model, node);
        }

        console.WriteLine($"The directories of {string.Join(", ", removed)} are gone. These nodes start empty, outside the cluster. "
            + "To let all shards serve, and add them:");
        foreach (LocalNode node in removed) console.WriteLine($"  {Invocation.Of("cli")} --cluster recover {model} --cluster-to {node}");
    }

    /// <summary>Why these options do not match the existing cluster, which has this node timeout; null if they do.</summary>
    public string? Contradiction(IReadOnlyList<LocalNode> existing, int? nodeTimeoutMs)
    {
        int masters = existing.Count(n => n.IsMaster), port = existing.Min(n => n.Port), replicas = (existing.Count / masters) - 1;
        string? option = Nodes is { } count && count != existing.Count
            ? "--nodes"
            : SingleShard && !LocalPlan.IsSingleShard(existing) ? "--single-shard"
            : Port is { } first && first != port ? "--port"
            : Replicas is { } copies && copies != replicas ? "--replicas"
            : NodeTimeoutMs is { } timeout && timeout != nodeTimeoutMs ? "--node-timeout" : null;
        if (option is null) return null;
        return $"{Folder} already has a cluster of {existing.Count} nodes, with {replicas} replica(s) per primary, from port {port} "
            + $"on. {option} cannot change it.\n"
            + $"To start that cluster, omit {option}. To create another one, add --dir with a new directory.\n"
            + (option == "--node-timeout"
                ? $"To change the timeout of the running cluster: {Invocation.Of("cli")} --cluster "
                + $"set-timeout {existing[0]} {NodeTimeoutMs}\n" : "");
    }

    internal static string DatabasesOption(IReadOnlyList<LocalNode> nodes) =>
        LocalPlan.IsSingleShard(nodes) ? "databases" : "cluster-databases";
}

/// <summary><c>hexad up</c> and <c>hexad down</c>: a whole cluster on this machine in one command.</summary>
public static class UpProgram
{
    private const string DefaultFolder = "hexad-cluster";

    /// <summary>Runs "up" or "down", depending on the name; returns the exit code.</summary>
    public static int Run(string programName, string[] args, Func<int> printVersion)
    {
        ToolConsole console = ToolConsole.OfProcess();
        try
        {
            string name = programName.EndsWith("down", StringComparison.Ordinal) ? "down" : "up";
            ParseResult parsed = Parse(name, args, console, printVersion);
            int exitCode = Invoke(name, parsed, console);
            console.Flush();
            return exitCode;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The directory cannot be written, a file in it is damaged, or the reader of our output has gone.
            Console.Error.WriteLine(e.Message);
            return 1;
        }
    }

    /// <summary>Describes "up" or "down".</summary>
    public static ProgramHelp HelpOf(string name)
    {
        Command command = Parse(name, []).CommandResult.Command;
        OptionHelp[] options = [.. command.Options.Select(static it => new OptionHelp(it.Name, it.HelpName ?? "", it.Description ?? ""))];
        return new ProgramHelp(name, "", command.Description ?? "", options,
            name == "up" ? "--durable --key-groups\n--single-shard --dir trial --detach" : "--dir trial");
    }

    /// <summary>What is wrong with the arguments of "up" or "down".</summary>
    public static IEnumerable<string> ErrorsIn(string name, string[] args) => Parse(name, args).Errors.Select(static it => it.Message);

    private static ParseResult Parse(string name, string[] args) =>
        Parse(name, args, new ToolConsole(Stream.Null, Stream.Null, Stream.Null), static () => 0);

    private static ParseResult Parse(string name, string[] args, ToolConsole console, Func<int> printVersion)
    {
        Command command = name == "up" ? UpCommand(console) : DownCommand(console);
        command.Add(new Option<bool>("--version") { Description = "Prints the version", Action = new VersionAction(printVersion) });
        return new RootCommand { command }.Parse([name, .. args]);
    }

    private static Command UpCommand(ToolConsole console)
    {
        Option<int?> nodes = NumberOption("--nodes", "COUNT", "Number of nodes (default: 6)");
        Option<int?> replicas = NumberOption("--replicas", "COUNT", "Number of replicas per primary (default: 1)");
        Option<int?> port = NumberOption("--port", "PORT", "Lowest client port (default: 6379; 7379 if a standalone server has that)");
        Option<int?> primaryPort = NumberOption("--primary-port", "PORT",
            "Port of 127.0.0.1 on which several shards look like one server; 0 for none "
            + (Platform.IsNative ? "(default: the lowest client port, on 127.1.0.1)" : "(default: after the client ports)"));
        Option<int?> databases = NumberOption("--databases", "COUNT", "Number of databases (default: 1; 16 for a single shard)");
        Option<string> folder = FolderOption("Directory for configuration, data and log files");
        Option<int?> timeout = NumberOption("--node-timeout", "MS", "cluster-node-timeout, in milliseconds (default: 15000)");
        var detach = new Option<bool>("--detach") { Description = "Returns once all nodes are healthy, and leaves the cluster running" };
        var durable = new Option<bool>("--durable") { Description = "Makes the shards durable: no acknowledged write is lost" };
        var changes = new Option<bool>("--changes") { Description = "Keeps a change log that XREAD reads; implies --durable" };
        var standby = new Option<bool>("--standby") { Description = "Starts a standby too, 100 ports higher; implies --changes" };
        var single = new Option<bool>("--single-shard")
        {
            Description = "One shard of three nodes that looks like a standalone server, for clients without cluster support",
        };
        var known = new Option<bool>("--key-groups") { Description = "Keeps the keys of BullMQ, RQ and other job queues in one slot each" };
        var groups = new Option<string[]>("--key-group") { HelpName = "NAME=PREFIX,...", Description = "Keeps these prefixes in one slot" };
        var server = new Option<string?>("--server") { HelpName = "PROGRAM", Description = "Server program to run instead of Hexad" };
        string addresses = Platform.IsNative ? "addresses 127.0.0.1, 127.0.0.2 and so on" : "address 127.0.0.1, with different ports";
        string summary = $"Starts a cluster on this machine. Its nodes use the {addresses}.\n"
            + "The directory keeps the cluster: run the same command again to restart it.";
        var command = new Command("up", summary)
        {
            nodes, replicas, port, primaryPort, databases, folder, timeout, durable, changes, standby, single, known, groups,
            detach, server,
        };
        command.SetAction(parsed => Up(
            new UpRequest(
                parsed.GetValue(nodes), parsed.GetValue(replicas), parsed.GetValue(port),
                    FullPath(parsed.GetValue(folder) ?? DefaultFolder),
                parsed.GetValue(timeout), parsed.GetValue(detach), parsed.GetValue(server))
            {
                Durable = parsed.GetValue(durable) || parsed.GetValue(changes) || parsed.GetValue(standby),
                HasStandby = parsed.GetValue(standby),
                LogsChanges = parsed.GetValue(changes),
                SingleShard = parsed.GetValue(single),
                PrimaryPort = parsed.GetValue(primaryPort),
                KeyGroups = string.Join(';', [parsed.GetValue(known) ? KeyGroups.KnownWord : "", .. parsed.GetValue(groups) ?? []]),
                Databases = parsed.GetValue(databases),
            },
            console));
        return command;
    }

    private static Command DownCommand(ToolConsole console)
    {
        Option<string> folder = FolderOption("Directory of the cluster");
        var command = new Command("down", "Stops a local cluster that 'hexad up' started.") { folder };
        command.SetAction(parsed => Down(new ClusterFolder(FullPath(parsed.GetValue(folder) ?? DefaultFolder)), console));
        return command;
    }

    private static string FullPath(string folder) =>
        ProcessArguments.FaultOfPath(folder) is { } fault
            ? throw new IOException(fault) : Path.GetFullPath(folder, Environment.CurrentDirectory);

    private static Option<string> FolderOption(string description) => new("--dir")
    {
        HelpName = "DIRECTORY",
        Description = $"{description} (default: {DefaultFolder})",
        DefaultValueFactory = _ => DefaultFolder,
    };

    private static Option<int?> NumberOption(string name, string value, string description) => new(name)
    {
        HelpName = value,
        Description = description,
        CustomParser = static result =>
        {
            string text = result.Tokens[^1].Value;
            if (int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)) return number;
            result.AddError($"'{text}' is not a valid number.");
            return null;
        },
    };

    private static int Invoke(string name, ParseResult parsed, ToolConsole console)
    {
        switch (parsed.Action)
        {
            case HelpAction:
                console.Write(HelpOf(name).Text());
                return 0;
            case ParseErrorAction:
                string? question = parsed.UnmatchedTokens is [var unknown, ..]
                    ? Misspelling.Question(unknown, parsed.CommandResult.Command.Options.Select(static option => option.Name)) : null;
                console.WriteError($"hexad {name}: {parsed.Errors[0].Message} {question ?? $"See 'hexad {name} --help'."}\n");
                return 1;
            default:
                // Run reports exceptions.
                return parsed.Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
        }
    }

    private static int Down(ClusterFolder folder, ToolConsole console)
    {
        if (folder.ReadList() is not { } nodes)
        {
            console.WriteError($"No cluster found in {folder.Root}.\n");
            return 1;
        }

        using FileStream? access = folder.TryLock();
        if (access is null) return Busy(folder, console);
        ClusterFolder second = LocalStandby.FolderIn(folder);
        bool isClean = second.ReadList() is null || Down(second, console) == 0;
        return new LocalCluster(nodes, folder, console).StopAll() && isClean ? 0 : 1;
    }

    private static int Busy(ClusterFolder folder, ToolConsole console)
    {
        console.WriteError($"Another command is starting or stopping the cluster in {folder.Root}. Try again when it has finished.\n");
        return 1;
    }

    private static int Up(UpRequest request, ToolConsole console)
    {
        if (Prepare(request, console) is not { } cluster) return 1;
        UpRequest? second = LocalStandby.RequestFor(request, cluster);
        LocalStandby? standby = second is not null && Prepare(second, console) is { } other ? new LocalStandby(cluster, other) : null;
        if (second is not null && standby is null) return 1;

        // From here on, Ctrl-C stops the nodes that were started.
        using var stop = new ManualResetEventSlim();
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Stop(context, stop));
        using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Stop(context, stop));
        using (FileStream? access = cluster.Folder.TryLock())
        {
            if (access is null) return Busy(cluster.Folder, console);
            if (!Start(request, cluster, console, stop)
                || (standby is not null && !(Start(second!, standby.Cluster, console, stop) && standby.Pair(console, stop))))
            {
                standby?.Cluster.StopStarted();
                cluster.StopStarted();
                return 1;
            }
        }

        return Serve(request, cluster, standby, console, stop);
    }

    /// <summary>Reads the directory of a cluster, or writes a new one; null after an error, which is printed.</summary>
    private static LocalCluster? Prepare(UpRequest request, ToolConsole console)
    {
        var folder = new ClusterFolder(request.Folder);
        IReadOnlyList<LocalNode>? nodes = folder.ReadList();
        int? nodeTimeoutMs = nodes?.Select(folder.ReadNodeTimeoutMs).FirstOrDefault(static found => found is not null);
        if (nodes is not null && request.Contradiction(nodes, nodeTimeoutMs) is { } contradiction)
        {
            console.WriteError(contradiction);
            return null;
        }

        bool isNew = nodes is null;
        string? fault = null;
        if (isNew) request = request.BesideServer();
        nodes ??= request.Plan(out fault);
        if (nodes is null || (fault = request.Misfit(folder, nodes)) is not null)
        {
            console.WriteError(fault + "\n");
            return null;
        }

        if (isNew)
        {
            // Checked before anything is written, so that the directory does not get a cluster whose ports are in use.
            if (!new LocalCluster(nodes, folder, console).HasRoom()) return null;
            if (request.NeighborPort is { } taken)
                console.WriteLine($"Another server has 127.0.0.1:{taken}, so the nodes use the ports from {request.Port} on.");
            request.Write(folder, nodes);
        }

        return new LocalCluster(nodes, folder, console);
    }

    private static bool Start(UpRequest request, LocalCluster cluster, ToolConsole console, ManualResetEventSlim stop)
    {
        (string program, string[] leading) = request.Server is { } other ? (other, Array.Empty<string>()) : Invocation.Server;
        request.RenewRemoved(cluster.Folder, cluster.Nodes, console);
        if (request.PrimaryPort is { } port) new OneServerPort(cluster.Nodes, cluster.Folder).Write(port);
        return cluster.Start(program, leading, stop) && cluster.Form(KeyGroups.Parse(request.KeyGroups), stop)
            && (!request.Durable || (cluster.MakeDurable(stop) && new SyncedWrites(cluster.Nodes, cluster.Folder, console).SwitchOn(stop)))
            && (!request.LogsChanges || cluster.LogChanges(stop));
    }

    private static int Serve(UpRequest request, LocalCluster cluster, LocalStandby? standby, ToolConsole console, ManualResetEventSlim stop)
    {
        Hints hints = Hints.Of(Invocation.Typed, request.Folder, DefaultFolder) with
        {
            Program = Invocation.Command,
            PrimaryPorts = new OneServerPort(cluster.Nodes, cluster.Folder).Configured,
            DashboardUrls = Dashboards.Open(cluster.Nodes, cluster.Folder),
            Standby = standby?.Hints(Invocation.Command),
        };
        using var watch = new StatusWatch(cluster, hints, console);
        if (request.Detach)
        {
            bool isHealthy = watch.AwaitHealth(stop);
            if (!stop.IsSet)
            {
                watch.Print(isAttached: false);
                return isHealthy ? 0 : 1;
            }
        }

        if (!stop.IsSet) watch.Run(stop);
        bool isClean = standby?.Cluster.StopAll() != false;
        return cluster.StopAll() && isClean ? 0 : 1;
    }

    private static void Stop(PosixSignalContext context, ManualResetEventSlim stop)
    {
        context.Cancel = true;
        stop.Set();
    }

    private sealed class VersionAction(Func<int> print) : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult) => print();
    }
}
