using System;
using System.Collections.Generic;
using System.IO;

using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// On the machine of the backup, keeps the <see cref="RegionNote"/> in the bucket current. A standby writes nothing else there, so it
/// repeats that, and learns of a bad login before a promotion needs it.
/// </summary>
internal sealed class RegionNoteDuty(MachineDirectory machine) : IDisposable
{
    private const int StandbyRepeatMs = 60_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private (string Target, string Secrets, string? Warning)? _written;
    private long _repeatAtMs;

    public Duty Duty => new("backup-regions", 3000, _ => Run()) { Resources = this };

    /// <summary>Adds this region's backup to its profile, from which the others write their notes.</summary>
    public static RegionProfile WithBackup(RegionProfile profile, MachineDirectory machine, string? assignment)
    {
        try
        {
            BackupAssignment? backup = BackupAssignment.Parse(assignment);
            if (backup is not { IsOn: true }) return profile with { BackupPlace = null, BackupKeyId = null };
            if (!backup.IsBucket) return profile with { BackupPlace = $"{backup.Target} on {backup.Machine}", BackupKeyId = null };
            string keyId = RegionNote.KeyIdOf(machine.SecretFile(BackupTarget.KeySecret));
            return profile with { BackupPlace = backup.Target, BackupKeyId = keyId };
        }
        catch (Exception e) when (e is IOException or MachineException)
        {
            // A damaged key or assignment has a finding of its own, and must not keep a fence or a user from the other region.
            return profile;
        }
    }

    public void Dispose() => _node.Dispose();

    private static RegionBackup BackupOf(KnownRegion region, Dictionary<string, string> entries)
    {
        var profile = RegionProfile.Parse(entries.GetValueOrDefault(RegionProfile.CopyPrefix + region.Id), region.Id);
        return new RegionBackup(region.Name, profile.BackupPlace, profile.BackupKeyId);
    }

    private void Run()
    {
        if (machine.FindSecret(BackupTarget.KeySecret) is null) return;
        BackupAssignment? backup = BackupAssignment.Parse(_node.Known(BackupAssignment.Entry));
        if (backup is not { IsBucket: true } || backup.Machine != machine.Settings.Address)
        {
            _written = null;
            return;
        }

        Dictionary<string, string> entries = _node.Facts.ReadCopy(KnownRegion.AllEntries);
        if (entries.Count == 0) return;
        bool takesWrites = InfoText.Field(_node.Call("INFO", "facts").Text, "facts_role") is "none" or "promoted";
        var note = new RegionNote(takesWrites, KnownRegion.AllIn(entries).ConvertAll(region => BackupOf(region, entries)));
        var wanted = (backup.Target, BackupTarget.SecretsOf(machine), note.Warning());
        if (_written == wanted && (takesWrites || Ambient.NowMs < _repeatAtMs)) return;
        _written = null;
        Write(note, backup.Target);
        (_written, _repeatAtMs) = (wanted, Ambient.NowMs + StandbyRepeatMs);
    }

    private void Write(RegionNote note, string target)
    {
        try
        {
            Envelope objects = StoredBucket.Open(machine, target);
            using IObjectStore store = objects.Store;
            store.ListFolders();
            note.Write(objects, machine.Settings.Cluster);
        }
        catch (IOException e) when (!note.TakesWrites)
        {
            throw new MachineException($"After a promotion, this region could not upload its backup. {e.Message.TrimEnd('.')}. "
                + $"For new credentials, run 'hexad backup {target}' in this region.");
        }
    }
}
