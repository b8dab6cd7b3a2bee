using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Persistence.Aof;
using Hexad.Simulator.Virtual;
using Hexad.Storage;

namespace Hexad.Simulator.Checks;

/// <summary>Reads from a disk how far a node's append-only file would lead after a power failure. That is slow.</summary>
public static class SyncedLog
{
    /// <summary>The last place that the synced bytes of the manifest's files name.</summary>
    public static DataState Read(Disk disk, string nodeFolder)
    {
        string folder = nodeFolder + "/appendonlydir";
        string text = Encoding.Latin1.GetString(SyncedBytes(disk, folder + "/appendonly.aof.manifest"));
        if (AofManifest.Parse(text, out _, out _) is not { Base: { } first } manifest) return default;
        DataState state = DataState.OfFile(SyncedBytes(disk, $"{folder}/{first.Name}")) ?? default;
        foreach (AofFile file in manifest.ToLoad.Where(static file => file.Type == AofFileType.Increment))
        {
            ReadOnlySpan<byte> bytes = SyncedBytes(disk, $"{folder}/{file.Name}");
            ReplicationId id = default;
            foreach (Range line in bytes.Split((byte)'\n'))
            {
                if (!ReplicationPlace.TryRead(bytes[line], id, out ReplicationPlace place)) continue;
                (id, state) = (place.Id, new DataState(place.Id, place.Offset));
            }
        }

        return state;
    }

    private static ReadOnlySpan<byte> SyncedBytes(Disk disk, string path) =>
        disk.Find(path) is { IsSpoiled: false } file ? file.Bytes[..file.SyncedLength] : [];
}
