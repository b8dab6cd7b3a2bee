// A machine's ledger, and how far each change of it has come. Both are in one file, so the work goes on after any interruption.
//
//   in the ledger ─▶ in the plain files ─▶ in the nodes ─▶ confirmed in the machine's pin
//   └──────────────── unapplied ─────────┘
//
// Running nodes follow one round of a rotation. Those that have missed more accept neither their service nor other nodes, and restart.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Any process may read. Only the service changes it, through one instance at a time, from any thread.</summary>
internal sealed class SecretStore(MachineDirectory machine)
{
    // That line has the names of secrets, this mark, and the hashes of passwords that the nodes must have lost.
    private const string UnappliedLine = "unapplied", RestartMark = "*";
    private const char RevokedPrefix = '!';

    private static readonly string[] BetweenNodes = [MachineSecrets.NodePassword, MachineSecrets.BusSecret, MachineSecrets.Authority];

    private readonly ToolLock _applying = new();
    private MachineKey? _key;

    /// <summary>Held while the ledger or the plain files change.</summary>
    public ToolLock Writing { get; } = new();

    private string Cluster => machine.Settings.Cluster;

    public static string FileOf(MachineDirectory machine) => machine.SecretFile(".ledger");

    /// <summary>A damaged file reads as empty. The plain files then stay, and the other machines have the rest.</summary>
    public Ledger Read() => Load().Ledger;

    /// <summary>The machine's key, which is made if there is none.</summary>
    public MachineKey EnsureKey()
    {
        // An instance keeps what it has agreed with other machines. This takes no lock, so a machine answers while its disk is slow.
        if (MachineKey.Find(machine) is { } stored) return _key is { } kept && kept.Public == stored.Public ? kept : _key = stored;
        using (Writing.Enter()) return MachineKey.Find(machine) ?? MachineKey.Create(machine);
    }

    /// <summary>Stores a change durably, also in the plain files, and returns the result.</summary>
    public Ledger Update(Func<Ledger, Ledger> change)
    {
        using (Writing.Enter())
        {
            (Ledger before, HashSet<string> unapplied) = Load();
            Ledger after = change(before).For(Cluster);
            foreach (SecretEntry secret in after.Secrets.Except(before.Secrets)) NoteWork(secret, unapplied);
            after = Save(after, unapplied);
            WriteFiles(after, unapplied);
            return after;
        }
    }

    /// <summary>Finishes an interrupted <see cref="Update"/>, and brings the machine's own pin up to date.</summary>
    public Ledger Refresh() => Update(static ledger => ledger);

    /// <summary>Makes the running nodes use the secrets. False if they must restart for that.</summary>
    public bool TryApply()
    {
        using (_applying.Enter())
        {
            (Ledger applied, HashSet<string> names) = Load();
            if (names.Count == 0) return true;
            Refresh();
            if (names.Contains(RestartMark)) return false;
            ApplyToNodes(names);
            using (Writing.Enter())
            {
                (Ledger ledger, HashSet<string> unapplied) = Load();
                IEnumerable<string> changedMeanwhile = ledger.Secrets
                    .Where(secret => applied.Find(secret.Name, secret.Region)?.HasValuesOf(secret) != true).Select(static it => it.Name);
                unapplied.ExceptWith(names.Except(changedMeanwhile));
                Save(ledger, unapplied);
                return !unapplied.Contains(RestartMark);
            }
        }
    }

    /// <summary>Notes that no node runs with anything but the present files.</summary>
    public void NoteStartOfNodes()
    {
        using (Writing.Enter()) Save(Refresh(), []);
    }

    /// <summary>Secrets between machines that the service has not written may be from an old copy. The other ledgers decide.</summary>
    public void AdoptFilesAtStart()
    {
        using (Writing.Enter())
        {
            (Ledger before, HashSet<string> unapplied) = Load();
            bool IsInDoubt(SecretEntry secret) => (secret.Name == MachineSecrets.ServiceKey || BetweenNodes.Contains(secret.Name))
                && !before.Secrets.Contains(secret);
            Save(WithValuesOfFiles(before, unapplied).WithoutVersions(IsInDoubt), unapplied);
        }
    }

    private Ledger WithValuesOfFiles(Ledger ledger, HashSet<string> unapplied)
    {
        string[] unfit = [.. unapplied, .. DamagedSecrets.NamesOn(machine)];
        return ledger.WithValues(it => it.FileNames.Intersect(unfit).Any() ? it : SecretEntry.InFiles(machine, it.Name));
    }

    private void NoteWork(SecretEntry secret, HashSet<string> unapplied)
    {
        var present = SecretEntry.InFiles(machine, secret.Name);
        if (secret.HasValuesOf(present)) return;
        bool hasMissedRound = unapplied.Contains(secret.Name) || !secret.WorksWith(present);
        if (hasMissedRound && BetweenNodes.Contains(secret.Name)) unapplied.Add(RestartMark);
        unapplied.Add(secret.Name);
        if (secret is { Name: MachineSecrets.Password, IsRotating: false })
            unapplied.UnionWith(present.Accepted.Except([secret.Used]).Select(static old => RevokedPrefix + UserPasswords.HashOf(old)));
    }

    private void ApplyToNodes(HashSet<string> unapplied)
    {
        using var nodes = new LocalNodes(machine);
        var users = new UserPasswords(nodes);
        foreach (string name in UserPasswords.Names.Intersect(unapplied)) users.FollowFiles(SecretEntry.InFiles(machine, name));
        nodes.Apply(unapplied);
        string[] revoked = [.. unapplied.Where(static word => word[0] == RevokedPrefix).Select(static word => word[1..])];
        if (revoked.Length > 0) users.RequireRevoked(revoked);
    }

    private (Ledger Ledger, HashSet<string> Unapplied) Load() =>
        GeneratedFile.Read(FileOf(machine))?.Split('\n', 2) is [var unapplied, var ledger]
            ? (Ledger.Parse(ledger), [.. unapplied.Split(' ').Skip(1)]) : (Ledger.Empty, []);

    private Ledger Save(Ledger ledger, HashSet<string> unapplied)
    {
        ledger = WithOwnPin(ledger, confirms: unapplied.Count == 0);
        string head = string.Join(' ', unapplied.Order(StringComparer.Ordinal).Prepend(UnappliedLine));
        GeneratedFile.Write(FileOf(machine), $"{head}\n{ledger.Encode()}");
        return ledger;
    }

    private Ledger WithOwnPin(Ledger ledger, bool confirms)
    {
        var identity = new MachineIdentity(machine);
        string key = EnsureKey().Public;
        Endpoint service = machine.Settings.ServiceAt(machine.Settings.Address);
        Pin? present = ledger.PinOf(key);
        Pin own = present ?? new Pin(key, Cluster, identity.Id, service, Ambient.UnixMs);
        // A copy of the directory at another address does not speak for the machine.
        if (identity.IsRegistered) own = own with { Cluster = Cluster, Id = identity.Id, Service = service };
        if (confirms) own = own with { SharedDigest = ledger.DigestOf(""), RegionalDigest = ledger.DigestOf(Cluster) };
        return own == present ? ledger : ledger.WithPin(own with { Revision = own.Revision + 1 });
    }

    private void WriteFiles(Ledger ledger, HashSet<string> unapplied)
    {
        if (unapplied.Count == 0) return;
        foreach (SecretEntry secret in ledger.Secrets.Where(secret => unapplied.Contains(secret.Name))) secret.WriteTo(machine);
        new NodeConfigs(machine).WriteSecrets();
        if (unapplied.Contains(MachineSecrets.Authority)) machine.Certificates.Renew(Ambient.Time.GetUtcNow());
    }
}
