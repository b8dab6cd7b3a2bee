using System;
using System.Threading;

namespace Hexad.Host.Threads;

/// <summary>
/// Wakes a thread only if it sleeps, and once for each sleep.
/// <code>
///   sleeper: Announce ─▶ looks for work once more ─▶ sleeps if there is none ─▶ Awake
///   others:  publish work ─▶ Ring
/// </code>
/// Both write, pass a full fence, and then read what the other has written. So the sleeper finds the work, or the other finds the sleeper.
/// </summary>
/// <param name="wake">Ends the current or the next sleep.</param>
internal sealed class Doorbell(Action wake)
{
    private const int IsAwake = 0, WaitsForWork = 1, WaitsForAnything = 2;
    private int _state;

    /// <summary>The thread is about to sleep. If it <paramref name="awaitsProgress"/>, what is not urgent wakes it, too.</summary>
    internal void Announce(bool awaitsProgress)
    {
        Volatile.Write(ref _state, awaitsProgress ? WaitsForAnything : WaitsForWork);
        Interlocked.MemoryBarrier();
    }

    /// <summary>The thread has woken, or does not sleep after all.</summary>
    internal void Awake() => Volatile.Write(ref _state, IsAwake);

    /// <summary>Something has been published for the thread.</summary>
    internal void Ring(bool isUrgent)
    {
        Interlocked.MemoryBarrier();
        int state = Volatile.Read(ref _state);
        if (state == IsAwake || (state == WaitsForWork && !isUrgent)) return;
        if (Interlocked.CompareExchange(ref _state, IsAwake, state) == state) wake();
    }
}
