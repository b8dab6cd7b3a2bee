using System.IO;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Where the files of a backup are read: on a disk, or through <see cref="BucketFiles"/> in a bucket.</summary>
public class BackupFiles
{
    public static BackupFiles OnDisk { get; } = new();

    /// <summary>Returns null if the file is missing.</summary>
    public virtual long? LengthOf(string path) => Files.StatusOf(path)?.Length;

    /// <summary>The path at which a file can be opened.</summary>
    /// <exception cref="IOException">It cannot be downloaded now.</exception>
    /// <exception cref="InvalidDataException">A piece of it is missing or damaged.</exception>
    public virtual string Fetch(string path) => path;

    /// <summary>Opens a file, with the exceptions of <see cref="Fetch"/>. Its writer may go on meanwhile.</summary>
    public virtual Stream OpenRead(string path) =>
        Files.Open(Fetch(path), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    public string ReadAllText(string path)
    {
        using var reader = new StreamReader(OpenRead(path));
        return reader.ReadToEnd();
    }

    public bool Has(string path) => LengthOf(path) is not null;
}
