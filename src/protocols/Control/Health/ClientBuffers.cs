using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// The part of a node's memory that its clients take. It counts against <c>maxmemory</c> as data does, but needs other advice: a client
/// that does not read, such as a forgotten MONITOR, fills any memory that is added or freed.
/// </summary>
public static class ClientBuffers
{
    // Any node has this much, if only for the observer.
    private const long OrdinaryBytes = 1 << 20;

    // Of maxmemory.
    private const int LargePercent = 5;

    // A client is named if it has this share of all buffers.
    private const double NamedShare = 0.1;

    // Up to this, a connection has only the buffers of its normal work.
    private const long SmallClientBytes = 256 << 10;

    /// <summary>Their part of <see cref="ObservedNode.UsedBytes"/>; 0 if it is negligible.</summary>
    public static long BytesOf(ObservedNode node)
    {
        // Some buffers do not count against the limit, such as the input that piles up in a pause.
        long besideKeysBytes = (node.UsedBytes ?? 0) - (node.Info.Number("used_memory_dataset") ?? 0);
        long bytes = Math.Min(node.Info.Number("mem_clients_normal") ?? 0, besideKeysBytes);
        return bytes < OrdinaryBytes ? 0 : bytes;
    }

    public static bool AreLarge(ObservedNode node) =>
        node.Info.Number("maxmemory") is > 0 and var limit && BytesOf(node) > limit / 100 * LargePercent;

    /// <summary>A sentence to append where a change is refused for the memory of these nodes; empty unless buffers matter.</summary>
    public static string Remark(IEnumerable<ObservedNode> nodes, CommandText commands) =>
        nodes.Where(static node => node.Serves && AreLarge(node)).Sum(BytesOf) is > 0 and var bytes
            ? $" Client buffers take {bytes >> 20} MB of the memory in use, and {commands.Doctor} shows how to free them." : "";

    /// <summary>Whether they are large, and closing the largest clients would give the node room.</summary>
    public static bool AreOnlyShortage(ObservedNode node) =>
        AreLarge(node) && !AreSpread(node) && node.DataBytes < node.Info.Number("maxmemory") * ResourceFindings.NearlyFull;

    /// <summary>A sentence to append to a finding about memory; empty if the buffers are negligible.</summary>
    internal static string Breakdown(ObservedNode node) =>
        BytesOf(node) is > 0 and var bytes ? $" Data takes {node.DataBytes >> 20} MB, and client buffers take {bytes >> 20} MB." : "";

    internal static Finding Note(ObservedNode node, Remedy remedy) => Finding.Note(FindingCode.ClientBuffers, node.Address,
        $"Client buffers take {100.0 * BytesOf(node) / node.Info.Number("maxmemory"):F0}% of maxmemory on {node.Address}.",
        "At the limit, a primary evicts keys or refuses writes, and a replica keeps growing." + Breakdown(node), remedy);

    internal static Remedy RemedyFor(ObservedNode node, CommandText commands, bool isCluster)
    {
        if (AreSpread(node)) return "No client has large buffers. Use fewer connections, or leave this much memory free for them.";
        AdvisedCommand Command(string verb, params Argument[] arguments) => commands.ForNode(node.Host, node.Port, verb, arguments);
        List<Remedy> steps =
        [
            .. from client in node.Clients ?? []
               where client.Bytes >= BytesOf(node) * NamedShare
               orderby client.Bytes descending
               select $"Close the client {client.Description}, which holds {client.Bytes / (double)(1 << 20):F1} MB: "
                   + Command("CLIENT", "KILL", "ID", $"{client.Id}").If(Precondition.Chosen),
        ];
        if (steps.Count == 0) steps.Add("Find the clients with the most tot-mem, and use CLIENT KILL ID: " + Command("CLIENT", "LIST"));
        // The limit reserves its share of maxmemory, so a node that is full of data would refuse writes sooner.
        if (AreOnlyShortage(node))
        {
            Argument[] set = ["SET", "maxmemory-clients", $"{LargePercent}%"];
            AdvisedCommand limit = isCluster ? commands.ForCluster("call", [node.Address, "CONFIG", .. set]) : Command("CONFIG", set);
            steps.Add("To have the largest clients closed automatically, also those with a larger request or reply than this: "
                + limit.If(Precondition.Chosen));
        }

        return steps.Aggregate(static (all, step) => all + "\n    " + step);
    }

    // Healthy clients would return at once if they were closed, and a limit would close them again and again.
    private static bool AreSpread(ObservedNode node) => node.Clients?.All(static client => client.Bytes <= SmallClientBytes) == true;
}
