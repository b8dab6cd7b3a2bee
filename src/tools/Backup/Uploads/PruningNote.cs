using System;
using System.IO;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>A file in the directory of a running upload, which tells other processes why old objects stay in the bucket.</summary>
public sealed class PruningNote(string directory)
{
    private readonly string _path = Path.Combine(directory, "not-pruned.txt");

    /// <summary>Null if nothing has failed.</summary>
    public string? Read() => Files.Exists(_path) && Files.ReadAllText(_path) is [_, ..] failure ? failure : null;

    /// <summary>False if the disk does not take it, which is no reason to stop an upload.</summary>
    internal bool TryWrite(string? failure)
    {
        try
        {
            if (Read() != failure) Files.WriteAllText(_path, failure ?? "");
            return true;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return false;
        }
    }
}
