using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>
/// Fixes the problems that a check has found: open slots, slots without an owner, slots with several owners. It asks for confirmation
/// before anything that could lose data.
/// </summary>
public sealed class SlotFixer(ClusterMap map, ClusterLog log, ClusterRequest request)
{
    private readonly PlanRun _run = new(request, log);
    private readonly SlotMover _mover = new(map, log, request) { Fixing = true };

    /// <summary>Closes an open slot; false after an error.</summary>
    public bool CloseSlot(int slot)
    {
        if (!MayFix("open slots")) return false;
        log.Step($">>> Fixing open slot {slot}");
        List<ClusterNode> owners = map.Masters.Where(m => m.Slots.Has(slot)).ToList();
        // A node that imports the slot has some of its keys. If it counted as an owner, the real one would serve the slot alone, and
        // clients would not find these keys, or write them anew.
        foreach (ClusterNode node in map.Masters.Where(m => !m.Slots.Has(slot) && !Imports(m, slot)))
        {
            long keys = node.CountKeys(slot);
            if (keys < 0) return false;
            if (keys == 0) continue;
            log.Warn($"*** Found keys about slot {slot} in non-owner node {node.Address}!");
            owners.Add(node);
        }

        ClusterNode? owner = owners.Count == 1 ? owners[0] : null;
        List<ClusterNode> migrating = map.Masters.Where(m => m.View.Migrating.Any(s => s.Slot == slot)).ToList();
        List<ClusterNode> importing = map.Masters
            .Where(m => !migrating.Contains(m)
            && (Imports(m, slot) || (m != owner && owners.Contains(m) && !m.Slots.Has(slot))))
            .ToList();
        if (migrating.Count > 0) log.Line($"Set as migrating in: {Names(migrating)}");
        if (importing.Count > 0) log.Line($"Set as importing in: {Names(importing)}");
        string text = $"Close slot {slot}, which is migrating in {Names(migrating)}, importing in {Names(importing)}";
        return Do("close-slot", text, slot, () =>
        {
            owner ??= ChooseOwner(slot, migrating, importing);
            return owner is not null && MakeOnlyOwner(slot, owner, owners, migrating, importing)
                && Settle(slot, owner, migrating, importing);
        });
    }

    /// <summary>Assigns owners to all slots without one; false after an error.</summary>
    public bool Cover(SlotSet covered)
    {
        if (!new DurableShards(map, log).MayCover() || !MayFix("slots coverage")) return false;
        log.Step(">>> Fixing slots coverage...");
        var holders = new SortedDictionary<int, List<ClusterNode>>();
        for (int slot = 0; slot < Layout.SlotCount; slot++)
        {
            if (covered.Has(slot)) continue;
            var nodes = new List<ClusterNode>();
            foreach (ClusterNode master in map.Masters)
            {
                long keys = master.CountKeys(slot);
                if (keys < 0) return false;
                if (keys > 0) nodes.Add(master);
            }

            holders[slot] = nodes;
        }

        return CoverEmpty(Slots(holders, 0, 0)) && CoverHeld(holders) && CoverScattered(holders);
    }

    /// <summary>Makes the owner with most keys the only owner of a slot; false after an error.</summary>
    public bool SettleOwner(int slot, List<ClusterNode> owners)
    {
        log.Step($">>> Fixing multiple owners for slot {slot}...");
        ClusterNode owner = MostKeys(owners, slot) ?? owners[0];
        return CanGather(slot, owner, map.Masters)
            && Do("set-owner", $"Make {owner.Address} the only owner of slot {slot}", slot, () => MakeOnlyOwner(slot, owner));
    }

    /// <summary>
    /// Whether keys of a slot go to a node: it may have forgotten that in a crash, but its source has not. If it has no key, nothing has
    /// gone yet.
    /// </summary>
    private bool Imports(ClusterNode node, int slot) => node.View.Importing.Any(s => s.Slot == slot)
        || (map.Masters.Any(m => m.View.Migrating.Contains((slot, node.Id))) && node.CountKeys(slot) > 0);

    private bool MakeOnlyOwner(int slot, ClusterNode owner)
    {
        log.Step($">>> Setting slot {slot} owner: {owner.Address}");
        if (!TakeOver(owner, slot, stable: false)) return false;
        foreach (ClusterNode node in map.Masters.Where(m => m != owner))
        {
            long keys = node.CountKeys(slot);
            if (keys < 0) return false;
            Drop(node, slot);
            if (!node.SetSlot(slot, "NODE", owner)) return false;
            if (keys > 0 && !_mover.MoveCold(node, owner, slot)) return false;
        }

        return true;
    }

    private bool MayFix(string what)
    {
        if (map.UnreachableMasters == 0 || request.FixWithUnreachableMasters) return true;
        log.Warn(
            $"*** Fixing {what} with {map.UnreachableMasters} unreachable masters is dangerous: their slots would be "
            + "assigned to other masters, "
            + $"and the keys in them would be lost. To do it anyway, use the {log.Option("fix-with-unreachable-masters")} option.");
        return false;
    }

    private ClusterNode? ChooseOwner(int slot, List<ClusterNode> migrating, List<ClusterNode> importing)
    {
        log.Step(">>> No single clear owner for the slot, selecting an owner by # of keys...");
        if (MostKeys(map.Masters, slot) is not { } owner)
        {
            log.Bad("[ERR] Can't select a slot owner. Impossible to fix.");
            return null;
        }

        if (!CanGather(slot, owner, map.Masters)) return null;
        log.Warn($"*** Configuring {owner.Address} as the slot owner");
        if (!owner.SetStable(slot) || !TakeOver(owner, slot, stable: false)) return null;
        owner.Slots.Add(slot);
        migrating.Remove(owner);
        importing.Remove(owner);
        return owner;
    }

    /// <summary>Removes the slot from its other owners. They count as importing nodes then, so that their keys are moved.</summary>
    private static bool MakeOnlyOwner(
        int slot, ClusterNode owner, List<ClusterNode> owners, List<ClusterNode> migrating, List<ClusterNode> importing)
    {
        if (owners.Count < 2) return true;
        foreach (ClusterNode node in owners.Where(n => n != owner))
        {
            Drop(node, slot);
            node.Slots.Remove(slot);
            if (!node.SetSlot(slot, "NODE", owner) || !node.SetSlot(slot, "IMPORTING", owner)) return false;
            if (!importing.Contains(node)) importing.Add(node);
            migrating.Remove(node);
        }

        return true;
    }

    private bool Settle(int slot, ClusterNode owner, List<ClusterNode> migrating, List<ClusterNode> importing)
    {
        switch (migrating.Count, importing.Count)
        {
            case (1, 1) when Obstacle(slot, migrating[0], importing[0]) is not null && importing[0].CountKeys(slot) != 0:
                return CanGather(slot, migrating[0], importing) && GatherAt(slot, migrating[0], importing) && migrating[0].SetStable(slot);
            case (1, 1) when Obstacle(slot, migrating[0], importing[0]) is { } obstacle:
                log.Step($">>> Case 1: Closing slot {slot}, which stays with {migrating[0].Address}: {obstacle}");
                return _mover.Abandon(migrating[0], importing[0], slot);
            case (1, 1):
                log.Step($">>> Case 1: Moving slot {slot} from {migrating[0].Address} to {importing[0].Address}");
                return _mover.Move(migrating[0], importing[0], slot, announce: true);
            case (0, > 0):
                log.Step($">>> Case 2: Moving all the {slot} slot keys to its owner {owner.Address}");
                return GatherAt(slot, owner, importing);
            case (1, > 1) when importing.TrueForAll(n => n.CountKeys(slot) == 0):
                return FinishOrAbandon(slot, migrating[0], importing);
            case (1, 0) when owner == migrating[0] || migrating[0].CountKeys(slot) == 0:
                log.Step($">>> Case 4: Closing slot {slot} on {migrating[0].Address}");
                return migrating[0].SetStable(slot);
            default:
                log.Bad($"[ERR] This slot cannot be fixed automatically. It is migrating in {Names(migrating)}, importing "
                    + $"in {Names(importing)}, "
                    + $"owner is {owner.Address}");
                return false;
        }
    }

    private bool GatherAt(int slot, ClusterNode owner, List<ClusterNode> importing)
    {
        foreach (ClusterNode node in importing.Where(n => n != owner))
        {
            if (!_mover.MoveCold(node, owner, slot)) return false;
            log.Step($">>> Setting {slot} as STABLE in {node.Address}");
            if (!node.SetStable(slot)) return false;
        }

        return map.Masters.All(m => m == owner || m.SetSlot(slot, "NODE", owner));
    }

    private bool FinishOrAbandon(int slot, ClusterNode source, List<ClusterNode> importing)
    {
        string targetId = source.View.Migrating.First(s => s.Slot == slot).Id;
        if (importing.Find(n => n.Id == targetId) is { } target && Obstacle(slot, source, target) is null)
        {
            log.Step(
                $">>> Case 3: Moving slot {slot} from {source.Address} to {target.Address} and closing it on all the "
                + "other importing nodes.");
            return _mover.Move(source, target, slot, announce: true) && importing.TrueForAll(n => n == target || n.SetStable(slot));
        }

        log.Step($">>> Case 3: Closing slot {slot} on both migrating and importing nodes.");
        return source.SetStable(slot) && importing.TrueForAll(n => n.SetStable(slot));
    }

    private bool CoverEmpty(List<int> slots)
    {
        if (slots.Count == 0) return true;
        log.Line("The following uncovered slots have no keys across the cluster:");
        if (!Agree(slots, "Fix these slots by covering with a random node?")) return false;
        List<ClusterNode> masters = map.Masters.ToList();
        // Distributed evenly over all primaries.
        return Enumerable.Range(0, slots.Count).GroupBy(i => masters[(int)((long)i * masters.Count / slots.Count)], i => slots[i])
            .All(CoverWith);
    }

    private bool CoverHeld(SortedDictionary<int, List<ClusterNode>> holders)
    {
        List<int> slots = Slots(holders, 1, 1);
        if (slots.Count == 0) return true;
        log.Line("The following uncovered slots have keys in just one node:");
        return Agree(slots, "Fix these slots by covering with those nodes?") && slots.GroupBy(s => holders[s][0]).All(CoverWith);
    }

    private bool CoverScattered(SortedDictionary<int, List<ClusterNode>> holders)
    {
        List<int> slots = Slots(holders, 2, int.MaxValue);
        if (slots.Count == 0) return true;
        log.Line("The following uncovered slots have keys in multiple nodes:");
        if (!Agree(slots, "Fix these slots by moving keys into a single node?")) return false;
        foreach (int slot in slots)
        {
            if (MostKeys(holders[slot], slot) is not { } target || !CanGather(slot, target, holders[slot])) return false;
            string text = $"Assign slot {slot} to {target.Address}, with its keys from other nodes";
            if (!Do("cover-slot", text, slot, () => Gather(slot, target, holders[slot]))) return false;
        }

        return true;
    }

    private bool Gather(int slot, ClusterNode target, List<ClusterNode> holders)
    {
        log.Step($">>> Covering slot {slot} moving keys to {target.Address}");
        if (!TakeOver(target, slot, stable: true)) return false;
        target.Slots.Add(slot);
        foreach (ClusterNode source in holders.Where(n => n != target))
        {
            // In the state IMPORTING, the source accepts MIGRATE for the keys instead of returning MOVED.
            bool moved = source.SetSlot(slot, "NODE", target) && source.SetSlot(slot, "IMPORTING", target)
                && _mover.MoveCold(source, target, slot) && source.SetStable(slot);
            if (!moved) return false;
        }

        return true;
    }

    /// <summary>Why the keys of a slot cannot be moved; null if they can, or if there are none.</summary>
    private static string? Obstacle(int slot, ClusterNode source, ClusterNode target) =>
        source.CountKeys(slot) == 0 ? null : KeyTransfer.Obstacle(source, target);

    /// <summary>Whether all keys of a slot can be moved to a node. Checked before the node becomes the owner.</summary>
    private bool CanGather(int slot, ClusterNode owner, IEnumerable<ClusterNode> holders)
    {
        foreach (ClusterNode holder in holders)
        {
            if (holder == owner || Obstacle(slot, holder, owner) is not { } obstacle) continue;
            log.Bad($"[ERR] Slot {slot} is left as it is: {holder.Address} and {owner.Address} both have keys of it, and {obstacle}.");
            return false;
        }

        return true;
    }

    /// <summary>Assigns all slots of a group in one step: a node saves its configuration at each change, and clients wait.</summary>
    private bool CoverWith(IGrouping<ClusterNode, int> slots)
    {
        ClusterNode node = slots.Key;
        string text = Layout.Text(Layout.SetOf(slots), brackets: false);
        return _run.Do(new PlanStep("assign-slots", $"Assign slots {text} to {node.Address}", () =>
        {
            log.Step($">>> Covering slots {text} with {node.Address}");
            if (!Assign(node, [.. slots])) return false;
            foreach (int slot in slots) node.Slots.Add(slot);
            return true;
        }) { Facts = [("node", node.Address), ("id", node.Id), ("slots", text)] });
    }

    private bool Assign(ClusterNode node, int[] slots)
    {
        // Slots of a lost primary still have their old owner here. DELSLOTS refuses all slots if one has none.
        string[] owned = [.. slots.Where(slot => node.Others.Any(other => other.Slots.Has(slot))).Select(static slot => $"{slot}")];
        string fault = "";
        if ((owned.Length == 0 || node.TryRequest(out _, out fault, ["CLUSTER", "DELSLOTS", .. owned]))
            && !DurableShards.Has(node)
            && node.TryRequest(out _, out fault, ["CLUSTER", "ADDSLOTS", .. slots.Select(static slot => $"{slot}")]))
            return node.Do("CLUSTER", "BUMPEPOCH");
        if (fault.Length > 0 && ForeignText.ErrorOf(fault) != KnownError.DurableShard)
        {
            log.Bad($"Node {node.Address} replied with error:\n{fault}");
            return false;
        }

        // The node or the slots are of a durable shard.
        IEnumerable<string> ranges = Layout.Ranges(Layout.SetOf(slots))
            .SelectMany(static range => (string[])[$"{range.First}", $"{range.Last}"]);
        return node.Do(["CLUSTER", "ADDSLOTSRANGE", .. ranges, "TAKEOVER"]);
    }

    private bool Do(string action, string text, int slot, Func<bool> run) =>
        _run.Do(new PlanStep(action, text, run) { Facts = [("slot", slot)] });

    private bool Agree(List<int> slots, string question)
    {
        log.Line(Layout.Text(Layout.SetOf(slots), brackets: true));
        return request.Yes || request.DryRun || Question.IsAccepted(log, $"{question} (type 'yes' to accept): ");
    }

    private static List<int> Slots(SortedDictionary<int, List<ClusterNode>> holders, int least, int most) =>
        holders.Where(h => h.Value.Count >= least && h.Value.Count <= most).Select(h => h.Key).ToList();

    /// <summary>Makes a node the owner of a slot, with a new config epoch so that the other nodes accept it.</summary>
    private static bool TakeOver(ClusterNode node, int slot, bool stable)
    {
        Drop(node, slot);
        if (!node.Do("CLUSTER", "ADDSLOTS", slot.ToString())) return false;
        if (stable) node.SetStable(slot);
        return node.Do("CLUSTER", "BUMPEPOCH");
    }

    /// <summary>Removes the owner of a slot from the view of a node. An error means that there was none.</summary>
    private static void Drop(ClusterNode node, int slot) => node.TryRequest(out _, out _, "CLUSTER", "DELSLOTS", slot.ToString());

    private static ClusterNode? MostKeys(IEnumerable<ClusterNode> nodes, int slot) => nodes.MaxBy(n => n.CountKeys(slot));

    private static string Names(IEnumerable<ClusterNode> nodes) => nodes.Any() ? string.Join(',', nodes.Select(n => n.Address)) : "no node";
}
