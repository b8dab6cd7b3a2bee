using System;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>On the machine of the backup, notes the container's <see cref="UsedChoice"/> beside that backup.</summary>
internal sealed class UsedChoiceDuty(MachineDirectory machine, UsedChoice choice) : IDisposable
{
    private const int PauseMs = 3000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private long? _notedNumber;

    public Duty Duty => new("used-choice", PauseMs, _ => Run()) { Resources = this };

    public void Dispose() => _node.Dispose();

    private void Run()
    {
        if (BackupAssignment.Parse(_node.Known(BackupAssignment.Entry)) is not { IsOn: true } backup) return;
        // A standby has no data of its own that the same choice could lose.
        if (backup.Number == _notedNumber || backup.Machine != machine.Settings.Address || _node.IsStandby()) return;
        if (backup.IsBucket)
        {
            using IObjectStore store = StoredBucket.Open(machine, backup.Target).Store;
            choice.NoteIn(store);
        }
        else
        {
            // Its disk may not be mounted yet.
            if (!new HistoryFolder(backup.Target).Exists) return;
            choice.NoteIn(backup.Target);
        }

        _notedNumber = backup.Number;
    }
}
