using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>Options with which a cluster promises less than with those of <c>hexad create</c>. The operator may want that.</summary>
internal static class WeakSettings
{
    private const int SlowFailoverMs = 10_000;

    private static readonly Setting[] OfAll =
    [
        new("appendonly", "yes", "If all copies of a shard stop at once, it loses the writes since its last snapshot."),
        new("appendfsync", "always",
            "If all copies of a shard crash or lose power at once, it can lose acknowledged writes, and stops until you accept that."),
        new("auto-aof-rewrite-percentage", "100", "The append-only files grow until the disk is full.")
        {
            IsWeak = static value => value == "0",
        },
        new("rdbchecksum", "yes", "A damaged snapshot can be loaded unnoticed.") { NeedsRestart = true },
        new("propagation-error-behavior", "resync", "A replica on which a write has failed goes on without it.")
        {
            IsWeak = static value => value == "ignore",
        },
        new("cluster-replica-no-failover", "no", "As replicas, these nodes do not take over when their primary is lost."),
        new("cluster-require-full-coverage", "no", "While one shard is down, the others refuse commands too."),
        new("cluster-durable-timeout", "2000", "Writes wait for that many milliseconds when a machine is lost.")
        {
            IsWeak = static value => InfoFields.NumberIn(value) > SlowFailoverMs,
        },
        new("cluster-durable-script-timeout", "30000", "A script that does not end stops its shard for good.")
        {
            IsWeak = static value => value == "0",
        },
        new("import-mode", "no", "Expired keys keep their memory, and nothing is evicted."),
    ];

    // "hexad create --cache" gives these up.
    private static readonly Setting[] OfStores =
    [
        new("maxmemory-policy", "noeviction", "A full shard deletes keys whose writes were acknowledged."),
        new("primary-port-order", "strict", "A pipeline can run out of order, and MSET is not atomic."),
        new("primary-port-unknown-outcome", "close", "In a failover, clients get an error at which workers of job queues may stop."),
        new("redelivery-window", "10000", "A job that BLPOP or BRPOP takes during a failover can be lost.")
        {
            IsWeak = static value => value == "0",
        },
    ];

    public static IEnumerable<Finding> Of(ManagedState state, bool isCache, CommandText commands)
    {
        // With a higher value, all writes are refused, which is a fault.
        var quorum = new Setting("min-replicas-to-write", "0",
            "When a machine is lost, its shards refuse writes until they have a new copy.")
        {
            IsWeak = value => state.Goal.Replicas > 0 && InfoFields.NumberIn(value) == state.Goal.Replicas,
        };
        foreach (Setting setting in OfAll.Append(quorum).Append(Backlog(state)).Concat(isCache ? [] : OfStores))
        {
            ObservedNode[] nodes =
                [.. state.Cluster.Nodes.Where(node => node.Options.TryGetValue(setting.Name, out string? value) && setting.IsWeak(value))];
            if (nodes.Length == 0) continue;
            string where = nodes.Length == state.Cluster.Nodes.Count ? ""
                : $" on {string.Join(", ", nodes.Select(static node => node.Address))}";
            yield return Finding.Note(FindingCode.WeakSetting, setting.Name, $"{setting.Name} is {nodes[0].Options[setting.Name]}{where}.",
                setting.Cost, RemedyOf(setting, nodes, commands));
        }
    }

    // The backlog keeps its size when maxmemory is lowered.
    private static Setting Backlog(ManagedState state)
    {
        long limitBytes = state.Cluster.Nodes.Min(static node => node.Info.Number("maxmemory")) ?? 0;
        long advisedBytes = MachineSettings.BacklogBytesFor(limitBytes);
        return new Setting("repl-backlog-size", $"{advisedBytes}", "The backlog can take more than a quarter of maxmemory from the data.")
        {
            IsWeak = value => limitBytes > 0 && InfoFields.NumberIn(value) > Math.Max(advisedBytes, limitBytes / 4),
        };
    }

    private static Remedy RemedyOf(Setting setting, ObservedNode[] nodes, CommandText commands)
    {
        if (setting.NeedsRestart)
        {
            return "Unless you want that, take it out of common.conf, and run on one machine at a time: "
                + commands.ForMachine("service", "restart").If(Precondition.Chosen);
        }

        ObservedNode[] told = NodeOptions.Find(setting.Name)!.CanBeShared ? nodes[..1] : nodes;
        return "Unless you want that: " + Remedy.Join("\n    ", told.Select(node =>
            commands.ForNode(node.Host, node.Port, "CONFIG", "SET", setting.Name, setting.Advised).If(Precondition.Chosen)));
    }

    private sealed record Setting(string Name, string Advised, string Cost)
    {
        public Func<string, bool> IsWeak { get; init; } = value => value != Advised;

        public bool NeedsRestart { get; init; }
    }
}
