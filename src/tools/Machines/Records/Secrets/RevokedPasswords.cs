using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// The passwords of applications that the files still have, although the operator has taken them from the shared users. A new or wiped
/// node accepts what is in the files until it has those users. So each machine keeps these hashes, and passes them to a new one.
/// </summary>
internal static class RevokedPasswords
{
    public const string Name = "revoked-passwords";

    public static bool Contains(MachineDirectory machine, string password) =>
        machine.FindSecret(Name)?.Split(' ').Contains(UserPasswords.HashOf(password)) == true;

    /// <summary>Keeps the nodes of a new cluster from accepting these secrets, until its shared users have them.</summary>
    public static void Withhold(Dictionary<string, string> secrets, IEnumerable<string> names) =>
        secrets[Name] = string.Join(' ', names.Where(secrets.ContainsKey).Select(name => UserPasswords.HashOf(secrets[name])));

    /// <summary>Brings the list up to date among the secrets for a new machine, if a node of this one has the shared users.</summary>
    public static void NoteIn(Dictionary<string, string> secrets, MachineDirectory machine)
    {
        using var nodes = new LocalNodes(machine);
        if (Find(machine, nodes, secrets.GetValueOrDefault) is not { } revoked) return;
        if (revoked.Length > 0) secrets[Name] = revoked;
        else secrets.Remove(Name);
    }

    /// <summary>Returns the revoked hashes, or null if no node has compared its users with the others.</summary>
    public static string? Find(MachineDirectory machine, LocalNodes nodes, Func<string, string?> secretOf)
    {
        if (SetupMarks.IsPending(machine)) return null;
        // The next one is added to the users only before its first use.
        string?[] stored = [secretOf(MachineSecrets.Password), secretOf(MachineSecrets.Former(MachineSecrets.Password))];
        foreach (Endpoint node in machine.Nodes)
        {
            if (nodes.TryCall(node, "INFO", "facts") is { } info && InfoText.Number(info.Text, "facts_shared_settings") == 1
                && InfoText.Number(info.Text, "facts_admits_clients") == 1
                && nodes.TryCall(node, "ACL", "GETUSER", "default") is { } user)
                return string.Join(' ', stored.OfType<string>().Select(UserPasswords.HashOf).Except(UserPasswords.HashesIn(user)));
        }

        return null;
    }
}
