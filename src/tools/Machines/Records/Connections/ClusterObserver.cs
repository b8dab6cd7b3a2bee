using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Reads the goal of a cluster together with the state of all its nodes.</summary>
internal static class ClusterObserver
{
    /// <summary>Observes the cluster of a node that has just answered.</summary>
    public static ManagedState StateAt(NodeSession node, MachineDirectory machine, CommandText commands) =>
        new GoalStore(node.Node, machine.Login, commands).Observe(out string fault) ?? throw new MachineException(fault);
}
