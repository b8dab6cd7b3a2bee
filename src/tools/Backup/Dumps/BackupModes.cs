using System.IO;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Creates the files of a backup: as <see cref="PrivateFiles"/>, except with <see cref="Compatibility.BackupUmask"/>.</summary>
internal static class BackupModes
{
    public static bool ArePrivate => !Compatibility.BackupUmask.IsOn;

    /// <inheritdoc cref="PrivateFiles.Create"/>
    public static Stream Create(string path) => ArePrivate ? PrivateFiles.Create(path)
        : Files.Open(path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    /// <inheritdoc cref="PrivateFiles.CreateFolder"/>
    public static string CreateFolder(string path)
    {
        string folder = Files.CreateFolder(path, ArePrivate);
        Files.SyncFolderAndParents(folder);
        return folder;
    }
}
