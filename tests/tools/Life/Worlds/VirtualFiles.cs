using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>The files of a tool, on the disk of its machine. Only a sync takes time. There are no owners or modes.</summary>
internal sealed class VirtualFiles(VirtualTool tool) : IFileSystem
{
    public const string TemporaryFolder = "/tmp";

    private const int StalledRetryMs = 20;

    // The threads of a killed tool unwind, but must change nothing more.
    private Disk Disk
    {
        get
        {
            tool.ThrowIfEnded();
            return tool.Machine.Disk;
        }
    }

    public Stream Open(string path, FileStreamOptions options)
    {
        path = Disk.Resolve(InExistingFolder(path));
        if (options.Mode == FileMode.CreateNew) RequireUnused(path);
        RequireNoFolder(path);
        DiskFile file = Disk.Find(path) ?? (options.Mode is FileMode.Open or FileMode.Truncate ? throw NoFile(path) : Disk.Make(path));
        var stream = new VirtualFileStream(tool, path, file, options);
        if (options.Mode is FileMode.Create or FileMode.Truncate) stream.SetLength(0);
        if (options.Mode == FileMode.Append) stream.Position = stream.Length;
        return stream.CanWrite && options.BufferSize > 1 ? new BufferedStream(stream, options.BufferSize) : stream;
    }

    public void Sync(Stream file)
    {
        file.Flush();
        var stream = (VirtualFileStream)(file is BufferedStream buffered ? buffered.UnderlyingStream : file);
        if (tool.SkipsSync?.Invoke(stream.Path) == true) return;
        int length = stream.File.Length;
        if (!AwaitSync(stream.Path))
        {
            stream.File.DropUnsynced();
            throw new IOException("Input/output error");
        }

        stream.File.Sync(length);
        Disk.FileSynced();
    }

    public void SyncFolder(string path)
    {
        if (!PathExists(path)) throw new IOException("No such file or directory");
        if (!AwaitSync($"{Full(path)}/")) throw new IOException("Input/output error");
        Disk.SyncFolder($"{Full(path)}/");
    }

    public bool Exists(string path) => Disk.Find(Full(path)) is not null || IsLink(path);

    public bool FolderExists(string path) => Disk.HasFolder(Full(path));

    public bool IsLink(string path) => Resolve(path) != Full(path);

    public string Resolve(string path) => Disk.Resolve(Full(path));

    public FileStatus? StatusOf(string path) => Disk.Find(Full(path)) is { } file
        ? new FileStatus(file.Length, DateTime.UnixEpoch.AddTicks(file.WrittenAtUs * TimeSpan.TicksPerMicrosecond))
        : null;

    public string[] List(string folder)
    {
        string full = ExistingFolder(folder);
        return [.. Disk.List(full).Concat(Disk.ListFolders(full)).Select(name => Path.Join(folder, name))];
    }

    public void CreateFolder(string path, bool isPrivate)
    {
        if (FolderExists(path)) return;
        RequireUnused(path);
        string parent = Path.GetDirectoryName(Full(path))!;
        if (Exists(parent)) throw NoFolder(path);
        CreateFolder(parent, isPrivate);
        Disk.AddFolder(Full(path));
    }

    public void CreateLink(string path, string target)
    {
        path = InExistingFolder(path);
        RequireUnused(path);
        Disk.Make(path).LinkTarget = Path.GetFullPath(target, Path.GetDirectoryName(path)!);
    }

    public string CreateTemporary()
    {
        string path = $"{TemporaryFolder}/{Convert.ToHexStringLower(tool.RandomBytes(8))}.tmp";
        Disk.Make(path);
        return path;
    }

    public void Copy(string source, string target)
    {
        using Stream from = Open(source, new FileStreamOptions());
        RequireUnused(target);
        using Stream to = Open(target, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write });
        from.CopyTo(to);
    }

    public void Move(string source, string target, bool overwrite)
    {
        if (!Exists(source)) throw NoFile(source);
        target = InExistingFolder(target);
        if (Full(source) == target) return;
        if (!overwrite || FolderExists(target)) RequireUnused(target);
        Disk.Rename(Full(source), target);
    }

    public void MoveFolder(string source, string target)
    {
        if (Full(source) == Full(target)) throw new IOException("Source and destination path must be different.");
        (source, target) = (ExistingFolder(source), InExistingFolder(target));
        RequireUnused(target);
        if (target.StartsWith($"{source}/", StringComparison.Ordinal)) throw new IOException($"Invalid argument : '{source}'");
        Disk.RenameFolder(source, target);
    }

    public void Delete(string path)
    {
        RequireNoFolder(path);
        Disk.Delete(InExistingFolder(path));
    }

    public void DeleteFolder(string path, bool recursive)
    {
        if (!recursive && List(path).Length > 0) throw new IOException($"Directory not empty : '{path}'");
        Disk.DeleteFolder(ExistingFolder(path));
    }

    private static string Full(string path) => Path.GetFullPath(path, "/").TrimEnd('/');

    private static FileNotFoundException NoFile(string path) => new($"Could not find file '{path}'.", path);

    private static DirectoryNotFoundException NoFolder(string path) => new($"Could not find a part of the path '{path}'.");

    private bool PathExists(string path) => Exists(path) || FolderExists(path);

    private string ExistingFolder(string path) => FolderExists(path) ? Full(path) : throw NoFolder(path);

    private string InExistingFolder(string path) =>
        FolderExists(Path.GetDirectoryName(Full(path)) ?? "/") ? Full(path) : throw NoFolder(path);

    private void RequireUnused(string path)
    {
        if (PathExists(path)) throw new IOException($"The file '{path}' already exists.");
    }

    private void RequireNoFolder(string path)
    {
        if (FolderExists(path)) throw new UnauthorizedAccessException($"Access to the path '{path}' is denied.");
    }

    // False if the sync fails.
    private bool AwaitSync(string path)
    {
        tool.BeforeSync?.Invoke(path);
        tool.Wait(null, (int)(Disk.Duration(sync: true, bytes: 0) / 1000));
        while (Disk.Has(Ailment.Stalled, path)) tool.Wait(null, StalledRetryMs);
        return !Disk.SyncFails(path);
    }
}
