using System;
using System.IO;

namespace Hexad.Client;

/// <summary>The files of the operating system.</summary>
public sealed class RealFileSystem : IFileSystem
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public static RealFileSystem Instance { get; } = new();

    public Stream Open(string path, FileStreamOptions options) => new FileStream(path, options);

    public void Sync(Stream file) => PosixSync.Flush((FileStream)file);

    public void SyncFolder(string path) => PosixSync.FlushFolder(path);

    public bool Exists(string path) => File.Exists(path);

    public bool FolderExists(string path) => Directory.Exists(path);

    public bool IsLink(string path) => new FileInfo(path).LinkTarget is not null;

    public string Resolve(string path) =>
        (IsLink(path) ? File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName : null) ?? Path.GetFullPath(path);

    public FileStatus? StatusOf(string path) => File.Exists(path) && new FileInfo(Resolve(path)) is { Exists: true } file
        ? new FileStatus(file.Length, file.LastWriteTimeUtc) : null;

    public string[] List(string folder) => Directory.GetFileSystemEntries(folder);

    public void CreateFolder(string path, bool isPrivate)
    {
        if (isPrivate && !OperatingSystem.IsWindows()) Directory.CreateDirectory(path, Owner);
        else Directory.CreateDirectory(path);
    }

    public void CreateLink(string path, string target) => File.CreateSymbolicLink(path, target);

    public string CreateTemporary() => Path.GetTempFileName();

    public void Copy(string source, string target) => File.Copy(source, target);

    public void Move(string source, string target, bool overwrite) => File.Move(source, target, overwrite);

    public void MoveFolder(string source, string target) => Directory.Move(source, target);

    public void Delete(string path) => File.Delete(path);

    public void DeleteFolder(string path, bool recursive) => Directory.Delete(path, recursive);
}
