using System;
using System.IO;

namespace Hexad.Client;

/// <summary>Creates files and directories that only their owner can read. Those that exist keep their modes.</summary>
public static class PrivateFiles
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates or empties a file. It has no buffer, so closing it cannot fail on a full disk.</summary>
    public static Stream Create(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = Owner;
        return Files.Open(path, options);
    }

    /// <summary>Writes a file so that readers, also after a power failure, find either all of the old content or all of the new.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> content)
    {
        string draft = path + ".new";
        using (Stream file = Create(draft))
        {
            file.Write(content);
            Files.Sync(file);
        }

        Files.Move(draft, path, overwrite: true);
        Files.SyncFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>Creates a directory unless it exists, so that it survives a power failure. Returns its full path.</summary>
    public static string CreateFolder(string path)
    {
        string folder = Files.CreateFolder(path, isPrivate: true);
        Files.SyncFolderAndParents(folder);
        return folder;
    }
}
