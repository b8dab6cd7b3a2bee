using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>What <c>check</c> and <c>recover</c> say about transactions across shards that do not end.</summary>
internal static class OpenTransactions
{
    /// <summary>Whether a reply to INFO shows an old record.</summary>
    public static bool AnyOld(string info) => InfoText.Number(info, "txn_oldest_record_ms") >= OpenRecord.OldMs;

    /// <summary>The old records in a reply to CLUSTER TRANSACTIONS LIST.</summary>
    public static List<OpenRecord> OldOf(Reply list) =>
    [
        .. list.Elements.Where(static entry => entry.Find("age-ms")?.Integer >= OpenRecord.OldMs)
            .Select(static entry => new OpenRecord(entry.Find("id")?.Text ?? "", entry.Find("kind")?.Text == "intent",
                Numbers(entry, "slots"), Numbers(entry, "waits-for"))),
    ];

    /// <summary>Prints the old records of all primaries; returns whether there are none.</summary>
    public static bool Check(ClusterMap map, ClusterLog log)
    {
        int errors = log.Errors;
        foreach (ClusterNode node in map.Masters)
        {
            if (!node.TryRequest(out Reply info, out _, "INFO", "transactions") || !AnyOld(info.Text)) continue;
            if (!node.Ask(out Reply list, "CLUSTER", "TRANSACTIONS", "LIST")) return false;
            foreach (OpenRecord record in OldOf(list)) log.Bad($"[ERR] {record.Story(node.Address)}");
        }

        if (log.Errors == errors) return true;
        log.Line($"A transaction ends when its shards serve. For other ways: {log.Commands.Tool($"recover {map.Nodes[0].Address}")}");
        return false;
    }

    private static long[] Numbers(Reply entry, string name) => [.. entry.Find(name)?.Elements.Select(static slot => slot.Integer) ?? []];
}
