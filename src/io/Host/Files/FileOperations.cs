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
internal sealed class FileOperations(Func<string> folder, Action<string> warn) : IDisposable
{
    private const int MaxHolderLength = 256;
    private const int HolderWaits = 20;
    private const int HolderWaitMs = 5;
    private const int MinReservedBytes = 4096;

    private readonly Func<string> _folder = folder;
    private readonly FileSystem _files = FileSystem.Create();
    private readonly FolderSync _folders = new(warn);
    private readonly Dictionary<string, AppendedFile> _open = [];
    private readonly Dictionary<string, OpenFile> _locked = [];
    private readonly HashSet<string> _settled = [];
    private readonly HashSet<string> _spoiled = [];
    private readonly object _gate = new();

    /// <summary>Does the work and leaves the outcome in it.</summary>
    internal void Do(FileWork work)
    {
        if (work.Chain?.Refuses(work) == true) return;
        string path = Absolute(work.Path);
        SystemError error = work.Verb switch
        {
            FileVerb.Replace => Replace(path, work),
            FileVerb.Append => Append(path, work),
            FileVerb.Reserve => Reserve(path, work),
            FileVerb.Truncate => Cut(path, 0, OpenMode.Create, work),
            FileVerb.CutTo => Cut(path, work.Offset, OpenMode.Write, work),
            FileVerb.CutZeros => Opened(path)?.CutZeros() ?? SystemError.None,
            FileVerb.Sync => Sync(path, work),
            FileVerb.Rename => Rename(path, Absolute(work.OtherPath)),
            FileVerb.Delete => Delete(path),
            FileVerb.Read => Read(path, work),
            FileVerb.Lock => Lock(path, work),
            FileVerb.Unlock => Unlock(path),
            FileVerb.List => List(path, work),
            FileVerb.Close => Close(path),
            FileVerb.FreeSpace => FreeSpace(path, work),
            _ => MakeFolder(path),
        };
        work.Fault = FaultOf(error, work.Verb);
        work.Error = error == SystemError.None ? "" : error.Text();
        work.Chain?.NoteResult(work);
    }

    /// <summary>Closes everything, which frees the locks.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (AppendedFile file in _open.Values) file.Dispose();
            foreach (OpenFile file in _locked.Values) file.Dispose();
            _open.Clear();
            _locked.Clear();
        }
    }

    private SystemError Replace(string path, FileWork work)
    {
        bool hasSpare = work.OtherPath.Length > 0;
        if (hasSpare && !WasSettled(path) && SyncFolder(path) is var unsettled and not SystemError.None) return unsettled;
        string temporary = hasSpare ? Absolute(work.OtherPath) : $"{path}.tmp-{Environment.ProcessId}-{Environment.CurrentManagedThreadId}";
        if (_files.Open(temporary, OpenMode.Create, out SystemError error) is not { } file) return error;
        // Whoever could not read the old version cannot read the new one: it may contain passwords.
        _files.RestrictLike(temporary, path);
        error = file.Write(work.Bytes.Span);
        // Only now: emptied first, the file would give up the space that it keeps.
        if (error == SystemError.None) error = file.Truncate(work.Bytes.Length);
        if (error == SystemError.None) error = file.Sync(onlyData: false);
        file.Dispose();
        Forget(path);
        // Nothing to exchange with at first, and not every file system can: then the old version goes, as it does without a spare.
        bool exchanged = error == SystemError.None && hasSpare && _files.TryExchange(temporary, path);
        if (error == SystemError.None && !exchanged) error = _files.Rename(temporary, path);
        if (error != SystemError.None)
        {
            if (!hasSpare) _files.Delete(temporary);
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
        if (OpenToWrite(path, out SystemError error) is not { } file) return error;
        lock (_gate)
        {
            if (_spoiled.Contains(path)) return SystemError.InputOutput;
        }

        error = file.Append(work.Bytes.Span, work.PaddingUnitBytes, out long end);
        work.Size = end;
        return error;
    }

    private SystemError Reserve(string path, FileWork work)
    {
        if (OpenToWrite(path, out SystemError error) is not { } file) return error;
        if ((error = file.GetEnd(out long length)) != SystemError.None) return error;
        for (long room = work.MaxBytes; room >= MinReservedBytes;)
        {
            SystemError problem = file.File.Reserve(length, room);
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

    private SystemError Cut(string path, long size, OpenMode mode, FileWork work)
    {
        if (_files.Open(path, mode, out SystemError error) is not { } file) return error;
        error = Opened(path)?.CutZeros() ?? SystemError.None;
        if (error == SystemError.None) error = file.Truncate(size);
        if (error == SystemError.None && size == 0)
        {
            lock (_gate) _spoiled.Remove(path);
        }

        file.Dispose();
        work.Size = size;
        return error == SystemError.None && work.SyncsName ? SyncFolder(path) : error;
    }

    private SystemError Sync(string path, FileWork work)
    {
        OpenFile? file;
        SystemError error;
        lock (_gate)
        {
            // Another thread may delete the file, which closes its descriptor.
            file = Opened(path) is { } known ? known.File.Duplicate(out error) : _files.Open(path, OpenMode.Write, out error);
        }

        if (file is null) return error;
        error = file.Sync(onlyData: true);
        file.Dispose();
        if (error == SystemError.None) return error;
        lock (_gate) _spoiled.Add(path);
        if (work.OtherPath.Length > 0) _files.Open(Absolute(work.OtherPath), OpenMode.Create, out _)?.Dispose();
        return error;
    }

    private SystemError Rename(string path, string target)
    {
        Forget(path);
        Forget(target);
        if (_files.Rename(path, target) is var error and not SystemError.None) return error;
        Unlock(path);
        return SyncFolder(target);
    }

    private SystemError Delete(string path)
    {
        Forget(path);
        SystemError error = _files.Delete(path);
        Unlock(path);
        return error == SystemError.NotFound ? SystemError.None : error;
    }

    private SystemError Read(string path, FileWork work)
    {
        using OpenFile? file = _files.Open(path, OpenMode.Read, out SystemError error);
        if (file is null || (error = file.GetLength(out long length)) != SystemError.None) return error;
        work.Size = length;
        long wanted = Math.Clamp(length - work.Offset, 0, work.MaxBytes);
        var bytes = new byte[Math.Min(wanted, Array.MaxLength)];
        error = file.Read(work.Offset, bytes, out int filled);
        if (error == SystemError.None) work.Result = filled == bytes.Length ? bytes : bytes[..filled];
        return error;
    }

    private SystemError Lock(string path, FileWork work)
    {
        lock (_gate)
        {
            if (_locked.ContainsKey(path)) return SystemError.None;
        }

        if (_files.Lock(path, work.PatienceMs, out SystemError error) is not { } file)
        {
            if (error == SystemError.WouldBlock) work.Result = HolderOf(path);
            return error;
        }

        // The lock counts even if the disk has no room for the name of its holder: then that is empty.
        if (work.Bytes.Length > 0 && file.Truncate(0) == SystemError.None && file.Write(work.Bytes.Span) != SystemError.None)
            file.Truncate(0);
        lock (_gate) _locked[path] = file;
        return SystemError.None;
    }

    private SystemError Unlock(string path)
    {
        lock (_gate)
        {
            if (_locked.Remove(path, out OpenFile? file)) file.Dispose();
        }

        return SystemError.None;
    }

    /// <summary>
    /// The name that the holder of a lock wrote into the file. It does so right after it has locked it, which may be just now.
    /// </summary>
    private byte[] HolderOf(string path)
    {
        using OpenFile? file = _files.Open(path, OpenMode.Read, out _);
        byte[] holder = new byte[MaxHolderLength];
        int length = 0;
        for (int waits = 0; file?.Read(0, holder, out length) == SystemError.None && length == 0 && waits < HolderWaits; waits++)
            Thread.Sleep(HolderWaitMs);
        return holder[..length];
    }

    private SystemError List(string path, FileWork work)
    {
        SystemError error = _files.List(path, out string[] names);
        work.Names = names;
        return error;
    }

    private static SystemError FreeSpace(string path, FileWork work)
    {
        try
        {
            work.Size = new DriveInfo(path).AvailableFreeSpace;
            return SystemError.None;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return PortableErrors.Of(e) ?? SystemError.Invalid;
        }
    }

    private SystemError MakeFolder(string path)
    {
        SystemError error = _files.MakeFolder(path);
        if (error == SystemError.None) return SyncFolder(path);
        if (error != SystemError.Exists) return error;
        return _files.IsFolder(path) ? SystemError.None : SystemError.NotDirectory;
    }

    private SystemError SyncFolder(string path) => _folders.Sync(Path.GetDirectoryName(path) is { Length: > 0 } parent ? parent : "/");

    private AppendedFile? Opened(string path)
    {
        lock (_gate) return _open.GetValueOrDefault(path);
    }

    private AppendedFile? OpenToWrite(string path, out SystemError error)
    {
        error = SystemError.None;
        lock (_gate)
        {
            if (_open.TryGetValue(path, out AppendedFile? known)) return known;
            return _files.Open(path, OpenMode.Create, out error) is { } file ? _open[path] = new AppendedFile(file) : null;
        }
    }

    private SystemError Close(string path)
    {
        AppendedFile? file;
        lock (_gate)
        {
            if (!_open.Remove(path, out file)) return SystemError.None;
        }

        SystemError error = file.GetEnd(out long length);
        if (error == SystemError.None) error = file.CutTo(length);
        file.Dispose();
        return error;
    }

    private void Forget(string path)
    {
        lock (_gate)
        {
            if (_open.Remove(path, out AppendedFile? file)) file.Dispose();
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
        SystemError.AccessDenied or SystemError.NotPermitted or SystemError.ReadOnly => FileFault.Denied,
        SystemError.ProcessFileLimit or SystemError.SystemFileLimit => FileFault.NoDescriptor,
        _ => FileFault.Other,
    };
}
