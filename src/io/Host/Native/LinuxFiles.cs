// Files and directories, by names that may be any bytes (LosslessUtf8). The classes of System.IO would replace the bytes that are not
// UTF-8, and so use another file.
using System;
using System.Collections.Generic;
using System.IO;
using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;
using Hexad.Core;
using Hexad.Host.Files;

namespace Hexad.Host.Native;

/// <summary>The files of the native host. Unsafe contract: what the C library allocates is freed before a call returns.</summary>
internal sealed unsafe partial class LinuxFiles : FileSystem
{
    private const uint NewFileMode = 0x1B6; // rw-rw-rw-, less the umask
    private const uint DataFileMode = 0x1A4; // rw-r--r--
    private const uint FolderMode = 0x1ED; // rwxr-xr-x
    private const int PieceBytes = 1 << 14;
    private const int EntryNameOffset = 19; // d_name in struct dirent
    private const int GlobStopsAtErrors = 1;
    private const int GlobMarksFolders = 2;
    private const int GlobAborted = 2;
    private const int GlobWords = 16; // glob_t: the count, the paths, and fields of the library

    internal override string FullPath(string path)
    {
        if (Path.IsPathRooted(path)) return Path.GetFullPath(path);
        byte* current = CurrentFolder(null, 0);
        string folder = current is null ? Environment.CurrentDirectory : Text(current);
        NativeMemory.Free(current);
        return Path.GetFullPath(path, folder);
    }

    internal override bool Exists(string path) => ModeOf(path) is not null;

    internal override bool IsFolder(string path) => Exists(path + "/");

    internal override OpenFile? Open(string path, OpenMode mode, out SystemError error) => Open(path, mode switch
    {
        OpenMode.Read => LibC.OpenReadOnly,
        OpenMode.Write => LibC.OpenWriteOnly,
        OpenMode.Create => LibC.OpenWriteOnly | LibC.OpenCreate,
        _ => LibC.OpenWriteOnly | LibC.OpenCreate | LibC.OpenAppend,
    }, out error);

    internal override OpenFile? Lock(string path, int patienceMs, out SystemError error)
    {
        LinuxFile? file = Open(path, LibC.OpenReadWrite | LibC.OpenCreate, out error);
        if (file is null || (error = AwaitLock(patienceMs, file.Lock)) == SystemError.None) return file;
        file.Dispose();
        return null;
    }

    internal override void RestrictLike(string path, string model)
    {
        if (ModeOf(model) is { } mode) LibC.ChangeMode(path, DataFileMode & mode);
    }

    internal override SystemError Rename(string path, string target) => LibC.ErrorOf(LibC.Rename(path, target));

    internal override bool TryExchange(string one, string other) => LibC.Exchange(one, other) == 0;

    internal override SystemError Delete(string path) => LibC.ErrorOf(LibC.Unlink(path));

    internal override SystemError MakeFolder(string path) => LibC.ErrorOf(LibC.MakeFolder(path, FolderMode));

    internal override SystemError SyncFolder(string path)
    {
        using LinuxFile? folder = Open(path, LibC.OpenReadOnly | LinuxAbi.Current.OpenDirectory, out SystemError error);
        return folder?.Sync(onlyData: false) ?? error;
    }

    internal override SystemError Read(string path, out byte[] bytes)
    {
        bytes = [];
        int fd = LibC.Open(path, LibC.OpenReadOnly | LibC.OpenCloseOnExec, 0);
        if (fd < 0) return LibC.Error;
        using var all = new MemoryStream();
        byte* piece = stackalloc byte[PieceBytes];
        SystemError error = SystemError.None;
        for (nint got; error == SystemError.None && (got = LibC.Read(fd, piece, PieceBytes)) != 0;)
        {
            if (got > 0) all.Write(new ReadOnlySpan<byte>(piece, (int)got));
            else if (LibC.Error != SystemError.Interrupted) error = LibC.Error;
        }

        LibC.Close(fd);
        bytes = all.ToArray();
        return error;
    }

    internal override SystemError Write(string path, ReadOnlySpan<byte> bytes)
    {
        int fd = LibC.Open(path, LibC.OpenWriteOnly | LibC.OpenCreate | LibC.OpenTruncate | LibC.OpenCloseOnExec, NewFileMode);
        if (fd < 0) return LibC.Error;
        SystemError error = Write(fd, bytes);
        LibC.Close(fd);
        return error;
    }

    /// <summary>Writes all bytes to an open file.</summary>
    internal static SystemError Write(int fd, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            int written = 0;
            while (written < bytes.Length)
            {
                nint took = LibC.Write(fd, start + written, (nuint)(bytes.Length - written));
                if (took >= 0) written += (int)took;
                else if (LibC.Error != SystemError.Interrupted) return LibC.Error;
            }
        }

        return SystemError.None;
    }

    internal override SystemError List(string path, out string[] names)
    {
        names = [];
        nint folder = OpenFolder(path);
        if (folder == 0) return LibC.Error;
        var found = new List<string>();
        for (byte* entry; (entry = ReadFolder(folder)) is not null;)
            if (Text(entry + EntryNameOffset) is var name and not ("." or "..")) found.Add(name);
        SystemError error = LibC.Error;
        _ = CloseFolder(folder);
        found.Sort(StringComparer.Ordinal);
        names = [.. found];
        return error;
    }

    // The pattern is one of glob(3).
    internal override SystemError Match(string pattern, out List<string> files)
    {
        pattern = WithLiteralFolder(pattern);
        if (Match(pattern, GlobStopsAtErrors, out files) is not { } error) return SystemError.None;
        if (error is not (SystemError.NotFound or SystemError.NotDirectory)) return error;
        return Match(pattern, 0, out files) ?? SystemError.None;
    }

    private static LinuxFile? Open(string path, int flags, out SystemError error) =>
        LinuxFile.Of(LinuxSpareDescriptors.Open(() => LibC.Open(path, flags | LibC.OpenCloseOnExec, DataFileMode)), out error);

    // The type and the permissions of a file (st_mode); null if it does not exist.
    private static uint? ModeOf(string path)
    {
        LinuxAbi abi = LinuxAbi.Current;
        byte* status = stackalloc byte[abi.StatusBytes];
        return Status(abi.StatusCall, LibC.CurrentFolder, path, status, 0) == 0 ? *(uint*)(status + abi.StatusModeOffset) : null;
    }

    private string WithLiteralFolder(string pattern)
    {
        int nameStart = pattern.LastIndexOf('/') + 1;
        string folder = pattern[..nameStart];
        if (nameStart == 0 || !IsFolder(folder)) return pattern;
        foreach (char special in @"\*?[") folder = folder.Replace($"{special}", $@"\{special}", StringComparison.Ordinal);
        return folder + pattern[nameStart..];
    }

    private static SystemError? Match(string pattern, int flags, out List<string> files)
    {
        files = [];
        nint* found = stackalloc nint[GlobWords];
        new Span<nint>(found, GlobWords).Clear();
        int result = Glob(pattern, flags | GlobMarksFolders, 0, found);
        SystemError error = LibC.Error;
        for (nint i = 0; result == 0 && i < found[0]; i++)
            if (Text(((byte**)found[1])[i]) is [.., not '/'] and var file) files.Add(file);
        FreeGlob(found);
        return result == GlobAborted ? error : null;
    }

    private static string Text(byte* text) => LosslessUtf8.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text));

    [LibraryImport("libc", EntryPoint = "getcwd")]
    private static partial byte* CurrentFolder(byte* buffer, nuint length);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Status(
        nint number, nint folder, [MarshalUsing(typeof(LosslessUtf8Marshaller))] string path, byte* status, nint flags);

    [LibraryImport("libc", EntryPoint = "opendir", SetLastError = true)]
    private static partial nint OpenFolder([MarshalUsing(typeof(LosslessUtf8Marshaller))] string path);

    [LibraryImport("libc", EntryPoint = "readdir", SetLastError = true)]
    private static partial byte* ReadFolder(nint folder);

    [LibraryImport("libc", EntryPoint = "closedir")]
    private static partial int CloseFolder(nint folder);

    [LibraryImport("libc", EntryPoint = "glob", SetLastError = true)]
    private static partial int Glob([MarshalUsing(typeof(LosslessUtf8Marshaller))] string pattern, int flags, nint onError, nint* found);

    [LibraryImport("libc", EntryPoint = "globfree")]
    private static partial void FreeGlob(nint* found);
}
