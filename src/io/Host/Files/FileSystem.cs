using System;
using System.Collections.Generic;
using System.Threading;
using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Files;

/// <summary>What a file is opened for.</summary>
internal enum OpenMode
{
    Read,

    /// <summary>To write from its start. It must exist.</summary>
    Write,

    /// <summary>To write from its start. It is created if it does not exist, and is not emptied.</summary>
    Create,

    /// <summary>To write at its end. It is created if it does not exist.</summary>
    Append,
}

/// <summary>
/// The files and directories of the system: the seam between the host and its two backends, <see cref="LinuxFiles"/> and
/// <see cref="PortableFiles"/>. Failures are results, not exceptions. All members are thread-safe.
/// </summary>
internal abstract class FileSystem
{
    private const int LockRetryMs = 10;

    /// <summary>For those who take no locks.</summary>
    internal static FileSystem Shared { get; } = Create();

    /// <summary>The files as one node sees them: it can open those that it has locked.</summary>
    internal static FileSystem Create() => Platform.IsNative ? new LinuxFiles() : new PortableFiles();

    /// <summary>The absolute form of a path.</summary>
    internal abstract string FullPath(string path);

    /// <summary>Whether there is a file or a directory of this name.</summary>
    internal abstract bool Exists(string path);

    /// <summary>Whether there is a directory of this name.</summary>
    internal abstract bool IsFolder(string path);

    /// <summary>Opens a file; null after an error.</summary>
    internal abstract OpenFile? Open(string path, OpenMode mode, out SystemError error);

    /// <summary>
    /// Opens or creates a file, and locks it until it is closed; null after an error, which is <see cref="SystemError.WouldBlock"/> if
    /// another node, also one in this process, still has the lock after <paramref name="patienceMs"/>.
    /// </summary>
    internal abstract OpenFile? Lock(string path, int patienceMs, out SystemError error);

    /// <summary>Reads a file up to its end, which a pipe does not know in advance.</summary>
    internal abstract SystemError Read(string path, out byte[] bytes);

    /// <summary>Creates or overwrites a file.</summary>
    internal abstract SystemError Write(string path, ReadOnlySpan<byte> bytes);

    /// <summary>Takes the permissions from a new file that <paramref name="model"/> lacks, if that exists.</summary>
    internal abstract void RestrictLike(string path, string model);

    /// <summary>Renames a file in one step, replacing the target.</summary>
    internal abstract SystemError Rename(string path, string target);

    /// <summary>Two files exchange their names in one step; false if one is missing, or the file system cannot do that.</summary>
    internal abstract bool TryExchange(string one, string other);

    /// <summary>Deletes a file.</summary>
    internal abstract SystemError Delete(string path);

    /// <summary>Creates a directory in an existing one.</summary>
    internal abstract SystemError MakeFolder(string path);

    /// <summary>Waits until the names in a directory are on disk, where the host can.</summary>
    internal abstract SystemError SyncFolder(string path);

    /// <summary>The names in a directory, sorted.</summary>
    internal abstract SystemError List(string path, out string[] names);

    /// <summary>
    /// The files that match a pattern, sorted, without directories. It is an error if a directory may not be read, because its files could
    /// match. A directory that exists under a name such as <c>nodes[1]</c> is meant as it is written.
    /// </summary>
    internal abstract SystemError Match(string pattern, out List<string> files);

    /// <summary>Tries to take a lock until nobody else has it, or the patience is over.</summary>
    private protected static SystemError AwaitLock(int patienceMs, Func<SystemError> take)
    {
        SystemError error;
        long deadlineMs = Environment.TickCount64 + patienceMs;
        while ((error = take()) == SystemError.WouldBlock && Environment.TickCount64 < deadlineMs) Thread.Sleep(LockRetryMs);
        return error;
    }
}

/// <summary>An open file.</summary>
internal abstract class OpenFile : IDisposable
{
    /// <summary>Its length in bytes.</summary>
    internal abstract SystemError GetLength(out long length);

    /// <summary>Fills the buffer from an offset on, or as far as the file goes.</summary>
    internal abstract SystemError Read(long offset, Span<byte> buffer, out int filled);

    /// <summary>Writes all bytes, behind those that were written before.</summary>
    internal abstract SystemError Write(ReadOnlySpan<byte> bytes);

    /// <summary>Writes all bytes from an offset on. Not for <see cref="OpenMode.Append"/>.</summary>
    internal abstract SystemError Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Sets its length.</summary>
    internal abstract SystemError Truncate(long length);

    /// <summary>Reserves disk space without changing its length.</summary>
    internal abstract SystemError Reserve(long offset, long bytes);

    /// <summary>Waits until it is on disk; with <paramref name="onlyData"/>, perhaps without its timestamps and permissions.</summary>
    internal abstract SystemError Sync(bool onlyData);

    /// <summary>The same file, which stays open when this is closed; null after an error.</summary>
    internal abstract OpenFile? Duplicate(out SystemError error);

    /// <summary>Closes it.</summary>
    public abstract void Dispose();
}
