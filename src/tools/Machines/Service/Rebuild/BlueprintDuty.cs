using System;
using System.Collections.Generic;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Keeps the <see cref="Blueprint"/> current, on the machine that writes the backup to a bucket.</summary>
internal sealed class BlueprintDuty(MachineDirectory machine, SecretStore store) : IDisposable
{
    private const int PauseMs = 2000;

    // For what only other machines know, and for an object that was deleted or overwritten.
    private const int RewriteMs = 300_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private string _writtenDigest = "";
    private long _rewriteAtMs;

    public Duty Duty => new("blueprint", PauseMs, _ => Run()) { Resources = this };

    private BlueprintWriter Writer => new(machine, _node);

    public void Dispose() => _node.Dispose();

    private void Run()
    {
        if (machine.FindSecret(BackupTarget.LoginSecret) is null || Retirement.HasRetired(machine)) return;
        if (FindDue() is not var (backup, draft, digest)) return;
        // A write that fails may have arrived.
        _writtenDigest = "";
        Writer.Write(draft, backup);
        (_writtenDigest, _rewriteAtMs) = (digest, Ambient.NowMs + RewriteMs);
    }

    private (BackupAssignment Backup, Blueprint Draft, string Digest)? FindDue()
    {
        try
        {
            string? entry = _node.Known(BackupAssignment.Entry);
            if (BackupAssignment.Parse(entry) is not { IsBucket: true } backup || backup.Machine != machine.Settings.Address) return null;
            Blueprint draft = Writer.Draft(backup, ReadSecrets());
            string digest = Ledger.Hash($"{entry} {BackupTarget.SecretsOf(machine)} {Convert.ToBase64String(draft.Encode())}");
            if (digest == _writtenDigest && Ambient.NowMs < _rewriteAtMs) return null;
            // This needs a quorum. A machine that is cut off must not overwrite the logins of its successor.
            return _node.Facts.Get(BackupAssignment.Entry) == entry ? (backup, draft, digest) : null;
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            // No login changes while the cluster does not answer, which other duties report.
            return null;
        }
    }

    // In the middle of an update, the files may have a new authority and a stolen key.
    private Dictionary<string, string> ReadSecrets()
    {
        using (store.Writing.Enter())
        {
            store.Refresh();
            return SavedSecrets.Of(machine);
        }
    }
}
