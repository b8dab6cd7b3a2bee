using System;
using System.Collections.Generic;

namespace Hexad.OneServer;

/// <summary>How INFO on the port makes one value of those of the primaries.</summary>
public enum InfoMerge
{
    /// <summary>The field is about the client's node, or is the same everywhere.</summary>
    Own,
    Sum,

    /// <summary>The least value; of a flag, whether all have it.</summary>
    Least,

    /// <summary>The greatest value; of a flag, whether any has it.</summary>
    Greatest,

    /// <summary>"ok" only if all report that, and their replicas too.</summary>
    Status,

    /// <summary>A sum in which 0 means no limit.</summary>
    Limit,

    /// <summary>It is computed from other merged fields.</summary>
    Derived,

    /// <summary>The keys of a database, and their average time to live.</summary>
    Database,

    /// <summary>A list of sizes with their counts, which are summed.</summary>
    Histogram,
}

/// <summary>
/// The merge of each field of INFO. What describes the data or its files covers all shards. What describes connections, work or the place
/// in the cluster is that of one node. A test fails for a field that is missing here.
/// </summary>
public static class InfoMerges
{
    // The first row that matches counts.
    private static readonly (string Section, InfoMerge Merge, string Patterns)[] Rows =
    [
        ("Memory", InfoMerge.Own, "total_system_memory* number_of_* maxmemory_policy mem_allocator allocator_rss_ratio"),
        ("Memory", InfoMerge.Derived, "*_human used_memory_peak_perc used_memory_dataset_perc allocator_frag_ratio rss_overhead_ratio"),
        ("Memory", InfoMerge.Derived, "mem_fragmentation_ratio"),
        ("Memory", InfoMerge.Greatest, "used_memory_peak_time active_defrag_running"),
        ("Memory", InfoMerge.Limit, "maxmemory"),
        ("Memory", InfoMerge.Sum, "used_memory* allocator_* rss_overhead_bytes mem_* lazyfree_pending_objects lazyfreed_objects"),
        ("Persistence", InfoMerge.Status, "*_status"),
        ("Persistence", InfoMerge.Least, "rdb_last_save_time rdb_saves aof_enabled aof_rewrites"),
        ("Persistence", InfoMerge.Greatest, "loading async_loading *_in_progress aof_rewrite_scheduled aof_pending_rewrite *_time_sec"),
        ("Persistence", InfoMerge.Greatest, "current_cow_size_age aof_rewrites_consecutive_failures aof_load_json_source_guessed"),
        ("Persistence", InfoMerge.Sum, "*_size current_cow_peak current_save_keys_* rdb_changes_since_* rdb_last_load_keys_*"),
        ("Persistence", InfoMerge.Sum, "aof_load_failed_commands aof_buffer_length aof_pending_bio_fsync aof_delayed_fsync"),
        ("Persistence", InfoMerge.Derived, "current_fork_perc"),
        ("Persistence", InfoMerge.Own, "loading_* aof_kept_directory"),
        ("Stats", InfoMerge.Sum, "expired_keys expired_subkeys expired_fields evicted_keys keyspace_hits keyspace_misses"),
        ("Stats", InfoMerge.Sum, "unexpected_error_replies expired_time_cap_reached_count"),
        ("Stats", InfoMerge.Greatest, "*_eviction_exceeded_time"),
        ("Stats", InfoMerge.Own, "total_connections_received rejected_connections evicted_clients client_* total_net_* *_processed"),
        ("Stats", InfoMerge.Own, "instantaneous_* eventloop_* main_thread_* slowlog_* *active_defrag_* expire_cycle_cpu_milliseconds"),
        ("Stats", InfoMerge.Own, "sync_* node_calls_* acl_access_denied_* pubsub* tracking_* total_error_replies uncommitted_replies"),
        ("Stats", InfoMerge.Own, "evicted_scripts dump_payload_sanitizations slave_expires_tracked_keys migrate_cached_sockets"),
        ("Stats", InfoMerge.Own, "expired_stale_perc latest_fork_usec total_forks reply_buffer_* long_command*"),
        ("Keyspace", InfoMerge.Database, "db*"),
        ("Keysizes", InfoMerge.Histogram, "db*"),
        ("Search", InfoMerge.Greatest, "search_number_of_*"),
        ("Search", InfoMerge.Sum, "search_total_num_docs_in_indexes search_used_memory_indexes search_errors_indexing_failures"),
        ("Search", InfoMerge.Own, "search_total_queries_processed search_failed_queries search_timeouts search_partial_results"),
    ];

    private static readonly HashSet<string> OwnSections =
    [
        "Server", "Clients", "Threads", "Replication", "CPU", "Hotkeys", "Modules", "Commandstats", "Errorstats", "Latencystats",
        "Cluster", "Durability", "Transactions", "Changes", "Standby", "Facts", "TLS", "Debug", "Latency",
    ];

    /// <summary>Whether a section needs the INFO of the other primaries.</summary>
    public static bool CoversShards(string section) => Array.Exists(Rows, row => row.Section == section);

    /// <summary>Null if none is declared.</summary>
    public static InfoMerge? Of(string section, string field)
    {
        if (OwnSections.Contains(section)) return InfoMerge.Own;
        foreach ((string title, InfoMerge merge, string patterns) in Rows)
        {
            if (title != section) continue;
            foreach (Range pattern in patterns.AsSpan().Split(' '))
                if (Matches(patterns.AsSpan(pattern), field)) return merge;
        }

        return null;
    }

    private static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> field) => pattern switch
    {
        ['*', .. var middle, '*'] => field.Contains(middle, StringComparison.Ordinal),
        ['*', .. var end] => field.EndsWith(end, StringComparison.Ordinal),
        [.. var start, '*'] => field.StartsWith(start, StringComparison.Ordinal),
        _ => field.SequenceEqual(pattern),
    };
}
