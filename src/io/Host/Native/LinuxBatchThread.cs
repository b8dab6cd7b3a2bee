using System;
using System.Runtime.InteropServices;

namespace Hexad.Host.Native;

/// <summary>
/// Makes a thread give way to others on its core, such as the node's thread or a client on this machine (docs/design/host.md).
/// <para>Unsafe contract: the attributes are on the stack for the duration of each call.</para>
/// </summary>
internal static unsafe partial class LinuxBatchThread
{
    // SCHED_OTHER and SCHED_BATCH. A batch thread preempts no other when it wakes.
    private const uint UsualPolicy = 0, BatchPolicy = 3;

    // Beside a busy thread it keeps a tenth of the core.
    private const int NiceIncrement = 10, MaxNice = 19;

    // From Linux 6.12 on, a thread that wakes preempts one with a longer time slice. The default is 3 ms at most.
    private const ulong SliceNs = 10_000_000;

    /// <summary>Changes the calling thread, unless the operator has chosen a policy. If Linux refuses, it stays as it is.</summary>
    internal static void Enter()
    {
        // A filter can end the process for these calls, as that of Debian's service for Redis does.
        if (LinuxProcess.HasCallFilter) return;
        Attributes attributes = default;
        if (Call(LinuxAbi.Current.GetSchedulingCall, 0, &attributes, sizeof(Attributes), 0) < 0 || attributes.Policy != UsualPolicy) return;
        (attributes.Policy, attributes.SliceNs) = (BatchPolicy, SliceNs);
        attributes.Nice = Math.Min(MaxNice, attributes.Nice + NiceIncrement);
        _ = Call(LinuxAbi.Current.SetSchedulingCall, 0, &attributes, 0, 0);
    }

    // sched_getattr(thread, attributes, size, flags) and sched_setattr(thread, attributes, flags), which glibc has only since 2.41.
    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Call(nint number, nint thread, Attributes* attributes, nint third, nint fourth);

    /// <summary>The first version of struct sched_attr.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 48)]
    private struct Attributes
    {
        internal uint Size;
        internal uint Policy;
        internal ulong Flags;
        internal int Nice;
        internal uint Priority;
        internal ulong SliceNs;
    }
}
