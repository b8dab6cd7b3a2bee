// Keeps a switch from acting after a later command has decided the roles. Its record may be in a region that this command cannot reach.
//
//   the later command   stores a new token in each region ─▶ closes the connections of all switches ─▶ observes, and acts
//   a switch            connects ─▶ reads the tokens of both its regions ─▶ sends one order on that connection
//
// So a switch either sees the new token, or loses its connection. A node gives no further order for a caller that has left.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

internal static class RoleFence
{
    /// <summary>The entry with the token of the last switch or promotion.</summary>
    public const string Entry = "region-roles";

    public const string ClientName = "hexad-switch";

    private const int TimeoutMs = 3000, TokenBytes = 8;

    public static string NewToken() => Convert.ToHexStringLower(Ambient.RandomBytes(TokenBytes));

    /// <summary>Stores a new token through one node of each region. Returns the nodes that have committed it in time.</summary>
    public static Endpoint[] Raise(MachineDirectory machine, IEnumerable<Endpoint> nodes) =>
        [.. QuickCalls.Ask(machine, nodes, TimeoutMs, ["CLUSTER", "FACTS", "AMEND", "SET", Entry, NewToken()]).Keys];

    /// <summary>Returns the hosts that have answered.</summary>
    public static HashSet<string> CloseConnections(MachineDirectory machine, IEnumerable<Endpoint> nodes) =>
        [.. QuickCalls.Ask(machine, nodes, TimeoutMs, ["CLIENT", "KILL", "NAME", ClientName]).Keys.Select(static node => node.Host)];
}
