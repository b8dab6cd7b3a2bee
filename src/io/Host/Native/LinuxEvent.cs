using System;
using System.Runtime.InteropServices;
using System.Threading;

namespace Hexad.Host.Native;

/// <summary>
/// An auto-reset event for one waiting thread, on a futex. The events and monitors of .NET wake a thread while they hold locks that it
/// needs, so on a busy core the two threads take several turns for one wake-up.
/// <para>Unsafe contract: the futex is in a pinned array.</para>
/// </summary>
internal sealed unsafe partial class LinuxEvent
{
    private const int Unset = 0, IsSet = 1, Awaited = 2;

    // FUTEX_WAIT_PRIVATE and FUTEX_WAKE_PRIVATE.
    private const int Sleep = 128, Wake = 129;

    private readonly int[] _state = GC.AllocateArray<int>(1, pinned: true);

    /// <summary>Ends the present wait, or the next one.</summary>
    internal void Set()
    {
        if (Interlocked.Exchange(ref _state[0], IsSet) == Awaited) Futex(Wake, 1);
    }

    /// <summary>Waits until the event is set, and resets it. A signal can end the wait early.</summary>
    internal void Wait()
    {
        if (Interlocked.CompareExchange(ref _state[0], Awaited, Unset) == Unset) Futex(Sleep, Awaited);
        Interlocked.Exchange(ref _state[0], Unset);
    }

    private void Futex(int operation, int value)
    {
        fixed (int* state = _state) _ = Call(LinuxAbi.Current.FutexCall, state, operation, value, timeout: 0);
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Call(nint number, int* state, nint operation, nint value, nint timeout);
}
