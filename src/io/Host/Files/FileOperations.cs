using System;
using System.Collections.Generic;
using System.IO;
using System.Threading;

using Hexad.Host.Native;
using Hexad.Serving.Seam;

namespace Hexad.Host.Files;

/// <summary>
/// Carries out a node's file operations, each to its end, on whichever lane asks. Files that are appended to stay open
/// until they are renamed, removed or replaced; a locked file stays open for as long as it is locked.
/// <para>Durability: <see cref="FileVerb.Replace"/> writes to a temporary file beside the target, syncs it, renames it over
/// the target and syncs the folder, so that a crash at any moment leaves the old or the new content. Where the work names a spare
/// file, that is the temporary file, and stays.</para>
/// <para>After a failed sync, nothing is appended to a file until it is emptied: the kernel may have dropped what was not on disk yet, and
/// would report success the next time. So such a gap is always at the end of the file.</para>
/// </summary>
internal sealed unsafe class FileOperations(Func<string> folder, Action<string> warn) : IDisposable
{
    private const int LockRetryMs = 10;
    private const uint FileMode = 0x1A4; // rw-r--r--
    private const uint FolderMode = 0x1ED; // rwxr-xr-x
    private const int MaxHolderLength = 256;
    private const int HolderWaits = 20;
    private const int HolderWaitMs = 5;
    private const int MinReservedBytes = 4096;

    private readonly Func<string> _folder = folder;
    private readonly FolderSync _folders = new(warn);
    private readonly Dictionary<string, int> _open = [];
    private readonly Dictionary<string, int> _locked = [];
    private readonly HashSet<string> _settled = [];
    private readonly HashSet<string> _spoiled = [];
    private readonly object _gate = new();

    /// <summary>Does the work and leaves the outcome in it.</summary>
    internal void Do(FileWork work)
    {
        string path = Absolute(work.Path);
        SystemError error = work.Verb switch
        {
            FileVerb.Replace => Replace(path, work),
            FileVerb.Append => Append(path, work),
            FileVerb.Reserve => Reserve(path, work),
            FileVerb.Truncate => Cut(path, 0, LibC.OpenCreate, work),
            FileVerb.CutTo => Cut(path, work.Offset, 0, work),
            FileVerb.Sync => Sync(path),
            FileVerb.Rename => Rename(path, Absolute(work.OtherPath)),
            FileVerb.Delete => Delete(path),
            FileVerb.Read => Read(path, work),
            FileVerb.Lock => Lock(path, work),
            FileVerb.Unlock => Unlock(path),
            FileVerb.List => List(path, work),
            _ => MakeFolder(path),
        };
        work.Fault = FaultOf(error, work.Verb);
        work.Error = error == SystemError.None ? "" : error.Text();
    }

    /// <summary>Closes everything, which frees the locks.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (int fd in _open.Values) LibC.Close(fd);
            foreach (int fd in _locked.Values) LibC.Close(fd);
            _open.Clear();
            _locked.Clear();
        }
    }

    private SystemError Replace(string path, FileWork work)
    {
        bool hasSpare = work.OtherPath.Length > 0;
        if (hasSpare && !WasSettled(path) && SyncFolder(path) is var unsettled and not SystemError.None) return unsettled;
        string temporary = hasSpare ? Absolute(work.OtherPath) : $"{path}.tmp-{LibC.ProcessId()}-{Environment.CurrentManagedThreadId}";
        int fd = LibC.Open(temporary, LibC.OpenWriteOnly | LibC.OpenCreate | LibC.OpenCloseOnExec, FileMode);
        if (fd < 0) return LibC.Error;
        // Whoever could not read the old version cannot read the new one: it may contain passwords.
        if (FileSystem.ModeOf(path) is { } mode) LibC.ChangeMode(temporary, FileMode & mode);
        SystemError error = FileSystem.Write(fd, work.Bytes.Span);
        // Only now: emptied first, the file would give up the space that it keeps.
        if (error == SystemError.None && LibC.Truncate(fd, work.Bytes.Length) < 0) error = LibC.Error;
        if (error == SystemError.None && LibC.Sync(fd) < 0) error = LibC.Error;
        LibC.Close(fd);
        Forget(path);
        // Nothing to exchange with at first, and not every file system can: then the old version goes, as it does without a spare.
        bool exchanged = error == SystemError.None && hasSpare && LibC.Exchange(temporary, path) == 0;
        if (error == SystemError.None && !exchanged && LibC.Rename(temporary, path) < 0) error = LibC.Error;
        if (error != SystemError.None)
        {
            if (!hasSpare) LibC.Unlink(temporary);
            return error;
        }

        work.Size = work.Bytes.Length;
        error = SyncFolder(path);
        if (hasSpare && error == SystemError.None)
        {
            lock (_gate) _settled.Add(path);
        }

        return error;
    }

    /// <summary>
    /// Whether the last exchange of names is known to be on disk; asked once for each. If it is not (a sync failed, or another process
    /// made the exchange and was killed), a power failure could give the spare the target's name back: it must not be written over.
    /// </summary>
    private bool WasSettled(string path)
    {
        lock (_gate) return _settled.Remove(path);
    }

    private SystemError Append(string path, FileWork work)
    {
        int fd = OpenToWrite(path, out SystemError error);
        if (fd < 0) return error;
        lock (_gate)
        {
            if (_spoiled.Contains(path)) return SystemError.InputOutput;
        }

        long before = LibC.Seek(fd, 0, 2);
        error = FileSystem.Write(fd, work.Bytes.Span);
        // A part that was written before the disk filled up would end the file in the middle of something.
        if (error != SystemError.None && LibC.Truncate(fd, before) == 0) LibC.Seek(fd, before, 0);
        work.Size = LibC.Seek(fd, 0, 2);
        return error;
    }

    private SystemError Reserve(string path, FileWork work)
    {
        int fd = OpenToWrite(path, out SystemError error);
        if (fd < 0) return error;
        long length = LibC.Seek(fd, 0, 2);
        for (long room = work.MaxBytes; room >= MinReservedBytes;)
        {
            SystemError problem = !OperatingSystem.IsLinux() ? SystemError.Invalid
                : LibC.Allocate(fd, LibC.AllocateKeepsSize, length, room) == 0 ? SystemError.None : LibC.Error;
            if (problem == SystemError.Interrupted) continue;
            if (problem is SystemError.NoSpace or SystemError.QuotaExceeded)
            {
                error = problem;
                room /= 2;
                continue;
            }

            work.Size = problem == SystemError.None ? length + room : long.MaxValue;
            return problem == SystemError.None ? error : SystemError.None;
        }

        work.Size = length;
        return error;
    }

    private SystemError Cut(string path, long size, int create, FileWork work)
    {
        int fd = LibC.Open(path, LibC.OpenWriteOnly | create | LibC.OpenCloseOnExec, FileMode);
        if (fd < 0) return LibC.Error;
        SystemError error = LibC.Truncate(fd, size) < 0 ? LibC.Error : SystemError.None;
        if (error == SystemError.None && size == 0)
        {
            lock (_gate) _spoiled.Remove(path);
        }

        LibC.Close(fd);
        work.Size = size;
        return error == SystemError.None && work.SyncsName ? SyncFolder(path) : error;
    }

    private SystemError Sync(string path)
    {
        int fd;
        lock (_gate)
        {
            // Another thread may delete the file, which closes its descriptor.
            fd = _open.TryGetValue(path, out int known)
                ? LibC.Duplicate(known)
                : LibC.Open(path, LibC.OpenWriteOnly | LibC.OpenCloseOnExec, FileMode);
        }

        if (fd < 0) return LibC.Error;
        SystemError error = LibC.SyncData(fd) == 0 ? SystemError.None : LibC.Error;
        LibC.Close(fd);
        if (error == SystemError.None) return error;
        lock (_gate) _spoiled.Add(path);
        return error;
    }

    private SystemError Rename(string path, string target)
    {
        Forget(path);
        Forget(target);
        if (LibC.Rename(path, target) < 0) return LibC.Error;
        Unlock(path);
        return SyncFolder(target);
    }

    private SystemError Delete(string path)
    {
        Forget(path);
        SystemError error = LibC.Unlink(path) == 0 ? SystemError.None : LibC.Error;
        Unlock(path);
        return error == SystemError.NotFound ? SystemError.None : error;
    }

    private static SystemError Read(string path, FileWork work)
    {
        int fd = LibC.Open(path, LibC.OpenReadOnly | LibC.OpenCloseOnExec, 0);
        if (fd < 0) return LibC.Error;
        try
        {
            work.Size = LibC.Seek(fd, 0, 2);
            if (work.Size < 0) return LibC.Error;
            long wanted = Math.Clamp(work.Size - work.Offset, 0, work.MaxBytes);
            var bytes = new byte[Math.Min(wanted, Array.MaxLength)];
            LibC.Seek(fd, work.Offset, 0);
            int filled = 0;
            fixed (byte* start = bytes)
            {
                while (filled < bytes.Length)
                {
                    nint got = LibC.Read(fd, start + filled, (nuint)(bytes.Length - filled));
                    if (got == 0) break;
                    if (got > 0) filled += (int)got;
                    else if (LibC.Error != SystemError.Interrupted) return LibC.Error;
                }
            }

            work.Result = filled == bytes.Length ? bytes : bytes[..filled];
            return SystemError.None;
        }
        finally
        {
            LibC.Close(fd);
        }
    }

    /// <summary>
    /// The lock belongs to the open file (flock) and not to the process (fcntl), so that it also keeps the nodes of one process apart.
    /// </summary>
    private SystemError Lock(string path, FileWork work)
    {
        lock (_gate)
        {
            if (_locked.ContainsKey(path)) return SystemError.None;
        }

        int fd = LibC.Open(path, LibC.OpenReadWrite | LibC.OpenCreate | LibC.OpenCloseOnExec, FileMode);
        if (fd < 0) return LibC.Error;
        for (int waited = 0; LibC.FileLock(fd, LibC.LockExclusive | LibC.LockNonBlocking) < 0; waited += LockRetryMs)
        {
            SystemError error = LibC.Error;
            if (error == SystemError.WouldBlock && waited < work.PatienceMs)
            {
                Thread.Sleep(LockRetryMs);
                continue;
            }

            if (error == SystemError.WouldBlock) work.Result = HolderOf(fd);
            LibC.Close(fd);
            return error;
        }

        // The lock counts even if the disk has no room for the name of its holder: then that is empty.
        if (work.Bytes.Length > 0 && LibC.Truncate(fd, 0) == 0 && FileSystem.Write(fd, work.Bytes.Span) != SystemError.None)
            LibC.Truncate(fd, 0);
        lock (_gate) _locked[path] = fd;
        return SystemError.None;
    }

    private SystemError Unlock(string path)
    {
        lock (_gate)
        {
            if (_locked.Remove(path, out int fd)) LibC.Close(fd);
        }

        return SystemError.None;
    }

    /// <summary>
    /// The name that the holder of a lock wrote into the file. It does so right after it has locked it, which may be just now.
    /// </summary>
    private static byte[] HolderOf(int fd)
    {
        byte[] holder = ReadStart(fd, MaxHolderLength);
        for (int waits = 0; holder.Length == 0 && waits < HolderWaits; waits++)
        {
            Thread.Sleep(HolderWaitMs);
            holder = ReadStart(fd, MaxHolderLength);
        }

        return holder;
    }

    private static byte[] ReadStart(int fd, int length)
    {
        byte[] bytes = new byte[length];
        fixed (byte* start = bytes)
        {
            nint got = LibC.Read(fd, start, (nuint)length);
            return got > 0 ? bytes[..(int)got] : [];
        }
    }

    private static SystemError List(string path, FileWork work)
    {
        SystemError error = FileSystem.List(path, out string[] names);
        work.Names = names;
        return error;
    }

    private SystemError MakeFolder(string path)
    {
        if (LibC.MakeFolder(path, FolderMode) == 0) return SyncFolder(path);
        SystemError error = LibC.Error;
        if (error != SystemError.Exists) return error;
        return FileSystem.IsFolder(path) ? SystemError.None : SystemError.NotDirectory;
    }

    private SystemError SyncFolder(string path) => _folders.Sync(Path.GetDirectoryName(path) is { Length: > 0 } parent ? parent : "/");

    private int OpenToWrite(string path, out SystemError error)
    {
        error = SystemError.None;
        lock (_gate)
        {
            if (_open.TryGetValue(path, out int known)) return known;
            int fd = LibC.Open(path, LibC.OpenWriteOnly | LibC.OpenCreate | LibC.OpenAppend | LibC.OpenCloseOnExec, FileMode);
            if (fd < 0) error = LibC.Error;
            else _open[path] = fd;
            return fd;
        }
    }

    private void Forget(string path)
    {
        lock (_gate)
        {
            if (_open.Remove(path, out int fd)) LibC.Close(fd);
        }
    }

    /// <summary>The path, from the node's folder where it is relative.</summary>
    internal string Absolute(string path) => Path.IsPathRooted(path) ? path : Path.Combine(_folder(), path);

    private static FileFault FaultOf(SystemError error, FileVerb verb) => error switch
    {
        SystemError.None => FileFault.None,
        SystemError.NotFound => FileFault.NotFound,
        SystemError.WouldBlock when verb == FileVerb.Lock => FileFault.Locked,
        SystemError.NoSpace or SystemError.QuotaExceeded => FileFault.NoSpace,
        SystemError.AccessDenied or (SystemError)1 or (SystemError)30 => FileFault.Denied,
        SystemError.ProcessFileLimit or SystemError.SystemFileLimit => FileFault.NoDescriptor,
        _ => FileFault.Other,
    };
}
