using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>For a verb that goes on from the state of all regions, and so replaces a failed record instead of resuming it.</summary>
internal static class EarlierOperations
{
    /// <summary>Waits for those in the way, before the verb looks at a state that they change. It asks nothing.</summary>
    public static void Await(CommandLine line, NodeSession node, OperationKind wanted)
    {
        var heartbeats = new HeartbeatWatch();
        new OperationGate(line, node, wanted)
        {
            Heartbeats = heartbeats,
            Others = seen => seen.Unfinished.Where(other => Conflicts.With(other, wanted, heartbeats.UnixMsFor(other)) == Conflict.Wait),
        }.TryPass();
    }

    /// <summary>Dismisses those of all regions that wait for the operator, and whose work the verb takes over.</summary>
    public static void Replace(CommandLine line, NodeSession node, Func<Operation, bool> isReplaced)
    {
        bool IsMeant(Operation operation) => operation.NeedsOperator(Ambient.UnixMs) && isReplaced(operation);

        List<Operation> own = node.KnownOperations();
        foreach (RegionOperations region in RegionOperations.OfOthers(line.Machine, node).Prepend(new(node.Node, own)))
        {
            if (region.Recorded.Exists(IsMeant)) Dismiss(line, region.Node, IsMeant);
        }
    }

    /// <summary>The verb does not depend on this, so a failure is only a warning.</summary>
    public static List<Operation> Dismiss(CommandLine line, Endpoint member, Func<Operation, bool> isMeant)
    {
        try
        {
            using var node = new NodeSession(line.Machine, [member]);
            return RegionOperations.Dismiss(node, isMeant);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            line.Warn($"'{line.Typed("status")}' may go on listing an earlier operation. {e.Message}");
            return [];
        }
    }
}
