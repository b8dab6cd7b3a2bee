using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Asks the nodes about the pause of applications. Those that count as failed are left out.</summary>
internal sealed class PausedNodes(MachineDirectory machine, NodeSession node)
{
    private const int AnswerMs = 3000;

    /// <summary>The survivors of a recovery may be too few to declare a failure, and can only suspect the lost nodes.</summary>
    public static bool IsLost(NodeView view) => view.IsGone || (view.Has("fail?") && view.Slots.Count == 0);

    /// <summary>Makes each node read the record of an operation, and so apply its pause. Returns why one has not, or null.</summary>
    public string? Refresh(Operation operation)
    {
        try
        {
            Endpoint[] nodes = Living();
            Dictionary<Endpoint, Reply[]> replies = QuickCalls.Ask(machine, nodes, AnswerMs, ["CLUSTER", "FACTS", "GET", operation.Entry]);
            return nodes.Except(replies.Keys).Select(static it => $"{it} does not confirm it.").FirstOrDefault();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return e.Message;
        }
    }

    private Endpoint[] Living() =>
    [
        .. node.Views().Where(static view => !IsLost(view))
            .Select(view => view.IsMyself ? node.Node : new Endpoint(view.Host, view.Port)),
    ];
}
