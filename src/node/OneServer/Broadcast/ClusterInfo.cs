using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>
/// INFO through the port: that of this node, as a standalone primary without replicas, with the keys and the memory of all primaries.
/// Clients send it when they connect, so it does not wait for a failover: <c>slots_not_counted</c> says what the sums lack.
/// </summary>
internal sealed class ClusterInfo(BroadcastRunner runner)
{
    private const int PatienceMs = 1_000;

    private static readonly string[] summedSections = ["Memory", "Persistence", "Stats", "Keyspace"];

    // Besides the bytes of the section Memory.
    private static readonly HashSet<string> summed =
    [
        "rdb_changes_since_last_save", "expired_keys", "expired_subkeys", "expired_fields", "evicted_keys", "keyspace_hits",
        "keyspace_misses", "lazyfree_pending_objects", "lazyfreed_objects",
    ];

    // Set if they are on any primary.
    private static readonly HashSet<string> states =
        ["loading", "rdb_bgsave_in_progress", "aof_rewrite_in_progress", "aof_rewrite_scheduled"];

    public void Info(BroadcastCommand broadcast) =>
        runner.Calls.RequestFromNode(runner.Calls.Myself, broadcast.For(BroadcastRunner.OnNode, isRepeatable: true), own =>
        {
            if (broadcast.FailsWith(own)) return;
            string[] lines = LinesOf(own);
            byte[][] sections = [.. summedSections.Where(title => lines.Contains("# " + title)).Select(BroadcastCommand.Ascii)];
            RpcRequest request = (broadcast with { Words = [broadcast.Words[0], .. sections] })
                .For(BroadcastRunner.OnBusyNode, isRepeatable: true);
            runner.AskEach(runner.Members.Where(node => sections.Length > 0
                && node is { ServesSlots: true, IsMyself: false, IsFailed: false }), request with { TimeoutMs = PatienceMs }, others =>
                {
                    string text = Merge(lines, [.. others.Append(own).Where(static response =>
                        response is { Error: null, Node.ServesSlots: true } && !BroadcastCommand.IsError(response.Body))]);
                    broadcast.DoneWithText(text);
                });
        });

    public static void Role(BroadcastCommand broadcast) => broadcast.Done(BroadcastCommand.Ascii("*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n"));

    private static string[] LinesOf(RpcResponse response) =>
        Encoding.Latin1.GetString(new RespReader(response.Body).Text()).Split("\r\n", StringSplitOptions.RemoveEmptyEntries);

    private static string Merge(string[] lines, RpcResponse[] primaries)
    {
        ILookup<string, string> all = primaries.SelectMany(LinesOf).Select(static line => line.Split(':', 2))
            .ToLookup(static pair => pair[0], static pair => pair[^1]);
        int missing = SlotIndex.Count - primaries.Sum(static response => response.Node!.Slots.Count);
        var text = new InfoText();
        string section = "";
        foreach (string line in lines)
        {
            if (line.StartsWith("# ", StringComparison.Ordinal))
            {
                text.Section(section = line[2..]);
                if (missing > 0 && summedSections.Contains(section)) text.Line("slots_not_counted", missing);
                if (section == "Keyspace") AddDatabases(text, all);
            }
            else if (line.Split(':', 2) is [string name, string value] && section != "Keyspace" && !IsAboutReplicas(section, name))
            {
                text.Line(name, (section == "Memory" ? MemoryOf(name, all) : null) ?? Replacement(name, all) ?? value);
            }
        }

        return text.ToString();
    }

    // A client that found other nodes here would use their ordinary ports.
    private static bool IsAboutReplicas(string section, string name) => section == "Replication" && name.Split('_') is not
        (["role"] or ["connected", _] or ["repl" or "second", ..] or ["master", "failover" or "repl" or "replid" or "replid2", ..]);

    private static string? Replacement(string name, ILookup<string, string> all) => name switch
    {
        "redis_mode" or "server_mode" => "standalone",
        "cluster_enabled" or "connected_slaves" => "0",
        "role" => "master",
        _ => summed.Contains(name) ? $"{Sum(all[name])}" : states.Contains(name) ? $"{Math.Min(1, Sum(all[name]))}" : null,
    };

    private static string? MemoryOf(string name, ILookup<string, string> all)
    {
        return name.Split('_') switch
        {
            [.., "human"] => MemoryOf(name[..^"_human".Length], all) is { } bytes ? InfoText.Human(Sum([bytes])) : null,
            ["used", "memory", "peak", "perc"] => Ratio(100.0 * Of("used_memory"), Of("used_memory_peak")) + "%",
            ["used", "memory", "dataset", "perc"] =>
                Ratio(100.0 * Of("used_memory_dataset"), Of("used_memory") - Of("used_memory_startup")) + "%",
            ["allocator", "frag", "ratio"] => Ratio(Of("allocator_active"), Of("allocator_allocated")),
            ["rss", "overhead", "ratio"] => Ratio(Resident(), Of("allocator_resident")),
            ["mem", "fragmentation", "ratio"] => Ratio(Resident(), Resident() - Of("mem_fragmentation_bytes")),
            [.., "time" or "ratio" or "allocator"] => null,
            ["maxmemory"] when all[name].Contains("0") => "0",
            ["maxmemory"] or ["used" or "allocator" or "rss" or "mem", ..] => $"{Of(name)}",
            _ => null,
        };

        long Of(string figure) => Sum(all[figure]);
        long Resident() => Of("allocator_resident") + Of("rss_overhead_bytes");
        static string Ratio(double part, long whole) => (whole == 0 ? 0 : part / whole).ToString("F2", CultureInfo.InvariantCulture);
    }

    // db0:keys=1,expires=0,avg_ttl=0
    private static void AddDatabases(InfoText text, ILookup<string, string> all)
    {
        foreach (IGrouping<string, string> db in all.Where(static line => line.Key is ['d', 'b', >= '0' and <= '9', ..])
            .OrderBy(static line => Sum([line.Key[2..]])))
        {
            (long keys, long expires, double ttls) = (0, 0, 0);
            foreach (string line in db)
            {
                if (line.Split(',', '=') is not [_, string count, _, string expiring, _, string ttl, ..]) continue;
                (keys, expires, ttls) = (keys + Sum([count]), expires + Sum([expiring]), ttls + (double)Sum([expiring]) * Sum([ttl]));
            }

            text.Line(db.Key, $"keys={keys},expires={expires},avg_ttl={(expires == 0 ? 0 : (long)(ttls / expires))}");
        }
    }

    private static long Sum(IEnumerable<string> values) =>
        (long)Math.Min(long.MaxValue, values.Sum(static value => long.TryParse(value, CultureInfo.InvariantCulture, out long n) ? n : 0m));
}
