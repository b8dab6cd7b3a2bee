using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Keeps ordinary backups and snapshots from being deleted or replaced, by a shared lock on each nodes.json. That needs no right to write,
/// and ends with the process.
/// </summary>
public sealed class BackupHold : IDisposable
{
    // Above the time for which a writer has its lock.
    private const int PatienceMs = 5_000;

    private readonly List<Stream> _locks = [];

    /// <summary>Holds the backups in these directories. One that cannot be opened is left out: reading it reports the reason.</summary>
    public BackupHold(params IEnumerable<string> folders)
    {
        foreach (string folder in folders) Polling.Until(() => TryLock(folder, FileAccess.Read, FileShare.Read), PatienceMs);
    }

    /// <summary>For a writer: keeps readers out of a backup. False if one holds it.</summary>
    public bool TryExclude(string folder) => TryLock(folder, FileAccess.ReadWrite, FileShare.None);

    public void Dispose() => _locks.ForEach(static file => file.Dispose());

    private bool TryLock(string folder, FileAccess access, FileShare share)
    {
        try
        {
            _locks.Add(Files.Open(new BackupFolder(folder).Manifest, FileMode.Open, access, share, bufferSize: 0));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException;
        }
    }
}
