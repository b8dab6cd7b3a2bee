using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// The passwords of applications that the files still have, although the operator has taken them from the shared users. A new machine
/// gets their hashes with the secrets, since its nodes accept what is in its files until they have those users.
/// </summary>
internal static class RevokedPasswords
{
    private const string Name = "revoked-passwords";

    public static bool Contains(MachineDirectory machine, string password) =>
        machine.FindSecret(Name)?.Split(' ').Contains(UserPasswords.HashOf(password)) == true;

    /// <summary>Brings the list up to date among the secrets for a new machine, if a node of this one has the shared users.</summary>
    public static void NoteIn(Dictionary<string, string> secrets, MachineDirectory machine)
    {
        if (Membership.IsPending(machine) || SharedHashes(machine) is not { } valid) return;
        // The next one is added to the users only before its first use.
        string[] names = [MachineSecrets.Password, MachineSecrets.Former(MachineSecrets.Password)];
        string[] revoked = [.. names.Where(secrets.ContainsKey).Select(name => UserPasswords.HashOf(secrets[name])).Except(valid)];
        if (revoked.Length > 0) secrets[Name] = string.Join(' ', revoked);
        else secrets.Remove(Name);
    }

    private static HashSet<string>? SharedHashes(MachineDirectory machine)
    {
        using var nodes = new LocalNodes(machine);
        foreach (Endpoint node in machine.Nodes)
        {
            if (nodes.TryCall(node, "INFO", "facts") is { } info && InfoText.Number(info.Text, "facts_shared_settings") == 1
                && nodes.TryCall(node, "ACL", "GETUSER", "default") is { } user) return UserPasswords.HashesIn(user);
        }

        return null;
    }
}
