using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// Reads how many keys the slots of a node have, or how much memory these use. Memory is estimated from a few keys of each slot, with
/// commands that every server has.
/// </summary>
public static class SlotLoads
{
    private const string SampledKeys = "5";

    // So a small group does not push all other slots off its shard in a cluster that is almost empty.
    private const long LeastSlotBytes = 64 * 1024;

    /// <summary>Adds the loads of all slots of a node; false after an error, which is printed.</summary>
    public static bool TryRead(ClusterNode node, bool inBytes, long[] loads) =>
        node.InDatabasesWithKeys(() => TryAdd(node, inBytes, loads)) && (!inBytes || TryReadGroups(node, loads));

    /// <summary>The memory of keys; 0 if the server does not report it. Null after an error, which is printed.</summary>
    public static long[]? SizesOf(ClusterNode source, byte[][] keys) => source
        .CallAll(Array.ConvertAll(keys, static key => (byte[][])[.. Words("MEMORY", "USAGE"), key, .. Words("SAMPLES", "0")]), _ => true)
        ?.Select(static size => size.Integer).ToArray();

    /// <summary>The memory of a node's keys and values; 0 if it does not report that.</summary>
    public static long DatasetBytes(ClusterNode node) =>
        node.TryRequest(out Reply info, out _, "INFO", "memory") ? InfoText.Number(info.Text, "used_memory_dataset") : 0;

    /// <summary>
    /// Loads in which a slot counts as one, and that of a key group as many as have its bytes on average; null if all count as one.
    /// </summary>
    public static long[]? WithGroups(IReadOnlyList<GroupFigures> groups, long datasetBytes)
    {
        long usualBytes = Math.Max(LeastSlotBytes, (datasetBytes - groups.Sum(static group => group.Bytes)) / Layout.SlotCount);
        long[] loads = [.. Enumerable.Repeat(1L, Layout.SlotCount)];
        foreach (GroupFigures group in groups) loads[group.Group.Slot.Value] = Math.Max(1, group.Bytes / usualBytes);
        return loads.Any(static load => load > 1) ? loads : null;
    }

    // A few samples say little about a slot with a whole queue.
    private static bool TryReadGroups(ClusterNode node, long[] loads)
    {
        if (GroupState.Of(node) is not { } state) return false;
        foreach (KeyGroup group in state.Groups.All)
            if (state.FiguresOf(group, node) is { } figures) loads[group.Slot.Value] = figures.Bytes;
        return true;
    }

    private static bool TryAdd(ClusterNode node, bool inBytes, long[] loads)
    {
        int[] slots = [.. Enumerable.Range(0, Layout.SlotCount).Where(node.Slots.Has)];
        if (AskEach(node, slots, static slot => Words("CLUSTER", "COUNTKEYSINSLOT", slot.ToString())) is not { } counts) return false;
        var keysOf = new long[Layout.SlotCount];
        for (int i = 0; i < slots.Length; i++) keysOf[slots[i]] = counts[i].Integer;
        if (!inBytes)
        {
            for (int slot = 0; slot < loads.Length; slot++) loads[slot] += keysOf[slot];
            return true;
        }

        int[] used = Array.FindAll(slots, slot => keysOf[slot] > 0);
        if (AskEach(node, used, static slot => Words("CLUSTER", "GETKEYSINSLOT", slot.ToString(), SampledKeys)) is not { } samples)
            return false;
        IEnumerable<byte[]> keys = samples.SelectMany(static sample => sample.Elements).Select(static key => key.Bytes);
        if (AskEach(node, keys, static key => [.. Words("MEMORY", "USAGE"), key]) is not { } sizes) return false;
        int next = 0;
        for (int i = 0; i < used.Length; i++)
        {
            int count = samples[i].Elements.Count;
            long bytes = 0;
            for (int end = next + count; next < end; next++) bytes += sizes[next].IsNull ? 0 : sizes[next].Integer;
            loads[used[i]] += count == 0 ? 0 : bytes * keysOf[used[i]] / count;
        }

        return true;
    }

    private static List<Reply>? AskEach<T>(ClusterNode node, IEnumerable<T> items, Func<T, byte[][]> question) =>
        node.CallAll([.. items.Select(question)]);

    private static byte[][] Words(params string[] words) => Array.ConvertAll(words, Encoding.UTF8.GetBytes);
}
