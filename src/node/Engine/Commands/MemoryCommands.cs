// MEMORY: memory usage.
using System;
using System.Text;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Engine;

[Command("MEMORY", arity: -2, Flags.None, Group.Server, since: "4.0.0",
    Summary = "Contains the subcommands that report and manage memory usage.", Complexity = "Depends on the subcommand.")]
internal static class MemoryCommands
{
    // Above these, on average for each, MEMORY DOCTOR reports a problem.
    private const long LargeClientBytes = 200 * 1024, LargeReplicaBytes = 10 * 1024 * 1024;
    private const int ManyScripts = 1000;

    [Command("MEMORY|USAGE", arity: -3, Flags.ReadOnly, Group.Server, since: "4.0.0",
        syntax: "key:key [SAMPLES count:integer]",
        Summary = "Returns the number of bytes that a key and its value use in memory.",
        Complexity = "O(1) for strings, O(N) for collections, where N is the number of sampled elements.")]
    [Key(2, KeyFlags.ReadOnly)]
    internal static void Usage(ref CommandContext call, Session session)
    {
        for (int i = 3; i < call.Count; i += 2)
        {
            if (i + 1 == call.Count || !call.IsKeyword(i, "SAMPLES"u8))
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return;
            }

            if (!call.TryLong(i + 1, out long samples)) return;
            if (samples < 0)
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return;
            }
        }

        EntryRef entry = call.Db.Peek(call[2]);
        if (entry.Found) call.Reply.Integer(call.Db.MemoryUsage(entry));
        else call.Reply.Null();
    }

    [Command("MEMORY|STATS", arity: 2, Flags.None, Group.Server, since: "4.0.0",
        Summary = "Returns details about the memory usage of the server.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_shards response_policy:special")]
    internal static void Stats(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, Functions functions, Scripts scripts,
        StorageModule storage, ReplicationModule replication, ClusterModule? cluster)
    {
        ProcessFacts facts = node.Host.Facts();
        long used = serving.Eviction.AllBytes;
        long keys = node.Databases.UsedBytes - node.StartupBytes;
        long reserved = Math.Max(node.Databases.ReservedBytes, used);
        long backlog = replication.Backlog?.ReservedBytes ?? 0;
        call.Reply.BeginCounted();
        int count = 0;
        Number(ref call, ref count, "peak.allocated", serving.Eviction.PeakBytes);
        Number(ref call, ref count, "total.allocated", used);
        Number(ref call, ref count, "startup.allocated", node.StartupBytes);
        Number(ref call, ref count, "replication.backlog", backlog);
        Number(ref call, ref count, "clients.slaves", replication.Primary.MemoryBytes);
        Number(ref call, ref count, "clients.normal", serving.ClientMemory.NormalBytes);
        Number(ref call, ref count, "cluster.links", cluster?.LinkBytes ?? 0);
        Number(ref call, ref count, "aof.buffer", storage.Aof.Writer.BufferedBytes);
        Number(ref call, ref count, "lua.caches", scripts.Cache.MemoryBytes);
        Number(ref call, ref count, "functions.caches", functions.Libraries.MemoryBytes);
        Number(ref call, ref count, "overhead.total", used - keys);
        Number(ref call, ref count, "keys.count", node.Databases.KeyCount);
        Number(ref call, ref count, "keys.bytes-per-key", node.Databases.KeyCount == 0 ? 0 : keys / node.Databases.KeyCount);
        Number(ref call, ref count, "dataset.bytes", keys);
        Ratio(ref call, ref count, "dataset.percentage", used == node.StartupBytes ? 0 : 100.0 * keys / (used - node.StartupBytes));
        Ratio(ref call, ref count, "peak.percentage", 100.0 * used / Math.Max(1, serving.Eviction.PeakBytes));
        Number(ref call, ref count, "allocator.allocated", used);
        Number(ref call, ref count, "allocator.active", reserved);
        Number(ref call, ref count, "allocator.resident", facts.ResidentBytes);
        Ratio(ref call, ref count, "allocator-fragmentation.ratio", used == 0 ? 1 : (double)reserved / used);
        Number(ref call, ref count, "allocator-fragmentation.bytes", reserved - used);
        Ratio(ref call, ref count, "allocator-rss.ratio", reserved == 0 ? 1 : (double)facts.ResidentBytes / reserved);
        Number(ref call, ref count, "allocator-rss.bytes", facts.ResidentBytes - reserved);
        Ratio(ref call, ref count, "rss-overhead.ratio", 1);
        Number(ref call, ref count, "rss-overhead.bytes", 0);
        Ratio(ref call, ref count, "fragmentation", used == 0 ? 1 : (double)facts.ResidentBytes / used);
        Number(ref call, ref count, "fragmentation.bytes", facts.ResidentBytes - used);
        call.Reply.EndCountedMap(count);
    }

    [Command("MEMORY|DOCTOR", arity: 2, Flags.None, Group.Server, since: "4.0.0",
        Summary = "Returns a report of possible memory problems in plain English.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_shards response_policy:special")]
    internal static void Doctor(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, Scripts scripts, ReplicationModule replication)
    {
        long used = serving.Eviction.AllBytes;
        var text = new StringBuilder();
        // Not only above the limit: after a refused write, the node is a little below it again, because that request is gone.
        if (serving.Eviction.WouldExceedLimit((long)(node.Options.MaxMemoryBytes / 10)) && !CanEvict(node))
            text.Append("More than 90% of maxmemory is in use, and maxmemory-policy allows no key to be evicted. At the limit, writes " +
                $"are refused. {RoomAdvice(node, serving)}\n");
        if (used < 5 << 20) text.Append("The dataset is too small to analyze its memory usage.\n");
        else
        {
            double fragmentation = (double)node.Databases.ReservedBytes / Math.Max(1, node.Databases.UsedBytes);
            if (serving.Eviction.PeakBytes > used * 3 / 2)
                text.Append("The peak memory usage was much higher than the current usage. Memory that has not been returned to the " +
                    "operating system is reused for new keys.\n");
            if (fragmentation > 1.4)
                text.Append(System.Globalization.CultureInfo.InvariantCulture,
                    $"Memory is fragmented: {fragmentation:F2} bytes are allocated for each byte of data. {DefragAdvice(node, serving)}\n");
            long replicaBytes = replication.Primary.MemoryBytes;
            long clientBytes = serving.ClientMemory.NormalBytes;
            int replicaCount = replication.Primary.Table.Count, scriptCount = scripts.Cache.Count;
            if (clientBytes / Math.Max(1, serving.Sessions.Count) > LargeClientBytes)
                text.Append($"Clients need {InfoText.Human(clientBytes)} for requests and replies. Some may read their replies too ")
                    .Append("slowly: look for large values of tot-mem in CLIENT LIST.\n");
            if (replicaBytes / Math.Max(1, replicaCount) > LargeReplicaBytes)
                text.Append($"{InfoText.Human(replicaBytes)} are waiting to be sent to replicas. ")
                    .Append("They, or the network, are too slow for the writes of this node.\n");
            if (scriptCount > ManyScripts)
                text.Append(System.Globalization.CultureInfo.InvariantCulture, $"There are {scriptCount} cached scripts. ")
                    .Append("Pass what varies as arguments instead of generating scripts.\n");
            if (text.Length == 0) text.Append("No memory problems found.\n");
        }

        call.Reply.Verbatim(Encoding.UTF8.GetBytes(text.ToString()), "txt"u8);
    }

    [Command("MEMORY|PURGE", arity: 2, Flags.None, Group.Server, since: "4.0.0",
        Summary = "Returns unused memory to the operating system.",
        Complexity = "Depends on the amount of unused memory.", Tips = "request_policy:all_shards response_policy:all_succeeded",
        Traits = Traits.CoversNodes)]
    internal static void Purge(ref CommandContext call, Session session, NodeState node, ServingModule serving)
    {
        var budget = Structures.SliceBudget.Unlimited;
        serving.Eviction.FreeRemoved(ref budget);
        node.Databases.ReturnUnusedMemory();
        call.Reply.Ok();
    }

    [Command("MEMORY|MALLOC-STATS", arity: 2, Flags.None, Group.Server, since: "4.0.0",
        Summary = "Returns the statistics of the memory allocator.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_shards response_policy:special")]
    internal static void MallocStats(ref CommandContext call, Session session, NodeState node)
    {
        Databases databases = node.Databases;
        call.Reply.Verbatim(Encoding.UTF8.GetBytes($"used bytes: {databases.UsedBytes}\nallocated bytes: " +
            $"{databases.ReservedBytes}\nvalues waiting to be freed: {databases.PendingFreeCount}\n"), "txt"u8);
    }

    [Command("MEMORY|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "4.0.0",
        Summary = "Lists the subcommands of MEMORY.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "MEMORY",
    [
        "DOCTOR", "    Return a report of possible memory problems.",
        "MALLOC-STATS", "    Return the statistics of the memory allocator.",
        "PURGE", "    Return unused memory to the operating system.",
        "STATS", "    Return details about the memory usage of the server.",
        "USAGE <key> [SAMPLES <count>]", "    Return the number of bytes that <key> and its value use in memory.",
    ]);

    private static string RoomAdvice(NodeState node, ServingModule serving)
    {
        long tenthBytes = (long)(node.Options.MaxMemoryBytes / 10), clientBytes = serving.ClientMemory.NormalBytes;
        return clientBytes > tenthBytes / 2 && !serving.Eviction.WouldExceedLimit(tenthBytes - clientBytes)
            ? $"Client buffers take {InfoText.Human(clientBytes)}: use CLIENT KILL ID for those with the most tot-mem in CLIENT LIST."
            : "Delete keys, raise maxmemory, or set another policy.";
    }

    private static bool CanEvict(NodeState node)
    {
        EvictionPolicy policy = node.Options.MaxMemoryPolicy;
        if (policy == EvictionPolicy.NoEviction) return false;
        if (policy is EvictionPolicy.AllKeysLru or EvictionPolicy.AllKeysLfu or EvictionPolicy.AllKeysRandom or EvictionPolicy.AllKeysLrm)
            return true;
        for (int i = 0; i < node.Databases.VisibleCount; i++)
            if (node.Databases[i].VolatileCount > 0) return true;
        return false;
    }

    private static string DefragAdvice(NodeState node, ServingModule serving) =>
        !node.Options.ActiveDefrag ? "To reduce this, turn on activedefrag."
        : serving.Cron.IgnoresWaste
            ? "activedefrag is on, but ignores less than active-defrag-ignore-bytes. To reduce this, lower that option."
            : "activedefrag is on and reduces this.";

    private static void Number(ref CommandContext call, ref int count, string name, long value)
    {
        call.Reply.Bulk(name);
        call.Reply.Integer(value);
        count++;
    }

    private static void Ratio(ref CommandContext call, ref int count, string name, double value)
    {
        call.Reply.Bulk(name);
        call.Reply.Double(Math.Round(value, 6));
        count++;
    }
}
