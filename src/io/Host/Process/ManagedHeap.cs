using System;
using System.Threading;

namespace Hexad.Host.Process;

/// <summary>
/// Gives managed memory back soon after it is not used any more. Data is native memory, so the managed heap is small, and its collector
/// waits for hundreds of megabytes before it looks at large arrays, such as those of scripts and of transactions with large values. But
/// <c>maxmemory</c> promises a limit for the process. If much was in use when the heap was collected, as in the middle of a script, it is
/// collected again, at growing intervals. Under a steady load the free pages are needed again at once, so they go back only after it.
/// </summary>
internal static class ManagedHeap
{
    private const int LookEveryMs = 100;
    private const long MinBytes = 12L << 20;
    private const long MuchBytes = 64L << 20;
    private const int AgainMs = 1000;

    /// <summary>Looks at the heap, in the background, until the process ends.</summary>
    public static void Watch() => new Thread(static () =>
    {
        long kept = 0;
        long waitedMs = AgainMs;
        long againMs = AgainMs;
        GCCollectionMode mode = GCCollectionMode.Aggressive;
        while (true)
        {
            Thread.Sleep(LookEveryMs);
            waitedMs += LookEveryMs;
            long used = GC.GetTotalMemory(forceFullCollection: false);
            bool hasGrown = used >= kept + Math.Max(MinBytes, kept / 4);
            bool mayReturnMore = kept >= MuchBytes || mode != GCCollectionMode.Aggressive;
            if (!hasGrown && (!mayReturnMore || waitedMs < againMs)) continue;
            bool isSteady = waitedMs < AgainMs && used < MuchBytes;
            mode = isSteady ? GCCollectionMode.Forced : GCCollectionMode.Aggressive;
            GC.Collect(GC.MaxGeneration, mode, blocking: true, compacting: !isSteady);
            kept = GC.GetTotalMemory(forceFullCollection: false);
            againMs = hasGrown ? AgainMs : againMs * 2;
            waitedMs = 0;
        }
    }) { IsBackground = true, Name = "heap" }.Start();
}
