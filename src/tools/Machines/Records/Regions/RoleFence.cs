using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Applies the <see cref="SwitchFence"/> to the nodes of regions, with the login of a machine.</summary>
internal static class RoleFence
{
    /// <summary>Stores a new token through one node of each region. Returns the nodes that have committed it in time.</summary>
    public static Endpoint[] Raise(MachineDirectory machine, IEnumerable<Endpoint> nodes) =>
        [.. QuickCalls.Ask(machine, nodes, SwitchFence.TimeoutMs, SwitchFence.RaiseCommand()).Keys];

    /// <summary>Returns the hosts that have answered.</summary>
    public static HashSet<string> CloseConnections(MachineDirectory machine, IEnumerable<Endpoint> nodes) =>
        [.. QuickCalls.Ask(machine, nodes, SwitchFence.TimeoutMs, SwitchFence.CloseCommand()).Keys.Select(static node => node.Host)];
}
