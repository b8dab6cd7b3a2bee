using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>Counts the keys of a node in all its databases, also while it does not serve.</summary>
public static class KeyCounts
{
    /// <summary>The number of keys in a slot; -1 after an error.</summary>
    public static long CountKeys(this ClusterNode node, int slot) => node.Count("CLUSTER", "COUNTKEYSINSLOT", slot.ToString());

    /// <summary>Those of these slots of which this node has keys; null after an error.</summary>
    public static SlotSet? SlotsWithKeys(this ClusterNode node, int[] slots)
    {
        var found = new SlotSet();
        byte[][][] commands = Array.ConvertAll(slots, static slot =>
            (byte[][])["CLUSTER"u8.ToArray(), "COUNTKEYSINSLOT"u8.ToArray(), Encoding.ASCII.GetBytes(slot.ToString())]);
        return node.InDatabasesWithKeys(() =>
        {
            List<Reply>? counts = node.CallAll(commands, NeedsReadOnly);
            if (counts?.Exists(NeedsReadOnly) == true) counts = node.Do("READONLY") ? node.CallAll(commands) : null;
            if (counts is null) return false;
            for (int i = 0; i < slots.Length; i++)
                if (counts[i].Integer > 0) found.Add(slots[i]);
            return true;
        }) ? found : null;
    }

    /// <summary>The number of all keys; -1 after an error.</summary>
    public static long CountKeys(this ClusterNode node)
    {
        // A node of a single shard refuses DBSIZE until it has a role, and a standby until it has its first copy.
        if (!node.IsSingleShard && StandbyGuard.StateOf(node) != StandbyState.Copying) return node.Count("DBSIZE");
        return node.Ask(out Reply info, "INFO", "keyspace")
            ? InfoText.Databases(info.Text).Sum(database => InfoText.KeyCount(info.Text, database, "keys"))
            : -1;
    }

    // The primary of a durable shard that has stopped counts its keys only for clients that accept old data.
    private static bool NeedsReadOnly(Reply reply) => reply.IsError && reply.StartsWith("CLUSTERDOWN "u8);

    private static long Count(this ClusterNode node, params string[] command)
    {
        long count = 0;
        return node.InEachDatabase(_ =>
        {
            if (!node.TryRequest(out Reply reply, out string fault, command))
            {
                bool isStopped = NeedsReadOnly(reply);
                if (!isStopped) node.Complain(reply, fault);
                if (!isStopped || !node.Ask(out reply, "READONLY") || !node.Ask(out reply, command)) return false;
            }

            count += reply.Integer;
            return true;
        }) ? count : -1;
    }
}
