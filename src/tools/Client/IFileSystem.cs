using System;
using System.IO;

namespace Hexad.Client;

/// <summary>The length of a file, and when it was last written, in UTC.</summary>
public readonly record struct FileStatus(long Length, DateTime WriteTime);

/// <summary>
/// The operations on which <see cref="Files"/> is built. They behave and fail as those of <see cref="System.IO"/> do on Linux.
/// </summary>
public interface IFileSystem
{
    /// <summary>
    /// Opens a file and takes its advisory lock: exclusive for <see cref="FileShare.None"/>, and otherwise shared. A lock that
    /// conflicts is an <see cref="IOException"/>.
    /// </summary>
    Stream Open(string path, FileStreamOptions options);

    /// <summary>Waits until the content of a file from <see cref="Open"/> is on disk.</summary>
    void Sync(Stream file);

    /// <summary>Waits until the names in a directory are on disk.</summary>
    void SyncFolder(string path);

    /// <summary>Whether a path names something other than a directory.</summary>
    bool Exists(string path);

    /// <summary>Whether a path names a directory.</summary>
    bool FolderExists(string path);

    /// <summary>Whether a path names a symbolic link.</summary>
    bool IsLink(string path);

    /// <summary>The full path of a file or a folder, or of the one to which a link leads.</summary>
    string Resolve(string path);

    /// <summary>Follows links. Returns null if there is no such file.</summary>
    FileStatus? StatusOf(string path);

    /// <summary>The paths of the entries of a directory, in any order.</summary>
    string[] List(string folder);

    /// <summary>Creates a directory and its parents, unless they exist. Only its owner can enter a private one.</summary>
    void CreateFolder(string path, bool isPrivate);

    /// <summary>Creates a symbolic link to a file.</summary>
    void CreateLink(string path, string target);

    /// <summary>Creates an empty, private file in the temporary directory, and returns its path.</summary>
    string CreateTemporary();

    /// <summary>Copies a file to a new path.</summary>
    void Copy(string source, string target);

    /// <summary>Renames a file.</summary>
    void Move(string source, string target, bool overwrite);

    /// <summary>Renames a directory to a new path.</summary>
    void MoveFolder(string source, string target);

    /// <summary>Deletes a file, if it exists.</summary>
    void Delete(string path);

    /// <summary>Deletes a directory.</summary>
    void DeleteFolder(string path, bool recursive);
}
