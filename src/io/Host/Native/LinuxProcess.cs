using System;
using System.Buffers.Text;
using System.Globalization;
using System.IO;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Host.Process;
using Microsoft.Win32.SafeHandles;

namespace Hexad.Host.Native;

/// <summary>The process and its machine, as Linux knows them.</summary>
internal static unsafe class LinuxProcess
{
    // Stays open: INFO reads it each time, and opening costs more than reading.
    private static readonly SafeFileHandle? MemoryPages = TryOpen("/proc/self/statm");

    /// <summary>The memory of the machine.</summary>
    internal static long TotalBytes => FieldKb("/proc/meminfo", "MemTotal:") * 1024;

    /// <summary>The memory that the process may use, or <see cref="long.MaxValue"/>.</summary>
    internal static long CapBytes => MemoryCap.Read(TryRead);

    /// <inheritdoc cref="MemoryRoom.SpareBytes"/>
    internal static long SpareBytes => MemoryRoom.Read(TryRead).SpareBytes;

    /// <summary>Whether seccomp restricts its system calls, or may do so.</summary>
    internal static bool HasCallFilter => !TryRead("/proc/self/status").Contains("\nSeccomp:\t0", StringComparison.Ordinal);

    /// <summary>What the process and the calling thread use.</summary>
    internal static ProcessUsage Usage()
    {
        LibC.ResourceUsage process, thread;
        LibC.GetUsage(LibC.UsageOfProcess, &process);
        LibC.GetUsage(LibC.UsageOfThread, &thread);
        return new ProcessUsage(
            ResidentBytes(),
            process.PeakResidentKb * 1024,
            process.UserSeconds + (process.UserMicroseconds / 1e6),
            process.SystemSeconds + (process.SystemMicroseconds / 1e6),
            thread.UserSeconds + (thread.UserMicroseconds / 1e6),
            thread.SystemSeconds + (thread.SystemMicroseconds / 1e6));
    }

    /// <summary>The CPU time that this thread has used, in nanoseconds.</summary>
    internal static long ThreadCpuNs(int clock = LibC.ClockThreadCpu)
    {
        LibC.TimeSpec time;
        LibC.ClockTime(clock, &time);
        return (time.Seconds * 1_000_000_000) + time.Nanoseconds;
    }

    /// <summary>The clock with which other threads read the CPU time of this one, while it lives; null if the system has none.</summary>
    internal static int? ThreadCpuClock()
    {
        // Before glibc 2.34, this function is in another library than the rest.
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "pthread_getcpuclockid", out nint function)) return null;
        int clock;
        return ((delegate* unmanaged<nuint, int*, int>)function)(LibC.CurrentThread(), &clock) == 0 ? clock : null;
    }

    /// <summary>
    /// Raises the limit of open files to the most that the system allows, so that CONFIG SET can raise maxclients, or to what is wanted if
    /// that is more; the limit that holds after it.
    /// </summary>
    internal static long RaiseFileLimit(long wanted)
    {
        LibC.ResourceLimit limit;
        if (LibC.GetLimit(LibC.ResourceOpenFiles, &limit) < 0) return 1024;
        // Only a privileged process may raise the hard limit.
        foreach (ulong most in (ReadOnlySpan<ulong>)[Math.Max(limit.Hard, (ulong)wanted), limit.Hard])
        {
            var raised = new LibC.ResourceLimit { Soft = most, Hard = most };
            if (LibC.SetLimit(LibC.ResourceOpenFiles, &raised) == 0) return (long)most;
        }

        return (long)limit.Soft;
    }

    /// <summary>Fills a buffer with random bytes of the system.</summary>
    internal static void FillSecret(Span<byte> secret)
    {
        // A signal can interrupt longer requests.
        const int AtOnce = 256;
        for (; !secret.IsEmpty; secret = secret[Math.Min(secret.Length, AtOnce)..])
        {
            int size = Math.Min(secret.Length, AtOnce);
            fixed (byte* target = secret)
            {
                long filled = LibC.Random(target, (nuint)size, 0);
                Invariant.That(filled == size);
            }
        }
    }

    /// <summary>The system, as uname names it.</summary>
    internal static string SystemName()
    {
        string name = TryRead("/proc/sys/kernel/ostype"), release = TryRead("/proc/sys/kernel/osrelease");
        if (name.Length == 0) return RuntimeInformation.OSDescription;
        string machine = RuntimeInformation.OSArchitecture switch
        {
            Architecture.X64 => "x86_64",
            Architecture.Arm64 => "aarch64",
            Architecture other => other.ToString().ToLowerInvariant(),
        };
        return $"{name} {release} {machine}";
    }

    // The second number of "size resident shared …", in pages.
    internal static long ResidentBytes()
    {
        if (MemoryPages is null) return 0;
        Span<byte> line = stackalloc byte[128];
        line = line[..RandomAccess.Read(MemoryPages, line, 0)];
        return Utf8Parser.TryParse(line[(line.IndexOf((byte)' ') + 1)..], out long pages, out _) ? pages * Environment.SystemPageSize : 0;
    }

    private static SafeFileHandle? TryOpen(string file)
    {
        int descriptor = LibC.Open(file, LibC.OpenReadOnly | LibC.OpenCloseOnExec, 0);
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    private static long FieldKb(string file, string field)
    {
        foreach (string line in TryRead(file).Split('\n'))
        {
            if (!line.StartsWith(field, StringComparison.Ordinal)) continue;
            ReadOnlySpan<char> digits = line.AsSpan(field.Length).Trim();
            int end = digits.IndexOf(' ');
            return long.TryParse(end < 0 ? digits : digits[..end], CultureInfo.InvariantCulture, out long kb) ? kb : 0;
        }

        return 0;
    }

    private static string TryRead(string file)
    {
        try
        {
            // Some files of control groups are always missing, and the first exception of a process is slow.
            return File.Exists(file) ? File.ReadAllText(file).Trim() : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
