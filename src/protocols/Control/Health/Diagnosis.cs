using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>Something that is wrong.</summary>
/// <param name="Problem">What is wrong.</param>
/// <param name="Reason">Why it matters.</param>
/// <param name="Remedy">The command or option that mends it.</param>
public sealed record Finding(string Problem, string Reason, string Remedy)
{
    /// <summary>All three in one line.</summary>
    public string ToLine() => $"{Problem} {Reason} To mend it: {Remedy}";
}

/// <summary>Finds what is wrong with a cluster, or will be when a node, a machine or a zone is lost.</summary>
public sealed class Diagnosis(ObservedCluster cluster, CommandText commands)
{
    private const int ClockToleranceMs = 500;
    private const double LoadTolerance = 0.25;
    private const double NearlyFull = 0.9;
    private const int SaturatedPercent = 90, StarvedPercent = 75;
    private const long FewKeys = 1000;
    private const int FewestVoters = 3;

    /// <summary>The problems. While a node runs a long script or lets nobody in, most others would only follow from its silence.</summary>
    public List<Finding> Findings() => cluster.Absences.Values.Any(static why => why is Absence.LongScript or Absence.LoginRefused)
        ? [.. cluster.Missing.Select(Missing)] :
    [
        .. Durability(), .. cluster.Missing.Select(Missing), .. BusPorts(), .. Slots(), .. Down(), .. OldKeys(), .. FewVoters(),
            .. Replicas(),
        .. Outages.Findings(), .. Load(), .. Threads(), .. Memory(), .. Clocks(), .. Logins(), .. Users(),
        .. OptionComparison.Findings(Nodes, commands), .. ChangeFindings.Of(Nodes, commands),
    ];

    /// <summary>What the loss of a zone or a machine would do.</summary>
    public OutageForecast Outages => new(cluster, commands);

    private IReadOnlyList<ObservedNode> Nodes => cluster.Nodes;

    /// <summary>The number of slots that somebody serves.</summary>
    private int Covered => Nodes.Where(static node => node.Serves).Sum(static node => node.Self.Slots.Count);

    /// <summary>Whether every slot is served. If not, a missing node may have the only copy of some keys.</summary>
    private bool IsServing => Covered == Layout.SlotCount && !Nodes.Any(static node => node.HasStopped);

    private Finding Missing(NodeView node)
    {
        if (cluster.WhyAbsent(node) == Absence.LongScript) return NodeFindings.Busy($"{node.Host}:{node.Port}");
        if (cluster.WhyAbsent(node) == Absence.LoginRefused) return NodeFindings.Locked(node, cluster.Any, commands);
        if (cluster.WhyAbsent(node) == Absence.LeftOut)
        {
            return node.IsGone
                ? new Finding($"Node {node.Host}:{node.Port} responds, but {cluster.Any} counts it as failed.",
                    "Clients are not sent to it.",
                    "Wait: a master that is back is accepted after twice the cluster-node-timeout. If it stays so, look whether these "
                    + "machines reach each other's bus ports, and whether the node has the same cluster-bus-secret as the others: a "
                    + "secret that is not in its configuration file is lost in a restart.")
                : new Finding($"Node {node.Host}:{node.Port} refuses the commands of this tool.",
                    "It cannot be examined, and other nodes may not be able to log in either.",
                    "Give all nodes the same users and passwords (requirepass, masterauth).");
        }

        bool hasAddress = node.Host.Length > 0 && node.Port > 0;
        string meet = commands.Node(Nodes[0].Host, Nodes[0].Port, "CLUSTER MEET NEW-HOST NEW-PORT");
        return new Finding(
            hasAddress ? $"Node {node.Host}:{node.Port} does not respond." : $"Nobody knows the address of node {node.Id}.",
            !node.IsSlave && node.Slots.Count > 0 ? "Until a replica has taken its place, nobody serves its slots."
                : hasAddress ? "Its shard has a replica less."
                : "Another node has answered at its last one, as a node does that has lost its files. That may have taken its place.",
            (hasAddress ? "Start it again. If it runs, but has a new address: " : "If it runs, tell the others where: ") + meet
            + ". If it is gone for good: "
            + (IsServing ? commands.Tool($"del-node {cluster.Any} {node.Id}") : Recover()));
    }

    private IEnumerable<Finding> BusPorts()
    {
        var watch = new JoinWatch();
        watch.Look([.. Nodes.Select(static node => new NodeReport(node.Address, node.Views))]);
        HashSet<string> responding = [.. Nodes.Select(static node => node.Self.Id)];
        return watch.Blocked().Where(route => responding.Contains(route.Target.Id)).Select(static route => new Finding(
            $"Bus port {route.Target.BusPort} of node {route.Target.Host}:{route.Target.Port} cannot be reached from "
            + $"{string.Join(", ", route.From)}.",
            "Nodes that do not hear of each other count each other as failed.",
            $"Open TCP port {route.Target.BusPort} on {route.Target.Host} for the machines of all nodes. If it is open, set the same "
            + "cluster-bus-secret on all nodes."));
    }

    private IEnumerable<Finding> Slots()
    {
        string fix = commands.Tool($"fix {cluster.Any}");
        if (cluster.OpenSlots is [_, ..] open)
        {
            yield return new Finding($"{open.Length} slots are half moved: {string.Join(',', open)}.",
                "Commands with several keys fail in them, and no other slots can be moved.",
                $"If a command of hexad was interrupted, run it again. Otherwise: {fix}");
        }

        if (Covered < Layout.SlotCount)
        {
            bool areLost = cluster.Missing.Any(static node => node.Slots.Count > 0);
            yield return new Finding($"No node that responds serves {Layout.SlotCount - Covered} of {Layout.SlotCount} slots.",
                "By default, the whole cluster accepts no commands then (cluster-require-full-coverage).",
                areLost ? "Bring back the nodes that are named above: they have the keys of these slots. If that is impossible: "
                        + Recover()
                    : Nodes.Count == 1 && Covered == 0 ?
                        $"{commands.Tool("create HOST:PORT HOST:PORT HOST:PORT")}. To use this node alone: {fix}"
                    : fix);
        }
    }

    private IEnumerable<Finding> Down()
    {
        List<ObservedNode> down = [.. Nodes.Where(static node => node.IsDown && !node.HasStopped)];
        if (down.Count == 0 || Covered < Layout.SlotCount) yield break;
        yield return new Finding($"Nodes accept no commands: {Addresses(down)}.",
            "They have just started, or reach no majority of the masters.",
            "Wait some seconds. If it stays so, look whether these machines reach the bus ports of the others, and whether all nodes "
            + "have the same cluster-bus-secret.");
    }

    private IEnumerable<Finding> Durability()
    {
        var shards = new ShardHealth(cluster, commands);
        return shards.Faults().Concat(shards.Risks());
    }

    private IEnumerable<Finding> OldKeys() =>
        Nodes.Where(static node => node.OldKeys?.Count > 0 && !node.HasLostSlots).Select(node => new Finding(
            $"Master {node.Address} has keys of slots that others serve: {Layout.Text(node.OldKeys!, brackets: false)}.",
            "They are from an older dump or an interrupted move. No client can read them, and these slots cannot be moved to this node.",
            $"CLUSTER GETKEYSINSLOT lists them. If nobody needs them, for each slot: "
            + commands.Node(node.Host, node.Port, "CLUSTER FLUSHSLOT SLOT")));

    /// <summary>Whether the nodes that vote keep a majority when one is lost.</summary>
    private IEnumerable<Finding> FewVoters()
    {
        // Each durable shard has other voters.
        if (Nodes.All(static node => node.Durability is { IsMember: true })) yield break;
        IReadOnlyList<string> listed = cluster.Voters;
        List<ObservedNode> voters = [.. Nodes.Where(static node => node.Serves)];
        if (listed.Count > 0) voters = [.. Nodes.Where(node => listed.Contains(node.Self.Id))];
        int all = listed.Count > 0 ? listed.Count : voters.Count + cluster.Missing.Count(static node => node.Slots.Count > 0);
        if (voters.Count < FewestVoters)
        {
            yield return new Finding($"The cluster has {Nodes.Count} nodes, of which {voters.Count} vote.",
                "If one is lost, the others have no majority, so that no replica can take its place.",
                all >= FewestVoters ? "Bring back the nodes that are named above, or replace them: " + AddReplica()
                    : "Use at least three nodes on three machines, and three masters if they are not all Hexad nodes: " + AddReplica());
        }
    }

    private IEnumerable<Finding> Replicas()
    {
        foreach (ObservedNode master in Nodes.Where(static node => node.Serves))
        {
            List<ObservedNode> replicas = [.. Nodes.Where(node => node.Self.IsSlave && node.Self.MasterId == master.Self.Id)];
            string add = $"{AddReplica()} {Option("master-id")} {master.Self.Id}";
            if (replicas.Count == 0)
            {
                yield return new Finding($"Master {master.Address} has no replica.",
                    "If it is lost, so are its keys, and nobody serves its slots.", add);
            }

            foreach (ObservedNode replica in replicas.Where(static replica => replica.IsLinkUp == false && !replica.HasStopped))
            {
                yield return new Finding($"Replica {replica.Address} does not follow its master {master.Address}.",
                    "If the master is lost, so are keys that this replica does not have.",
                    "Wait if the replica has just started. Otherwise, its log names the reason. If the nodes need a password, set it as "
                    + "masterauth on all of them.");
            }
        }
    }

    private IEnumerable<Finding> Load()
    {
        List<ObservedNode> masters = [.. Nodes.Where(static node => !node.Self.IsSlave)];
        foreach (ObservedNode empty in masters.Where(static node => node.Self.Slots.Count == 0 && !node.HasLostSlots))
        {
            yield return new Finding($"Master {empty.Address} has no slots.", "It does no work.",
                $"{commands.Tool($"rebalance {cluster.Any} {Option("use-empty-masters")}")}");
        }

        masters.RemoveAll(static node => !node.Serves);
        long total = masters.Sum(static node => node.Keys);
        if (total < FewKeys || masters.Count < 2) yield break;
        ObservedNode heaviest = masters.MaxBy(static node => node.Keys)!;
        double share = (double)total / masters.Count;
        if (heaviest.Keys <= share * (1 + LoadTolerance)) yield break;
        yield return new Finding(
            $"Master {heaviest.Address} has {heaviest.Keys} of {total} keys, {heaviest.Keys / share:F1} times its share.",
            "It runs out of memory or CPU time before the others.", commands.Tool($"rebalance {cluster.Any} {Option("by")} keys"));
    }

    // A replica that loads its first data is as busy as it can be, and is reported for that.
    private IEnumerable<Finding> Threads()
    {
        foreach (ObservedNode node in Nodes)
        {
            long threads = node.NumericOption("io-threads") ?? 1;
            long? cpus = node.Info["io_threads_active"] == "1" ? node.Info.Number("available_cpus") : null;
            long? busyPercent = node.Info.Number("main_thread_busy_percent"), cpuPercent = node.Info.Number("main_thread_cpu_percent");
            if (cpus > 0 && threads > cpus)
            {
                yield return new Finding(
                    $"{node.Address} has io-threads {threads}, but may use only {cpus} of the CPUs.",
                    "The threads take turns, and calls wait for them.",
                    $"Set io-threads to at most {cpus} in the configuration file, and restart the node.");
            }

            if (busyPercent is not >= SaturatedPercent || node.IsLinkUp == false) continue;
            string remedy = cpuPercent < StarvedPercent
                ? $"The thread gets only {cpuPercent}% of a CPU, so it waits for one or for the disk. Raise the CPU limit of "
                    + "its container, or move other work off its machine."
                : $"If the machine has idle CPUs, raise io-threads (now {threads}) in the configuration file, and restart the node.";
            yield return new Finding(
                $"The thread that runs the commands of {node.Address} is {busyPercent}% busy.",
                "Calls wait for each other, and the node cannot take more of them.",
                $"If {commands.Node(node.Host, node.Port, "SLOWLOG GET")} shows long calls, change those. {remedy} "
                + "Otherwise, add a shard.");
        }
    }

    /// <summary>A node that has just refused a write is a little below its limit again, because that request is gone.</summary>
    private IEnumerable<Finding> Memory()
    {
        foreach (ObservedNode master in Nodes.Where(static node => node.Serves))
        {
            long limit = master.Info.Number("maxmemory") ?? 0;
            string policy = master.Info["maxmemory_policy"] ?? "noeviction";
            bool canEvict = policy.StartsWith("allkeys", StringComparison.Ordinal)
                || (policy != "noeviction" && master.Info.HasExpiringKeys);
            if (limit == 0 || (master.UsedBytes ?? 0) < limit * NearlyFull || canEvict) continue;
            yield return new Finding(
                $"Master {master.Address} uses {master.UsedBytes * 100 / limit}% of maxmemory, and can evict no keys ({policy}).",
                "At the limit, it refuses writes with the error OOM.",
                $"Delete keys, add a shard, or raise the limit: {commands.Tool($"call {cluster.Any} CONFIG SET maxmemory BYTES")}. "
                + "For a cache, set maxmemory-policy to allkeys-lru.");
        }
    }

    private IEnumerable<Finding> Clocks()
    {
        ObservedNode first = Nodes.MinBy(static node => node.ClockMs)!, last = Nodes.MaxBy(static node => node.ClockMs)!;
        if (last.ClockMs - first.ClockMs is not (> ClockToleranceMs and var differenceMs)) yield break;
        yield return new Finding($"The clock of {last.Host} is {differenceMs / 1000.0:F1} s ahead of that of {first.Host}.",
            "Keys with an expiration time expire too early or too late after a failover, or when their slot moves.",
            "Synchronize the clocks of all machines with NTP, for example: timedatectl set-ntp true");
    }

    /// <summary>Replicas that are connected stay so when passwords are set, and fail later.</summary>
    private IEnumerable<Finding> Logins()
    {
        if (Nodes.All(static node => node.Options.GetValueOrDefault("requirepass", "").Length == 0)) yield break;
        List<ObservedNode> without = [.. Nodes.Where(static node => node.Options.GetValueOrDefault("masterauth") == "")];
        if (without.Count == 0) yield break;
        yield return new Finding(
            $"Clients need a password (requirepass), but these nodes have no masterauth: {Addresses(without)}.",
            "As replicas, they get no data after the next failover or interruption.",
            commands.Tool($"call {cluster.Any} CONFIG SET masterauth PASSWORD") + ", then the same with CONFIG REWRITE");
    }

    /// <summary>Names users and nodes, but no rules: they have the hashes of passwords.</summary>
    private IEnumerable<Finding> Users()
    {
        List<ObservedNode> known = [.. Nodes.Where(static node => node.Users is not null)];
        foreach (string name in known.SelectMany(static node => node.Users!.Keys).Distinct().Order(StringComparer.Ordinal))
        {
            List<ObservedNode> without = known.FindAll(node => !node.Users!.ContainsKey(name));
            List<IGrouping<string, ObservedNode>>? rules = known.Except(without).GroupBy(static node => node.Version)
                .Select(version => version.GroupBy(node => AclLines.Sorted(node.Users![name])).ToList())
                .FirstOrDefault(static groups => groups.Count > 1);
            if (without.Count == 0 && rules is null) continue;
            yield return new Finding(
                without.Count > 0 ? $"The ACL user {name} is missing on {Addresses(without)}."
                    : $"The ACL user {name} has other rules or passwords on {string.Join(" than on ", rules!.Select(Addresses))}.",
                "What a client may do depends on the node, and changes with a failover.",
                "Compare ACL LIST of these nodes. Give all nodes the same users in their ACL files (then ACL LOAD) or configuration "
                + $"files: ACL SETUSER alone is forgotten in a restart, and so is {commands.Tool("copy-config RIGHT-NODE")}.");
        }
    }

    private static string Addresses(IEnumerable<ObservedNode> some) => string.Join(", ", some.Select(static node => node.Address));

    private string AddReplica() => commands.Tool($"add-node NEW-NODE {cluster.Any} {Option("slave")}");

    private string Recover() => commands.Tool($"recover {cluster.Any}");

    private string Option(string name) => commands.Option(name);
}
