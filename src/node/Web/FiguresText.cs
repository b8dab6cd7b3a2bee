using System;
using System.Collections.Generic;
using System.Globalization;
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
        "io_threads_active",
        "txn_committed", "txn_reads", "txn_refused", "txn_unknown", "txn_locked_slots", "txn_lock_waiters", "txn_lock_waits", "txn_intents",
        "txn_decisions", "txn_oldest_record_ms", "txn_held_for_backup",
    ];

    private readonly Dictionary<string, string> _lines = [];
    private readonly List<string> _databases = [];
    private long _keys;

    /// <summary>The sections that have these lines.</summary>
    public static string[] Sections { get; } =
        ["server", "clients", "memory", "persistence", "stats", "replication", "cpu", "durability", "transactions", "keyspace"];

    /// <summary>The names and values of the lines, "keys" of all databases, and the "databases" that have some.</summary>
    public IEnumerable<(string Name, string Value)> All
    {
        get
        {
            foreach ((string name, string value) in _lines) yield return (name, value);
            yield return ("keys", _keys.ToString(CultureInfo.InvariantCulture));
            yield return ("databases", string.Join(' ', _databases));
        }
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
        if (Shown.Contains(name) || name.StartsWith("durability_", StringComparison.Ordinal)
            || name.StartsWith("copying_script_", StringComparison.Ordinal)) _lines[name] = value;
        else if (name.StartsWith("db", StringComparison.Ordinal) && value.StartsWith("keys=", StringComparison.Ordinal))
        {
            _keys += long.TryParse(value.Split(',')[0].AsSpan(5), CultureInfo.InvariantCulture, out long keys) ? keys : 0;
            _databases.Add(name[2..]);
        }
    }
}
