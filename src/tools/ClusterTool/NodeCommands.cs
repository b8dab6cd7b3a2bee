using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>The commands add-node, del-node, set-timeout and call.</summary>
public sealed class NodeCommands(ClusterRequest request, ClusterLog log)
{
    private const int MinTimeoutMs = 100;
    private const int BanSeconds = 60;
    private const int BanPauseMs = 1000, NewVotersMs = 20_000;
    private readonly PlanRun _run = new(request, log);

    /// <summary>add-node new:port existing:port — adds a node as an empty primary or as a replica; returns the exit code.</summary>
    public int Add(Endpoint added, Endpoint existing)
    {
        log.Step($">>> Adding node {added.Host}:{added.Port} to cluster {existing.Host}:{existing.Port}");
        if (request is { MasterId: not null, Slave: false })
        {
            log.Bad($"[ERR] {log.Option("master-id")} needs {log.Option("slave")}. To add a master, use neither.");
            return 1;
        }

        using ClusterMap? map = ClusterMap.Load(existing, log, request.Credentials);
        if (map is null) return 1;
        if (map.IsUnformed)
        {
            log.Bad($"[ERR] Node {map.Nodes[0].Address} is not in a cluster. The new node comes first, then a node of the cluster.");
            return 1;
        }

        if (!new ClusterCheck(map, log, request).Run(quiet: false)) return 1;
        using ClusterNode? node = ClusterNode.Load(added, log, request.Credentials);
        if (node is null)
        {
            log.Bad($"[ERR] Sorry, can't connect to node {added.Host}:{added.Port}");
            return 1;
        }

        ObservedCluster cluster = Observe(map);
        ObservedNode joining = node.Observe(NodeFit.Options);
        string? misfit = NodeFit.OfSingleShard([cluster.Nodes[0], joining]);
        if (misfit is null && NodeFit.OfNewMember(joining, cluster.Nodes) is { } lack) misfit = $"{lack} Nothing was changed.";
        misfit ??= GroupMisfit(map.Nodes[0], node);
        if (misfit is null && node.IsSingleShard && !request.Slave)
            misfit = $"{NodeFit.OneShard} To add the node as a replica, use {log.Option("slave")}.";
        if (misfit is not null) return log.Fail(misfit);
        bool isMember = map.Find(node.Id) is not null;
        if (isMember && IsAddedReplica(map, node))
        {
            log.Good($"[OK] Node {node.Address} is already a replica of {map.Find(node.View.MasterId!)?.Address}.");
            return 0;
        }

        if (!MayJoin(map, node, isMember) || !TryChooseMaster(map, cluster, joining, out ObservedNode? master)) return 1;
        bool isDurable = master?.IsMember ?? cluster.Nodes.Any(static member => !member.Self.IsSlave && member.IsMember);
        if (isDurable && joining is { Durability: null, MissingAnswer: null })
        {
            return log.Fail("Durable shards give their data only to Hexad nodes that have durable shards. "
                + $"{node.Address} is another server. Nothing was changed.");
        }

        CopyConfigCommand.WarnOfDifference(node, map.Nodes[0], log);
        Step join = Joining.Of(joining, cluster.Nodes);
        var functions = new PlanStep("copy-functions", $"Copy the functions from {cluster.Any} to {node.Address}",
            () => CopyFunctions(map.Nodes[0], node));
        List<Step> steps = master is null ? [functions, join]
            : [join, NodeSteps.Replicate(joining, master, $">>> Configure node as replica of {master.Address}.")];
        if (master is null && isDurable)
        {
            Step durability = NodeSteps.Durability(joining, "on", NewVotersMs,
                $">>> Switching durability on for {node.Address}, so that it can get slots of the durable shards.");
            steps.Add(durability with { Text = $"Switch durability on for {node.Address}" });
        }

        var run = new PlanRun(request, log) { Nodes = [.. map.Nodes, node], Perform = _ => isMember || AwaitReadmission(map, node) };
        int exitCode = run.Run(new Plan(steps));
        if (exitCode == 0 && !request.DryRun) log.Good("[OK] New node added correctly.");
        return exitCode;
    }

    private static string? GroupMisfit(ClusterNode member, ClusterNode node)
    {
        if (GroupState.Of(member) is not { Groups: { IsEmpty: false } groups } || node.Knows("CLUSTER|KEY-GROUPS")) return null;
        return $"The cluster has the key groups '{groups}', so its nodes need Hexad. {node.Address} runs another server. "
            + "Nothing was changed.";
    }

    /// <summary>Whether an earlier run of the same command has done everything.</summary>
    private bool IsAddedReplica(ClusterMap map, ClusterNode node) => request.Slave && node.IsReplica
        && (request.MasterId is not { } id || map.Resolve(id)?.Id == node.View.MasterId);

    /// <summary>del-node host:port id — removes a node without slots; returns the exit code.</summary>
    /// <param name="endpoint">A node that stays.</param>
    /// <param name="id">The id or the address of the node that leaves.</param>
    /// <param name="skips">Selects the nodes that are neither asked nor told.</param>
    public int Remove(Endpoint endpoint, string id, Predicate<NodeView>? skips = null)
    {
        log.Step($">>> Removing node {id} from cluster {endpoint.Host}:{endpoint.Port}");
        using var map = ClusterMap.From(ClusterNode.LoadAny(endpoint, log, request.Credentials), log, request.Credentials, skips);
        if (map is null) return 1;
        var state = new StateFile(request, log, id);
        ObservedCluster cluster = Observe(map);
        var removal = new Removal(cluster, log.Commands) { AcceptsGap = request.AcceptGap };
        ObservedNode? leaving = cluster.Find(map.Resolve(id)?.Id);
        NodeView? view = leaving?.Self
            ?? map.Nodes.SelectMany(static node => node.Others).FirstOrDefault(other => other.Id == id || other.Address == id);
        if (view is null)
        {
            if (!state.Exists) return log.Fail($"No such node ID {id}");
            if (!state.Read().SelectMany(removal.AwaitNewVoters).All(new StepRunner(request, log, map.Nodes, perform: null).Run)) return 1;
            log.Good("[OK] An earlier run of this command was interrupted, but had removed the node.");
            state.Delete();
            return 0;
        }

        Decision decision = leaving is null ? removal.OfAbsent(view, id) : removal.Of(leaving);
        if (decision is not Step step) return log.Fail(decision.Text);
        if (!request.DryRun) state.Write([view.Id]);
        Step[] steps = leaving is null ? [step] : [.. removal.MoveReplicas(leaving), step];
        int exitCode = new PlanRun(request, log) { Nodes = map.Nodes }.Run(new Plan(steps));
        if (exitCode == 0 && !request.DryRun) state.Delete();
        return exitCode;
    }

    private static ObservedCluster Observe(ClusterMap map) => new(map.Nodes.Select(static node => node.Observe(NodeFit.Options)));

    /// <summary>set-timeout host:port milliseconds — sets cluster-node-timeout on all nodes; returns the exit code.</summary>
    public int SetTimeout(Endpoint endpoint, string milliseconds)
    {
        int timeoutMs = CNumber.Int32(milliseconds);
        if (timeoutMs < MinTimeoutMs)
        {
            log.Refuse($"Setting a node timeout of less than {MinTimeoutMs} milliseconds is a bad idea.");
            return 1;
        }

        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null) return 1;
        string text = $"Set cluster-node-timeout to {timeoutMs} ms on {map.Nodes.Count} nodes";
        return _run.Run(new Plan([new PlanStep("set-timeout", text, () =>
        {
            int good = 0;
            log.Step(">>> Reconfiguring node timeout in every cluster node...");
            foreach (ClusterNode node in map.Nodes) good += SetTimeout(node, timeoutMs) ? 1 : 0;
            log.Step($">>> New node timeout set. {good} OK, {map.Nodes.Count - good} ERR.");
            return good == map.Nodes.Count;
        })]));
    }

    private bool SetTimeout(ClusterNode node, int timeoutMs)
    {
        if (!node.TryRequest(out _, out string fault, "CONFIG", "SET", "cluster-node-timeout", timeoutMs.ToString()))
        {
            log.Bad($"ERR setting node-timeout for {node.Address}: {fault}");
            return false;
        }

        log.Note($"*** New timeout set for {node.Address}");
        if (node.TryRequest(out _, out fault, "CONFIG", "REWRITE")) return true;
        log.Bad($"ERR {node.Address} will have its old timeout again after a restart, because it could not save the new one: {fault}");
        return false;
    }

    /// <summary>call host:port command… — sends a command to all nodes; returns the exit code.</summary>
    public int Call(Endpoint endpoint, IReadOnlyList<string> command)
    {
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null) return 1;
        string text = string.Join(' ', command);
        byte[][] words = command.Select(LosslessUtf8.GetBytes).ToArray();
        List<ClusterNode> nodes = [.. map.Nodes.Where(n => n.IsReplica ? !request.OnlyMasters : !request.OnlyReplicas)];
        if (request.OnlyMasters) nodes.RemoveAll(static node => node.IsSpareOfSingleShard);
        return _run.Run(new Plan([new PlanStep("call", $"Send {text} to {nodes.Count} nodes", () =>
        {
            log.Step($">>> Calling {text}");
            bool isGood = nodes.Aggregate(true, (soFar, node) => Call(node, words) && soFar);
            List<NodeView> missed = [.. map.Missing.Where(view => view.IsSlave ? !request.OnlyMasters : !request.OnlyReplicas)];
            foreach (NodeView view in missed) log.Bad($"[ERR] {view.Host}:{view.Port} did not get the command: it cannot be reached.");
            return isGood && missed.Count == 0;
        })]));
    }

    /// <summary>Sends a command to a node and prints the reply, which may be an error; false if it is one, or if there was none.</summary>
    private bool Call(ClusterNode node, byte[][] words)
    {
        log.Part($"{node.Address}: ");
        Reply? reply = node.Call(words);
        ByteText text = reply is null
            ? new ByteText().Add("Failed!")
            : new ReplyFormatter("\n"u8.ToArray(), []).Format(reply, OutputMode.Raw, verbatim: false);
        log.Console.Write(text.Bytes);
        log.Line("");
        log.Report.Results.Add([("node", node.Address), ("is_error", reply?.IsError ?? true), ("reply", text.ToString().TrimEnd('\n'))]);
        return reply is { IsError: false };
    }

    /// <summary>
    /// After CLUSTER FORGET, the other nodes ignore a node for a minute, even CLUSTER MEET. Waits until then; false after a timeout.
    /// </summary>
    private bool AwaitReadmission(ClusterMap map, ClusterNode node)
    {
        if (!IsBanned(map, node)) return true;
        log.Warn(
            $"Node {node.Address} was removed from this cluster less than {BanSeconds} seconds ago. After CLUSTER FORGET, which "
            + "del-node sends,\n"
            + $"the other nodes ignore a node for {BanSeconds} seconds. Waiting until they accept it again");
        long start = Ambient.Timestamp;
        while (IsBanned(map, node))
        {
            if (Ambient.Elapsed(start).TotalSeconds > 2 * BanSeconds)
            {
                log.Bad($"\n[ERR] The cluster still ignores node {node.Address}. Give it a new ID, then run this command again:\n"
                    + $"  {log.Commands.Node(node.Endpoint.Host, node.Endpoint.Port, "CLUSTER RESET HARD")}");
                return false;
            }

            log.Part(".");
            Ambient.Sleep(BanPauseMs);
        }

        log.Line("");
        return true;
    }

    /// <summary>
    /// Whether a member ignores a node after CLUSTER FORGET. In this case, repeating CLUSTER FORGET succeeds, and has no other effect.
    /// </summary>
    private static bool IsBanned(ClusterMap map, ClusterNode node) => map.Nodes.Any(member =>
        member.RequestViews() is { } views && !views.Any(v => v.Id == node.Id)
            && member.TryRequest(out _, out _, "CLUSTER", "FORGET", node.Id));

    private bool TryChooseMaster(ClusterMap map, ObservedCluster cluster, ObservedNode added, out ObservedNode? master)
    {
        master = null;
        if (!request.Slave) return true;
        if (request.MasterId is { } id)
        {
            // CLUSTER REPLICATE would fail for a replica, too, but only after the node has been added.
            ClusterNode? found = map.Resolve(id);
            if (found is { IsReplica: true })
                log.Bad($"[ERR] {id} is a replica. Use the ID of its master: {found.View.MasterId}");
            else if (found is null || found.Id == added.Id)
                log.Bad($"[ERR] No such master ID {id}");
            else
                master = cluster.Find(found.Id);
            return master is not null;
        }

        master = cluster.Find(new Placement([.. cluster.Nodes.Append(added).Select(Copy.Of)])
            .ShardFor(Copy.Of(added), map.Masters.Select(static node => node.Id)
                .Except(cluster.Spares.Append(added).Select(static node => node.Id))));
        if (master is null) return false;
        log.Line($"Automatically selected master {master.Address}");
        return true;
    }

    private bool MayJoin(ClusterMap map, ClusterNode node, bool isMember)
    {
        long keys = node.CountKeys();
        if (keys < 0) return false;
        var admission = new Admission(node.Endpoint, node.View, node.Others, keys, isMember)
        {
            Commands = log.Commands,
            MemberIds = [.. map.Nodes[0].Others.Select(static other => other.Id), map.Nodes[0].Id],
        };
        if (admission.Refusal() is not { } refusal) return true;
        log.Bad(refusal);
        return false;
    }

    /// <summary>Copies the functions of the cluster to a new primary. A replica gets them from its primary.</summary>
    private bool CopyFunctions(ClusterNode from, ClusterNode to)
    {
        if (!from.Knows("function"))
        {
            log.Step($">>> {from.Address} does not support functions, so there are none to copy");
            return true;
        }

        log.Step(">>> Getting functions from cluster");
        if (!from.TryRequest(out Reply dump, out string fault, "FUNCTION", "DUMP"))
        {
            log.Step(">>> Failed retrieving Functions from the cluster, skip this step as Redis version do not support function command "
                + $"(error = '{fault}')");
            return true;
        }

        log.Step($">>> Send FUNCTION LIST to {to.Address} to verify there is no functions in it");
        if (!to.TryRequest(out Reply list, out fault, "FUNCTION", "LIST", "WITHCODE"))
        {
            log.Bad($">>> Failed on FUNCTION LIST (error = '{fault}')");
            return false;
        }

        if (list.Elements.Count > 0)
        {
            // An interrupted run has copied them.
            if (from.Ask(out Reply originals, "FUNCTION", "LIST", "WITHCODE") && Sources(list).SetEquals(Sources(originals))) return true;

            log.Bad(">>> New node already contains functions and can not be added to the cluster. Use FUNCTION FLUSH and try again.");
            return false;
        }

        log.Step($">>> Send FUNCTION RESTORE to {to.Address}");
        return to.Call("FUNCTION"u8.ToArray(), "RESTORE"u8.ToArray(), dump.Bytes) is { } reply && Accept(reply);
    }

    /// <summary>The source code of the libraries in a reply to FUNCTION LIST WITHCODE, which ends each of them.</summary>
    private static HashSet<string> Sources(Reply libraries) => [.. libraries.Elements.Select(static library => library.Elements[^1].Text)];

    private bool Accept(Reply reply)
    {
        if (!reply.IsError) return true;
        log.Bad($">>> Failed loading functions to the new node (error = '{reply.Text}')");
        return false;
    }
}
