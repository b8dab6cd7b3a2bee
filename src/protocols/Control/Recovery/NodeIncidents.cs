using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Finds what has happened to single nodes.</summary>
internal sealed class NodeIncidents(ObservedCluster cluster, CommandText commands)
{
    public IEnumerable<Incident> Disks()
    {
        foreach (ObservedNode node in cluster.Nodes.Where(static node => node.Storage.CannotStore))
        {
            List<WayOut> ways = [new WayOut($"Free space on the disk of {node.Address}, or repair it. Do not delete its own files.",
                "Nothing is lost: it goes on by itself.")];
            if (Successor(node) is { } successor)
            {
                ways.Add(new WayOut($"Hand its shard over to {successor.Address}.", "Nothing is lost, and the shard accepts writes again.")
                {
                    Orders = [new Order(successor.Address, ["CLUSTER", "FAILOVER"])],
                });
            }

            yield return new Incident(IncidentKind.CannotStore, $"{node.Address} cannot store: {node.Storage.Fault}.", ways);
        }
    }

    public IEnumerable<Incident> Scripts() =>
        cluster.Busy.Select(static address => Of(IncidentKind.LongScript, NodeFindings.Busy(address)));

    public IEnumerable<Incident> KeptFiles() => cluster.Nodes.Where(static node => node.Durability is { KeptPath.Length: > 0 })
        .Select(node => Of(IncidentKind.KeptFile, NodeFindings.Kept(node, node.Durability!.KeptPath, commands)));

    /// <summary><paramref name="chosen"/>: the address of the node with whose data the operator wants to go on.</summary>
    public IEnumerable<Incident> Replays(string? chosen) =>
        cluster.Nodes.Where(static node => node.Storage.HasFailedReplay).Select(node => new Incident(IncidentKind.FailedReplay,
            $"{node.Address} lacks commands of its append-only file, which have failed at its start.", [.. WaysOfReplay(node, chosen)]));

    /// <summary>Absent nodes, except for those with these names, which another incident is about.</summary>
    public IEnumerable<Incident> Absences(IEnumerable<string> named)
    {
        string[] names = [.. cluster.Absent.Select(cluster.Name).Except(named).Order(StringComparer.Ordinal)];
        if (names.Length == 0) yield break;
        string removal = cluster.Manager is null ? $"del-node {cluster.Any} OLD-NODE" : $"manage {cluster.Any} drain MACHINE lost";
        WayOut[] ifGone = commands.UsesVerbs || (commands.IsOnMachine && cluster.Manager is not null) ?
        [
            new WayOut($"If a machine is gone for good, {commands.ReplaceMachine(cluster.Any)}",
                "The cluster loses no key that it has now."),
        ] :
        [
            new WayOut("Replace each that is gone, or whose records are damaged: move its directory aside, start an empty node, and run\n"
                + commands.Tool($"recover {cluster.Any} {commands.Option("to")} NEW-NODE"),
                "The cluster loses no key that it has now. After a takeover or a lost shard, keep the old directory: it may have more."),
            new WayOut($"Go on without each that is gone for good:\n{commands.Tool(removal)}",
                "The same holds, and the cluster has fewer nodes."),
        ];
        yield return new Incident(IncidentKind.AbsentNode, $"These nodes do not respond: {string.Join(", ", names)}.",
            [new WayOut("Start them, one at a time.", "A member of a shard that serves catches up by itself."), .. ifGone]);
    }

    /// <summary>
    /// Lets an empty node join the shard that lacks a member, and removes that member if it is clear which. Null if that has been done.
    /// </summary>
    public Incident? Replacement(string spare)
    {
        bool hasJoined = cluster.Nodes.Any(node => node.Address == spare);
        string[] absent = [.. cluster.Absent.Order(StringComparer.Ordinal)];
        string? old = Array.Find(absent, id => cluster.Name(id) == spare) ?? Array.Find(absent, cluster.HasLostAddress)
            ?? (absent.Length == 1 && !hasJoined ? absent[0] : null);
        ObservedNode primary =
            (old is null ? null : cluster.PrimaryOf(old)) ?? cluster.Nodes.Where(static node => node.Self.Slots.Count > 0)
            .MinBy(node => cluster.Nodes.Count(other => other.Self.MasterId == node.Id))!;
        List<Order> orders = hasJoined ? [] : [new Order(primary.Address, [spare, primary.Address]) { Kind = OrderKind.Add }];
        if (old is not null) orders.Add(new Order(primary.Address, [old]) { Kind = OrderKind.Remove });
        if (orders.Count == 0) return null;
        bool hasItsAddress = old is not null && cluster.Name(old) == spare;
        string replaced = old is null ? "a lost node" : hasItsAddress ? "the node that had its address" : cluster.Name(old);
        return new Incident(IncidentKind.Replacement, $"{spare} is to replace {replaced}.",
        [
            new WayOut($"{string.Join(". ", orders)}.", "Nothing is lost: the new node copies the data of its primary.")
            {
                Orders = orders,
            },
        ])
        {
            Refusal = old is null ? null : cluster.WhoHears([old]),
            MustBeStopped = old is null || hasItsAddress ? [] : [cluster.Name(old)],
        };
    }

    private static Incident Of(IncidentKind kind, Finding finding) =>
        new(kind, $"{finding.Problem} {finding.Reason}\n{finding.Remedy}", []);

    private IEnumerable<WayOut> WaysOfReplay(ObservedNode node, string? chosen)
    {
        if (node.Self.IsSlave && node.Durability is not { State: "stopped" })
        {
            yield return new WayOut("Wait until it has copied all data from its primary.", "Nothing is lost.");
            yield break;
        }

        yield return new WayOut("Fix the cause that its log names, and restart it.",
            "Nothing is lost. If the file has been rewritten since the start, the previous one is in appendonlydir/kept-*.\n"
            + "This way does not help a node that has loaded damaged files regardless.");
        // The ways of a durable shard are those of a stopped one.
        if (node.IsMember) yield break;
        string option = $"{commands.Option("from")} {node.Address}";
        yield return new WayOut($"Go on without them{(node.Address == chosen ? "" : $": add {option}")}.",
            "The node rewrites its append-only file, and keeps the previous one.")
        {
            Orders = node.Address == chosen ? [new Order(node.Address, ["BGREWRITEAOF"])] : [],
        };
    }

    // A planned failover waits until the replica has all writes, also in an asynchronous shard.
    private ObservedNode? Successor(ObservedNode primary) =>
        cluster.Nodes.OrderBy(static n => n.Self.Has("nofailover")).FirstOrDefault(node =>
        node.Storage is { CannotStore: false, HasFailedReplay: false } && (primary.IsMember
            ? primary.Durability!.State == "primary" && node.Durability is { State: "in-sync" } other
                && other.Shard == primary.Durability.Shard
            : primary.Self.Slots.Count > 0 && node.Self.MasterId == primary.Id && node.IsLinkUp == true));
}
