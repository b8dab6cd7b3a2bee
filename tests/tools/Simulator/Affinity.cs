using System;
using System.Collections;
using System.ComponentModel;
using System.Linq;
using System.Runtime.InteropServices;

namespace Hexad.Simulator;

/// <summary>The threads of a life run one at a time. On one processor they keep its cache, and need not wake another.</summary>
internal static partial class Affinity
{
    private const int CallingThread = 0, MaskBytes = 1024;

    /// <summary>Binds the calling thread, and those that it starts, to one processor, if there is exactly one for each job.</summary>
    public static void Pin(int job, int jobs)
    {
        if (!OperatingSystem.IsLinux()) return;
        byte[] mask = new byte[MaskBytes];
        if (GetAffinity(CallingThread, MaskBytes, mask) < 0) throw new Win32Exception();
        var bits = new BitArray(mask);
        int[] allowed = [.. Enumerable.Range(0, bits.Length).Where(bits.Get)];
        if (allowed.Length != jobs) return;
        new BitArray(bits.Length) { [allowed[job]] = true }.CopyTo(mask, 0);
        if (SetAffinity(CallingThread, MaskBytes, mask) < 0) throw new Win32Exception();
    }

    [LibraryImport("libc", EntryPoint = "sched_getaffinity", SetLastError = true)]
    private static partial int GetAffinity(int thread, nint bytes, Span<byte> mask);

    [LibraryImport("libc", EntryPoint = "sched_setaffinity", SetLastError = true)]
    private static partial int SetAffinity(int thread, nint bytes, ReadOnlySpan<byte> mask);
}
