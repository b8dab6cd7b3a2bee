using System;
using System.Collections.Generic;
using Hexad.Host.Threads;

namespace Hexad.Host.Loop;

/// <summary>A background thread with a queue, which it works off in order.</summary>
internal sealed class WorkerThread<T>
{
    private readonly Queue<T> _queue = [];
    private readonly Action<T> _work;
    private readonly IBackgroundThread _thread;
    private bool _isComplete;

    /// <param name="threads">Runs the thread.</param>
    /// <param name="name">The name of the thread.</param>
    /// <param name="starts">Called on the thread before everything else.</param>
    /// <param name="work">Called for each item. It must not throw: a failure is a result.</param>
    internal WorkerThread(BackgroundThreads threads, string name, Action? starts, Action<T> work)
    {
        _work = work;
        _thread = threads.Start(new ThreadPlan(name, Step) { Starts = starts });
    }

    /// <summary>Queues an item. Without <paramref name="wakes"/>, it may wait for <see cref="Wake"/>.</summary>
    internal void Add(T item, bool wakes = true)
    {
        lock (_queue) _queue.Enqueue(item);
        if (wakes) Wake();
    }

    /// <summary>Lets the thread end after the items that it has.</summary>
    internal void Complete()
    {
        lock (_queue) _isComplete = true;
        Wake();
    }

    /// <summary>Waits until the thread has ended.</summary>
    internal void Join() => _thread.Join();

    /// <summary>Lets the thread begin with the items that it has.</summary>
    internal void Wake() => _thread.Wake();

    private AfterStep Step()
    {
        T? item;
        lock (_queue)
        {
            if (!_queue.TryDequeue(out item)) return _isComplete ? AfterStep.End : AfterStep.Sleep;
        }

        _work(item);
        return AfterStep.Continue;
    }
}
