using System;
using System.Collections.Generic;
using System.Runtime.ExceptionServices;
using System.Threading;
using Hexad.Host.Loop;
using Hexad.Host.Threads;

namespace Hexad.Host.Log;

/// <summary>
/// Writes of a log, which a thread does in their order, so that a stalled disk does not stop their caller. If too much waits, all further
/// ones are dropped until the thread takes the waiting ones. Their number is reported in their place.
/// </summary>
/// <param name="reportDropped">Writes how many are missing.</param>
internal sealed class LogQueue(Action<long> reportDropped) : IDisposable
{
    internal const int MaxWaitingBytes = 1 << 20;

    // The first is held during a write, and the second never is.
    private readonly Lock _writing = new(), _adding = new();
    private List<Action> _waiting = [];
    private long _waitingBytes, _droppedCount;
    private WorkerThread<LogQueue>? _thread;

    /// <summary>Queues a write of this length, without waiting for any.</summary>
    public void Add(Action write, int bytes)
    {
        lock (_adding)
        {
            if (_waitingBytes >= MaxWaitingBytes)
            {
                _droppedCount++;
                return;
            }

            _waiting.Add(write);
            _waitingBytes += bytes;
            _thread ??= new(new BackgroundThreads(ExceptionDispatchInfo.Throw), "hexad-logfile", starts: null, static log => log.Flush());
            if (_waiting.Count == 1) _thread.Add(this);
        }
    }

    /// <summary>Does all queued writes on this thread, and then <paramref name="last"/>.</summary>
    public void Flush(Action? last = null)
    {
        lock (_writing)
        {
            List<Action> writes;
            long droppedCount;
            lock (_adding)
            {
                (writes, droppedCount) = (_waiting, _droppedCount);
                (_waiting, _waitingBytes, _droppedCount) = ([], 0, 0);
            }

            foreach (Action write in writes) write();
            if (droppedCount > 0) reportDropped(droppedCount);
            last?.Invoke();
        }
    }

    /// <summary>Does the queued writes, and ends the thread.</summary>
    public void Dispose()
    {
        Flush();
        lock (_adding)
        {
            _thread?.Complete();
            _thread = null;
        }
    }
}
