using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>The steps that give a node its role and its slots.</summary>
public static class NodeSteps
{
    // A primary replies when its replicas have caught up, or after five times its cluster-durable-timeout.
    private const int DurabilityReplyMs = 300_000;

    public static Step On(ObservedNode node, string action, string text, params IReadOnlyList<Order> orders) =>
        new(action, text, orders) { Facts = [("node", node.Address), ("id", node.Id)] };

    public static Step On(ObservedNode node, Intent intent, params IReadOnlyList<Order> orders) =>
        new(intent, orders) { Facts = [("node", node.Address), ("id", node.Id)] };

    public static Step Replicate(ObservedNode node, ObservedNode primary, string? announcement = null) =>
        On(node, new Intent.Replicate(node.Address, primary.Address),
            new Order(node.Address, ["CLUSTER", "REPLICATE", primary.Id]) { Announcement = announcement, IsTransient = IsUnknownNode })
            .With("primary", primary.Id);

    public static Step Detach(ObservedNode node) =>
        On(node, "detach", $"Begin a shard with {node.Address}", new Order(node.Address, ["CLUSTER", "REPLICATE", "NO", "ONE"]));

    public static Step Promote(ObservedNode node) => On(node, new Intent.Promote(node.Address),
        new Order(node.Address, ["CLUSTER", "FAILOVER"])
        {
            Awaits = now => now.Find(node.Id) is { Self.IsSlave: false } ? null
                : new Wait(WaitReason.Failover, $"{node.Address} has not taken over. Its log names the reason."),
        });

    /// <summary>A new primary refuses until its replicas and enough voters have connected, so it is asked until the timeout.</summary>
    public static Step Durability(ObservedNode primary, string mode, int timeoutMs, string? announcement = null) =>
        On(primary, new Intent.SwitchDurability(primary.Address, mode),
            new Order(primary.Address, ["CLUSTER", "DURABILITY", mode.ToUpperInvariant()])
            {
                Announcement = announcement ?? $">>> Switching durability {mode} for the shard of {primary.Address}",
                IsTransient = static _ => true,
                Advice = "Shards that have been switched stay so. To go on, run the command again.",
                TimeoutMs = timeoutMs,
                ReplyTimeoutMs = DurabilityReplyMs,
            }).With("mode", mode);

    /// <summary>Gives a node of a new cluster exactly these slots. An interrupted run may have given it others.</summary>
    public static Step AssignSlots(ObservedNode node, int first, int last) =>
        On(node, "assign-slots", $"Assign slots {first}-{last} to {node.Address}", [.. Enumerable.Range(0, Layout.SlotCount)
            .Where(slot => node.Self.Slots.Has(slot) != (slot >= first && slot <= last))
            .GroupBy(slot => node.Self.Slots.Has(slot) ? "DELSLOTS" : "ADDSLOTS", static slot => $"{slot}")
            .Select(slots => new Order(node.Address, ["CLUSTER", slots.Key, .. slots]))]).With("slots", $"{first}-{last}");

    public static Step Balance(ObservedNode source, string[] primaryIds) => new("move-slots",
        $"Spread the slots over {primaryIds.Length} shards", new Order(source.Address, primaryIds) { Kind = OrderKind.Balance });

    public static Step Close(ObservedNode member, int[] slots) => new("close-slots", $"Close the open slots {string.Join(',', slots)}",
        new Order(member.Address, [.. slots.Select(static slot => $"{slot}")]) { Kind = OrderKind.Close });

    internal static bool IsUnknownNode(string error) => ForeignText.ErrorOf(error) == KnownError.UnknownNode;

    private static Step With(this Step step, string fact, string value) => step with { Facts = [.. step.Facts, (fact, value)] };
}
