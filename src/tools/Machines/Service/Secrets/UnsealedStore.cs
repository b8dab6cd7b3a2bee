using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The request STORE, with which release 0.6.0 changes secrets. It has no versions, and needs only the service key.</summary>
internal static class UnsealedStore
{
    /// <summary>Whether a machine runs that release, or is silent and has never shown that it does not.</summary>
    public static bool IsNeeded(Ledger ledger, List<Contact> contacts)
    {
        bool IsUnproved(Contact contact) => contact.State == ContactState.Silent && ledger.Pins.All(pin => pin.Service != contact.Service);

        // Anybody can answer like that release. So after a theft nothing is sent unsealed again.
        return ledger.Generation.Length == 0
            && contacts.Exists(contact => contact.State == ContactState.OldRelease || (!ledger.IsInUseEverywhere && IsUnproved(contact)));
    }

    public static string[] Answer(MachineDirectory machine, SecretStore store, List<KeyValuePair<string, string>> secrets)
    {
        RequireNeeded(machine, store);
        string[] names = [.. secrets.Select(static secret => secret.Key)];
        if (names.Contains(MachineSecrets.OwnAuthority)) throw new MachineException("Only the operator changes that CA.");
        SecretEntry[] passwords =
            [.. UserPasswords.Names.Select(name => SecretEntry.InFiles(machine, name)).Where(it => it.FileNames.Intersect(names).Any())];
        using (store.Writing.Enter())
        {
            Rotation.RequireNoOther(machine, secrets);
            foreach ((string name, string text) in secrets) machine.WriteSecret(name, text);
            store.AdoptFiles();
            new NodeConfigs(machine).WriteSecrets();
            machine.Certificates.Renew(Ambient.Time.GetUtcNow());
        }

        using var nodes = new LocalNodes(machine);
        foreach (SecretEntry old in passwords) new UserPasswords(nodes).FollowUnsealed(old, SecretEntry.InFiles(machine, old.Name));
        nodes.Apply(names);
        return [];
    }

    private static void RequireNeeded(MachineDirectory machine, SecretStore store)
    {
        // A machine that is still joining has no list of the others.
        if (SetupMarks.IsPending(machine) && !store.Read().IsInUseEverywhere) return;
        using var node = new NodeSession(machine, machine.Nodes);
        var exchange = new LedgerExchange(machine, store.EnsureKey());
        List<Contact> contacts = exchange.Spread(SecretsDuty.Listed(machine, node));
        if (!IsNeeded(exchange.Ledger, contacts))
            throw new MachineException("All machines are upgraded, and take only sealed secrets. Run the command with their release.");
    }
}
