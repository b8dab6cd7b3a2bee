using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>Finds what has happened to single nodes.</summary>
internal sealed class NodeIncidents(Survey survey)
{
    public IEnumerable<Incident> Disks()
    {
        foreach (Respondent node in survey.Nodes.Where(static node => node.Storage.CannotStore))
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

    public IEnumerable<Incident> Scripts() => survey.Busy.Select(static address => Of(IncidentKind.LongScript, NodeFindings.Busy(address)));

    public IEnumerable<Incident> KeptFiles() => survey.Nodes.Where(static node => node.Status is { KeptPath.Length: > 0 })
        .Select(node => Of(IncidentKind.KeptFile, NodeFindings.Kept(node.Address, node.Status!.KeptPath, survey.Commands)));

    /// <summary><paramref name="chosen"/>: the address of the node with whose data the operator wants to go on.</summary>
    public IEnumerable<Incident> Replays(string? chosen) =>
        survey.Nodes.Where(static node => node.Storage.HasFailedReplay).Select(node => new Incident(IncidentKind.FailedReplay,
            $"{node.Address} lacks commands of its append-only file, which have failed at its start.", [.. WaysOfReplay(node, chosen)]));

    /// <summary>Absent nodes, except for those with these names, which another incident is about.</summary>
    public IEnumerable<Incident> Absences(IEnumerable<string> named)
    {
        CommandText commands = survey.Commands;
        string[] names = [.. survey.Absent.Select(survey.Name).Except(named).Order(StringComparer.Ordinal)];
        if (names.Length == 0) yield break;
        yield return new Incident(IncidentKind.AbsentNode, $"These nodes do not respond: {string.Join(", ", names)}.",
        [
            new WayOut("Start them, one at a time.", "A member of a shard that serves catches up by itself."),
            new WayOut("Replace each that is gone, or whose records are damaged: move its directory aside, start an empty node, and run\n"
                + commands.Tool($"recover {survey.Any} {commands.Option("to")} NEW-NODE"),
                "The cluster loses no key that it has now. After a takeover or a lost shard, keep the old directory: it may have more."),
            new WayOut($"Go on without each that is gone for good:\n{commands.Tool($"del-node {survey.Any} OLD-NODE")}",
                "The same holds, and the cluster has fewer nodes."),
        ]);
    }

    /// <summary>
    /// Lets an empty node join the shard that lacks a member, and removes that member if it is clear which. Null if that has been done.
    /// </summary>
    public Incident? Replacement(string spare)
    {
        bool hasJoined = survey.Nodes.Any(node => node.Address == spare);
        string[] absent = [.. survey.Absent.Order(StringComparer.Ordinal)];
        string? old = Array.Find(absent, id => survey.Name(id) == spare) ?? Array.Find(absent, survey.HasLostAddress)
            ?? (absent.Length == 1 && !hasJoined ? absent[0] : null);
        Respondent primary = (old is null ? null : survey.PrimaryOf(old)) ?? survey.Nodes.Where(static node => node.Self.Slots.Count > 0)
            .MinBy(node => survey.Nodes.Count(other => other.Self.MasterId == node.Id))!;
        List<Order> orders = hasJoined ? [] : [new Order(primary.Address, [spare, primary.Address]) { Kind = OrderKind.Add }];
        if (old is not null) orders.Add(new Order(primary.Address, [old]) { Kind = OrderKind.Remove });
        if (orders.Count == 0) return null;
        bool hasItsAddress = old is not null && survey.Name(old) == spare;
        string replaced = old is null ? "a lost node" : hasItsAddress ? "the node that had its address" : survey.Name(old);
        return new Incident(IncidentKind.Replacement, $"{spare} is to replace {replaced}.",
        [
            new WayOut($"{string.Join(". ", orders)}.", "Nothing is lost: the new node copies the data of its primary.")
            {
                Orders = orders,
            },
        ])
        {
            Refusal = old is null ? null : survey.WhoHears([old]),
            MustBeStopped = old is null || hasItsAddress ? [] : [survey.Name(old)],
        };
    }

    private static Incident Of(IncidentKind kind, Finding finding) =>
        new(kind, $"{finding.Problem} {finding.Reason}\n{finding.Remedy}", []);

    private IEnumerable<WayOut> WaysOfReplay(Respondent node, string? chosen)
    {
        if (node.Self.IsSlave && node.Status is not { State: "stopped" })
        {
            yield return new WayOut("Wait until it has copied all data from its primary.", "Nothing is lost.");
            yield break;
        }

        yield return new WayOut("Mend the cause that its log names, and restart it.",
            "Nothing is lost. If the file has been rewritten since the start, the previous one is in appendonlydir/kept-*.");
        // The ways of a durable shard are those of a stopped one.
        if (node.IsMember) yield break;
        string option = $"{survey.Commands.Option("from")} {node.Address}";
        yield return new WayOut($"Go on without them{(node.Address == chosen ? "" : $": add {option}")}.",
            "The node rewrites its append-only file, and keeps the previous one.")
        {
            Orders = node.Address == chosen ? [new Order(node.Address, ["BGREWRITEAOF"])] : [],
        };
    }

    // A planned failover waits until the replica has all writes, also in an asynchronous shard.
    private Respondent? Successor(Respondent primary) => survey.Nodes.OrderBy(static n => n.Self.Has("nofailover")).FirstOrDefault(node =>
        node.Storage is { CannotStore: false, HasFailedReplay: false } && (primary.IsMember
            ? primary.Status!.State == "primary" && node.Status is { State: "in-sync" } other && other.Shard == primary.Status.Shard
            : primary.Self.Slots.Count > 0 && node.Self.MasterId == primary.Id && node.IsLinkUp));
}
