using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Clustering;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The lines of INFO that the dashboard shows. They are written by this node, or read from the INFO of another server.</summary>
internal sealed class FiguresText : InfoText
{
    private static readonly HashSet<string> Shown =
    [
        "hexad_version", "valkey_version", "redis_version", "loading", "connected_clients", "used_memory", "maxmemory",
        "instantaneous_ops_per_sec", "used_cpu_sys", "used_cpu_user", "master_link_status", "master_sync_in_progress", "master_repl_offset",
        "slave_repl_offset", "redis_git_sha1", "redis_git_dirty", "main_thread_cpu_percent", "main_thread_busy_percent",
        "io_threads_active", "io_threads", "maxmemory_policy", "mem_not_counted_for_evict", "aof_enabled", "aof_last_write_status",
        "rdb_last_bgsave_status", "aof_load_failed_commands", "available_cpus", "master_host", "master_port",
        "mem_clients_normal", "used_memory_dataset",
        "txn_committed", "txn_reads", "txn_refused", "txn_unknown", "txn_locked_slots", "txn_lock_waiters", "txn_lock_waits", "txn_intents",
        "txn_decisions", "txn_oldest_record_ms", "txn_held_for_backup",
        "cluster_single_shard",
        "cluster_enabled", "cluster_key_groups", "cluster_key_groups_version", "cluster_key_groups_changing", "cluster_key_groups_move",
    ];

    private static readonly string[] ShownPrefixes =
    [
        "durability_", "copying_script_", "related_keys", "key_group_", "changes_", "standby_", "tls_", "facts_",
        "latency_commit", "latency_sync", "latency_confirm",
    ];

    private readonly Dictionary<string, string> _lines = [];
    private readonly List<string> _databases = [];
    private long _keys, _expiringKeys;

    /// <summary>The sections that have these lines.</summary>
    public static string[] Sections { get; } =
    [
        "server", "clients", "memory", "persistence", "stats", "replication", "cpu", "durability", "transactions", "changes", "standby",
        "keyspace", "tls", "facts", "cluster", "latency",
    ];

    /// <summary>The names and values of the lines, "keys" and "expires" of all databases, and the "databases" with keys.</summary>
    public IEnumerable<(string Name, string Value)> All
    {
        get
        {
            foreach ((string name, string value) in _lines) yield return (name, value);
            yield return ("keys", _keys.ToString(CultureInfo.InvariantCulture));
            yield return ("expires", _expiringKeys.ToString(CultureInfo.InvariantCulture));
            yield return ("databases", string.Join(' ', _databases));
        }
    }

    /// <summary>Those of this node.</summary>
    public static FiguresText Of(IInfoSections info, NodeState node, ClusterModule? cluster)
    {
        var figures = new FiguresText();
        foreach (string section in Sections) info.Write(figures, section);
        figures.Line("io_threads", node.Options.IoThreads);
        foreach ((string name, string value) in cluster is { IsStarted: true } ? MemberFigures.Of(node, cluster) : [])
            figures._lines[name] = value;
        return figures;
    }

    /// <summary>Reads the text of INFO.</summary>
    public static FiguresText Read(string info)
    {
        var figures = new FiguresText();
        foreach (string line in info.Split("\r\n"))
        {
            int colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0) figures.Line(line[..colon], line[(colon + 1)..]);
        }

        return figures;
    }

    /// <inheritdoc/>
    public override void Section(string title)
    {
    }

    /// <inheritdoc/>
    public override void Line(string name, string value)
    {
        if (Shown.Contains(name) || HasShownPrefix(name)) _lines[name] = value;
        else if (name.StartsWith("db", StringComparison.Ordinal) && value.StartsWith("keys=", StringComparison.Ordinal))
        {
            _keys += Count(value, "keys=");
            _expiringKeys += Count(value, "expires=");
            _databases.Add(name[2..]);
        }
    }

    private static bool HasShownPrefix(string name) =>
        Array.Exists(ShownPrefixes, shown => name.StartsWith(shown, StringComparison.Ordinal));

    private static long Count(string line, string field) =>
        Array.Find(line.Split(','), part => part.StartsWith(field, StringComparison.Ordinal)) is { } found
        && long.TryParse(found.AsSpan(field.Length), CultureInfo.InvariantCulture, out long count) ? count : 0;
}
