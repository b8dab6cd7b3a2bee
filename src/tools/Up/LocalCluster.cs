using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>Starts and stops the instances of a local cluster, and creates the cluster if it does not exist yet.</summary>
public sealed class LocalCluster(IReadOnlyList<LocalNode> nodes, ClusterFolder folder, ToolConsole console)
{
    private const int StartTimeoutMs = 20_000;
    private const int StopTimeoutMs = 15_000;
    private const int LookEveryMs = 50;
    private const int ConnectTimeoutMs = 30_000;
    private const int LogTailLines = 5;
    private const int ReplyTimeoutMs = 5000;
    private readonly Dictionary<LocalNode, int> _started = [];

    /// <summary>The instances.</summary>
    public IReadOnlyList<LocalNode> Nodes => nodes;

    /// <summary>Their directory.</summary>
    public ClusterFolder Folder => folder;

    /// <summary>Whether the process of at least one instance is alive.</summary>
    public bool IsRunning => nodes.Any(n => folder.ReadPid(n) is { } pid && ServerProcess.IsAlive(pid));

    /// <summary>Whether empty nodes have the addresses of all members of a shard, so that waiting does not help.</summary>
    public bool HasLostShard => nodes.Select(Views).Any(static views => views.Exists(primary => primary.Has("noaddr")
        && primary.Slots.Count > 0 && views.TrueForAll(other => other.MasterId != primary.Id || other.Has("noaddr"))));

    /// <summary>
    /// Whether each instance either runs or can start, because its ports are free. If another program uses them, prints which. Changes
    /// nothing.
    /// </summary>
    public bool HasRoom()
    {
        bool isFree = true, isAnyRunning = false;
        foreach (LocalNode node in nodes)
        {
            Occupant found = Look(node);
            isAnyRunning |= found.Kind == OccupantKind.Instance;
            if (found.Kind == OccupantKind.None && Dashboards.Conflict(node, folder) is { } conflict)
            {
                isFree = false;
                console.WriteError(conflict);
            }

            if (found.Kind is OccupantKind.None or OccupantKind.Instance) continue;
            isFree = false;
            console.WriteError(found.Kind == OccupantKind.Stranger
                ? $"{node}: port {string.Join(" or ", PortsOf(node))} is taken by another program{PidText(found)}.\n"
                : Unidentified(node, found));
        }

        if (isFree && !isAnyRunning && new OneServerPort(nodes, folder).Conflict() is { } taken)
        {
            console.WriteError(taken);
            return false;
        }

        if (!isFree) ExplainMove();
        if (!isFree) console.WriteError(
            "Nothing was started. Use other ports with --port (and another --dir, if this directory has a cluster), or stop "
            + "the other program.\n");
        return isFree;
    }

    /// <summary>
    /// Starts every instance that does not run, and waits until all respond. False if one does not, after printing the end of its log, or
    /// if <paramref name="stop"/> is set: then the caller stops those that were started.
    /// </summary>
    public bool Start(string program, string[] leading, ManualResetEventSlim stop)
    {
        if (!HasRoom()) return false;
        List<LocalNode> missing = nodes.Where(n => Look(n).Kind != OccupantKind.Instance).ToList();
        console.WriteLine(missing.Count == 0
            ? $"All nodes in {folder.Root} are running already"
            : $"Starting {missing.Count} {(missing.Count == 1 ? "node" : "nodes")}. The files are in {folder.Root}");
        console.Flush();
        foreach (LocalNode node in missing) folder.Adopt(node);
        foreach (LocalNode node in missing) Dashboards.Forget(node, folder);
        foreach (LocalNode node in missing)
        {
            if (stop.IsSet) return false;
            if (ServerProcess.Start(program, [.. leading, folder.ConfigFile(node)], folder.OutputFile(node), out string fault)
                is not { } pid)
            {
                console.WriteError($"{program} could not be started: {fault}\n");
                return false;
            }

            _started.Add(node, pid);
        }

        foreach ((LocalNode node, int pid) in _started)
        {
            if (!WaitUntilReady(node, pid, stop)) return false;
        }

        return true;
    }

    /// <summary>
    /// Creates the cluster, or waits until the nodes of an existing one are connected. False after an error, which is printed, or when
    /// <paramref name="stop"/> is set.
    /// </summary>
    public bool Form(KeyGroups groups, ManualResetEventSlim stop)
    {
        if (Exists()) return WaitForConnections(stop) && (groups.IsEmpty || AddKeyGroups(groups, stop));
        console.WriteLine("Creating the cluster");
        if (!groups.IsEmpty) console.WriteLine($"Key groups, each on one shard: {string.Join(' ', groups.All)}");
        console.Flush();
        var request = new ClusterRequest
        {
            Command = "create",
            Arguments = nodes.Select(n => n.ToString()).ToList(),
            Yes = true,
            KeyGroups = groups.ToString(),
            Replicas = nodes.Count / nodes.Count(n => n.IsMaster) - 1,
        };
        return RunTool(log => new CreateCommand(request, log) { Planner = Plan }.Run(), stop);
    }

    /// <summary>Makes all shards durable. False after an error, which is printed, or when <paramref name="stop"/> is set.</summary>
    public bool MakeDurable(ManualResetEventSlim stop)
    {
        LocalNode? plain = nodes.FirstOrDefault(static n => State(n) is not null && Durability(n) is not { IsOn: true });
        if (plain is null) return true;
        console.WriteLine("Switching durability on");
        console.Flush();
        var request = new ClusterRequest { Command = "durability" };
        return RunTool(log => new DurabilityCommand(request, log) { PatienceMs = ConnectTimeoutMs }.Run(plain.Endpoint, "on"), stop);
    }

    /// <summary>The same for switching the log of changes on.</summary>
    public bool LogChanges(ManualResetEventSlim stop)
    {
        console.WriteLine("Switching the change log on");
        console.Flush();
        return RunTool(log => new ChangesCommand(new ClusterRequest { Command = "changes" }, log).Run(nodes[0].Endpoint, ["on"]), stop);
    }

    private bool AddKeyGroups(KeyGroups groups, ManualResetEventSlim stop) => RunTool(log =>
        new KeyGroupsCommand(new ClusterRequest { Command = "key-groups" }, log) { PatienceMs = ConnectTimeoutMs }
            .Run(nodes[0].Endpoint, ["add", groups.ToString()]), stop);

    // The output of the cluster tool is shown only if it fails.
    internal bool RunTool(Func<ClusterLog, int> tool, ManualResetEventSlim stop)
    {
        using var steps = new MemoryStream();
        var quiet = new ToolConsole(Stream.Null, steps, steps);
        // It waits for the nodes in many places. If it is interrupted, it goes on until this process ends.
        Task<int> run = Task.Run(() => tool(new ClusterLog(quiet, ClusterLog.CommandsFor())));
        WaitHandle.WaitAny([stop.WaitHandle, ((IAsyncResult)run).AsyncWaitHandle]);
        if (stop.IsSet) return false;
        if (run.GetAwaiter().GetResult() == 0) return true;
        quiet.Flush();
        console.WriteError(Encoding.UTF8.GetString(steps.ToArray()));
        return false;
    }

    /// <summary>Stops every instance, and no other server at its address. False if one keeps running, with the reason printed.</summary>
    public bool StopAll()
    {
        var running = new List<(LocalNode Node, int Pid)>();
        bool isClean = true;
        foreach (LocalNode node in nodes)
        {
            Occupant found = Look(node);
            if (found is { Kind: OccupantKind.Instance, Pid: { } pid }) running.Add((node, pid));
            if (found.Kind == OccupantKind.Stranger)
                console.WriteLine($"{node} does not run. Another program uses its address{PidText(found)} and is not stopped.");
            if (found.Kind != OccupantKind.Unidentified) continue;
            console.WriteError(Unidentified(node, found));
            isClean = false;
        }

        // The nodes of a copy are not these. Those of a directory that has been moved are, and they keep running.
        if (ExplainMove() is { } former && !Directory.Exists(former)) isClean = false;
        if (running.Count == 0 && isClean) console.WriteLine($"No node of the cluster in {folder.Root} is running");
        return Stop(running) && isClean;
    }

    /// <summary>Stops the instances that <see cref="Start"/> has started, and none that ran before.</summary>
    public bool StopStarted() => Stop(_started.Where(s => ServerProcess.IsAlive(s.Value)).Select(s => (s.Key, s.Value)).ToList());

    // Nodes that were running when the directory was moved or copied go on using the old path, which is returned.
    private string? ExplainMove()
    {
        string? former = nodes.Where(n => folder.FormerRoot(n) is not null)
            .Where(n => Look(n) is { Kind: OccupantKind.Stranger, Pid: { } pid } && pid == folder.ReadPid(n))
            .Select(folder.FormerRoot).FirstOrDefault();
        if (former is null) return null;
        console.WriteError($"The running nodes were started in {former}. If that directory has been moved, move it back, so that they can "
            + $"save their data. To stop them: {Invocation.Of("down")} --dir {Invocation.Word(former)}\n");
        return former;
    }

    private bool WaitUntilReady(LocalNode node, int pid, ManualResetEventSlim stop)
    {
        long start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start).TotalMilliseconds < StartTimeoutMs)
        {
            if (Responds(node)) return true;
            if (!ServerProcess.IsAlive(pid)) break;
            if (stop.Wait(LookEveryMs)) return false;
        }

        bool isHanging = ServerProcess.IsAlive(pid);
        console.WriteError(
            $"{node} {(isHanging ? $"does not respond after {StartTimeoutMs / 1000} seconds" : "ended")}. Its log ends with:\n");
        WriteLogTail(node);
        // It has never served a client, so no data is lost.
        if (isHanging) ServerProcess.Kill(pid);
        return false;
    }

    /// <summary>
    /// Whether the cluster has been created. Since then, the user may have removed some instances from it. After an interrupted creation,
    /// there are no replicas yet.
    /// </summary>
    private bool Exists() =>
        nodes.Any(n => State(n) is { } state && InfoText.Number(state, "cluster_slots_assigned") == Layout.SlotCount)
        && (nodes.All(n => n.IsMaster) || nodes.Any(n => !IsMaster(n) || KnowsReplica(n)));

    private static bool KnowsReplica(LocalNode node) => Views(node).Exists(static view => view.IsSlave);

    private static List<NodeView> Views(LocalNode node) =>
        Ask(node, "CLUSTER", "NODES") is { IsError: false } reply && NodeView.TryParse(reply.Text, out List<NodeView> views) ? views : [];

    /// <summary>The reply to CLUSTER INFO of an instance that is a member of a cluster; null if it does not respond, or is alone.</summary>
    private static string? State(LocalNode node) =>
        Ask(node, "CLUSTER", "INFO") is { IsError: false } info && InfoText.Number(info.Text, "cluster_known_nodes") > 1
            ? info.Text : null;

    private bool WaitForConnections(ManualResetEventSlim stop)
    {
        if (AreConnected()) return true;
        console.WriteLine("Waiting for the nodes to reconnect to each other");
        console.Flush();
        long start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start).TotalMilliseconds < ConnectTimeoutMs)
        {
            if (AreConnected()) return true;
            if (stop.Wait(LookEveryMs)) return false;
        }

        console.WriteError(
            $"The cluster is not complete after {ConnectTimeoutMs / 1000} seconds. Check it with: {Invocation.Of("cli")} --cluster "
            + $"check {nodes[0]}\n");
        return false;
    }

    // A shard that has stopped or is lost needs the other nodes to stay: the table says what helps.
    private bool AreConnected() => nodes.Select(State).All(state => state is null || InfoText.Field(state, "cluster_state") == "ok")
        || nodes.Any(static node => Durability(node) is { State: "stopped" } || KnowsLostPrimary(node));

    // Another node has the address of a primary with slots.
    private static bool KnowsLostPrimary(LocalNode node) => Views(node).Exists(static view => view.Has("noaddr") && view.Slots.Count > 0);

    private static DurabilityStatus? Durability(LocalNode node) =>
        Ask(node, "INFO", "durability") is { } info ? DurabilityStatus.Of(new InfoFields(info.Text)) : null;

    private CreationPlan Plan(IReadOnlyList<PlannedNode> planned)
    {
        // The planned nodes are in the order of the instances: the primaries first, in the order of their shards.
        int IndexOf(PlannedNode node) => planned.ToList().IndexOf(node);
        return CreationPlan.Of(planned, node => nodes[IndexOf(node)].IsMaster ? null : planned[nodes[IndexOf(node)].Shard]);
    }

    /// <summary>Stops replicas before primaries, so that there is no failover meanwhile.</summary>
    private bool Stop(List<(LocalNode Node, int Pid)> running)
    {
        // A failover may have changed the roles, so the instances are asked.
        bool isClean = true;
        foreach ((LocalNode node, int pid) in running.OrderBy(r => IsMaster(r.Node)).ToList()) isClean &= Stop(node, pid);
        return isClean;
    }

    /// <summary>
    /// Stops one process. If it does not end, it is not killed, because it may be saving its data, or be unable to.
    /// </summary>
    private bool Stop(LocalNode node, int pid)
    {
        console.WriteLine($"Stopping {node} (pid {pid})");
        console.Flush();
        bool isAsked = false;
        long start = Stopwatch.GetTimestamp();
        while (ServerProcess.IsAlive(pid))
        {
            string? refusal = null;
            isAsked = isAsked || ServerProcess.TryTerminate(pid, node.Endpoint, out refusal);
            bool isLate = Stopwatch.GetElapsedTime(start).TotalMilliseconds > StopTimeoutMs;
            if (refusal is not null || (isLate && !isAsked))
            {
                console.WriteError($"{node} could not be asked to stop: {refusal ?? "it does not respond."}\n"
                    + $"Stop it with: {ServerProcess.StopCommand(pid, node)}\n");
                return false;
            }

            if (isLate)
            {
                console.WriteError(
                    $"{node} is still running after {StopTimeoutMs / 1000} seconds: it is saving its data, or cannot save it. "
                    + "Its log ends with:\n");
                WriteLogTail(node);
                console.WriteError(
                    $"Try again later with {Invocation.Of("down")}, or end it and lose what it has not saved: "
                    + $"{ServerProcess.KillCommand(pid.ToString())}\n");
                return false;
            }

            Thread.Sleep(LookEveryMs);
        }

        return true;
    }

    private int[] PortsOf(LocalNode node) => LocalPlan.IsSingleShard(nodes)
        ? [node.Port, LocalPlan.PrimaryPort(node.Port), node.Port + Layout.BusPortOffset, LocalPlan.SentinelPort(node.Port)]
        : [node.Port, node.Port + Layout.BusPortOffset];

    private Occupant Look(LocalNode node)
    {
        if (_started.TryGetValue(node, out int started) && ServerProcess.IsAlive(started))
            return new Occupant(OccupantKind.Instance, started);
        int? pid = folder.ReadPid(node) is { } written && ServerProcess.IsAlive(written) ? written : null;
        Reply? reply = Ask(node, "INFO", "server");
        string? info = reply is { IsError: false } ? reply.Text : null;
        bool isTaken = reply is not null || PortsOf(node).Any(port => !ServerProcess.IsPortFree(node.Host, port));
        return Occupant.Of(info, pid, folder.ConfigFile(node), isTaken);
    }

    private void WriteLogTail(LocalNode node)
    {
        foreach (string line in folder.LogTail(node, LogTailLines)) console.WriteError($"  {line}\n");
    }

    private static string PidText(Occupant occupant) => occupant.Pid is { } pid ? $" (pid {pid})" : "";

    private static string Unidentified(LocalNode node, Occupant occupant) =>
        $"{node} does not respond, or requires a password, so it cannot be identified. If process {occupant.Pid} is this "
        + "instance, stop it with: "
        + $"{ServerProcess.StopCommand(occupant.Pid, node)}\n";

    private static bool IsMaster(LocalNode node) => Ask(node, "ROLE") is { Elements: [{ } role, ..] } && role.Text == "master";

    private static bool Responds(LocalNode node) => Ask(node, "PING") is not null;

    /// <summary>The reply of an instance; null if it does not respond.</summary>
    internal static Reply? Ask(LocalNode node, params string[] command) => Ask(node, ReplyTimeoutMs, command);

    internal static Reply? Ask(LocalNode node, int timeoutMs, params string[] command)
    {
        try
        {
            using Connection connection =
                Connection.Open(node.Endpoint, new ConnectOptions { ConnectTimeoutMs = 500, ReplyTimeoutMs = timeoutMs });
            return connection.CallAsOperator(command, out _);
        }
        catch (ConnectionException)
        {
            return null;
        }
    }
}
