using System;
using System.Collections.Generic;

namespace Hexad.Options;

/// <summary>Options of Redis and Valkey that Hexad does not declare. A configuration file may have them; they cause a warning.</summary>
public static class ForeignOptions
{
    // Of Redis 7.4 to 8.8 and Valkey 9: they tune what Hexad does in another way, or does not have.
    private static readonly string[] Names =
    [
        "active-defrag-cycle-us", "aof-load-corrupt-tail-max-size", "array-slice-size", "array-sparse-kmax", "array-sparse-kmin",
        "cluster-compatibility-sample-ratio", "cluster-config-save-behavior", "cluster-manual-failover-timeout",
        "cluster-message-gossip-perc", "cluster-slot-migration-handoff-max-lag-bytes", "cluster-slot-migration-log-max-len",
        "cluster-slot-migration-max-archived-tasks", "cluster-slot-migration-sync-buffer-drain-timeout",
        "cluster-slot-migration-write-pause-timeout", "debug-context", "events-per-io-thread", "extended-redis-compatibility",
        "io-threads-always-active", "key-memory-histograms", "lazyexpire-nested-arbitrary-keys", "lookahead", "lua-enable-deprecated-api",
        "lua-enable-insecure-api", "max-new-connections-per-cycle", "max-new-tls-connections-per-cycle", "min-io-threads-avoid-copy-reply",
        "min-string-size-avoid-copy-reply", "min-string-size-avoid-copy-reply-threaded", "mptcp", "prefetch-batch-max-size",
        "rdb-version-check", "rdma-bind", "rdma-completion-vector", "rdma-port", "rdma-rx-size", "repl-mptcp", "repl-rdb-channel",
        "replica-full-sync-buffer-limit", "slot-migration-max-failover-repl-bytes",
    ];

    // The modules that come with Redis 8 name their options without a dot.
    private static readonly string[] BundledModules = ["search-", "ts-"];

    /// <summary>The options of newer servers.</summary>
    public static IReadOnlyList<string> All => Names;

    /// <summary>Whether the name is that of an option of a newer server.</summary>
    public static bool Has(string name) => Array.Exists(Names, known => known.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the name has the form of an option of a module.</summary>
    public static bool IsOfModule(string name) => name.Contains('.', StringComparison.Ordinal)
        || Array.Exists(BundledModules, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
}
