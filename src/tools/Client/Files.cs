using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.IO;
using System.Linq;
using System.Text;

namespace Hexad.Client;

/// <summary>
/// What tools use in place of <see cref="File"/> and <see cref="Directory"/>, with the same behavior. The files are those of the operating
/// system, unless the simulator has set <see cref="Ambient.Host"/>. <see cref="IFileSystem"/> describes the basic operations.
/// </summary>
public static class Files
{
    private const int DefaultBufferBytes = 4096;

    private static IFileSystem Current => Ambient.Host?.Files ?? RealFileSystem.Instance;

    public static bool Exists([NotNullWhen(true)] string? path) => !string.IsNullOrEmpty(path) && Current.Exists(path);

    public static bool FolderExists([NotNullWhen(true)] string? path) => !string.IsNullOrEmpty(path) && Current.FolderExists(path);

    /// <summary>Whether a path names a file or a directory.</summary>
    public static bool PathExists([NotNullWhen(true)] string? path) => Exists(path) || FolderExists(path);

    public static bool IsLink(string path) => Current.IsLink(path);

    /// <inheritdoc cref="IFileSystem.Resolve"/>
    public static string Resolve(string path) => Current.Resolve(path);

    public static FileStatus? StatusOf(string path) => Current.StatusOf(path);

    public static long LengthOf(string path) =>
        StatusOf(path)?.Length ?? throw new FileNotFoundException($"Could not find file '{Path.GetFullPath(path)}'.", path);

    /// <summary>Follows links. Returns the default for a missing file.</summary>
    public static DateTime WriteTimeOf(string path) => StatusOf(path)?.WriteTime ?? default;

    public static Stream Open(string path, FileStreamOptions options) => Current.Open(path, options);

    public static Stream Open(
        string path, FileMode mode, FileAccess access, FileShare share = FileShare.Read, int bufferSize = DefaultBufferBytes,
        FileOptions options = FileOptions.None) =>
        Open(path, new FileStreamOptions { Mode = mode, Access = access, Share = share, BufferSize = bufferSize, Options = options });

    public static Stream OpenRead(string path) => Open(path, FileMode.Open, FileAccess.Read);

    public static Stream Create(string path, FileOptions options = FileOptions.None) =>
        Open(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, options: options);

    public static void Sync(Stream file) => Current.Sync(file);

    public static void SyncFolder(string path) => Current.SyncFolder(path);

    /// <summary>Also syncs the names that lead to a directory. Whoever has created them, as <c>mkdir</c>, may not have done so.</summary>
    public static void SyncFolderAndParents(string path)
    {
        for (string? parent = Path.GetDirectoryName(Path.GetFullPath(path)); parent is not null; parent = Path.GetDirectoryName(parent))
        {
            try
            {
                SyncFolder(parent);
            }
            catch (IOException)
            {
                // A parent may be closed to this user, or on another disk. The last sync reports a fault of the directory's own disk.
            }
        }

        SyncFolder(path);
    }

    public static byte[] ReadAllBytes(string path)
    {
        using Stream file = OpenRead(path);
        using var content = new MemoryStream();
        file.CopyTo(content);
        return content.ToArray();
    }

    public static string ReadAllText(string path)
    {
        using var reader = new StreamReader(OpenRead(path));
        return reader.ReadToEnd();
    }

    /// <summary>The file is open while the lines are enumerated.</summary>
    public static IEnumerable<string> ReadLines(string path)
    {
        using var reader = new StreamReader(OpenRead(path));
        while (reader.ReadLine() is { } line) yield return line;
    }

    public static string[] ReadAllLines(string path) => [.. ReadLines(path)];

    public static void WriteAllBytes(string path, ReadOnlySpan<byte> content)
    {
        using Stream file = Open(path, FileMode.Create, FileAccess.Write, bufferSize: 0);
        file.Write(content);
    }

    public static void WriteAllText(string path, string text) => WriteAllBytes(path, Encoding.UTF8.GetBytes(text));

    public static void WriteAllLines(string path, IEnumerable<string> lines) =>
        WriteAllText(path, string.Concat(lines.Select(static line => line + Environment.NewLine)));

    public static string[] List(string folder) => Current.List(folder);

    public static string[] ListFiles(string folder) => Array.FindAll(List(folder), static path => !FolderExists(path));

    public static string[] ListFolders(string folder) => Array.FindAll(List(folder), FolderExists);

    /// <summary>The entries whose names do not begin with a dot. A directory that is missing, or closed to this user, has none.</summary>
    public static string[] ListVisible(string folder)
    {
        try
        {
            return FolderExists(folder) ? Array.FindAll(List(folder), static path => !Path.GetFileName(path).StartsWith('.')) : [];
        }
        catch (UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Returns the full path.</summary>
    public static string CreateFolder(string path, bool isPrivate = false)
    {
        Current.CreateFolder(path, isPrivate);
        return Path.GetFullPath(path);
    }

    public static void CreateLink(string path, string target) => Current.CreateLink(path, target);

    public static string CreateTemporary() => Current.CreateTemporary();

    public static void Copy(string source, string target) => Current.Copy(source, target);

    public static void Move(string source, string target, bool overwrite = false) => Current.Move(source, target, overwrite);

    public static void MoveFolder(string source, string target) => Current.MoveFolder(source, target);

    public static void Delete(string path) => Current.Delete(path);

    public static void DeleteFolder(string path, bool recursive = false) => Current.DeleteFolder(path, recursive);
}
