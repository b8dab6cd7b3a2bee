using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>The durable shards of a cluster, each as its best informed member sees it.</summary>
public sealed class ShardHealth(ObservedCluster cluster, CommandText commands)
{
    // A replica may not have heard of the latest record yet, and a replaced primary not of its successor.
    private readonly List<(ObservedNode Node, DurabilityStatus Status)> _shards = [.. cluster.Nodes.Except(cluster.Spares)
        .Where(static node => node.Durability is { IsMember: true })
        .Select(static node => (Node: node, Status: node.Durability!))
        .GroupBy(static member => member.Status.Shard)
        .Select(static shard => shard.MaxBy(static member =>
            (member.Status.Term, member.Status.State == "primary", member.Status.State == "stopped")))
        .Where(shard => shard.Status.State == "stopped" || cluster.Find(shard.Node.Self.MasterId) is not { HasReported: false })];

    /// <summary>The number of durable shards.</summary>
    public int Count => _shards.Count;

    /// <summary>The number of them that have their data on a single node.</summary>
    public int WithOneCopy => _shards.Count(static shard => shard.Status.Warnings.Contains("one-copy"));

    /// <summary>A line for each shard.</summary>
    public IEnumerable<string> Lines => _shards.Select(shard =>
        $"{shard.Node.Address} ({shard.Status.State}) -> term {shard.Status.Term.Number} | in sync: {Names(shard.Status.InSync)} | voters: "
        + $"{Names(shard.Status.Voters)} | commit lag: {shard.Status.CommitLagBytes} bytes, {shard.Status.CommitLagMs} ms");

    /// <summary>The addresses of the primaries that save their data, but do not sync every write.</summary>
    public string Unsynced =>
        Addresses(static status => status is { State: "primary", IsLifeStored: false } && !status.Warnings.Contains("no-persistence"));

    private IReadOnlyList<ObservedNode> Nodes => cluster.Nodes;

    /// <summary>Shards in which no election can succeed.</summary>
    public IEnumerable<Finding> Stops()
    {
        foreach ((ObservedNode node, DurabilityStatus status) in _shards.Where(static shard => shard.Status.State == "stopped"))
        {
            // The first sentence is the cause. The advice that follows it lacks the address.
            string reason = WithAddresses(status.StopReason).Split(". ")[0].TrimEnd('.');
            Remedy remedy = status.WaitsFor.Count == 0 ? Recover
                : $"Start {Names(status.WaitsFor)}. If that is impossible: " + Recover.If(Precondition.GoneForGood);
            if (status.WaitsFor.Count == 0 && Nodes.All(other => other.Durability?.Shard != status.Shard || other.IsDamaged))
                remedy = "First fix one of its damaged copies. Then: " + Recover.If(Precondition.Chosen);
            yield return Finding.Fault(FindingCode.ShardStopped, node.Address,
                $"The shard of {node.Address} has stopped.", reason + ".", remedy);
        }
    }

    /// <summary>Shards that do not serve, or do not keep the promise yet, and replicas that cannot take over.</summary>
    public IEnumerable<Finding> Faults()
    {
        foreach (Finding stop in Damages(Recover).Concat(Stops())) yield return stop;
        foreach ((ObservedNode node, DurabilityStatus status) in _shards.Where(static shard => shard.Status.State != "stopped"))
        {
            if (status.State != "primary")
            {
                yield return Finding.Fault(FindingCode.NoPrimary, node.Address,
                    $"The shard of {node.Address} has no primary that responds.", "It serves no clients.",
                    "Wait some seconds for the election. If it stays so, look whether a majority of its voters reach each other: "
                    + $"{Names(status.Voters)}. Then: " + Recover.If(Precondition.Persists));
            }
            else if (status.IsBelowFloor)
            {
                yield return BelowFloor(node);
            }
            else if (!status.IsOn)
            {
                yield return Finding.Risk(FindingCode.NotYetDurable, node.Address,
                    $"The shard of {node.Address} is not durable yet.", "Its replicas have to catch up first.",
                    SwitchOn);
            }
        }

        foreach (ObservedNode node in cluster.Reported
            .Where(node => node.Durability is null && cluster.Find(node.Self.MasterId) is { IsMember: true }))
        {
            yield return Finding.Risk(FindingCode.ForeignReplica, node.Address,
                $"Replica {node.Address} cannot be a member of a durable shard, and gets no data.",
                "It is another server, or a release of Hexad without durable shards.",
                "Upgrade it, or remove it: " + commands.ForCluster("del-node", cluster.Any, node.Self.Id).If(Precondition.Chosen));
        }

        foreach (ObservedNode node in Nodes.Where(static node => node.Durability is { IsOn: true, State: "syncing" }))
        {
            string standing = node.Durability!.CatchingUp.Contains(node.Id) ? "still catching up with" : "not in the in-sync set of";
            yield return Finding.Risk(FindingCode.NotInSync, node.Address,
                $"Replica {node.Address} is {standing} its shard.", "It cannot take over.",
                "Wait if it has just started. Otherwise, its log names the reason.");
        }
    }

    /// <summary>What the loss of a node would do that people do not expect of a durable cluster.</summary>
    public IEnumerable<Finding> Risks()
    {
        string any = cluster.Any;
        if (Warned("one-copy") is { Length: > 0 } single)
        {
            yield return Finding.Risk(FindingCode.OneCopy, single, $"Only one node has the data of these shards: {single}.",
                "While that node is down, its shard stops. If it loses its data, acknowledged writes are lost.",
                "Start the other members, or add a replica: "
                + commands.ForCluster("add-node", Placeholder.NewNode, any, commands.Option("slave")).If(Precondition.Persists));
        }

        foreach (ObservedNode node in Nodes.Where(static node => node.Durability is { KeptPath.Length: > 0 }))
            yield return NodeFindings.Kept(node, node.Durability!.KeptPath, commands);

        if (Warned("no-majority") is { Length: > 0 } alone)
        {
            yield return Finding.Risk(FindingCode.NoMajority, alone, $"Most voters of the shards of {alone} do not answer.",
                "These shards serve, but stop as soon as they lose a member.",
                "Start the voters. If they are gone for good: " + Recover.If(Precondition.GoneForGood));
        }

        if (Warned("no-persistence") is { Length: > 0 } inMemory)
        {
            yield return Finding.Risk(FindingCode.NoPersistence, inMemory, $"The shards of {inMemory} save nothing to disk.",
                "If all members of a shard end, its data is lost, and it stops until an operator accepts that.",
                "Set appendonly yes and appendfsync always on all nodes.");
        }

        string[] plain = [.. cluster.Reported.Except(cluster.Spares).Where(static node => node is { Self.IsSlave: false, IsMember: false })
            .Select(static node => node.Address)];
        if (Count == 0 || plain.Length == 0) yield break;
        yield return Finding.Risk(FindingCode.NotDurable, string.Join(", ", plain),
            $"These masters are not durable, unlike the others: {string.Join(", ", plain)}.",
            "They can lose acknowledged writes, and no slots move between them and durable shards.", SwitchOn);
    }

    /// <summary>Primaries that do not respond, and for whose slots no member of a durable shard does.</summary>
    public IEnumerable<Finding> Losses() => cluster.Missing
        .Where(lost => lost.Slots.Count > 0 && !Nodes.Any(node => node.Durability is { IsMember: true } status
            && (node.Self.MasterId == lost.Id || status.InSync.Contains(lost.Id) || status.Slots?.Overlaps(lost.Slots.Bits) == true)))
        .Select(lost => Finding.Fault(FindingCode.ShardLost, lost.Address,
            Nodes.Any(node => node.Self.MasterId == lost.Id) ? $"No replica has replaced {lost.Name}."
                : $"No member of the shard of {lost.Name} responds.",
            $"Nobody serves slots {Layout.Text(lost.Slots, brackets: false)}.",
            "Start its nodes. If that is impossible: " + Recover.If(Precondition.GoneForGood, lost.Id)));

    /// <summary>Nodes whose disks fail, or whose data is not what it should be.</summary>
    internal IEnumerable<Finding> Damages(Remedy remedyOfReplay)
    {
        foreach (ObservedNode node in Nodes)
        {
            if (node.Storage.Fault is { } fault)
            {
                bool mayHandOver = !node.Self.IsSlave && Nodes.Any(other => other.Self.MasterId == node.Self.Id
                    && other is { Durability.State: "in-sync", Storage.CannotStore: false });
                yield return Finding.Fault(FindingCode.CannotStore, node.Address, $"Node {node.Address} cannot store: {fault}.",
                    node.Self.IsSlave ? "As a replica, it cannot take over." : "As a primary, it refuses writes.",
                    "Free space on its disk, or repair it."
                    + (mayHandOver ? " Or hand its shard over: " + Recover.If(Precondition.Persists) : ""));
            }

            if (node.Storage is { HasFailedReplay: true })
            {
                yield return Finding.Fault(FindingCode.FailedReplay, node.Address,
                    $"Node {node.Address} lacks commands of its append-only file, which have failed at its start.",
                    "Its data is incomplete. Its log names the commands.", remedyOfReplay);
            }
        }

        foreach ((ObservedNode node, DurabilityStatus status) in _shards.Where(static shard => shard.Status.HasLostAllSlots))
        {
            yield return Finding.Fault(FindingCode.ShardReturned, node.Address,
                $"The shard of {node.Address} is back, but its slots {status.TakenSlots} have been given to others.",
                "It may have keys that the cluster lacks.", Recover);
        }
    }

    public AdvisedCommand Recover => commands.ForCluster("recover", cluster.Any);

    private AdvisedCommand SwitchOn => commands.ForCluster("durability", cluster.Any, "on");

    private Finding BelowFloor(ObservedNode primary)
    {
        var wait = new FloorWait(cluster, primary);
        Remedy newCopy = cluster.Manager is not null || commands.UsesVerbs
            ? "let another machine join. To print a token for that: " + commands.ForMachine("token").If(Precondition.Chosen)
            : "add one: " + commands.ForCluster("add-node", Placeholder.NewNode, cluster.Any, commands.Option("slave"),
                commands.Option("master-id"), primary.Id).If(Precondition.Chosen);
        // A copy enters the set by a vote.
        Remedy secondCopy = primary.Durability!.Warnings.Contains("no-majority")
            ? "Bring a replica back. A new machine does not help, since too few voters respond to admit it"
            : wait.CatchingUp.Length > 0 ? $"Wait for {wait.CatchingUp} to catch up" : "Bring a replica back, or " + newCopy;
        return Finding.Fault(FindingCode.BelowFloor, primary.Address, $"The shard of {primary.Address} accepts no writes.",
            string.Join(' ', wait.Causes.Prepend("Each write needs two copies, and it waits for a replica.")),
            secondCopy + ". To accept writes on one disk meanwhile: " + Recover.If(Precondition.Chosen));
    }

    private string Warned(string warning) => Addresses(status => status.Warnings.Contains(warning));

    private string Addresses(Func<DurabilityStatus, bool> isMeant) =>
        string.Join(", ", _shards.Where(shard => isMeant(shard.Status)).Select(static shard => shard.Node.Address));

    private string Names(IEnumerable<string> ids) => WithAddresses(string.Join(", ", ids));

    private string WithAddresses(string text) => Nodes.Select(static node => (node.Self.Id, node.Address))
        .Concat(cluster.Missing.Where(static view => view.Port > 0).Select(static view => (view.Id, Address: $"{view.Host}:{view.Port}")))
        .Aggregate(text, static (done, node) => done
            .Replace($"{node.Id} ({node.Address})", node.Id, StringComparison.Ordinal)
            .Replace(node.Id, node.Address, StringComparison.Ordinal));
}
