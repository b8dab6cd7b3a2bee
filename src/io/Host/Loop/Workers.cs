using System;
using System.Collections.Concurrent;

using Hexad.Core;
using Hexad.Host.Files;
using Hexad.Host.Native;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>
/// The background threads of a node: one for each <see cref="Worker"/>, which starts with its first work. Finished work is added to a
/// queue, and the event loop wakes up to take it. A short append to a file is done at once if nothing waits before it: the kernel only
/// copies the bytes, which takes less time than waking a thread. While a file is synced, the kernel can make an append wait for the disk.
/// No reply waits for a piece of a snapshot, so those always go to their thread. So does an append before a sync: the two share one
/// wake-up of the thread, and one of the loop.
/// </summary>
internal sealed class Workers(
    FileOperations files, Action<TlsWork> loadTls, Func<long> ticks, Action wake, BackgroundThreads threads, Action? starts) : IDisposable
{
    private const int MaxBytesAtOnce = 256 * 1024;
    private static readonly int WorkerCount = Enum.GetValues<Worker>().Length;

    private readonly FileOperations _files = files;
    private readonly Action<TlsWork> _loadTls = loadTls;
    private readonly Func<long> _ticks = ticks;
    private readonly Action _wake = wake;
    private readonly BackgroundThreads _background = threads;
    private readonly Action? _starts = starts;
    private readonly WorkerThread<Work>?[] _threads = new WorkerThread<Work>?[WorkerCount];
    private readonly int[] _outstanding = new int[WorkerCount];
    private readonly ConcurrentQueue<Work> _done = [];
    private readonly ConcurrentQueue<Work> _computed = [];

    // The thread that has got an append and its sync, and has not been woken for them.
    private WorkerThread<Work>? _unwoken;

    /// <summary>The number of submitted works that have not been taken yet. Only for the thread of the loop.</summary>
    internal int Outstanding { get; private set; }

    /// <summary>The number of results that <see cref="TryTakeComputed"/> can return now.</summary>
    internal int ComputedCount => _computed.Count;

    /// <summary>Passes work to its thread, or does it. Returns whether it is done.</summary>
    internal bool Submit(Work work)
    {
        Outstanding++;
        bool isNext = _outstanding[(int)work.Worker]++ == 0;
        bool isSyncing = _outstanding[(int)Worker.Sync] > 0;
        bool mayBeInline = isNext && !isSyncing && work.Worker != Worker.Snapshot && !PrecedesSync(work);
        if (mayBeInline && work is FileWork { Verb: FileVerb.Append, Bytes.Length: <= MaxBytesAtOnce } append)
        {
            _files.Do(append);
            _done.Enqueue(append);
            return true;
        }

        WorkerThread<Work> thread = _threads[(int)work.Worker] ??= Start(work.Worker);
        if (PrecedesSync(work)) _unwoken ??= thread;
        thread.Add(work, wakes: thread != _unwoken);
        return false;
    }

    /// <summary>
    /// Starts an append and its sync, once the replicas have been sent the same writes. Their way is the longer one, and the thread that
    /// wakes may take the core of the loop.
    /// </summary>
    internal void StartSync()
    {
        _unwoken?.Wake();
        _unwoken = null;
    }

    /// <summary>Returns the next finished work of any worker but <see cref="Worker.Compute"/>; false if there is none.</summary>
    internal bool TryTake(out Work? work) => TryTake(_done, out work);

    /// <summary>Returns the next finished work of <see cref="Worker.Compute"/>; false if there is none.</summary>
    internal bool TryTakeComputed(out Work? work) => TryTake(_computed, out work);

    /// <summary>Ends the threads after their remaining work.</summary>
    public void Dispose()
    {
        foreach (WorkerThread<Work>? thread in _threads) thread?.Complete();
        foreach (WorkerThread<Work>? thread in _threads) thread?.Join();
    }

    private static bool PrecedesSync(Work work) => work is FileWork { PrecedesSync: true, Fault: FileFault.None };

    private WorkerThread<Work> Start(Worker worker)
    {
        bool givesWay = Platform.IsNative && worker is Worker.Compute or Worker.Snapshot;
        return new WorkerThread<Work>(_background, "hexad-" + worker, givesWay ? _starts + LinuxBatchThread.Enter : _starts, Do);
    }

    private bool TryTake(ConcurrentQueue<Work> finished, out Work? work)
    {
        if (!finished.TryDequeue(out work)) return false;
        Outstanding--;
        _outstanding[(int)work.Worker]--;
        return true;
    }

    private void Do(Work work)
    {
        if (work is FileWork file) _files.Do(file);
        else if (work is TlsWork tls) _loadTls(tls);
        else ((Computation)work).Run();
        if (PrecedesSync(work) || work is FileWork { Verb: FileVerb.Sync }) ((FileWork)work).EndTicks = _ticks();
        (work.Worker == Worker.Compute ? _computed : _done).Enqueue(work);
        if (!PrecedesSync(work)) _wake();
    }
}
