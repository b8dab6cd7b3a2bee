// The way back for a machine that cannot prove itself: its key is lost or revoked, or it was away when a theft was dealt with.
//
//   on a member   hexad token --for ADDRESS        revokes the key that the machine had, which no token alone can do
//   there         hexad mend secrets --token ...   takes the present secrets, with which it introduces itself again
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

internal static class Readmission
{
    // A machine that was removed learns that within this time.
    private const int AdmissionMs = 30_000, AskEveryMs = 1000;

    public static readonly Flag For =
        new(AdvisedFlags.TokenFor, "ADDRESS", "Lets this member return with a new key, and revokes its present one");

    /// <summary>Throws if the other machines keep refusing this one, whose service runs.</summary>
    public static void AwaitAdmission(MachineDirectory machine, CommandText commands)
    {
        string? refusal = null;
        Polling.Until(() => Retirement.HasRetired(machine) || (refusal = AskMembers(machine)) is null, AdmissionMs, AskEveryMs);
        if (Retirement.HasRetired(machine)) throw new MachineException(Retirement.Explanation(machine));
        if (refusal is null) return;
        throw new MachineException($"The other machines refuse this one. {refusal}\n"
            + $"If it is still a member, {PeerRefusal.Advice(machine.Settings.Address, commands)}");
    }

    /// <summary>Revokes the key of a member on all machines that answer. The others learn it from those.</summary>
    public static void Allow(MachineDirectory machine, string address)
    {
        List<Endpoint> members = Peers.Of(machine);
        Endpoint returning = machine.Settings.ServiceAt(address);
        if (members.IndexOf(returning) < 1) throw new MachineException($"{For.Name} needs the address of another machine of this cluster.");
        var exchange = new LedgerExchange(machine);
        exchange.Ledger = exchange.Ledger.Revoke(pin => pin.Service == returning);
        AuditLog.Write(machine, $"revoked the key of {address}");
        Contact own = exchange.Spread(members.Except([returning]))[0];
        if (own.State != ContactState.Reached) throw new MachineException(own.Reason);
    }

    /// <summary>How the machine that has answered a token knows this one's key.</summary>
    public static KeyTrust? TrustAt(Invitation invitation, MachineDirectory machine)
    {
        string[] reply = Peers.Send(invitation.Services[0], invitation.Tls, SealedProtocol.Key, MachineKey.Find(machine)?.Public ?? "");
        return Codes.Parse<KeyTrust>(reply.ElementAtOrDefault(1) ?? "");
    }

    /// <summary>Forgets all keys and versions, and takes the secrets of the cluster. The service must restart afterwards.</summary>
    public static void Rejoin(MachineDirectory machine, Invitation invitation, KeyTrust trust)
    {
        // Its old ledger may pin a stolen key, which must not get what comes next.
        MachineDirectory.Delete(SecretStore.FileOf(machine));
        if (trust == KeyTrust.Revoked) MachineDirectory.Delete(MachineKey.FileOf(machine));
        // The service key comes last, so that an interrupted command leaves the machine shut out, and can be repeated.
        IEnumerable<string> names = machine.ReadSecrets().Keys.Union(invitation.Secrets.Keys).Where(MachineSecrets.HasChecksum)
            .OrderBy(static name => name == MachineSecrets.ServiceKey);
        foreach (string name in names) machine.WriteSecret(name, invitation.Secrets.GetValueOrDefault(name, ""));
        PeerSearch.Name(machine, PeerSearch.Named(machine).Union([invitation.Services[0].Host]));
    }

    private static string? AskMembers(MachineDirectory machine)
    {
        // The service makes the key when it starts.
        if (MachineKey.Find(machine) is not { } key) return null;
        var exchange = new LedgerExchange(machine, key) { Patience = Patience.OfDuty };
        // A machine that has stopped right after it joined has no such list yet, but it has pinned the others' keys.
        IEnumerable<Endpoint> members = MemberList.Read(machine) is [_, ..] listed
            ? listed.Select(machine.Settings.ServiceAt)
            : exchange.Ledger.Pins.Where(pin => pin.Cluster == machine.Settings.Cluster).Select(static pin => pin.Service);
        return PeerRefusal.RefusalIn(exchange.Spread(members.Where(member => member.Host != machine.Settings.Address)));
    }
}
