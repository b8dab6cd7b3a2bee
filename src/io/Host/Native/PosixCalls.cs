// The calls of the C library on Linux and macOS for which .NET has no substitute, so that the portable host makes them too:
//
//   - RandomAccess.FlushToDisk reports no error of fsync, and cannot sync a directory.
//   - Stopwatch stands still while the machine is suspended.
//
// They are looked up among the symbols of the process, since the library has another name on each system.
// Unsafe contract: each signature is that of POSIX, and a pointer is valid for the duration of its call.
using System;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Hexad.Host.Native;

/// <summary>Syncs and the clock. Only <see cref="IsAvailable"/> may be used on other systems.</summary>
internal static unsafe class PosixCalls
{
    // CLOCK_BOOTTIME of Linux; CLOCK_MONOTONIC_RAW, F_FULLFSYNC, ENOTTY and ENOTSUP of macOS.
    private const int LinuxBootClock = 7, MacContinuousClock = 4, MacFullSync = 51, MacNoTerminal = 25, MacNotSupported = 45;

    private static readonly delegate* unmanaged<int, int> Fsync = (delegate* unmanaged<int, int>)Find("fsync");
    private static readonly delegate* unmanaged<int, int, int> Control = (delegate* unmanaged<int, int, int>)Find("fcntl");
    private static readonly delegate* unmanaged<byte*, nint> OpenFolder = (delegate* unmanaged<byte*, nint>)Find("opendir");
    private static readonly delegate* unmanaged<nint, int> FolderDescriptor = (delegate* unmanaged<nint, int>)Find("dirfd");
    private static readonly delegate* unmanaged<nint, int> CloseFolder = (delegate* unmanaged<nint, int>)Find("closedir");

    private static readonly delegate* unmanaged[SuppressGCTransition]<int, nint*, int> ClockTime =
        (delegate* unmanaged[SuppressGCTransition]<int, nint*, int>)Find("clock_gettime");

    internal static bool IsAvailable => OperatingSystem.IsLinux() || OperatingSystem.IsMacOS();

    /// <summary>The nanoseconds of a monotonic clock that goes on during a suspend; negative if the system has none.</summary>
    internal static long ContinuousNs()
    {
        nint* time = stackalloc nint[2];
        return ClockTime(OperatingSystem.IsLinux() ? LinuxBootClock : MacContinuousClock, time) < 0 ? -1
            : (time[0] * 1_000_000_000L) + time[1];
    }

    /// <summary>Waits until a file is on disk.</summary>
    internal static SystemError Sync(SafeFileHandle file)
    {
        bool isHeld = false;
        try
        {
            file.DangerousAddRef(ref isHeld);
            return Sync((int)file.DangerousGetHandle());
        }
        catch (ObjectDisposedException)
        {
            return SystemError.BadDescriptor;
        }
        finally
        {
            if (isHeld) file.DangerousRelease();
        }
    }

    /// <summary>Waits until the names in a directory are on disk.</summary>
    internal static SystemError SyncFolder(string path)
    {
        nint folder;
        fixed (byte* name = Encoding.UTF8.GetBytes(path + '\0'))
        {
            folder = OpenFolder(name);
            if (folder == 0) return ErrorOf(Marshal.GetLastSystemError());
        }

        SystemError error = Sync(FolderDescriptor(folder));
        CloseFolder(folder);
        return error;
    }

    private static nint Find(string name) => IsAvailable ? NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), name) : 0;

    // On macOS, fsync leaves the data in the cache of the drive. It is the second choice there, for file systems that have nothing better.
    private static SystemError Sync(int descriptor)
    {
        bool isFull = OperatingSystem.IsMacOS();
        while ((isFull ? Control(descriptor, MacFullSync) : Fsync(descriptor)) < 0)
        {
            SystemError error = ErrorOf(Marshal.GetLastSystemError());
            if (isFull && error is SystemError.NotSupported or SystemError.Invalid) isFull = false;
            else if (error != SystemError.Interrupted) return error;
        }

        return SystemError.None;
    }

    private static SystemError ErrorOf(int errno) => OperatingSystem.IsMacOS() && errno is MacNoTerminal or MacNotSupported
        ? SystemError.NotSupported : PortableErrors.OfUnix(errno, OperatingSystem.IsLinux());
}
