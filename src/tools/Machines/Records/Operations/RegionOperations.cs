using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The records of one region. An operation is stored only in the region of its command, even if it changes the others.</summary>
/// <param name="Node">The node that has returned them.</param>
/// <param name="Recorded">The committed records.</param>
internal sealed record RegionOperations(Endpoint Node, List<Operation> Recorded)
{
    public const int TimeoutMs = 3000;

    /// <summary>Those of each other region that has a quorum and answers in time.</summary>
    public static List<RegionOperations> OfOthers(MachineDirectory machine, NodeSession node, int timeoutMs = TimeoutMs) =>
    [
        .. KnownRegion.AllIn(node.Facts)
            .ConvertAll(region => Ambient.Start(() => FirstAnswer(machine, region, timeoutMs)))
            .Select(Ambient.ResultOf).OfType<RegionOperations>(),
    ];

    /// <summary>The unfinished operations of other regions that count for a command of this one.</summary>
    public static List<Operation> Concerning(OperationKind wanted, MachineDirectory machine, NodeSession node, int timeoutMs = TimeoutMs) =>
    [
        .. OfOthers(machine, node, timeoutMs).SelectMany(static region => region.Recorded)
            .Where(other => !other.HasEnded && (Conflicts.SpansRegions(wanted) || Conflicts.SpansRegions(other.Kind))),
    ];

    /// <summary>Ends some of the unfinished operations in the region of a node, and returns those.</summary>
    public static List<Operation> Dismiss(NodeSession node, Func<Operation, bool> isMeant)
    {
        List<Operation> meant = node.OperationsIn(node.Facts.Read(Operation.EntryPrefix)).FindAll(it => !it.HasEnded && isMeant(it));
        foreach (Operation operation in meant)
            OperationObservation.Amend(node, operation.Id, stored => isMeant(stored) ? stored.Dismissed(Ambient.UnixMs) : stored);
        return meant;
    }

    /// <summary>From one node's replies to CLUSTER FACTS GET and INFO facts.</summary>
    public static List<Operation> In(Reply entries, Reply info) =>
        Operation.AllIn(new ClusterFacts(_ => entries).Read()).ConvertAll(new Silences(new InfoFields(info.Text)).AddTo);

    // A machine that is off must not delay each command.
    private static RegionOperations? FirstAnswer(MachineDirectory machine, KnownRegion region, int timeoutMs)
    {
        string[][] commands = [["CLUSTER", "FACTS", "GET", Operation.EntryPrefix], ["INFO", "facts"]];
        var calls = region.FirstNodes().Select(node => Ambient.Start(() => QuickCalls.Ask(machine, [node], timeoutMs, commands))).ToList();
        while (calls.Count > 0)
        {
            Task<Dictionary<Endpoint, Reply[]>> first = Ambient.ResultOf(Task.WhenAny(calls));
            if (Ambient.ResultOf(first).ToArray() is [var (node, replies)])
                return new RegionOperations(node, In(replies[0], replies[1]));
            calls.Remove(first);
        }

        return null;
    }
}
