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
    private const int BanPauseMs = 1000;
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

        string? misfit = SingleShard.Difference([map.Nodes[0], node]);
        if (misfit is null && DatabaseCounts.Lack(node, map.Masters) is { } lack) misfit = $"{lack} Nothing was changed.";
        misfit ??= GroupMisfit(map.Nodes[0], node);
        if (misfit is null && node.IsSingleShard && !request.Slave)
            misfit = $"{SingleShard.StaysOne} To add the node as a replica, use {log.Option("slave")}.";
        if (misfit is not null)
        {
            log.Bad($"[ERR] {misfit}");
            return 1;
        }

        bool isMember = map.Find(node.Id) is not null;
        if (isMember && IsAddedReplica(map, node))
        {
            log.Good($"[OK] Node {node.Address} is already a replica of {map.Find(node.View.MasterId!)?.Address}.");
            return 0;
        }

        if (!MayJoin(node, isMember) || !TryChooseMaster(map, node, out ClusterNode? master)) return 1;
        bool isDurable = master is null ? map.Masters.Any(DurableShards.Has) : DurableShards.Has(master);
        if (isDurable && node.TryAskDurability(out DurabilityStatus? own) && own is null)
        {
            log.Bad("[ERR] Durable shards give their data only to Hexad nodes that have durable shards. "
                + $"{node.Address} is another server, or an older release. Nothing was changed.");
            return 1;
        }

        CopyConfigCommand.WarnOfDifference(node, map.Nodes[0], log);
        int exitCode = _run.Run(new Plan(AddingSteps(map, node, isMember, master)));
        if (exitCode == 0 && !request.DryRun) log.Good("[OK] New node added correctly.");
        return exitCode;
    }

    private static string? GroupMisfit(ClusterNode member, ClusterNode node)
    {
        if (GroupState.Of(member) is not { Groups: { IsEmpty: false } groups } || node.Knows("CLUSTER|KEY-GROUPS")) return null;
        string? version = node.TryRequest(out Reply info, out _, "INFO", "server") ? InfoText.Field(info.Text, "hexad_version") : null;
        return $"The cluster has the key groups '{groups}', so its nodes need Hexad 0.5.0 or later. {node.Address} runs "
            + $"{(version is null ? "another server" : $"Hexad {version}")}. Nothing was changed.";
    }

    /// <summary>Whether an earlier run of the same command has done everything.</summary>
    private bool IsAddedReplica(ClusterMap map, ClusterNode node) => request.Slave && node.IsReplica
        && (request.MasterId is not { } id || map.Find(id)?.Id == node.View.MasterId);

    private List<PlanStep> AddingSteps(ClusterMap map, ClusterNode node, bool isMember, ClusterNode? master)
    {
        ClusterNode first = map.Nodes[0];
        var steps = new List<PlanStep>();
        if (master is null)
        {
            steps.Add(new PlanStep("copy-functions", $"Copy the functions from {first.Address} to {node.Address}",
                () => CopyFunctions(first, node)));
        }

        steps.Add(new PlanStep("join", $"Join {node.Address} to the cluster", () => Join(map, node, isMember))
        {
            Facts = [("node", node.Address), ("id", node.Id)],
        });
        if (master is null && map.Masters.Any(DurableShards.Has))
        {
            steps.Add(new PlanStep("durability", $"Switch durability on for {node.Address}",
                () => new DurableShards(map, log).SwitchOn(node)) { Facts = [("node", node.Address), ("id", node.Id)] });
        }

        if (master is not null)
        {
            steps.Add(new PlanStep("replicate", $"Make {node.Address} a replica of {master.Address}", () =>
            {
                log.Step($">>> Configure node as replica of {master.Address}.");
                return node.Replicate(master.Id);
            })
            {
                Facts = [("node", node.Address), ("id", node.Id), ("primary", master.Id)],
            });
        }

        return steps;
    }

    private bool Join(ClusterMap map, ClusterNode node, bool isMember)
    {
        if (!isMember && !AwaitReadmission(map, node)) return false;
        ClusterNode first = map.Nodes[0];
        log.Step($">>> Send CLUSTER MEET to node {node.Address} to make it join the cluster.");
        return first.ResolveHost() is { } host && node.Meet(first, host)
            && new JoinWait(isMember ? map.Nodes : [.. map.Nodes, node], log).Run();
    }

    /// <summary>del-node host:port id — removes a node without slots; returns the exit code.</summary>
    public int Remove(Endpoint endpoint, string id)
    {
        log.Step($">>> Removing node {id} from cluster {endpoint.Host}:{endpoint.Port}");
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null) return 1;
        var state = new StateFile(request, log, id);
        if (map.Find(id) is not { } leaving) return Forget(map, id, state);

        if (leaving is { IsSingleShard: true, Slots.Count: > 0 })
        {
            log.Bad($"[ERR] Node {leaving.Address} is the master of this single shard. Run CLUSTER FAILOVER on a replica, and try again.");
            return 1;
        }

        if (leaving.Slots.Count > 0)
        {
            log.Bad($"[ERR] Node {leaving.Address} is not empty! Reshard data away and try again.");
            log.Line($"To move all its slots: {log.Commands.Tool($"rebalance {endpoint} {log.Option("weight")} {leaving.Id}=0")}");
            return 1;
        }

        if (!new DurableShards(map, log).MayRemove(leaving)) return 1;
        if (map.Find(leaving.View.MasterId ?? "") is { ReplicaCount: 1, Slots.Count: > 0 } alone)
            log.Warn($"[WARNING] This is the last replica of {alone.Address}. If that master is lost, nobody takes its place.");
        if (leaving.Observe().LogsChanges)
            log.Warn($"[WARNING] {leaving.Address} may have the only copy of some changes. Readers that are behind would get an error.");
        var steps = new List<PlanStep>();
        Placement? layout = null;
        foreach (ClusterNode orphan in map.Nodes.Where(node => node.IsReplica && node.View.MasterId == leaving.Id))
        {
            if (PrimaryFor(orphan, map, layout ??= LayoutOf(map.Nodes), leaving.Id) is not { } master) return 1;
            layout = layout.After(new Move(MoveKind.Assign, CopyOf(orphan), master.Id));
            steps.Add(new PlanStep("replicate", $"Make {orphan.Address} a replica of {master.Address}", () =>
            {
                log.Step($">>> {orphan.Address} as replica of {master.Address}");
                return orphan.Do("CLUSTER", "REPLICATE", master.Id);
            })
            {
                Facts = [("node", orphan.Address), ("id", orphan.Id), ("primary", master.Id)],
            });
        }

        steps.Add(new PlanStep("forget", $"Remove {leaving.Address} from the cluster", () => Expel(map, leaving, state))
        {
            Facts = [("node", leaving.Address), ("id", leaving.Id)],
        });
        return RunRemoval(new Plan(steps), leaving.Address);
    }

    private int RunRemoval(Plan plan, string name)
    {
        int exitCode = _run.Run(plan);
        if (exitCode == 0 && !request.DryRun) log.Good($"[OK] Node {name} has been removed from the cluster.");
        return exitCode;
    }

    /// <summary>
    /// The leaving node first, as long as the others lead to it: the first one that forgets it makes all of them forget it.
    /// </summary>
    private bool Expel(ClusterMap map, ClusterNode leaving, StateFile state)
    {
        if (!SmallCluster.AwaitSpareVote(map, leaving, log)) return false;
        state.Write([leaving.Id]);
        log.Step(">>> Sending CLUSTER RESET SOFT to the deleted node.");
        if (!leaving.Do("CLUSTER", "RESET", "SOFT")) return false;
        log.Step(">>> Sending CLUSTER FORGET messages to the cluster...");
        if (!map.Nodes.All(node => node == leaving || node.Forget(leaving.Id))) return false;
        if (!new DurableShards(map, log).AwaitVoters(leaving.Id)) return false;
        state.Delete();
        return true;
    }

    /// <summary>Removes a node that is gone: the others forget it.</summary>
    private int Forget(ClusterMap map, string id, StateFile state)
    {
        NodeView? gone = map.Nodes.SelectMany(static node => node.Others)
            .FirstOrDefault(other => other.Id == id || $"{other.Host}:{other.Port}" == id);
        if (gone is null && state.Exists)
        {
            if (!state.Read().All(new DurableShards(map, log).AwaitVoters)) return 1;
            log.Good("[OK] An earlier run of this command was interrupted, but had removed the node.");
            state.Delete();
            return 0;
        }

        if (gone is null)
        {
            log.Bad($"[ERR] No such node ID {id}");
            return 1;
        }

        if (gone.Slots.Count > 0)
        {
            log.Bad($"[ERR] Node {id} cannot be reached, and still owns {gone.Slots.Count} slots. Start it again.\n"
                + $"If it is lost for good, give its slots to another node first: {log.Commands.Tool($"recover {map.Nodes[0].Address}")}");
            return 1;
        }

        return RunRemoval(new Plan([new PlanStep("forget", $"Remove {id}, which cannot be reached, from the cluster", () =>
        {
            log.Step(">>> The node cannot be reached. Sending CLUSTER FORGET messages to the cluster...");
            return map.Nodes.Aggregate(true, (isForgotten, node) => node.Forget(gone.Id) && isForgotten)
                && new DurableShards(map, log).AwaitVoters(gone.Id);
        })
        {
            Facts = [("id", gone.Id)],
        }]), id);
    }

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

    private bool TryChooseMaster(ClusterMap map, ClusterNode added, out ClusterNode? master)
    {
        master = null;
        if (!request.Slave) return true;
        if (request.MasterId is { } id)
        {
            // CLUSTER REPLICATE would fail for a replica, too, but only after the node has been added.
            ClusterNode? found = map.Find(id);
            if (found is { IsReplica: true })
                log.Bad($"[ERR] {id} is a replica. Use the ID of its master: {found.View.MasterId}");
            else if (found is null || found.Id == added.Id)
                log.Bad($"[ERR] No such master ID {id}");
            else
                master = found;
            return master is not null;
        }

        master = PrimaryFor(added, map, LayoutOf([.. map.Nodes, added]), added.Id);
        if (master is null) return false;
        log.Line($"Automatically selected master {master.Address}");
        return true;
    }

    private static Copy CopyOf(ClusterNode node) => new(node.Id, node.Location, node.View.MasterId, node.Slots.Count);

    private static Placement LayoutOf(IEnumerable<ClusterNode> nodes) => new([.. nodes.Select(CopyOf)]);

    private static ClusterNode? PrimaryFor(ClusterNode replica, ClusterMap map, Placement layout, string exceptId) =>
        map.Find(layout.ShardFor(CopyOf(replica), map.Masters.Select(static master => master.Id).Where(id => id != exceptId)) ?? "");

    private bool MayJoin(ClusterNode node, bool isMember)
    {
        long keys = node.CountKeys();
        if (keys < 0) return false;
        var admission = new Admission(node.Endpoint, node.View, node.Others, keys, isMember) { Commands = log.Commands };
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
