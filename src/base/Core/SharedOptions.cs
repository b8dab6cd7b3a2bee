using System;

namespace Hexad.Core;

/// <summary>The options that should have one value on all nodes of a cluster, by their names in Hexad, Redis and Valkey.</summary>
public static class SharedOptions
{
    /// <summary>The first letters of options that belong to a single node, its process or its machine.</summary>
    private static readonly string[] Own =
    [
        "databases", "port", "tls-port", "cluster-port", "bind", "dir", "dbfilename", "appendfilename", "appenddirname", "logfile",
        "pidfile", "unixsocket", "aclfile", "metrics-port", "daemonize", "supervised", "syslog-", "always-show-logo", "set-proc-title",
        "socket-mark-id", "disable-thp", "rdma-", "io-threads", "hide-secrets-from-config-get", "damaged-files", "client-ports-managed",
        "cluster-config-file", "cluster-machine", "cluster-announce-", "cluster-replica-no-failover", "replicaof", "replica-priority",
        "replica-announce", "proc-title-template", "tls-cert", "tls-key", "tls-client-", "server_cpulist", "server-cpulist", "bio_cpulist",
        "bio-cpulist", "aof_rewrite_cpulist", "aof-rewrite-cpulist", "bgsave_cpulist", "bgsave-cpulist", "availability-zone",
        "primary-port", "sentinel-port", "sentinel-announce-port", "cluster-scale-order", "cluster-adopt-shard", "aof-json-source",
        "tls-sni-", "cluster-single-voter", "machine-stopping",
    ];

    /// <summary>Those that begin like one of these, but decide what the clients of every node can rely on.</summary>
    private static readonly string[] Exceptions = ["primary-port-order", "primary-port-unknown-outcome", "primary-port-tls-only"];

    /// <summary>Parts of second names of other options.</summary>
    private static readonly string[] SecondNames =
        ["slave", "ziplist", "commandlog-execution", "commandlog-slow", "primaryauth", "primaryuser", "lua-time-limit"];

    /// <summary>Whether it is the path of a file that all nodes need, but each machine may keep in another place.</summary>
    public static bool IsPath(string option) =>
        option is "tls-ca-cert-file" or "tls-ca-cert-dir" or "tls-dh-params-file" or "standby-password-file";

    /// <summary>Whether this is the first name of such an option.</summary>
    public static bool Has(string option) =>
        (Exceptions.Contains(option) || !Array.Exists(Own, own => option.StartsWith(own, StringComparison.Ordinal)))
        && !Array.Exists(SecondNames, old => option.Contains(old, StringComparison.Ordinal));
}
