namespace Hexad.Backup;

/// <summary>Measures the room of an <see cref="UploadSpool"/>, and reports when the backup waits for lack of it.</summary>
internal sealed class RoomDuty(UploadSpool spool, ServiceLog log) : BackupLoop(log)
{
    private const int EveryMs = 1000;

    protected override int Step()
    {
        spool.Measure();
        if (spool.LacksRoomFor(0))
        {
            Trouble("The backup is paused, since its upload is behind and the nodes need the rest of the disk. Its history gets a gap "
                + "unless the upload goes on while the nodes' logs have the changes.");
        }
        else
        {
            Recover("The backup is no longer paused.");
        }

        return EveryMs;
    }
}
