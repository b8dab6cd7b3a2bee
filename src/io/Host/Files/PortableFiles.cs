// Files through System.IO, and syncs on Unix through PosixCalls. Compared with Linux:
//
//   - A lock is a share mode, which also keeps others from opening the file. So a node that opens a file which it has locked gets the
//     handle of the lock. On Windows, others can still read the name of the holder.
//   - No disk space is reserved, and names are not exchanged. On Windows, directories are not synced.
//   - Names must be UTF-8, and a pattern has wildcards only in its last part.
using System;
using System.Collections.Generic;
using System.IO;
using System.IO.Enumeration;
using System.Linq;
using System.Threading;
using Hexad.Core;
using Hexad.Host.Native;
using Microsoft.Win32.SafeHandles;

namespace Hexad.Host.Files;

/// <summary>The files of the portable host.</summary>
internal sealed class PortableFiles : FileSystem
{
    private const FileShare WithAll = FileShare.ReadWrite | FileShare.Delete;

    // Windows refuses to replace a file while another program reads it, as virus scanners do with new files.
    private const int RenameTries = 40, RenameRetryMs = 25;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SharedHandle> _locked = [];

    internal override string FullPath(string path) => Path.GetFullPath(path.Length == 0 ? "." : path);

    internal override bool Exists(string path) => LosslessUtf8.IsValid(path) && Path.Exists(path);

    internal override bool IsFolder(string path) => LosslessUtf8.IsValid(path) && Directory.Exists(path);

    internal override OpenFile? Open(string path, OpenMode mode, out SystemError error)
    {
        lock (_gate)
        {
            error = SystemError.None;
            if (_locked.TryGetValue(path, out SharedHandle? held) && held.TryShare())
                return new PortableFile(held, mode == OpenMode.Append);
            FileMode creates = mode is OpenMode.Create or OpenMode.Append ? FileMode.OpenOrCreate : FileMode.Open;
            SharedHandle? handle = Open(path, creates, mode == OpenMode.Read ? FileAccess.Read : FileAccess.Write, WithAll, out error);
            return handle is null ? null : new PortableFile(handle, mode == OpenMode.Append);
        }
    }

    internal override OpenFile? Lock(string path, int patienceMs, out SystemError error)
    {
        // On Unix, every other share mode is a shared lock.
        FileShare share = OperatingSystem.IsWindows() ? FileShare.Read | FileShare.Delete : FileShare.None;
        SharedHandle? handle = null;
        error = AwaitLock(patienceMs, () =>
        {
            lock (_gate)
            {
                foreach ((string other, SharedHandle held) in _locked)
                    if (held.Handle.IsClosed) _locked.Remove(other);
                handle = Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, share, out SystemError refusal);
                if (handle is not null) _locked[path] = handle;
                return refusal;
            }
        });
        return handle is null ? null : new PortableFile(handle, appends: false);
    }

    internal override SystemError Read(string path, out byte[] bytes)
    {
        using var all = new MemoryStream();
        SystemError error = Try(path, () =>
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, WithAll);
            file.CopyTo(all);
        });
        bytes = all.ToArray();
        return error;
    }

    internal override SystemError Write(string path, ReadOnlySpan<byte> bytes)
    {
        if (Open(path, FileMode.Create, FileAccess.Write, WithAll, out SystemError error) is not { } handle) return error;
        using var file = new PortableFile(handle, appends: false);
        return file.Write(bytes);
    }

    // On Windows, a file gets the permissions of its directory.
    internal override void RestrictLike(string path, string model) => Try(model, () =>
    {
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, File.GetUnixFileMode(path) & File.GetUnixFileMode(model));
    });

    internal override SystemError Rename(string path, string target)
    {
        if (!LosslessUtf8.IsValid(path)) return SystemError.Invalid;
        for (int tries = 1; ; tries++)
        {
            lock (_gate)
            {
                SystemError error = Try(target, () => File.Move(path, target, overwrite: true));
                if (error == SystemError.None) _locked.Remove(target);
                if (error == SystemError.None && _locked.Remove(path, out SharedHandle? held)) _locked[target] = held;
                bool mayBeInUse = OperatingSystem.IsWindows() && error is SystemError.AccessDenied or SystemError.WouldBlock;
                if (!mayBeInUse || tries == RenameTries) return error;
            }

            Thread.Sleep(RenameRetryMs);
        }
    }

    internal override bool TryExchange(string one, string other) => false;

    internal override SystemError Delete(string path)
    {
        lock (_gate) _locked.Remove(path);
        return Try(path, () => File.Delete(path));
    }

    internal override SystemError MakeFolder(string path) => Exists(path) ? SystemError.Exists
        : !IsFolder(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) ?? path) ? SystemError.NotFound
        : Try(path, () => Directory.CreateDirectory(path));

    internal override SystemError SyncFolder(string path) =>
        !IsFolder(path) ? SystemError.NotFound : PosixCalls.IsAvailable ? PosixCalls.SyncFolder(path) : SystemError.None;

    internal override SystemError List(string path, out string[] names)
    {
        string[] found = [];
        SystemError error = File.Exists(path) ? SystemError.NotDirectory : Try(path, () => found = Directory.GetFileSystemEntries(path));
        names = [.. found.Select(static entry => Path.GetFileName(entry)).Order(StringComparer.Ordinal)];
        return error;
    }

    internal override SystemError Match(string pattern, out List<string> files)
    {
        files = [];
        string name = Path.GetFileName(pattern), folder = pattern[..^name.Length];
        if (name.Contains('[') || (folder.AsSpan().ContainsAny('*', '?', '[') && !IsFolder(folder))) return SystemError.NotSupported;
        SystemError error = List(folder.Length == 0 ? "." : folder, out string[] names);
        files.AddRange(
            from each in names
            where (each[0] != '.' || name.StartsWith('.')) && FileSystemName.MatchesSimpleExpression(name, each, ignoreCase: false)
            where !IsFolder(folder + each)
            select folder + each);
        return error is SystemError.NotFound or SystemError.NotDirectory ? SystemError.None : error;
    }

    private static SharedHandle? Open(string path, FileMode mode, FileAccess access, FileShare share, out SystemError error)
    {
        SafeFileHandle? handle = null;
        error = Try(path, () => handle = File.OpenHandle(path, mode, access, share));
        return handle is null ? null : new SharedHandle(handle);
    }

    private static SystemError Try(string path, Action operation)
    {
        // .NET would use another name.
        if (!LosslessUtf8.IsValid(path)) return SystemError.Invalid;
        try
        {
            operation();
            return SystemError.None;
        }
        catch (Exception e) when (PortableErrors.Of(e) is { } error)
        {
            return error == SystemError.AccessDenied && Directory.Exists(path) ? SystemError.IsDirectory : error;
        }
    }
}
