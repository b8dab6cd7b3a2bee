using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>Finds what is wrong with a cluster, or will be when a node, a machine or a zone is lost.</summary>
public sealed class Diagnosis(ObservedCluster cluster, CommandText commands)
{
    private const double LoadTolerance = 0.25;
    private const long FewKeys = 1000;
    private const int FewestVoters = 3;

    /// <summary>See <see cref="OutageForecast.ListsMoves"/>.</summary>
    public bool ListsMoves { get; init; } = true;

    /// <summary>What an observer has found by asking a standby and its source. Null: what INFO shows.</summary>
    public IEnumerable<Finding>? OfStandby { get; init; }

    private ResourceFindings Resources => new(cluster, commands);

    private IReadOnlyList<ObservedNode> Nodes => cluster.Nodes;

    private bool HaveAllReported => Nodes.All(static node => node.HasReported);

    /// <summary>The worst first, and among equals the cause before its effects.</summary>
    public List<Finding> Findings()
    {
        if (NodeFindings.Removed(cluster, commands) is { } removed) return [removed];
        var absences = new AbsenceFindings(cluster, commands);
        // While a node runs a long script or command, or lets nobody in, most other findings would only follow from its silence.
        if (cluster.Absences.Values.Any(static why => why is Absence.LongScript or Absence.LoginRefused)) return Sorted(absences.Of([]));
        if (cluster.Missing.Any(view => view.Slots.Count > 0 && cluster.IsReportedBusy(view.Id))) return Sorted(absences.Of([]));
        var shards = new ShardHealth(cluster, commands);
        var outages = new OutageForecast(cluster, commands) { ListsMoves = ListsMoves };
        Finding[] risks = [.. shards.Risks(), .. FewVoters(), .. Replicas(), .. HaveAllReported ? outages.Findings() : [], .. Primaries()];
        return Sorted(new ManagerFindings(cluster, commands).Amend([
            .. shards.Losses(), .. shards.Faults(), .. OfStandby ?? Standby(), .. absences.Of(risks), .. BusPorts(), .. Slots(), .. Down(),
            .. OldKeys(), .. risks.Where(risk => !absences.Explains(risk)), .. Load(), .. SideFindings.OfFence(cluster, commands),
            .. Resources.Of(isCluster: true), .. new DifferenceFindings(cluster, commands).All(),
            .. ChangeFindings.Of([.. cluster.Reported], commands), .. FactFindings.Of([.. cluster.Reported], commands),
            .. new RelatedKeyFinding(cluster, commands).All(), .. BusyFindings.Recent(cluster, commands),
            .. SlowMemberFindings.Of(cluster, commands), .. CommitFindings.Of(cluster, commands),
        ]));
    }

    /// <summary>The same for a single server that is in no cluster.</summary>
    public List<Finding> OfServer() => Sorted([
        .. cluster.Busy.Select(NodeFindings.Busy),
        .. new ShardHealth(cluster, commands).Damages("Start it with the release and the options that have written the file."),
        .. Nodes.Where(static node => node.IsLinkUp == false)
            .Select(static node => Disconnected(node, $"{node.Info["master_host"]}:{node.Info["master_port"]}"))
            .Select(static found => found with { Severity = Severity.Fault }),
        .. Resources.Of(isCluster: false), .. BusyFindings.Recent(cluster, commands),
    ]);

    private static List<Finding> Sorted(IEnumerable<Finding> findings) => [.. findings.OrderByDescending(static found => found.Severity)];

    private static Finding Disconnected(ObservedNode replica, string primary) => Finding.Risk(FindingCode.ReplicaDisconnected,
        replica.Address, $"Replica {replica.Address} does not follow its master {primary}.",
        "If the master is lost, so are keys that this replica does not have.",
        "Wait if the replica has just started. Otherwise, its log names the reason. If the nodes need a password, set it as "
        + "masterauth on all of them.");

    private Finding[] Standby() => StandbyStatus.Of(cluster) is { } status && (StandbyText.Trouble(cluster.Any, status, commands)
        ?? SourceFindings.Trouble(cluster.Reported.First(static node => node.Serves).Info, commands)) is { } trouble ? [trouble] : [];

    private IEnumerable<Finding> BusPorts() =>
        from node in Nodes
        from view in node.Views.Skip(1)
        where !view.Connected && !view.IsGone && cluster.Responds(view.Id)
        group node by (view.Address, view.Host, view.BusPort) into blocked
        select Finding.Risk(FindingCode.BusBlocked, blocked.Key.Address,
            $"Bus port {blocked.Key.BusPort} of node {blocked.Key.Address} cannot be reached from {Addresses(blocked)}.",
            "Nodes that do not hear of each other count each other as failed.",
            $"Open TCP port {blocked.Key.BusPort} on {blocked.Key.Host} for the machines of all nodes. If it is open, set the same "
            + "cluster-bus-secret on all nodes.");

    private IEnumerable<Finding> Slots()
    {
        AdvisedCommand fix = commands.ForCluster("fix", cluster.Any);
        if (cluster.OpenSlots is [_, ..] open)
        {
            yield return Finding.Risk(FindingCode.OpenSlots, "", $"{open.Length} slots are half moved: {string.Join(',', open)}.",
                "Commands with several keys fail in them, and no other slots can be moved.",
                "If a command of hexad was interrupted, run it again. Otherwise: " + fix.If(Precondition.Persists));
        }

        // The slots of an absent primary are in the finding about its shard.
        if (cluster.CoveredSlots < Layout.SlotCount && cluster.Missing.All(static node => node.Slots.Count == 0))
        {
            Argument address = Placeholder.HostAndPort;
            AdvisedCommand create = commands.ForCluster("create", address, address, address);
            yield return Finding.Fault(FindingCode.UncoveredSlots, "",
                $"No node that responds serves {Layout.SlotCount - cluster.CoveredSlots} of {Layout.SlotCount} slots.",
                "By default, the whole cluster accepts no commands then (cluster-require-full-coverage).",
                Nodes.Count == 1 && cluster.CoveredSlots == 0 ? create + ". To use this node alone: " + fix.If(Precondition.Chosen) : fix);
        }
    }

    private IEnumerable<Finding> Down()
    {
        List<ObservedNode> down = [.. Nodes.Where(static node => node.IsDown && !node.HasStopped)];
        if (down.Count == 0 || cluster.CoveredSlots < Layout.SlotCount) yield break;
        yield return Finding.Fault(FindingCode.NodesDown, Addresses(down), $"Nodes accept no commands: {Addresses(down)}.",
            "They have just started, or reach no majority of the masters.",
            "Wait some seconds. If it stays so, look whether these machines reach the bus ports of the others, and whether all nodes "
            + "have the same cluster-bus-secret.");
    }

    // A former primary whose successor is lost has the keys of its shard, but not the slots.
    private static bool MayHaveLastCopy(ObservedNode node) => node.HasLostSlots || node is { HasStopped: true, ShardSlots.Count: > 0 };

    private IEnumerable<Finding> OldKeys() =>
        Nodes.Where(static node => !MayHaveLastCopy(node)).SelectMany(node => StrayFindings.Of(node, cluster, commands));

    /// <summary>Whether the nodes that vote keep a majority when one is lost.</summary>
    private IEnumerable<Finding> FewVoters()
    {
        // Each durable shard has other voters. Absent nodes have a finding of their own.
        if (cluster.Missing.Count > 0 || cluster.Reported.Except(cluster.Spares).All(static node => node.IsMember)) yield break;
        IReadOnlyList<string> listed = cluster.Voters;
        List<ObservedNode> voters = [.. Nodes.Where(static node => node.Serves)];
        if (listed.Count > 0) voters = [.. Nodes.Where(node => listed.Contains(node.Self.Id))];
        if (voters.Count < FewestVoters)
        {
            yield return Finding.Risk(FindingCode.FewVoters, "", $"The cluster has {Nodes.Count} nodes, of which {voters.Count} vote.",
                "If one is lost, the others have no majority, so that no replica can take its place.",
                "Use at least three nodes on three machines, and three masters if they are not all Hexad nodes: " + AddReplica());
        }
    }

    private IEnumerable<Finding> Replicas()
    {
        foreach (ObservedNode master in Nodes.Where(static node => node.Serves))
        {
            IEnumerable<ObservedNode> replicas = cluster.Replicas[master.Id];
            if (!replicas.Any() && master.HasReported && master.Durability?.Warnings.Contains("one-copy") != true)
            {
                yield return Finding.Risk(FindingCode.NoReplica, master.Address, $"Master {master.Address} has no replica.",
                    "If it is lost, so are its keys, and nobody serves its slots.", AddReplica(Option("master-id"), master.Id));
            }

            foreach (ObservedNode replica in replicas.Where(static replica => replica.IsLinkUp == false && !replica.HasStopped))
                yield return Disconnected(replica, master.Address);
        }
    }

    /// <summary>A machine that has two primaries more than that of one of their replicas, as after a restart.</summary>
    private IEnumerable<Finding> Primaries()
    {
        ObservedNode[] primaries = [.. Nodes.Where(static node => node.Serves)];
        Dictionary<string, int> onMachine = primaries.CountBy(static node => node.Location.Machine).ToDictionary();
        Dictionary<string, int> inZone = primaries.CountBy(static node => node.Location.Zone).ToDictionary();
        bool Relieves(Location full, Location other) => onMachine[full.Machine] > onMachine.GetValueOrDefault(other.Machine) + 1
            && (full.Zone == other.Zone || inZone[full.Zone] > inZone.GetValueOrDefault(other.Zone));
        return primaries.SelectMany(primary => cluster.Replicas[primary.Id]
            .Where(replica => replica is { IsLinkUp: not false, Priority: < int.MaxValue } && Relieves(primary.Location, replica.Location))
            .Select(replica => Finding.Note(FindingCode.UnevenPrimaries, primary.Location.Machine,
                $"Machine {primary.Location.Machine} has {onMachine[primary.Location.Machine]} of {primaries.Length} masters.",
                "It does more of the work, and its loss interrupts more shards.",
                commands.ForNode(replica.Host, replica.Port, "CLUSTER", "FAILOVER")))).Take(1);
    }

    private IEnumerable<Finding> Load()
    {
        List<ObservedNode> masters = [.. cluster.Reported.Except(cluster.Spares).Where(static node => !node.Self.IsSlave)];
        foreach (ObservedNode empty in masters.Where(static node => node.Self.Slots.Count == 0 && !MayHaveLastCopy(node)))
        {
            yield return Finding.Risk(FindingCode.EmptyPrimary, empty.Address, $"Master {empty.Address} has no slots.", "It does no work.",
                commands.ForCluster("rebalance", cluster.Any, Option("use-empty-masters"))
                + ". If you are shrinking the cluster, finish that with del-node instead");
        }

        masters.RemoveAll(static node => !node.Serves);
        double total = masters.Sum(static node => (double)node.Keys);
        if (total < FewKeys || masters.Count < 2 || !HaveAllReported) yield break;
        if (masters.Exists(static node => node.IsLoading || node.Durability is { State: "stopped" })) yield break;
        ObservedNode heaviest = masters.MaxBy(static node => node.Keys)!;
        double share = total / masters.Count;
        if (heaviest.Keys <= share * (1 + LoadTolerance)) yield break;
        Remedy rebalance = commands.ForCluster("rebalance", cluster.Any, Option("by"), "keys");
        GroupLoad? filling = GroupLoad.WithMoreKeysThan(share * (1 + LoadTolerance), heaviest);
        string load = $"Master {heaviest.Address} has {heaviest.Keys} of {total} keys, {heaviest.Keys / share:F1} times its share.";
        if (filling is not null && filling.IsSmallFor(heaviest))
        {
            yield return Finding.Note(FindingCode.UnevenKeys, heaviest.Address, load,
                $"Most are in the key group {filling.Group}, which stays on one shard.", "Nothing is needed while that shard has room.");
            yield break;
        }

        yield return Finding.Risk(FindingCode.UnevenKeys, heaviest.Address, load,
            "It runs out of memory or CPU time before the others.", filling is null ? rebalance : filling.Advice);
    }

    internal static string Addresses(IEnumerable<ObservedNode> some) => string.Join(", ", some.Select(static node => node.Address));

    private AdvisedCommand AddReplica(params Argument[] options) =>
        commands.ForCluster("add-node", [Placeholder.NewNode, cluster.Any, Option("slave"), .. options]);

    private string Option(string name) => commands.Option(name);
}
