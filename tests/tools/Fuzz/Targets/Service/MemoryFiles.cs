using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Fuzz.Targets;

/// <summary>Files in memory, so that no path in an input reaches the disk. A directory exists while it has a file.</summary>
internal sealed class MemoryFiles(IDictionary<string, byte[]> initial) : IFileSystem
{
    private readonly SortedDictionary<string, byte[]> _files = new(initial, StringComparer.Ordinal);

    public Stream Open(string path, FileStreamOptions options) => options.Access == FileAccess.Read
        ? new MemoryStream(ContentOf(path), writable: false)
        : new NewFile(this, Path.GetFullPath(path));

    public void Sync(Stream file) => file.Flush();

    public void SyncFolder(string path)
    {
    }

    public bool Exists(string path) => _files.ContainsKey(path);

    public bool FolderExists(string path) => Below(path).Any();

    public bool IsLink(string path) => false;

    public string Resolve(string path) => path;

    public FileStatus? StatusOf(string path) => Exists(path) ? new FileStatus(_files[path].Length, DateTime.UnixEpoch) : null;

    public string[] List(string folder) => [.. Below(folder).Where(file => Path.GetDirectoryName(file) == folder)];

    public void CreateFolder(string path, bool isPrivate)
    {
    }

    public void CreateLink(string path, string target) => throw new NotSupportedException();

    public string CreateTemporary()
    {
        string path = $"/temporary/{_files.Count}";
        _files[path] = [];
        return path;
    }

    public void Copy(string source, string target) => _files[target] = ContentOf(source);

    public void Move(string source, string target, bool overwrite)
    {
        Copy(source, target);
        Delete(source);
    }

    public void MoveFolder(string source, string target) => throw new NotSupportedException();

    public void Delete(string path) => _files.Remove(path);

    public void DeleteFolder(string path, bool recursive) => Below(path).ToList().ForEach(Delete);

    private byte[] ContentOf(string path) => _files.GetValueOrDefault(Path.GetFullPath(path)) ?? throw new FileNotFoundException(path);

    private IEnumerable<string> Below(string folder) =>
        _files.Keys.Where(file => file.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal));

    private sealed class NewFile(MemoryFiles owner, string path) : MemoryStream
    {
        protected override void Dispose(bool disposing)
        {
            owner._files[path] = ToArray();
            base.Dispose(disposing);
        }
    }
}
