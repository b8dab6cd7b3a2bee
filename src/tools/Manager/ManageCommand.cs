using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Manager;

/// <summary>manage host:port [ACTION] — runs the manager, or reads or changes its goal.</summary>
public sealed class ManageCommand(ClusterRequest request, ClusterLog log, Endpoint endpoint)
{
    public const string Actions = "run [host:port ...] | status | on [host:port ...] | off | pause duration | resume | "
        + "add machine host:port ... | drain machine [lost]";

    private readonly ManagedCluster _cluster = new(endpoint, request.Credentials, log);

    /// <summary>Takes the arguments after the address; returns the exit code.</summary>
    public int Run(string[] arguments) => arguments switch
    {
        ["status"] => Status(),
        _ when request.DryRun => log.Fail($"manage has no {log.Option("dry-run")}. Its action status changes nothing."),
        ["on", .. var listed] => AddressesOf(listed) is { } addresses ? SwitchOn(addresses) : 1,
        _ when request is not { ReplicasText: null, Delay: null, KeepsSpares: null } =>
            log.Fail("These options are for: manage host:port on"),
        ["off"] => End(_cluster.SwitchOff(), "The cluster is not managed any more. Its spares stay members."),
        ["pause", var duration] => TimeText.DurationMsOf(duration) is not { } ms ? NoDuration(duration)
            : End(_cluster.Pause(ms), $"The manager is paused for {duration}. Until then, no lost copy is replaced."),
        ["resume"] => End(_cluster.Resume(), "The manager goes on."),
        ["add", var name, _, ..] => AddressesOf(arguments[2..]) is { } addresses ? Add(new ManagedMachine(name, addresses)) : 1,
        ["drain", var name, .. [] or ["lost"]] =>
            End(_cluster.Drain(name, isLost: arguments.Length == 3, request.AllowEviction), $"The manager takes {name} out. {Watching}"),
        ["run", .. var others] => Loop(others),
        _ when arguments.All(static text => Endpoint.TryParse(text, out _)) => Loop(arguments),
        _ => log.Fail($"After the address comes one of these: {Actions}"),
    };

    private string Watching => $"To see how far it is: {log.Commands.Tool($"manage {endpoint} status")}";

    private int Loop(string[] others)
    {
        if (AddressesOf(others) is not { } addresses) return 1;
        using var stop = new CancellationTokenSource();
        using IDisposable interrupt = Ambient.OnSignal(PosixSignal.SIGINT, stop.Cancel);
        using IDisposable terminate = Ambient.OnSignal(PosixSignal.SIGTERM, stop.Cancel);
        new ManageLoop([endpoint, .. addresses.Select(Formation.EndpointOf)], () => request.Credentials, log).Run(stop.Token);
        return 0;
    }

    /// <summary>The exit code is 0 only if the goal holds.</summary>
    private int Status()
    {
        if (_cluster.Read() is not { } state) return 1;
        foreach (ManagedMachine machine in state.Goal.Machines)
        {
            ObservedNode[] nodes = [.. state.NodesOf(machine)];
            (int primaries, int replicas) = (nodes.Count(static node => node.Serves), nodes.Count(static node => node.Self.IsSlave));
            (int spares, int silent) = (nodes.Length - primaries - replicas, machine.Addresses.Count - nodes.Length);
            string word = machine.StateName.ToLowerInvariant();
            log.Line($"{machine.Name} ({word}) -> {primaries} primaries | {replicas} replicas | {spares} spares | {silent} missing");
            log.Report.Results.Add([("machine", machine.Name), ("state", word), ("primaries", primaries), ("replicas", replicas),
                ("spares", spares), ("missing", silent)]);
        }

        log.Line($"Replicas for each shard: {state.Goal.Replicas}. Delay: {state.Goal.DelayMs / 1000} s."
            + (state.IsFull ? $" Data: {state.DataBytes >> 20} MB, which fills the cluster."
                : state.CapacityBytes == 0 ? "" : $" Data: {state.DataBytes >> 20} of {state.CapacityBytes >> 20} MB."));
        log.Line($"{state.Status.Phase}: {state.Status.Text}");
        log.Report.Results.Add([("phase", $"{state.Status.Phase}".ToLowerInvariant()), ("code", state.Status.Code),
            ("text", state.Status.Text)]);
        return state.Status.Phase == ManagerPhase.Idle ? 0 : 1;
    }

    private int Add(ManagedMachine machine)
    {
        if (_cluster.Read() is not { } state) return 1;
        HashSet<string> ids = [];
        foreach (string address in machine.Addresses.Except(state.Goal.Addresses))
        {
            using ClusterNode? node = ClusterNode.Load(Formation.EndpointOf(address), log, request.Credentials);
            if (node is null) return 1;
            if (state.Cluster.Find(node.Id) is { } member) return log.Fail($"{address} is the member {member.Address}.");
            if (!ids.Add(node.Id)) return log.Fail($"Node {address} is specified twice.");
            if (Joining.WhyNoSpare(node.Observe(NodeFit.Options), state.Cluster) is { } reason) return log.Fail(reason);
        }

        return End(_cluster.Add(machine), $"The manager gives {machine.Name} its share. {Watching}");
    }

    /// <summary>For a managed cluster, it changes the options that are named, and adds the listed nodes as spares.</summary>
    private int SwitchOn(string[] listed)
    {
        long? delayMs = request.Delay is null ? null : TimeText.DurationMsOf(request.Delay);
        if (request.Delay is not null && delayMs is null) return NoDuration(request.Delay);
        if (request.ReplicasText is { } text && !int.TryParse(text, out _))
            return log.Fail($"{log.Option("replicas")} needs a whole number, not '{text}'.");
        using ClusterNode? first = ClusterNode.LoadAny(endpoint, log, request.Credentials);
        if (first is null) return 1;
        if (WhyUnmanageable(first.Observe()) is { } obstacle) return log.Fail(obstacle);
        bool isOn = _cluster.Change((present, _) => WithNodes(present, first, listed) is not { } goal ? null : goal with
        {
            Replicas = request.ReplicasText is null ? goal.Replicas : request.Replicas,
            DelayMs = delayMs ?? goal.DelayMs,
            KeepsSpares = request.KeepsSpares ?? goal.KeepsSpares,
        });
        if (log.Commands.UsesVerbs) return End(isOn, "The manager is on.");
        return End(isOn, "The cluster is managed. Keep this running on each machine, with the addresses of its nodes: "
            + log.Commands.Tool("manage HOST:PORT run HOST:PORT ..."));
    }

    private ClusterGoal? WithNodes(ClusterGoal? present, ClusterNode first, string[] listed)
    {
        IEnumerable<string> members = present?.Addresses ?? first.Others.Prepend(first.View)
            .Where(view => !view.InHandshake && !listed.Any(view.IsAt)).Select(static view => view.Name).Order(StringComparer.Ordinal);
        string[] all = [.. listed.Union(members)], added = [.. all.Except(present?.Addresses ?? [])];
        if (added.Length == 0) return present;
        using var watch = new NodeWatch(request.Credentials);
        MemberSurvey observation = watch.Observe(all);
        // Of two addresses of a node, the goal keeps the one that it has. A forwarded port comes last, since managers may not reach it.
        ObservedNode[] nodes = [.. observation.Listed.OrderBy(node => added.Contains(node.Address))
            .ThenBy(static node => Formation.EndpointOf(node.Address).Port != node.Self.Port).DistinctBy(static node => node.Id)
            .Where(node => added.Contains(node.Address))];
        int[] counts =
            [.. observation.Members.Where(static node => node.Serves).Select(node => observation.Cluster.Replicas[node.Id].Count())];
        string? refusal = added.Except(observation.Listed.Select(static node => node.Address)).Select(address =>
                $"{address} does not respond. Start it, or see what else helps: {log.Commands.Tool($"doctor {first.Address}")}")
            .Concat(nodes.Select(node =>
                observation.Members.Contains(node) ? WhyUnmanageable(node) : Joining.WhyNoSpare(node, observation.Cluster)))
            .Append(observation.Cluster.Responds(first.Id) ? null : $"The listed nodes are in another cluster than {first.Address}.")
            .Append(present is not null || request.ReplicasText is not null || counts.Distinct().Count() == 1 ? null
                : $"The shards have different numbers of replicas. Name the number that each is to have with {log.Option("replicas")}.")
            .FirstOrDefault(static text => text is not null);
        if (refusal is not null) log.Fail(refusal);
        return refusal is not null ? null : nodes.Aggregate(present ?? new ClusterGoal([]) { Replicas = counts.FirstOrDefault() },
            static (goal, node) => goal.WithNode(node.Location.Machine, node.Address));
    }

    private string? WhyUnmanageable(ObservedNode node) =>
        node.Info["facts_version"] is null ? $"{node.Address} is another server."
        : node.IsAlone ? $"{node.Address} is in no cluster. Create one first: {log.Commands.Tool("create HOST:PORT HOST:PORT HOST:PORT")}"
        : node.ShardSlots.Count == 0 || node.IsMember ? null
        : $"The manager needs durable shards: {log.Commands.Tool($"durability {node.Address} on")}";

    private string[]? AddressesOf(string[] texts)
    {
        if (Array.Find(texts, static text => !Endpoint.TryParse(text, out _) || text.Any(char.IsWhiteSpace)) is not { } invalid)
            return [.. texts.Select(Formation.EndpointOf).Select(static each => $"{each.Host}:{each.Port}")];
        log.Fail($"Invalid address format: {invalid}");
        return null;
    }

    private int NoDuration(string text) => log.Fail($"'{text}' is no duration, such as 90s, 10m or 2h.");

    private int End(bool isDone, string text)
    {
        if (isDone) log.Good($"[OK] {text}");
        return isDone ? 0 : 1;
    }
}
