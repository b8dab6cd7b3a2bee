using System;
using System.IO;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>A file in the directory of a running upload, which tells other processes what is wrong with the bucket.</summary>
public sealed class UploadNote
{
    private readonly string _path;

    private UploadNote(string path) => _path = path;

    /// <summary>Why old objects stay.</summary>
    public static UploadNote OfPruning(string directory) => new(Path.Combine(directory, "not-pruned.txt"));

    /// <summary>Which objects have vanished.</summary>
    public static UploadNote OfLoss(string directory) => new(Path.Combine(directory, "lost-objects.txt"));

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
