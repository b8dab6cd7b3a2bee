using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>
/// INFO through the port: that of this node, as a standalone primary without replicas, merged as <see cref="InfoMerges"/> declares.
/// Clients send it when they connect, so it does not wait for a failover: <c>slots_not_counted</c> says what the sums lack.
/// </summary>
internal sealed class ClusterInfo(BroadcastRunner runner, SharedPortInfo sharedPort)
{
    private const int PatienceMs = 1_000, ReplicaPatienceMs = 200;

    public void Info(BroadcastCommand broadcast) =>
        runner.Calls.RequestFromNode(runner.Calls.Myself, broadcast.For(BroadcastRunner.OnNode, isRepeatable: true), own =>
        {
            if (!broadcast.FailsWith(own)) sharedPort.Describe(broadcast, own, lines => AddShards(broadcast, own, lines));
        });

    public static void Role(BroadcastCommand broadcast) =>
        broadcast.Done(BroadcastCommand.Ascii(broadcast.Client!.SeesStandby
            ? UnknownPrimary.RoleReply : "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n"));

    public static string[] LinesOf(RpcResponse response) =>
        Encoding.Latin1.GetString(new RespReader(response.Body).Text()).Split("\r\n", StringSplitOptions.RemoveEmptyEntries);

    private void AddShards(BroadcastCommand broadcast, RpcResponse own, string[] lines)
    {
        string[] ofPrimary = [.. SectionsOf(lines).Where(InfoMerges.CoversShards)];
        // A primary whose disk fails may hand over, and is a replica then.
        string[] ofReplica = Array.FindAll(ofPrimary, static section => section == "Persistence");
        ClusterNode[] asked = [.. runner.Members.Where(node => node is { IsMyself: false, IsFailed: false }
            && (node.ServesSlots ? ofPrimary.Length > 0 : ofReplica.Length > 0 && !node.IsPrimary && !node.IsMissing))];
        ClusterNode[] replicas = Array.FindAll(asked, static node => !node.ServesSlots);
        BroadcastRunner.Gather(asked, Ask, others => broadcast.DoneWithText(Merge(lines, broadcast.Client!.SeesStandby, replicas,
            [.. others.Append(own).Where(static response => response.Error is null && !BroadcastCommand.IsError(response.Body))])));

        void Ask(ClusterNode node, Action<RpcResponse> answered)
        {
            (string[] sections, int timeoutMs) = node.ServesSlots ? (ofPrimary, PatienceMs) : (ofReplica, ReplicaPatienceMs);
            RpcRequest request = (broadcast with { Words = [broadcast.Words[0], .. sections.Select(BroadcastCommand.Ascii)] })
                .For(BroadcastRunner.OnBusyNode, isRepeatable: true);
            runner.Calls.RequestFromNode(node, request with { TimeoutMs = timeoutMs }, answered);
        }
    }

    private static IEnumerable<(string Section, string Name, string Value)> FieldsOf(string[] lines)
    {
        string section = "";
        foreach (string line in lines)
        {
            if (line[0] == '#') section = line[2..];
            else if (line.Split(':', 2) is [string name, string value]) yield return (section, name, value);
        }
    }

    private static IEnumerable<string> SectionsOf(string[] lines) =>
        lines.Where(static line => line[0] == '#').Select(static line => line[2..]);

    private static string Merge(string[] lines, bool isStandby, ClusterNode[] replicas, RpcResponse[] responses)
    {
        RpcResponse[] primaries = Array.FindAll(responses, response => response.Node!.ServesSlots && !replicas.Contains(response.Node));
        (string Section, string Name, string Value)[] theirs = [.. primaries.Select(LinesOf).SelectMany(FieldsOf),
            .. responses.Except(primaries).Select(LinesOf).SelectMany(FieldsOf)
                .Where(static field => InfoMerges.Of(field.Section, field.Name) == InfoMerge.Status)];
        ILookup<string, string> all = theirs.ToLookup(static field => field.Name, static field => field.Value);
        ILookup<string, (string Section, string Name, string Value)> own = FieldsOf(lines).ToLookup(static field => field.Section);
        int missing = SlotIndex.Count - primaries.Sum(static response => response.Node!.Slots.Count);
        var text = new InfoText();
        foreach (string section in SectionsOf(lines))
        {
            text.Section(section);
            if (missing > 0 && InfoMerges.CoversShards(section)) text.Line("slots_not_counted", missing);
            // A node lists only the databases in which it has keys.
            IEnumerable<(string Section, string Name, string Value)> fields = section is not ("Keyspace" or "Keysizes") ? own[section]
                : theirs.Where(field => field.Section == section).DistinctBy(static field => field.Name)
                    .OrderBy(static field => Number(field.Name.Split('_')[0][2..]));
            foreach ((_, string name, string value) in fields.Where(field => !IsAboutReplicas(section, field.Name)))
                text.Line(name, OfStandalone(name, isStandby) ?? Merged(InfoMerges.Of(section, name), name, value, all));
            if (section == "Replication" && isStandby) UnknownPrimary.AddInfo(text, offset: default);
        }

        return text.ToString();
    }

    // A client that found other nodes here would use their ordinary ports.
    private static bool IsAboutReplicas(string section, string name) => section == "Replication" && name.Split('_') is not
        (["role"] or ["connected", _] or ["repl" or "second", ..] or ["master", "failover" or "repl" or "replid" or "replid2", ..]);

    private static string? OfStandalone(string name, bool isStandby) => name switch
    {
        "redis_mode" or "server_mode" => "standalone",
        "cluster_enabled" or "connected_slaves" => "0",
        "role" => isStandby ? "slave" : "master",
        _ => null,
    };

    private static string Merged(InfoMerge? merge, string name, string own, ILookup<string, string> all) => merge switch
    {
        InfoMerge.Limit when all[name].Contains("0") => "0",
        InfoMerge.Sum or InfoMerge.Limit => $"{Sum(all[name])}",
        InfoMerge.Least => all[name].MinBy(Number) ?? own,
        InfoMerge.Greatest => all[name].MaxBy(Number) ?? own,
        InfoMerge.Status => all[name].FirstOrDefault(static status => status != "ok") ?? own,
        InfoMerge.Derived => Derived(name, all),
        InfoMerge.Database => Database(all[name]),
        InfoMerge.Histogram => Histogram(all[name]),
        _ => own,
    };

    private static string Derived(string name, ILookup<string, string> all)
    {
        return name switch
        {
            "used_memory_peak_perc" => Ratio(100.0 * Of("used_memory"), Of("used_memory_peak")) + "%",
            "used_memory_dataset_perc" => Ratio(100.0 * Of("used_memory_dataset"), Of("used_memory") - Of("used_memory_startup")) + "%",
            "allocator_frag_ratio" => Ratio(Of("allocator_active"), Of("allocator_allocated")),
            "rss_overhead_ratio" => Ratio(Resident(), Of("allocator_resident")),
            "mem_fragmentation_ratio" => Ratio(Resident(), Resident() - Of("mem_fragmentation_bytes")),
            "current_fork_perc" => Ratio(100.0 * Of("current_save_keys_processed"), Of("current_save_keys_total")),
            _ => Human(name[..^"_human".Length]),
        };

        long Of(string figure) => Sum(all[figure]);
        long Resident() => Of("allocator_resident") + Of("rss_overhead_bytes");
        string Human(string figure) => InfoText.Human(Number(Merged(InfoMerges.Of("Memory", figure), figure, "0", all)));
        static string Ratio(double part, long whole) => (whole == 0 ? 0 : part / whole).ToString("F2", CultureInfo.InvariantCulture);
    }

    // keys=1,expires=0,avg_ttl=0
    private static string Database(IEnumerable<string> values)
    {
        (long keys, long expires, double ttls) = (0, 0, 0);
        foreach (string value in values)
        {
            if (value.Split(',', '=') is not [_, string count, _, string expiring, _, string ttl, ..]) continue;
            (keys, expires, ttls) = (keys + Number(count), expires + Number(expiring), ttls + (double)Number(expiring) * Number(ttl));
        }

        return $"keys={keys},expires={expires},avg_ttl={(expires == 0 ? 0 : (long)(ttls / expires))}";
    }

    // 512=3,1K=1
    private static string Histogram(IEnumerable<string> values) => string.Join(',', values
        .SelectMany(static value => value.Split(',')).Select(static pair => pair.Split('='))
        .GroupBy(static pair => pair[0], static pair => pair[^1])
        .OrderBy(static size => size.Key is [.. var digits, >= 'A' and var unit]
            ? Number(digits) << 10 * " KMGTPE".IndexOf(unit, StringComparison.Ordinal) : Number(size.Key))
        .Select(static size => $"{size.Key}={Sum(size)}"));

    private static long Number(string value) => long.TryParse(value, CultureInfo.InvariantCulture, out long number) ? number : 0;

    private static long Sum(IEnumerable<string> values) =>
        (long)Math.Min(long.MaxValue, values.Sum(static value => (decimal)Number(value)));
}
