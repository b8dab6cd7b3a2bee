using System.IO;
using System.Text;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Keeps the <see cref="FlushIndex"/> of a directory current.</summary>
internal sealed class FlushDuty(SharedWriter history, ServiceLog log) : BackupLoop(log)
{
    private const int EveryMs = 60_000;

    protected override int Step()
    {
        HistoryFolder folder = history.Folder;
        HistoryIndex index = history.Use(static writer => writer.Index);
        string? stored = Files.Exists(folder.FlushFile) ? Files.ReadAllText(folder.FlushFile) : null;
        var flushes = new FlushIndex(stored, index);
        flushes.Update(folder, index);
        if (stored is null ? !flushes.IsEmpty : stored != $"{flushes}")
        {
            // A torn file fails its checksum, and is built again.
            using Stream file = PrivateFiles.Create(folder.FlushFile);
            file.Write(Encoding.UTF8.GetBytes($"{flushes}"));
        }

        Recover("Flushes are listed again.");
        return EveryMs;
    }
}
