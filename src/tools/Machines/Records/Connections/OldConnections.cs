using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The connections to this machine's nodes that an earlier secret has opened. A node that is down has none.</summary>
internal sealed class OldConnections(MachineDirectory machine)
{
    /// <summary>The address and port of each client whose password this user no longer has.</summary>
    public string[] Clients(string user) =>
        [.. CallNodes("REVOKED", user).SelectMany(static peers => peers.Elements).Select(static peer => peer.Text)];

    public void CloseClients(string user) => CallNodes("CLOSE-REVOKED", user);

    /// <summary>Ends the logins with an earlier password of the nodes. Replicas and readers of changes go on where they were.</summary>
    public void CloseRevokedLinks() => CallNodes("CLOSE-REVOKED", MachineDirectory.User);

    /// <summary>Ends every connection of the nodes, of every kind and in both directions.</summary>
    public void CloseAll() => CallNodes("CLOSE-ALL");

    private List<Reply> CallNodes(params string[] action)
    {
        using var nodes = new LocalNodes(machine);
        return [.. nodes.Running().Select(node => nodes.Call(node, ["CLUSTER", "CONNECTIONS", .. action]))];
    }
}
