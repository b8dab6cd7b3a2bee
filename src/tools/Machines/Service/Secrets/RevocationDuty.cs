using System.Collections.Generic;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Keeps the <see cref="RevokedPasswords"/> in this machine's files current, and closes the <see cref="EndedLogins"/>.</summary>
internal static class RevocationDuty
{
    private const int RefreshMs = 5000;

    public static Duty DutyOf(MachineDirectory machine, SecretStore store)
    {
        var nodes = new LocalNodes(machine);
        Dictionary<(Endpoint Node, string Entry), string> closed = [];
        return new Duty("passwords", RefreshMs, _ => Run()) { Resources = nodes };

        void Run()
        {
            foreach (Endpoint node in machine.Nodes) CloseEndedLogins(nodes, node, closed);
            Refresh(machine, nodes, store);
        }
    }

    // A node that does not answer is asked again in the next round.
    private static void CloseEndedLogins(LocalNodes nodes, Endpoint node, Dictionary<(Endpoint Node, string Entry), string> closed)
    {
        if (nodes.TryCall(node, "CLUSTER", "FACTS", "COPY", EndedLogins.Prefix) is not { } entries) return;
        foreach ((string entry, string value) in new ClusterFacts(_ => entries).ReadCopy())
        {
            if (closed.GetValueOrDefault((node, entry)) == value) continue;
            if (nodes.TryCall(node, "CLUSTER", "CONNECTIONS", "CLOSE-REVOKED", entry[EndedLogins.Prefix.Length..]) is not null)
                closed[(node, entry)] = value;
        }
    }

    private static void Refresh(MachineDirectory machine, LocalNodes nodes, SecretStore store)
    {
        if (RevokedPasswords.Find(machine, nodes, machine.FindSecret) is not { } revoked) return;
        if (revoked.Length == 0 && machine.FindSecret(RevokedPasswords.Name) is null) return;
        using (store.Writing.Enter())
        {
            if (Retirement.HasRetired(machine) || DamagedSecrets.NamesOn(machine).Length > 0) return;
            machine.WriteSecret(RevokedPasswords.Name, revoked);
            new NodeConfigs(machine).WriteSecrets();
        }
    }
}
