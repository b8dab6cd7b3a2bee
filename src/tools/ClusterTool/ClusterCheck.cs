using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>Checks a cluster: all nodes agree, no slot is open, every slot is served.</summary>
public sealed class ClusterCheck(ClusterMap map, ClusterLog log, ClusterRequest request)
{
    private const int AgreementMs = 5000;

    /// <summary>Fixes the problems that are found; null to report them only.</summary>
    public SlotFixer? Fixer { get; init; }

    /// <summary>Prints keys, slots and replicas of each primary; false after an error.</summary>
    public bool ShowSummary()
    {
        long keys = 0;
        int masters = 0;
        foreach (ClusterNode master in map.Masters)
        {
            long held = master.CountKeys();
            if (held < 0) return false;
            int replicas = map.Nodes.Count(n => n.IsReplica && n.View.MasterId == master.Id);
            log.Line($"{master.Address} ({master.Id[..8]}...) -> {held} keys | {master.Slots.Count} slots | {replicas} slaves.");
            log.Report.Results.Add([("node", master.Address), ("id", master.Id), ("role", "master"), ("keys", held),
                ("slots", Layout.Text(master.Slots, brackets: false)), ("replicas", replicas)]);
            keys += held;
            masters++;
        }

        foreach (ClusterNode replica in map.Nodes.Where(static n => n.IsReplica))
            log.Report.Results.Add([("node", replica.Address), ("id", replica.Id), ("role", "slave"), ("master", replica.View.MasterId)]);
        log.Good($"[OK] {keys} keys in {masters} masters.");
        log.Line($"{keys / (float)Layout.SlotCount:F2} keys per slot on average.");
        return true;
    }

    /// <summary>Whether the cluster is formed, accepts writes and passes the checks; prints the refusal otherwise.</summary>
    public bool CanTakeKeys(bool quiet)
    {
        bool PassesUnseen() => log.Commands.HidesSlots() && new ClusterCheck(map, ClusterLog.Quiet(log.Commands), request).Run(quiet);
        if (!map.IsUnformed) return StandbyGuard.IsWritable(map, log) && (PassesUnseen() || Run(quiet));
        log.Bad($"[ERR] Node {map.Nodes[0].Address} is not in a cluster. Create one first: "
            + log.Commands.Tool("create HOST:PORT HOST:PORT HOST:PORT"));
        return false;
    }

    /// <summary>Runs the checks; returns whether there are no problems, or all were fixed.</summary>
    public bool Run(bool quiet)
    {
        log.Step($">>> Performing Cluster Check (using node {map.Nodes[0].Address})");
        if (!quiet)
        {
            foreach (ClusterNode node in map.Nodes) log.Line(NodePrinter.Text(node, log.Form));
        }

        bool isHealthy = CheckAgreement();
        isHealthy &= CheckOpenSlots();
        bool isCovered = CheckCoverage();
        isHealthy &= isCovered;
        if (request.SearchMultipleOwners) isHealthy &= CheckOwners();
        if (request.Command == "fix") return HasNoStoppedShard() && isHealthy;
        return request.Command == "check" ? CheckService(isCovered) && isHealthy : isHealthy;
    }

    /// <summary>
    /// What redis-cli does not look at: whether nodes that were started have everything again, reach the others, and accept commands.
    /// This keeps nobody from moving slots.
    /// </summary>
    private bool CheckService(bool isCovered)
    {
        if (map.Observe(log) is not { } cluster) return false;
        log.ShowOutages(cluster);
        bool isGood = OpenTransactions.Check(map, log);
        foreach (ObservedNode node in cluster.Nodes)
        {
            bool isUp = !node.IsDown, isInStep = node.IsLinkUp != false;
            if (!isUp) log.Bad($"[ERR] Node {node.Address} accepts no commands: its cluster_state is fail.");
            // A primary of a durable shard that waits for its election is a replica in INFO.
            if (!isInStep && (node.Self.IsSlave || isUp))
                log.Bad($"[ERR] Replica {node.Address} does not have all data of its master yet.");
            // Both directions count: to a node without the secret, its refused connections look established at times.
            string[] unreached = [.. node.Views.Skip(1).Where(static view => !view.Connected).Select(view => map.Find(view.Id)?.Address)
                .OfType<string>()];
            if (unreached.Length > 0)
            {
                log.Bad($"[ERR] Node {node.Address} has no bus connection to {string.Join(", ", unreached)}. If it stays so, check the "
                    + "bus ports and cluster-bus-secret.");
            }

            isGood &= isUp && isInStep && unreached.Length == 0;
        }

        // A rolling restart waits for this check, and must not depend on the other region.
        foreach (Finding lag in new StandbyFindings(StandbyGuard.Witness(map), request, log).Show(compares: false))
            log.Warn($"[WARNING] {lag.ToLine()}");
        return log.ShowShards(cluster, isCovered) && isGood;
    }

    // Only an operator may accept the loss that a stopped shard needs.
    private bool HasNoStoppedShard()
    {
        if (map.Observe(log) is not { } cluster) return false;
        List<Finding> stops = [.. new ShardHealth(cluster, log.Commands).Stops()];
        foreach (Finding stop in stops) log.Bad($"[ERR] {stop.ToLine()}");
        return stops.Count == 0;
    }

    private bool CheckAgreement()
    {
        // After a change, the nodes need time to agree. Only "check" reports the current state.
        bool agrees = DoNodesAgree() || (request.Command != "check"
            && Polling.Until(() => DoNodesAgree() && map.Nodes.All(static node => node.LoadView()), AgreementMs));
        if (agrees) log.Good("[OK] All nodes agree about slots configuration.");
        else log.Bad("[ERR] Nodes don't agree about configuration!");
        return agrees;
    }

    private bool DoNodesAgree() => map.Nodes.Select(static node => node.RequestViews() is { } views ? Layout.Signature(views) : null)
        .Distinct().Take(2).ToList() is [not null];

    private bool CheckOpenSlots()
    {
        log.Step(">>> Check for open slots...");
        var open = new SortedSet<int>();

        // Replicas have this from their primary, and may be late.
        foreach (ClusterNode node in map.Masters)
        {
            ReportOpen(node, "migrating", node.View.Migrating, open);
            ReportOpen(node, "importing", node.View.Importing, open);
        }

        if (open.Count == 0) return true;
        log.Bad($"[WARNING] The following slots are open: {string.Join(',', open)}.");
        return Fixer is not null && open.All(Fixer.CloseSlot);
    }

    private void ReportOpen(ClusterNode node, string state, IReadOnlyList<(int Slot, string Id)> slots, SortedSet<int> open)
    {
        if (slots.Count == 0) return;
        log.Bad($"[WARNING] Node {node.Address} has slots in {state} state {string.Join(',', slots.Select(s => s.Slot))}.");
        foreach ((int slot, _) in slots) open.Add(slot);
    }

    private bool CheckCoverage()
    {
        log.Step(">>> Check slots coverage...");
        SlotSet covered = Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => map.Nodes.Any(node => node.Slots.Has(slot))));
        if (covered.Count == Layout.SlotCount)
        {
            log.Good($"[OK] All {Layout.SlotCount} slots covered.");
            return true;
        }

        log.Bad($"[ERR] Not all {Layout.SlotCount} slots are covered by nodes.\n");
        return Fixer is not null && Fixer.Cover(covered);
    }

    private bool CheckOwners()
    {
        log.Step(">>> Check for multiple slot owners...");
        int contested = 0;
        for (int slot = 0; slot < Layout.SlotCount; slot++)
        {
            // A node with keys of the slot counts as an owner, too.
            List<ClusterNode> owners = map.Masters.Where(m => m.Slots.Has(slot) || m.CountKeys(slot) > 0).ToList();
            if (owners.Count < 2) continue;
            log.Bad($"[WARNING] Slot {slot} has {owners.Count} owners:");
            foreach (ClusterNode owner in owners) log.Bad($"    {owner.Address}");
            if (Fixer is not null && Fixer.SettleOwner(slot, owners)) continue;
            contested++;
            if (Fixer is null) continue;
            log.Bad($"Failed to fix multiple owners for slot {slot}");
            break;
        }

        if (contested == 0) log.Good("[OK] No multiple owners found.");
        return contested == 0;
    }
}
