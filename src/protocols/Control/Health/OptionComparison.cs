using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>The options that differ between the nodes of a cluster, and how each of them can be changed.</summary>
public static class OptionComparison
{
    public const string Hidden = "(redacted)";

    /// <summary>The other options that CONFIG SET refuses.</summary>
    private static readonly string[] FixedAtStart =
    [
        "cluster-enabled", "cluster-databases", "enable-debug-command", "enable-module-command", "enable-protected-configs", "hash-seed",
        "mptcp", "repl-mptcp", "rdbchecksum", "tcp-backlog", "cluster-single-shard", "redis-version", "ts-num-threads",
    ];

    /// <summary>Those that the conversion of a single shard changes.</summary>
    public static string[] OfShape => ["cluster-single-shard", "cluster-databases", "databases"];

    /// <summary>Whether copy-config sets an option. The secrets of the bus have to change in an order.</summary>
    public static bool CanBeCopied(string name) =>
        !FixedAtStart.Contains(name) && name is not ("cluster-bus-secret" or "cluster-bus-accepted-secret");

    /// <summary>Whether the value of an option must not be printed.</summary>
    public static bool IsSecret(string name) => name.Contains("pass", StringComparison.Ordinal)
        || name.EndsWith("auth", StringComparison.Ordinal) || name.Contains("secret", StringComparison.Ordinal);

    /// <summary>A finding for each option that differs, unless every node has the default of its server.</summary>
    public static IEnumerable<Finding> Findings(IReadOnlyList<ObservedNode> nodes, CommandText commands)
    {
        IEnumerable<string> names = nodes.SelectMany(static node => node.Options.Keys).Distinct();

        // The manager changes them node by node, and status reports its division.
        if (nodes.Any(static node => MemberSurvey.IsConverting(node) && ManagerStatus.In(node.Info) is not null))
            names = names.Except(OfShape);
        foreach (string name in names.Where(SharedOptions.Has).Order(StringComparer.Ordinal))
        {
            List<ObservedNode> knowing = [.. nodes.Where(node => node.Options.ContainsKey(name))];
            if (SharedOptions.IsPath(name) && knowing.TrueForAll(node => node.Options[name].Length > 0)) continue;
            // If one node hides a secret, all that can be compared is whether it is set.
            bool isHidden = knowing.Exists(node => node.Options[name] == Hidden);
            List<IGrouping<string, ObservedNode>> values = [.. knowing
                .GroupBy(node => isHidden && node.Options[name].Length > 0 ? Hidden : node.Options[name])
                .OrderByDescending(static group => group.Count())];
            if (values.Count == 1 || knowing.TrueForAll(node => node.Options[name] == DefaultOf(name, node))) continue;
            if (name == JobLists.Option && HaveDefaultLists(knowing)) continue;
            bool isSecret = IsSecret(name);
            yield return Finding.Risk(FindingCode.OptionDiffers, name,
                isSecret ? $"The option {name} differs between nodes."
                    : $"The option {name} is {string.Join(", and ", values.Select(static group =>
                        $"'{group.Key}' on {Diagnosis.Addresses(group)}"))}.",
                "After a failover, the shard behaves differently.",
                name == "maxclients" && ManagerStatus.In(knowing[0].Info) is not null ? FewerClients(knowing, commands)
                : RemedyOf(name, isSecret ? null : values[0].Key, [.. values.Skip(1).SelectMany(static group => group)], commands));
        }
    }

    // The last release has another default, and lacks the field.
    private static bool HaveDefaultLists(List<ObservedNode> nodes) => nodes.TrueForAll(static node =>
        node.Options[JobLists.Option] == JobLists.Known
        || (node.Options[JobLists.Option] == JobLists.All && node.Info[JobLists.UnmatchedField] is null));

    private static Remedy FewerClients(List<ObservedNode> nodes, CommandText commands)
    {
        ObservedNode lowest = nodes.MinBy(static node => InfoFields.NumberIn(node.Options["maxclients"]))!;
        return $"If it stays so, the limit of open files on {lowest.Host} allows no more. Raise that, or give all nodes the lowest value: "
            + commands.ForNode(lowest.Host, lowest.Port, "CONFIG", "SET", "maxclients", lowest.Options["maxclients"])
                .If(Precondition.Persists);
    }

    // A secret has no value.
    private static Remedy RemedyOf(string name, string? value, List<ObservedNode> others, CommandText commands)
    {
        if (FixedAtStart.Contains(name))
        {
            return $"Set {name} to '{value}' in the configuration file or on the command line of {Diagnosis.Addresses(others)}. "
                + "It takes effect with a restart.";
        }

        // There, CONFIG SET on one node reaches all. The value of most nodes would undo a change that was made while they were asked.
        if (ManagerStatus.In(others[0].Info) is not null)
        {
            return "Look again, since a change may be under way. If it stays so, set the value that you want: "
                + commands.ForCluster("call", others[0].Address, "CONFIG", "SET", name, Placeholder.Value).If(Precondition.Persists);
        }

        Argument wanted = value is null ? Placeholder.Value
            : new Argument(value, $"'{value.Replace("'", @"'\''", StringComparison.Ordinal)}'");
        AdvisedCommand set = commands.ForNode(others[0].Host, others[0].Port, "CONFIG", "SET", name, wanted);
        Remedy change = LossBy(name, value, others) is { } loss ? $"If you accept that {loss}: " + set.If(Precondition.DataUnneeded) : set;
        return change + ", then CONFIG REWRITE"
            + (others.Count > 1 ? $"; the same on {Diagnosis.Addresses(others.Skip(1))}" : "");
    }

    // The value of most nodes need not be the safer one.
    private static string? LossBy(string name, string? value, List<ObservedNode> nodes) => (name, value) switch
    {
        ("maxmemory-policy", not "noeviction") => "a full node deletes keys",
        ("maxmemory", not "0") when nodes.Exists(ShardRoom.CanEvict) =>
            "the keys above this limit are deleted",
        ("appendonly", "no") or ("appendfsync", not "always") or ("save", "") => "a crash can lose writes",
        _ => null,
    };

    /// <summary>The default of an option for which servers or their versions have different ones; null for any other option.</summary>
    private static string? DefaultOf(string name, ObservedNode node)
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
}
