using System;
using System.IO;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Reads the goal of a cluster together with the state of all its nodes.</summary>
internal static class ClusterObserver
{
    /// <summary>Observes the cluster of a node that has just answered.</summary>
    public static ManagedState StateAt(NodeSession node, MachineDirectory machine, CommandText commands)
    {
        var log = new ClusterLog(new ToolConsole(Stream.Null, Stream.Null, Stream.Null), commands);
        return new ManagedCluster(node.Node, machine.Login, log).Read() ?? throw new MachineException(log.Report.ErrorLine);
    }
}
