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

    public IEnumerable<Incident> Replays() => survey.Nodes.Where(static node => node.Storage.HasFailedReplay).Select(static node =>
        new Incident(IncidentKind.FailedReplay, $"{node.Address} lacks commands of its append-only file, which have failed at its start.",
        [
            node.Self.IsSlave && node.Status is not { State: "stopped" }
                ? new WayOut("Wait until it has copied all data from its primary.", "Nothing is lost.")
                : new WayOut("Copy its directory, remove the cause that its log names, and restart it.",
                    "Nothing is lost while the file has not been rewritten."),
        ]));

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
                + $"{commands.Tool($"add-node NEW-NODE {survey.Any} {commands.Option("slave")}")}\n"
                + commands.Tool($"del-node {survey.Any} OLD-NODE"), "The cluster loses nothing while all its shards serve."),
        ]);
    }

    private Respondent? Successor(Respondent primary) => primary.Status is not { State: "primary" } status ? null
        : survey.Nodes.FirstOrDefault(node =>
            node.Status is { State: "in-sync" } other && other.Shard == status.Shard && !node.Storage.CannotStore);
}
