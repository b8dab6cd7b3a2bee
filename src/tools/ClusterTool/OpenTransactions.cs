using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>An intent or a decision of a transaction across shards, as CLUSTER TRANSACTIONS LIST shows it.</summary>
/// <param name="Id">The id of the transaction.</param>
/// <param name="IsIntent">Whether the node's part has yet to run. Otherwise it has run, and other shards have yet to run theirs.</param>
/// <param name="Slots">The slots that it names on this node.</param>
/// <param name="WaitsFor">A slot of each shard that it waits for.</param>
public sealed record OpenRecord(string Id, bool IsIntent, IReadOnlyList<long> Slots, IReadOnlyList<long> WaitsFor);

/// <summary>What <c>check</c> and <c>recover</c> say about transactions across shards that do not end.</summary>
internal static class OpenTransactions
{
    // A transaction takes milliseconds, and the failover of a durable shard less than this.
    private const int OldMs = 5_000;
    private const int MaxShownSlots = 8;

    /// <summary>Whether a reply to INFO shows an old record.</summary>
    public static bool AnyOld(string info) => InfoText.Number(info, "txn_oldest_record_ms") >= OldMs;

    /// <summary>The old records in a reply to CLUSTER TRANSACTIONS LIST.</summary>
    public static List<OpenRecord> OldOf(Reply list) =>
    [
        .. list.Elements.Where(static entry => entry.Find("age-ms")?.Integer >= OldMs).Select(static entry => new OpenRecord(
            entry.Find("id")?.Text ?? "", entry.Find("kind")?.Text == "intent", Numbers(entry, "slots"), Numbers(entry, "waits-for"))),
    ];

    /// <summary>Prints the old records of all primaries; returns whether there are none.</summary>
    public static bool Check(ClusterMap map, ClusterLog log)
    {
        int errors = log.Errors;
        foreach (ClusterNode node in map.Masters)
        {
            if (!node.TryRequest(out Reply info, out _, "INFO", "transactions") || !AnyOld(info.Text)) continue;
            if (!node.Ask(out Reply list, "CLUSTER", "TRANSACTIONS", "LIST")) return false;
            foreach (OpenRecord record in OldOf(list)) log.Bad($"[ERR] {Story(node.Address, record)}");
        }

        if (log.Errors == errors) return true;
        log.Line($"A transaction ends when its shards serve. For other ways: {log.Commands.Tool($"recover {map.Nodes[0].Address}")}");
        return false;
    }

    /// <summary>No way has orders: only an operator may give up that a transaction is whole.</summary>
    public static Incident IncidentOf(string address, OpenRecord record, CommandText commands)
    {
        string End(string outcome) => Endpoint.TryParse(address, out Endpoint node)
            ? commands.Node(node.Host, node.Port, $"CLUSTER TRANSACTIONS END {Invocation.Word(record.Id)} {outcome}")
            : $"CLUSTER TRANSACTIONS END {record.Id} {outcome}";
        var wait = new WayOut("Let that shard serve again.", "The transaction then ends by itself, whole or not at all if the shard has "
            + "kept its data. If its slots are given to others instead, the parts that have not run are dropped.");
        return new Incident(IncidentKind.OpenTransaction, Story(address, record), record.IsIntent
            ? [
                wait, new($"Drop this node's part: {End("ABORT")}", "That frees the slots. Other shards may have run their parts."),
                new($"Run this node's part: {End("COMMIT")}", "That frees the slots. Other shards may never run their parts."),
            ]
            : [wait, new($"Give up the decision: {End("ABORT")}", "This node has run its part. Other shards may never run theirs.")]);
    }

    private static string Story(string address, OpenRecord record) =>
        $"The transaction {record.Id} on {address} waits for the shard with {Slots(record.WaitsFor)}. "
        + (record.IsIntent ? $"It keeps {Slots(record.Slots)} locked." : $"It holds back backups, and moves of {Slots(record.Slots)}.");

    private static string Slots(IReadOnlyList<long> slots) =>
        (slots.Count == 1 ? "slot " : "slots ") + string.Join(", ", slots.Take(MaxShownSlots))
        + (slots.Count > MaxShownSlots ? $" and {slots.Count - MaxShownSlots} more" : "");

    private static long[] Numbers(Reply entry, string name) => [.. entry.Find(name)?.Elements.Select(static slot => slot.Integer) ?? []];
}
