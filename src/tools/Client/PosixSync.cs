using System;
using System.IO;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Hexad.Client;

/// <summary>Puts the files of tools on disk. On Unix, <c>Flush(flushToDisk: true)</c> alone reports no error of fsync.</summary>
public static class PosixSync
{
    private const int Interrupted = 4, Invalid = 22, LinuxNotSupported = 95, MacNotSupported = 45;

    /// <summary>Waits until the file is on disk. Pipes and devices cannot be synced, which is no error.</summary>
    /// <exception cref="IOException">The disk has not taken the data.</exception>
    public static void Flush(FileStream file)
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
        {
            file.Flush();
            Sync(file.SafeFileHandle, mayBeUnsupported: !file.CanSeek || file.Length == 0);
        }

        // On macOS, this also empties the cache of the drive.
        if (!OperatingSystem.IsLinux()) file.Flush(flushToDisk: true);
    }

    /// <summary>Waits until the names in a directory are on disk, on systems that can sync a directory.</summary>
    /// <exception cref="IOException">The directory cannot be read, or the disk has not taken the data.</exception>
    public static void FlushFolder(string path)
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS()) return;
        int descriptor = Open(Encoding.UTF8.GetBytes(path + '\0'), flags: 0);
        if (descriptor < 0) throw new IOException(Marshal.GetLastPInvokeErrorMessage());
        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(folder, mayBeUnsupported: true);
    }

    private static void Sync(SafeFileHandle file, bool mayBeUnsupported)
    {
        int errno;
        do errno = Fsync((int)file.DangerousGetHandle()) < 0 ? Marshal.GetLastPInvokeError() : 0;
        while (errno == Interrupted);
        bool isUnsupported = errno == Invalid || errno == (OperatingSystem.IsLinux() ? LinuxNotSupported : MacNotSupported);
        if (errno != 0 && !(isUnsupported && mayBeUnsupported)) throw new IOException(Marshal.GetPInvokeErrorMessage(errno), errno);
    }

#pragma warning disable SYSLIB1054 // The generated form needs unsafe code, which the tools do not have.
    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Fsync(int descriptor);
#pragma warning restore SYSLIB1054
}
