using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>The record of a <see cref="KeyMove"/> that has not ended. It is a key, so backups and standbys have it too.</summary>
public static class OpenKeyMove
{
    // No prefix has a brace, so no group has the hash tag "{".
    private const string Key = "{{}key-groups-move";

    private static readonly int Slot = SlotIndex.Of("{"u8).Value;

    /// <summary>After a restore or for a promotion: closes the keys of a move that the data is in the middle of.</summary>
    public static void CloseKeys(ClusterMap map, ClusterLog log)
    {
        if (Stored(map) is not { } move) return;
        foreach (ClusterNode node in InClosingOrder(map))
        {
            if (!node.TryRequest(out _, out string fault, "CLUSTER", "KEY-GROUPS", "CLOSE", $"{move}"))
                log.Warn($"[WARNING] At {node.Address}, clients may miss keys that are being moved: {fault}");
        }
    }

    /// <summary>Whether a key exists only during a move: its record, or a key under a temporary name.</summary>
    public static bool Owns(ReadOnlySpan<byte> key) =>
        key.StartsWith("{{"u8) && (Ascii.Equals(key, Key) || ParkedKeys.IsTemporaryName(key));

    /// <summary>Prints the command that finishes a move, if one is open.</summary>
    public static void Warn(ClusterMap map, ClusterLog log)
    {
        if (Find(map) is not null) log.Warn($"[WARNING] {Advice(map, log)}");
    }

    /// <summary>Whether a pattern can choose among the keys of a loaded backup; prints the refusal otherwise.</summary>
    public static bool HasUsualNames(ClusterNode dump, ClusterLog log) => dump.Ask(out Reply count, "EXISTS", Key) && (count.Integer == 0
        || log.Fail("At that time, keys had other names for a change of the key groups. Choose an earlier or a later one.") == 0);

    internal static string Advice(ClusterMap map, ClusterLog log) => "A move of keys to other key groups has not ended. This finishes it:\n"
        + $"  {log.Commands.Tool($"key-groups {map.Nodes[0].Address} {log.Option("move-keys")}")}";

    /// <summary>The nodes still know a move whose record has been flushed or evicted.</summary>
    internal static GroupMove? Find(ClusterMap map) =>
        map.Nodes.Select(static node => GroupState.Of(node)?.Move).FirstOrDefault(static move => move is not null) ?? Stored(map);

    internal static bool Store(ClusterMap map, GroupMove move) => Stored(map) == move || map.Owners()[Slot]!.Do("SET", Key, $"{move}");

    internal static bool Delete(ClusterMap map) => map.Owners()[Slot]!.Do("DEL", Key);

    /// <summary>The primary of slot 0 closes first and opens last. Two runs meet there, and the manager watches it.</summary>
    internal static IEnumerable<ClusterNode> InClosingOrder(ClusterMap map) =>
        map.Nodes.OrderByDescending(static node => node.Slots.Has(0)).ThenBy(static node => node.Id, StringComparer.Ordinal);

    /// <summary>A node that fails keeps no other closed.</summary>
    internal static bool OpenKeys(ClusterMap map)
    {
        bool areAllOpen = true;
        foreach (ClusterNode node in InClosingOrder(map).Reverse())
            areAllOpen &= GroupState.Of(node) is { } state && (state.Move is null || node.Do("CLUSTER", "KEY-GROUPS", "OPEN"));
        return areAllOpen;
    }

    /// <summary>Whether a move has ended, and only nodes that have missed its end keep the keys closed.</summary>
    internal static bool IsLeftOver(ClusterMap map, GroupMove move, ClusterLog log) => !map.Owners().Contains(null)
        && GroupState.Of(map.Owners()[0]!) is { Move: null }
        && map.Owners()[Slot]!.Ask(out Reply records, "EXISTS", Key) && records.Integer == 0
        && new ParkedKeys(map, move, log).AreAllGone();

    /// <summary>Lets an open change of the groups end without the nodes that are down.</summary>
    internal static bool Settle(ClusterMap map)
    {
        if (!map.Missing.Any()) return true;
        (ClusterNode Node, GroupState? State)[] all = [.. map.Nodes.Select(static node => (node, GroupState.Of(node)))];
        if (all.Any(static it => it.State is null)) return false;
        return all.All(static it => !it.State!.IsChanging || it.Node.Do("CLUSTER", "KEY-GROUPS", "SETTLE"));
    }

    private static GroupMove? Stored(ClusterMap map) =>
        map.Owners()[Slot] is { } owner && owner.TryRequest(out Reply record, out _, "GET", Key) ? GroupMove.Parse(record.Text) : null;
}
