// INFO. Sections and names of lines are those of Redis 7.2, which monitoring tools read. Modules add the lines about their own counters.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Web;

namespace Hexad.Engine;

/// <summary>Writes INFO. The facts of the process are read once for each reply, or else once for each object.</summary>
public sealed class InfoReport(Node node) : IInfoSections
{
    private static readonly string[] All =
    [
        "server", "clients", "memory", "persistence", "threads", "stats", "replication", "cpu", "hotkeys", "modules", "commandstats",
        "errorstats", "latencystats", "cluster", "durability", "transactions", "changes", "standby", "keyspace", "keysizes", "tls",
        "search", "facts", "latency",
    ];

    private static readonly string[] Default =
    [
        "server", "clients", "memory", "persistence", "threads", "stats", "replication", "cpu", "hotkeys", "modules", "errorstats",
        "cluster", "durability", "keyspace",
    ];

    // Lines that tools expect about features that Hexad does not have: it does not fork.
    private static readonly string[] Absent =
    [
        "expired_stale_perc", "latest_fork_usec", "total_forks", "reply_buffer_shrinks", "reply_buffer_expands",
    ];

    private static readonly string[] ModuleLines = [.. ModuleList.InfoLines];
    private static readonly uint DebugSection = 1u << All.Length, HealthSectionBit = DebugSection << 1;
    private static readonly uint DefaultSections = (uint)Default.Sum(static name => 1 << Array.IndexOf(All, name));

    private InfoBytes? _reply;
    private Session? _reader;
    private ProcessFacts? _facts;
    private long? _systemBytes;
    private (EvictionPolicy Value, string? Name) _policy;

    /// <inheritdoc/>
    public IEnumerable<Searching.IndexReport> Indexes => node.Search.Figures.Shown;

    private bool ShowsCluster => _reader?.SeesCluster ?? node.State.Options.ClusterEnabled;

    private ProcessFacts Facts => _facts ??= node.State.Host.Facts();

    /// <summary>
    /// The text of the sections that the arguments name; "default", "all" and "everything" name groups of them. Without names: the default
    /// ones. Valid until the next call.
    /// </summary>
    public ReadOnlySpan<byte> Reply(scoped in CommandContext call, Session reader)
    {
        uint wanted = call.Count == 1 ? DefaultSections : 0;
        for (int i = 1; i < call.Count; i++) wanted |= SectionsNamed(call[i]);
        (_reply ??= new InfoBytes()).Begin((int)uint.PopCount(wanted));
        (_reader, _reply.Reader, _facts) = (reader, reader.User, null);
        Write(_reply, wanted);
        _reader = null;
        return _reply.Written;
    }

    /// <summary>The text of the default sections.</summary>
    public string Text()
    {
        var text = new InfoText();
        Write(text, DefaultSections);
        return text.ToString();
    }

    /// <summary>Writes one section.</summary>
    public void Write(InfoText text, string section)
    {
        switch (section)
        {
            case "server": Server(text, Facts); break;
            case "clients": Clients(text); break;
            case "memory": Memory(text); break;
            case "persistence": text.Section("Persistence"); node.Storage.Persistence.AddInfo(text); break;
            case "threads": Threads(text); break;
            case "stats": Stats(text); break;
            case "replication": text.Section("Replication"); node.Replication.AddInfo(text, _reader); break;
            case "cpu": Cpu(text, Facts); break;
            case "hotkeys": text.Section("Hotkeys"); node.Serving.Observer.HotKeys.AddInfo(text); break;
            case "modules":
                text.Section("Modules");
                foreach (string module in ModuleLines) text.Line("module", module);
                break;
            case "commandstats": CommandStats(text); break;
            case "errorstats": ErrorStats(text); break;
            case "latencystats": LatencyStats(text); break;
            case "latency": Latency(text); break;
            case "cluster": Cluster(text); break;
            case "durability": node.Durable?.AddSection(text); break;
            case "transactions":
                node.CrossShard?.AddSection(text);
                node.State.Statistics.RelatedKeys.AddInfo(text, node.State.KeySlots.Groups, node.State.Now.Monotonic);
                break;
            case "changes": node.Changes?.AddSection(text); break;
            case "standby": node.Standby?.AddSection(text); break;
            case "facts": node.Facts?.AddSection(text); break;
            case "keysizes": KeySizeGroups(text); break;
            case "search": node.Search.Figures.AddSection(text); break;
            case "tls": text.Section("TLS"); node.Tls.AddInfo(text); break;
            default: Keyspace(text); break;
        }
    }

    // One bit for each section of All, and one each for "debug" and "health".
    private static uint SectionsNamed(ReadOnlySpan<byte> name)
    {
        for (int i = 0; i < All.Length; i++)
            if (Ascii.EqualsIgnoreCase(name, All[i])) return 1u << i;
        if (Ascii.EqualsIgnoreCase(name, "all"u8) || Ascii.EqualsIgnoreCase(name, "everything"u8)) return DebugSection - 1;
        if (Ascii.EqualsIgnoreCase(name, "health"u8)) return HealthSectionBit;
        return Ascii.EqualsIgnoreCase(name, "default"u8) ? DefaultSections : Ascii.EqualsIgnoreCase(name, "debug"u8) ? DebugSection : 0;
    }

    private void Write(InfoText text, uint sections)
    {
        for (int i = 0; i < All.Length; i++)
            if ((sections >> i & 1) != 0) Write(text, All[i]);
        if ((sections & DebugSection) != 0) Debug(text);
        if ((sections & HealthSectionBit) != 0) HealthSection.Write(text, node);
    }

    private void Server(InfoText text, ProcessFacts facts)
    {
        NodeOptions options = node.State.Options;
        long uptimeSeconds = (node.State.Now.Monotonic - node.State.StartedAt.Monotonic) / 1000;
        text.Section("Server");
        text.Line("redis_version", options.RedisVersion);
        text.Line("server_name", "hexad");
        text.Line("hexad_version", Versions.Hexad);
        text.Line("redis_git_sha1", facts.Build.GitSha1);
        text.Line("redis_git_dirty", facts.Build.IsModified ? 1 : 0);
        text.Line("redis_build_id", "0");
        text.Line("redis_mode", ShowsCluster ? "cluster" : "standalone");
        text.Line("server_mode", ShowsCluster ? "cluster" : "standalone");
        text.Line("availability_zone", options.AvailabilityZone);
        text.Line("os", facts.System);
        text.Line("arch_bits", 64);
        text.Line("instruction_set", Platform.InstructionSet);
        text.Line("hexad_host", Platform.HostName);
        text.Line("monotonic_clock", "POSIX clock_gettime");
        text.Line("multiplexing_api", facts.Multiplexing);
        text.Line("atomicvar_api", "none");
        text.Line("gcc_version", "0.0.0");
        text.Line("process_id", facts.ProcessId);
        text.Line("process_supervised", facts.Supervisor);
        text.Id("run_id", node.State.RunId);
        text.Line("tcp_port", options.Port != 0 ? options.Port : options.TlsPort);
        text.Line("server_time_usec", node.State.Now.WallUs);
        text.Line("uptime_in_seconds", uptimeSeconds);
        text.Line("uptime_in_days", uptimeSeconds / 86400);
        text.Line("hz", node.Serving.Cron.Hz);
        text.Line("configured_hz", options.Hz);
        text.Line("lru_clock", node.State.Now.Wall.Value / 1000 & 0xFFFFFF);
        text.Line("executable", facts.Executable);
        text.Line("config_file", facts.ConfigFile);
        text.Line("io_threads_active", node.State.Host.IoThreads.Count > 0 ? 1 : 0);
        text.Line("available_cpus", facts.CpuCount);
        if (node.Shutdown.IsInProgress) text.Line("shutdown_in_milliseconds", node.Shutdown.LeftMs);
        if (node is { ClientPorts: { } ports, Listeners.HasTransient: true })
            text.Line("unavailable_ports", string.Join(',', ports.Unavailable));
        string addresses = string.Join(",bind=", options.Bind.Addresses);
        if (options.Port != 0) text.Line("listener0", $"name=tcp,bind={addresses},port={options.Port}");
        if (options.TlsPort != 0) text.Line("listener2", $"name=tls,bind={addresses},port={options.TlsPort}");
    }

    private void Clients(InfoText text)
    {
        text.Section("Clients");
        text.Line("maxclients", node.State.Options.MaxClients);
        text.Line("tracking_clients", node.Tracking.Count);
        node.Serving.Sessions.AddInfo(text);
        node.Serving.ClientMemory.AddInfo(text);
        node.Serving.KeyWaits.AddInfo(text);
        node.Serving.Pause.AddInfo(text);
        text.Line("total_watched_keys", node.Serving.Watches.KeyCount);
        text.Line("cluster_connections", node.Cluster?.LinkCount ?? 0);
    }

    private void Memory(InfoText text)
    {
        long residentBytes = _facts?.ResidentBytes ?? node.State.Host.ResidentBytes();
        long used = node.Serving.Eviction.AllBytes;
        long reserved = Math.Max(node.State.Databases.ReservedBytes, used);
        long resident = Math.Max(residentBytes, reserved);

        // Memory lost to fragmentation, without the program and its runtime, which are most of the resident memory of an empty node.
        long wasted = reserved - used;
        long peak = node.Serving.Eviction.PeakBytes;
        long keys = node.State.Databases.UsedBytes - node.State.StartupBytes;
        text.Section("Memory");
        text.Bytes("used_memory", used);
        text.Bytes("used_memory_rss", residentBytes);
        text.Bytes("used_memory_peak", peak);
        text.Line("used_memory_peak_time", node.Serving.Eviction.PeakTime.Value / 1000);
        text.Fraction("used_memory_peak_perc", Percent(used, peak), "%");
        text.Line("used_memory_overhead", used - keys);
        text.Line("used_memory_startup", node.State.StartupBytes);
        text.Line("used_memory_dataset", keys);
        text.Fraction("used_memory_dataset_perc", Percent(keys, used - node.State.StartupBytes), "%");
        text.Line("allocator_allocated", used);
        text.Line("allocator_active", reserved);
        text.Line("allocator_resident", reserved);
        text.Bytes("total_system_memory", _systemBytes ??= Facts.TotalSystemBytes);
        Scripts scripts = node.Scripts;
        (long scriptBytes, long functionBytes) = (scripts.StateBytes, node.Functions.StateBytes);
        text.Bytes("used_memory_lua", scriptBytes);
        text.Line("used_memory_vm_eval", scriptBytes);
        text.Line("used_memory_scripts_eval", scripts.Cache.MemoryBytes);
        text.Line("number_of_cached_scripts", scripts.Cache.Count);
        text.Line("number_of_functions", node.Functions.Libraries.FunctionCount);
        text.Line("number_of_libraries", node.Functions.Libraries.Count);
        text.Line("used_memory_vm_functions", functionBytes);
        text.Bytes("used_memory_vm_total", scriptBytes + functionBytes);
        text.Line("used_memory_functions", node.Functions.Libraries.MemoryBytes);
        text.Bytes("used_memory_scripts", scripts.Cache.MemoryBytes + node.Functions.Libraries.MemoryBytes);
        text.Bytes("maxmemory", (long)Math.Min(node.State.Options.MaxMemoryBytes, long.MaxValue));
        text.Line("maxmemory_policy", PolicyName());
        text.Fraction("allocator_frag_ratio", Ratio(reserved, used));
        text.Line("allocator_frag_bytes", wasted);
        text.Fraction("allocator_rss_ratio", 1);
        text.Line("allocator_rss_bytes", 0);
        text.Fraction("rss_overhead_ratio", Ratio(resident, reserved));
        text.Line("rss_overhead_bytes", resident - reserved);
        text.Fraction("mem_fragmentation_ratio", Ratio(resident, resident - wasted));
        text.Line("mem_fragmentation_bytes", wasted);
        text.Line("mem_not_counted_for_evict", node.Serving.Eviction.UncountedBytes);
        text.Line("mem_replication_backlog", node.Replication.Backlog?.ReservedBytes ?? 0);
        text.Line("mem_total_replication_buffers", node.Replication.Backlog?.Capacity ?? 0);
        text.Line("mem_clients_slaves", node.Replication.Primary.MemoryBytes);
        text.Line("mem_clients_normal", node.Serving.ClientMemory.NormalBytes);
        text.Line("mem_cluster_links", (node.Cluster?.LinkBytes ?? 0) + node.Serving.ClientMemory.Transit.BytesWithOutput);
        text.Line("mem_aof_buffer", node.Storage.Aof.Writer.BufferedBytes);
        text.Line("mem_allocator", "hexad-slabs");
        text.Line("active_defrag_running", node.Serving.Cron.DefragPercent);
        text.Line("lazyfree_pending_objects", node.State.Databases.PendingFreeCount);
        text.Line("lazyfreed_objects", node.State.Statistics.LazyFreedObjects);
    }

    // As Redis: thread 0 is that of the node. It has what no other has.
    private void Threads(InfoText text)
    {
        text.Section("Threads");
        IReadOnlyList<IoThreadCounts> others = node.State.Host.IoThreads;
        (long Reads, long Writes) all = SumOf(others);
        Statistics statistics = node.State.Statistics;
        int clients = others.Count == 0 ? node.Serving.Sessions.Count : node.Serving.Sessions.All.Count(static s => s.Link!.IoThread == 0);
        Line(0, clients, Math.Max(0, statistics.ReadsProcessed - all.Reads), Math.Max(0, statistics.WritesProcessed - all.Writes));
        for (int i = 0; i < others.Count; i++) Line(i + 1, others[i].Clients, others[i].Reads, others[i].Writes);

        void Line(int number, int count, long reads, long writes) =>
            text.Line(number == 0 ? "io_thread_0" : $"io_thread_{number}", $"clients={count},reads={reads},writes={writes}");
    }

    private static (long Reads, long Writes) SumOf(IReadOnlyList<IoThreadCounts> threads)
    {
        (long reads, long writes) = (0, 0);
        for (int i = 0; i < threads.Count; i++) (reads, writes) = (reads + threads[i].Reads, writes + threads[i].Writes);
        return (reads, writes);
    }

    private void Stats(InfoText text)
    {
        text.Section("Stats");
        node.State.Statistics.AddInfo(text);
        node.State.Statistics.LongCommands.AddInfo(text, node.State.Now.Monotonic);
        node.Serving.Services.AddInfo(text);
        node.Serving.Eviction.AddInfo(text);
        node.Serving.Cron.AddInfo(text);
        node.PubSub.AddInfo(text);
        node.Tracking.AddInfo(text);
        node.Serving.ReplicaExpiry.AddInfo(text);
        node.Migrations.AddInfo(text);
        (long reads, long writes) = SumOf(node.State.Host.IoThreads);
        text.Line("io_threaded_reads_processed", reads);
        text.Line("io_threaded_writes_processed", writes);
        foreach (string name in Absent) text.Line(name, 0);
    }

    private static void Cpu(InfoText text, ProcessFacts facts)
    {
        text.Section("CPU");
        text.Seconds("used_cpu_sys", facts.SystemCpuSeconds);
        text.Seconds("used_cpu_user", facts.UserCpuSeconds);
        text.Seconds("used_cpu_sys_children", 0);
        text.Seconds("used_cpu_user_children", 0);
        text.Seconds("used_cpu_sys_main_thread", facts.LoopSystemCpuSeconds);
        text.Seconds("used_cpu_user_main_thread", facts.LoopUserCpuSeconds);
    }

    private void CommandStats(InfoText text)
    {
        text.Section("Commandstats");
        foreach (CommandRow row in CommandTable.AllRows())
        {
            CommandCounters counters = node.State.Statistics.ByCommand[row.Id];
            if (counters.Calls == 0 && counters.Rejected == 0 && counters.Failed == 0) continue;
            long us = counters.Nanoseconds / 1000;
            double perCall = counters.Calls == 0 ? 0 : (double)us / counters.Calls;
            text.Line("cmdstat_" + row.FullName, string.Create(CultureInfo.InvariantCulture,
                $"calls={counters.Calls},usec={us},usec_per_call={perCall:F2}," +
                $"rejected_calls={counters.Rejected},failed_calls={counters.Failed}"));
        }
    }

    private void ErrorStats(InfoText text)
    {
        text.Section("Errorstats");
        if (node.State.Statistics.ErrorsByCode.Count == 0) return;
        var errors = new SortedDictionary<string, long>(node.State.Statistics.ErrorsByCode, StringComparer.Ordinal);
        foreach ((string code, long count) in errors)
            text.Line("errorstat_" + code, string.Create(CultureInfo.InvariantCulture, $"count={count}"));
    }

    private void LatencyStats(InfoText text)
    {
        text.Section("Latencystats");
        if (!node.State.Options.LatencyTracking) return;
        foreach (CommandRow row in CommandTable.AllRows())
        {
            if (node.State.Statistics.Latencies[row.Id] is not { Count: > 0 } latencies) continue;
            var parts = new List<string>();
            foreach (double percent in node.State.Options.LatencyPercentiles.Values)
                parts.Add(string.Create(CultureInfo.InvariantCulture, $"p{percent:R}={latencies.Percentile(percent) / 1000.0:F3}"));
            text.Line("latency_percentiles_usec_" + row.FullName, string.Join(',', parts));
        }
    }

    private void Latency(InfoText text)
    {
        text.Section("Latency");
        node.State.Statistics.Waits.AddInfo(text, node.State.Now.Monotonic);
        node.Replication.Confirmations.AddInfo(text);
    }

    private void Cluster(InfoText text)
    {
        text.Section("Cluster");
        text.Line("cluster_enabled", ShowsCluster);
        if (node is { Serving.Redelivery: { } redelivery, State.Options.RedeliveryWindowMs: > 0 }) redelivery.AddInfo(text);
        if (node is { OneServer: { } port, State.Options.RedeliveryWindowMs: > 0 })
            text.Line("cluster_redelivered_elements", port.RedeliveredCount);
        if (node.Cluster is { IsStarted: true, Machine.Layout.Stage: >= Hexad.Cluster.ShardStage.Converting })
            text.Line("cluster_converting", true);
        if (node.Serving.ClosedSlots.Count is > 0 and var closedCount) text.Line("cluster_closed_slots", closedCount);
        node.Facts?.AddClusterInfo(text);
        long conflictCount = 0;
        foreach (Database db in node.State.Databases.Visible) conflictCount += db.ConflictCount;
        if (conflictCount > 0) text.Line(ConflictName.CountField, conflictCount);
        if (node.Cluster is { IsStarted: true, Machine.LastTakeover: { SilentMs: { } silentMs } takeover })
        {
            text.Line("cluster_last_takeover_from", takeover.Address);
            text.Line("cluster_last_takeover_ms", silentMs);
        }

        int otherSecretCount = (node.Cluster?.OtherSecretCount ?? 0) + (node.Calls?.OtherSecretCount ?? 0);
        if (otherSecretCount > 0) text.Line("cluster_links_with_other_secret", otherSecretCount);
        if (node.Cluster is { Reach.ClosesPort: true }) text.Line("cluster_port_isolated", true);
        node.Cluster?.KeyGroups.AddInfo(text);
        if (node.SingleShard is null) return;
        text.Line("cluster_single_shard", true);
        text.Line("cluster_sentinel_lookups", node.State.Statistics.SentinelLookups);
        text.Line("cluster_unshardable_calls", node.State.Statistics.UnshardableCalls);
        text.Line("cluster_last_unshardable_call", node.State.Statistics.LastUnshardableCall);
        text.Line("cluster_redelivered_elements", node.SingleShard.Redelivery.Count);
    }

    private void Keyspace(InfoText text)
    {
        text.Section("Keyspace");
        for (int i = 0; i < node.State.Databases.VisibleCount; i++)
        {
            Database db = node.State.Databases[i];
            if (db.KeyCount == 0) continue;
            text.Line(i == 0 ? "db0" : $"db{i}", $"keys={db.KeyCount},expires={db.VolatileCount},avg_ttl={db.AverageTtlMs}");
        }
    }

    private void KeySizeGroups(InfoText text)
    {
        text.Section("Keysizes");
        for (int i = 0; i < node.State.Databases.VisibleCount; i++)
            if (node.State.Databases[i].KeyCount > 0) KeySizes.AddInfo(text, node.State.Databases[i]);
    }

    private void Debug(InfoText text)
    {
        text.Section("Debug");
        node.State.Statistics.AddDebugInfo(text);
    }

    private string PolicyName()
    {
        NodeOptions options = node.State.Options;
        if (_policy.Name is null || _policy.Value != options.MaxMemoryPolicy)
            _policy = (options.MaxMemoryPolicy, options.GetText(NodeOptions.Find("maxmemory-policy")!));
        return _policy.Name;
    }

    private static double Percent(long part, long whole) => whole == 0 ? 0 : 100.0 * part / whole;

    private static double Ratio(long a, long b) => b == 0 ? 1 : (double)a / b;
}
