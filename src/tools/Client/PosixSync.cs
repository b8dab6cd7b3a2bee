using System;
using System.IO;
using System.Runtime.InteropServices;

namespace Hexad.Client;

/// <summary>Puts the files of tools on disk. On Unix, <c>Flush(flushToDisk: true)</c> alone reports no error of fsync.</summary>
public static class PosixSync
{
    private const int Interrupted = 4, InputOutput = 5, NoSpace = 28, LinuxQuota = 122, MacQuota = 69;

    /// <summary>Waits until the file is on disk. Pipes and devices cannot be synced, which is no error.</summary>
    /// <exception cref="IOException">The disk has not taken the data.</exception>
    public static void Flush(FileStream file)
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
        {
            file.Flush();
            int errno;
            do errno = Fsync((int)file.SafeFileHandle.DangerousGetHandle()) < 0 ? Marshal.GetLastPInvokeError() : 0;
            while (errno == Interrupted);
            if (errno is InputOutput or NoSpace or LinuxQuota or MacQuota)
                throw new IOException(Marshal.GetPInvokeErrorMessage(errno), errno);
        }

        // On macOS, this also empties the cache of the drive.
        file.Flush(flushToDisk: true);
    }

#pragma warning disable SYSLIB1054 // The generated form needs unsafe code, which the tools do not have.
    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Fsync(int descriptor);
#pragma warning restore SYSLIB1054
}
