using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Keeps the <see cref="RevokedPasswords"/> in this machine's files current.</summary>
internal static class RevocationDuty
{
    private const int RefreshMs = 5000;

    public static Duty DutyOf(MachineDirectory machine, SecretStore store)
    {
        var nodes = new LocalNodes(machine);
        return new Duty("passwords", RefreshMs, _ => Refresh(machine, nodes, store)) { Resources = nodes };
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
