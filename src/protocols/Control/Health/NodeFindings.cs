using System;
using System.Linq;

namespace Hexad.Control;

/// <summary>What <c>check</c>, <c>doctor</c> and <c>recover</c> all report about a node, in the same words.</summary>
public static class NodeFindings
{
    /// <summary>Whether an error is that of a node whose script has run for longer than <c>busy-reply-threshold</c>.</summary>
    public static bool IsBusy(string? error) => error?.StartsWith("BUSY ", StringComparison.Ordinal) == true;

    /// <summary>A node has replied with that error.</summary>
    public static Finding Busy(string address) => Finding.Fault(FindingCode.LongScript, address,
        $"Node {address} runs a long script.", "It replies BUSY until that has ended.",
        "Wait, or send it SCRIPT KILL (for a function, FUNCTION KILL), which ends a script that has not written. The primary of a "
        + "durable shard gives way to a replica after cluster-durable-script-timeout.");

    /// <summary>A node runs, but the login that works on <paramref name="model"/> does not work there.</summary>
    public static Finding Locked(NodeView node, string model, CommandText commands)
    {
        CommandText anonymous = commands with { User = null, HasPassword = false };
        Argument password = commands.HasPassword ? Placeholder.Password : new Argument("", "''");
        var passwordRule = new Argument(">PASSWORD", "'>PASSWORD'", Placeholder.Password);
        AdvisedCommand change = commands.User is { } user
            ? anonymous.ForNode(node.Host, node.Port, "ACL", "SETUSER", commands.Quoted(user), "on", passwordRule, "+@all")
            : anonymous.ForNode(node.Host, node.Port, "CONFIG", "SET", "requirepass", password);
        return Finding.Risk(FindingCode.LoginRefused, node.Address,
            $"Node {node.Host}:{node.Port} runs, but {(commands.HasPassword ? "refuses the" : "asks for a")} password.",
            "It cannot be examined, and other nodes may not be able to log in either. "
            + "If it has replied LOADING, it only waits for the shared settings: follow that error instead.",
            commands.UsesVerbs ? (Remedy)$"If it stays so, run 'hexad status' on {node.Host}, which checks the secrets of that machine."
            : $"Give it the login of {model}. Add the one that it has now (--user, --pass), if any, to the first of these commands:\n"
            + change + "\n" + commands.ForCluster("copy-config", model));
    }

    /// <summary>Null unless the first node knows a cluster that does not know it. Its view of that cluster proves nothing.</summary>
    public static Finding? Removed(ObservedCluster cluster, CommandText commands)
    {
        // Only nodes that have been asked for CLUSTER INFO have also shown all nodes that they know.
        ObservedNode[] owners =
            [.. cluster.Nodes.Skip(1).Where(static node => node.Serves && node.Info["cluster_known_nodes"] is not null)];
        if (owners.Sum(static node => node.Self.Slots.Count) < Layout.SlotCount) return null;
        return owners.Any(owner => MemberSurvey.Knows(owner, cluster.Nodes[0])) ? null : Finding.Fault(FindingCode.NodeRemoved, cluster.Any,
            $"Node {cluster.Any} is not a member of the cluster of {owners[0].Address}.",
            "It was removed while it was down, or has not finished joining. Its clients may read old data.",
            commands.IsOnMachine ? "Wait if its machine is joining. Otherwise, let that join again with 'hexad join'."
            : "Stop it, and keep its files. To use it again, start it with an empty directory, and run: "
                + commands.ForCluster("add-node", cluster.Any, owners[0].Address, commands.Option("slave")));
    }

    /// <summary>A member has saved the data that it has given up.</summary>
    public static Finding Kept(ObservedNode node, string path, CommandText commands)
    {
        string address = node.Address;
        if (path.Contains("kept-torn-", StringComparison.Ordinal))
        {
            return Finding.Note(FindingCode.KeptData, address, $"Node {address} has given up its last writes, and keeps them in {path}.",
                "A member whose file had a torn end was elected without them. They were acknowledged only if its disk loses synced data.",
                "If you trust that disk, nobody needs the file. Otherwise docs/emergencies/recovery.md shows how to copy keys from it.");
        }

        if (path.Contains("kept-region-", StringComparison.Ordinal))
        {
            AdvisedCommand discard = commands.ForMachine("discard", commands.Quoted(path)).If(Precondition.Chosen);
            Remedy deletion = commands.IsOnMachine ? $"run on {node.Host}: " + (discard with { Machine = node.Host }) : "delete it.";
            return Finding.Risk(FindingCode.KeptData, address, $"Node {address} keeps the keys from before its new copy in {path}.",
                "They may have writes that the source lacks.",
                "To get those, restore the file in the region that takes the writes. Then, or if nobody needs them, " + deletion);
        }

        AdvisedCommand restore = commands.ForMissingKeys(address, commands.Quoted(path));
        bool hasScript = path.Contains("kept-script-", StringComparison.Ordinal);
        string reason = path.Contains("kept-committed-", StringComparison.Ordinal)
            ? "That has acknowledged writes which the cluster has lost: a member was elected with old files, such as a copy of its own."
            : "That may have acknowledged writes which the cluster lacks.";
        return Finding.Risk(FindingCode.KeptData, address, $"Node {address} has given up data, and keeps it in {path}.",
            reason + (hasScript ? " It also has a part of a script's writes." : ""),
            "Copy its missing keys, on that machine: " + (restore with { Machine = node.Host }) + "\n"
            + "Existing keys keep their values, and deleted ones come back. Then move the file out of that directory.");
    }
}
