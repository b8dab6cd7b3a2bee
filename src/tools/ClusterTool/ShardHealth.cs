using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>A node that responds, with its line of CLUSTER NODES. The status is null if its server has no durable shards.</summary>
public sealed record ShardNode(string Address, NodeView View, DurabilityStatus? Status)
{
    /// <summary>The state of its disk and its files; null if it has not been asked.</summary>
    public StorageHealth? Storage { get; init; }
}

/// <summary>The durable shards of a cluster, each as its best informed member sees it.</summary>
/// <param name="nodes">The nodes that respond.</param>
/// <param name="missing">The nodes that do not.</param>
/// <param name="commands">Writes the commands that help.</param>
public sealed class ShardHealth(IReadOnlyList<ShardNode> nodes, IReadOnlyList<NodeView> missing, CommandText commands)
{
    // A replica may not have heard of the latest record yet, and a replaced primary not of its successor.
    private readonly List<(ShardNode Node, DurabilityStatus Status)> _shards = [.. nodes
        .Where(static node => node.Status is { IsMember: true })
        .Select(static node => (Node: node, Status: node.Status!))
        .GroupBy(static member => member.Status.Shard)
        .Select(static shard => shard.MaxBy(static member =>
            (member.Status.Term, member.Status.State == "primary", member.Status.State == "stopped")))];

    /// <summary>The number of durable shards.</summary>
    public int Count => _shards.Count;

    /// <summary>How many of them have their data on a single node.</summary>
    public int WithOneCopy => _shards.Count(static shard => shard.Status.Warnings.Contains("one-copy"));

    /// <summary>Asks the nodes of a cluster; null after an error, which is printed.</summary>
    public static ShardHealth? Of(ClusterMap map, CommandText commands)
    {
        var nodes = new List<ShardNode>();
        foreach (ClusterNode node in map.Nodes)
        {
            if (!DurabilityStatus.TryAsk(node, out DurabilityStatus? status)) return null;
            StorageHealth? storage = null;
            if (status is { IsMember: true })
            {
                if (!node.Ask(out Reply info, "INFO", "persistence")) return null;
                storage = new StorageHealth($"{info.Text}\n{status.Info}");
            }

            nodes.Add(new ShardNode(node.Address, node.View, status) { Storage = storage });
        }

        return new ShardHealth(nodes, [.. map.Missing], commands);
    }

    /// <summary>Prints the shards, with their faults and risks; returns whether there are no faults.</summary>
    /// <param name="log">The output.</param>
    /// <param name="isCovered">Whether every slot has an owner that responds.</param>
    public bool Show(ClusterLog log, bool isCovered = true)
    {
        List<Finding> losses = isCovered ? [] : [.. Losses()];
        if (Count == 0)
        {
            foreach (Finding loss in losses) log.Bad($"[ERR] {loss.ToLine()}");
            return losses.Count == 0;
        }

        log.Step(">>> Check durability...");
        foreach ((ShardNode node, DurabilityStatus status) in _shards)
        {
            log.Line($"{node.Address} ({status.State}) -> term {status.Term.Number} | in sync: {Names(status.InSync)} | voters: "
                + $"{Names(status.Voters)} | commit lag: {status.CommitLagBytes} bytes, {status.CommitLagMs} ms");
        }

        List<Finding> faults = [.. Faults(), .. losses];
        foreach (Finding risk in Risks()) log.Warn($"[WARNING] {risk.ToLine()}");
        if (Addresses(static status => status is { State: "primary", IsLifeStored: false } && !status.Warnings.Contains("no-persistence"))
            is { Length: > 0 } unsynced)
        {
            log.Note($"The shards of {unsynced} do not sync every write. If all members of one crash at once, it stops until an operator "
                + "accepts the loss. With appendonly yes and appendfsync always, it starts again by itself.");
        }

        foreach (Finding fault in faults) log.Bad($"[ERR] {fault.ToLine()}");
        if (faults.Count == 0 && !isCovered) log.Bad($"[ERR] Some slots are in no shard. To mend it: {Recover}");
        else if (faults.Count == 0) log.Good(Count == 1 ? "[OK] 1 durable shard serves." : $"[OK] {Count} durable shards serve.");
        return faults.Count == 0 && isCovered;
    }

    /// <summary>Shards in which no election can succeed.</summary>
    public IEnumerable<Finding> Stops()
    {
        foreach ((ShardNode node, DurabilityStatus status) in _shards.Where(static shard => shard.Status.State == "stopped"))
        {
            // The first sentence is the cause. The advice that follows it lacks the address, or is that of an older release.
            string reason = WithAddresses(status.StopReason).Split(". ")[0].TrimEnd('.');
            string awaited = status.WaitsFor.Count == 0 ? "" : $"Start {Names(status.WaitsFor)}. If that is impossible: ";
            yield return new Finding($"The shard of {node.Address} has stopped.", reason + ".", awaited + Recover);
        }
    }

    /// <summary>Shards that do not serve, or do not keep the promise yet, and replicas that cannot take over.</summary>
    public IEnumerable<Finding> Faults()
    {
        foreach (Finding stop in Stops().Concat(Damages())) yield return stop;
        foreach ((ShardNode node, DurabilityStatus status) in _shards.Where(static shard => shard.Status.State != "stopped"))
        {
            if (status.State != "primary")
            {
                yield return new Finding($"The shard of {node.Address} has no primary that responds.", "It serves no clients.",
                    "Wait some seconds for the election. If it stays so, look whether a majority of its voters reach each other: "
                    + $"{Names(status.Voters)}. Then: {Recover}");
            }
            else if (!status.IsOn)
            {
                yield return new Finding($"The shard of {node.Address} is not durable yet.", "Its replicas have to catch up first.",
                    SwitchOn);
            }
        }

        foreach (ShardNode node in nodes.Where(node => node.Status is null
            && nodes.Any(primary => primary.View.Id == node.View.MasterId && primary.Status is { IsMember: true })))
        {
            yield return new Finding($"Replica {node.Address} cannot be a member of a durable shard, and gets no data.",
                "It is another server, or a release of Hexad without durable shards.",
                $"Upgrade it, or remove it: {commands.Tool($"del-node {nodes[0].Address} {node.View.Id}")}");
        }

        foreach (ShardNode node in nodes.Where(static node => node.Status is { IsOn: true, State: "syncing" }))
        {
            yield return new Finding($"Replica {node.Address} is not in the in-sync set of its shard.", "It cannot take over.",
                "Wait if it has just started. Otherwise, its log names the reason.");
        }
    }

    /// <summary>What the loss of a node would do that people do not expect of a durable cluster.</summary>
    public IEnumerable<Finding> Risks()
    {
        string any = nodes[0].Address;
        if (Warned("one-copy") is { Length: > 0 } single)
        {
            yield return new Finding($"Only one node has the data of these shards: {single}.",
                "While that node is down, its shard stops. If it loses its data, acknowledged writes are lost.",
                $"Start the other members, or add a replica: {commands.Tool($"add-node NEW-NODE {any} {commands.Option("slave")}")}");
        }

        foreach (ShardNode node in nodes.Where(static node => node.Status is { KeptPath.Length: > 0 }))
            yield return NodeFindings.Kept(node.Address, node.Status!.KeptPath, commands);

        if (Warned("no-majority") is { Length: > 0 } alone)
        {
            yield return new Finding($"Most voters of the shards of {alone} do not answer.",
                "These shards serve, but stop as soon as they lose a member.",
                $"Start the voters. If they are gone for good: {Recover}");
        }

        if (Warned("no-persistence") is { Length: > 0 } inMemory)
        {
            yield return new Finding($"The shards of {inMemory} save nothing to disk.",
                "If all members of a shard end, its data is lost, and it stops until an operator accepts that.",
                "Set appendonly yes and appendfsync always on all nodes.");
        }

        string[] plain = [.. nodes.Where(static node => node is { View.IsSlave: false, Status: null or { IsMember: false } })
            .Select(static node => node.Address)];
        if (Count == 0 || plain.Length == 0) yield break;
        yield return new Finding($"These masters are not durable, unlike the others: {string.Join(", ", plain)}.",
            "They can lose acknowledged writes, and no slots move between them and durable shards.", SwitchOn);
    }

    /// <summary>Primaries that do not respond, and for whose slots no member of a durable shard does.</summary>
    public IEnumerable<Finding> Losses() => missing
        .Where(lost => lost.Slots.Count > 0 && !nodes.Any(node => node.Status is { IsMember: true } status
            && (node.View.MasterId == lost.Id || status.InSync.Contains(lost.Id) || status.Slots?.Overlaps(lost.Slots.Bits) == true)))
        .Select(lost => new Finding(
            nodes.Any(node => node.View.MasterId == lost.Id) ? $"No replica has replaced {lost.Name}."
                : $"No member of the shard of {lost.Name} responds.",
            $"Nobody serves slots {Layout.Text(lost.Slots, brackets: false)}.", $"Start its nodes. If that is impossible: {Recover}"));

    /// <summary>Nodes whose disks fail, or whose data is not what it should be.</summary>
    private IEnumerable<Finding> Damages()
    {
        foreach (ShardNode node in nodes)
        {
            if (node.Storage?.Fault is { } fault)
            {
                bool mayHandOver = !node.View.IsSlave && nodes.Any(other => other.View.MasterId == node.View.Id
                    && other is { Status.State: "in-sync", Storage.CannotStore: false });
                yield return new Finding($"Node {node.Address} cannot store: {fault}.",
                    node.View.IsSlave ? "As a replica, it cannot take over." : "As a primary, it refuses writes.",
                    "Free space on its disk, or repair it." + (mayHandOver ? $" Or hand its shard over: {Recover}" : ""));
            }

            if (node.Storage is { HasFailedReplay: true })
            {
                yield return new Finding($"Node {node.Address} lacks commands of its append-only file, which have failed at its start.",
                    "Its data is incomplete. Its log names the commands.", Recover);
            }
        }

        foreach ((ShardNode node, DurabilityStatus status) in _shards.Where(static shard => shard.Status.HasLostAllSlots))
        {
            yield return new Finding($"The shard of {node.Address} is back, but its slots {status.TakenSlots} have been given to others.",
                "It may have keys that the cluster lacks.", Recover);
        }
    }

    private string Recover => commands.Tool($"recover {nodes[0].Address}");

    private string SwitchOn => commands.Tool($"durability {nodes[0].Address} on");

    private string Warned(string warning) => Addresses(status => status.Warnings.Contains(warning));

    private string Addresses(Func<DurabilityStatus, bool> isMeant) =>
        string.Join(", ", _shards.Where(shard => isMeant(shard.Status)).Select(static shard => shard.Node.Address));

    private string Names(IEnumerable<string> ids) => WithAddresses(string.Join(", ", ids));

    private string WithAddresses(string text) => nodes.Select(static node => (node.View.Id, node.Address))
        .Concat(missing.Where(static view => view.Port > 0).Select(static view => (view.Id, Address: $"{view.Host}:{view.Port}")))
        .Aggregate(text, static (done, node) => done
            .Replace($"{node.Id} ({node.Address})", node.Id, StringComparison.Ordinal)
            .Replace(node.Id, node.Address, StringComparison.Ordinal));
}
