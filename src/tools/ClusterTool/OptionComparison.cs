using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>The options that differ between the nodes of a cluster, and how each of them can be changed.</summary>
internal static class OptionComparison
{
    private const string Hidden = "(redacted)";

    /// <summary>The first letters of options that belong to a single node, its process or its machine.</summary>
    private static readonly string[] Own =
    [
        "databases", "port", "tls-port", "cluster-port", "bind", "dir", "dbfilename", "appendfilename", "appenddirname", "logfile",
        "pidfile", "unixsocket", "aclfile", "metrics-port", "daemonize", "supervised", "syslog-", "always-show-logo", "set-proc-title",
        "socket-mark-id", "disable-thp", "rdma-", "io-threads", "hide-secrets-from-config-get",
        "cluster-config-file", "cluster-machine", "cluster-announce-", "cluster-replica-no-failover", "replicaof", "replica-priority",
        "replica-announce", "proc-title-template", "tls-cert", "tls-key", "tls-client-", "server_cpulist", "server-cpulist", "bio_cpulist",
        "bio-cpulist", "aof_rewrite_cpulist", "aof-rewrite-cpulist", "bgsave_cpulist", "bgsave-cpulist", "availability-zone",
        "primary-port", "sentinel-port", "sentinel-announce-port", "cluster-scale-order",
    ];

    /// <summary>Parts of second names of other options.</summary>
    private static readonly string[] SecondNames =
        ["slave", "ziplist", "commandlog-execution", "commandlog-slow", "primaryauth", "primaryuser", "lua-time-limit"];

    /// <summary>The other options that CONFIG SET refuses.</summary>
    private static readonly string[] FixedAtStart =
    [
        "cluster-enabled", "cluster-databases", "enable-debug-command", "enable-module-command", "enable-protected-configs", "hash-seed",
        "mptcp", "repl-mptcp", "rdbchecksum", "tcp-backlog", "cluster-single-shard",
    ];

    /// <summary>A finding for each option that differs, unless every node has the default of its server.</summary>
    public static IEnumerable<Finding> Findings(IReadOnlyList<Patient> nodes, CommandText commands)
    {
        IEnumerable<string> names = nodes.SelectMany(static node => node.Options.Keys).Distinct();
        foreach (string name in names.Where(static name => !IsOwn(name)).Order(StringComparer.Ordinal))
        {
            List<Patient> knowing = [.. nodes.Where(node => node.Options.ContainsKey(name))];
            // If one node hides a secret, all that can be compared is whether it is set.
            bool isHidden = knowing.Exists(node => node.Options[name] == Hidden);
            List<IGrouping<string, Patient>> values = [.. knowing
                .GroupBy(node => isHidden && node.Options[name].Length > 0 ? Hidden : node.Options[name])
                .OrderByDescending(static group => group.Count())];
            if (values.Count == 1 || knowing.TrueForAll(node => node.Options[name] == DefaultOf(name, node))) continue;
            bool isSecret = name.Contains("pass", StringComparison.Ordinal) || name.Contains("auth", StringComparison.Ordinal)
                || name.Contains("secret", StringComparison.Ordinal);
            yield return new Finding(
                isSecret ? $"The option {name} differs between nodes."
                    : $"The option {name} is {string.Join(", and ", values.Select(static group =>
                        $"'{group.Key}' on {Addresses(group)}"))}.",
                "After a failover, the shard behaves differently.",
                Remedy(name, isSecret ? null : values[0].Key, [.. values.Skip(1).SelectMany(static group => group)], commands));
        }
    }

    // A secret has no value.
    private static string Remedy(string name, string? value, List<Patient> others, CommandText commands)
    {
        if (FixedAtStart.Contains(name))
        {
            return $"Set {name} to '{value}' in the configuration file or on the command line of {Addresses(others)}. "
                + "It takes effect with a restart.";
        }

        string word = value is null ? "VALUE" : $"'{value.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        return commands.Node(others[0].Host, others[0].Port, $"CONFIG SET {name} {word}") + ", then CONFIG REWRITE"
            + (others.Count > 1 ? $"; the same on {Addresses(others.Skip(1))}" : "");
    }

    /// <summary>The default of an option for which servers or their versions have different ones; null for any other option.</summary>
    private static string? DefaultOf(string name, Patient node)
    {
        Version version = Version.TryParse(node.Version.Split('-', '+')[0], out Version? parsed) ? parsed : new Version();
        bool isValkey8 = node.Server == ServerKind.Valkey && version.Major >= 8;
        bool isRedis6 = node.Server == ServerKind.Redis && version.Major < 7;
        return name switch
        {
            "lazyfree-lazy-eviction" or "lazyfree-lazy-expire" or "lazyfree-lazy-server-del" or "lazyfree-lazy-user-del"
                or "lazyfree-lazy-user-flush" or "replica-lazy-flush" or "hide-user-data-from-log" => isValkey8 ? "yes" : "no",
            "repl-backlog-size" => isValkey8 ? "10485760" : "1048576",
            "repl-diskless-sync" => isRedis6 ? "no" : "yes",
            "acl-pubsub-default" => isRedis6 ? "allchannels" : "resetchannels",
            "propagation-error-behavior" => node.Server == ServerKind.Hexad && version >= new Version(0, 2) ? "resync" : "ignore",
            _ => null,
        };
    }

    private static string Addresses(IEnumerable<Patient> some) => string.Join(", ", some.Select(static node => node.Address));

    private static bool IsOwn(string option) =>
        Array.Exists(Own, own => option.StartsWith(own, StringComparison.Ordinal))
        || Array.Exists(SecondNames, old => option.Contains(old, StringComparison.Ordinal));
}
