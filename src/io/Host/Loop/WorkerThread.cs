using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Threading;
using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Loop;

/// <summary>
/// A background thread with a queue, which it works off in order. A BlockingCollection would spin before it sleeps, and take that time from
/// the event loop where cores are few.
/// </summary>
internal sealed class WorkerThread<T>
{
    private readonly Queue<T> _queue = [];
    private readonly Thread _thread;

    // Without it, the thread waits at the monitor of the queue.
    private readonly LinuxEvent? _event = Platform.IsNative ? new() : null;
    private bool _isComplete;

    /// <param name="name">The name of the thread.</param>
    /// <param name="starts">Called on the thread before everything else.</param>
    /// <param name="work">
    /// Called for each item. It must not throw: a failure is a result. If it does throw, <paramref name="crashed"/> ends the process with a
    /// crash report.
    /// </param>
    /// <param name="crashed">Called with an exception of <paramref name="work"/>.</param>
    internal WorkerThread(string name, Action? starts, Action<T> work, Action<Exception> crashed)
    {
        _thread = new Thread(() =>
        {
            try
            {
                starts?.Invoke();
                while (TryTake(out T? item)) work(item);
            }
            catch (Exception e)
            {
                crashed(e);
            }
        })
        { IsBackground = true, Name = name };
        _thread.Start();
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
    internal void Wake()
    {
        if (_event is not null) _event.Set();
        else lock (_queue) Monitor.Pulse(_queue);
    }

    private bool TryTake([MaybeNullWhen(false)] out T item)
    {
        while (true)
        {
            lock (_queue)
            {
                if (_queue.Count > 0 || _isComplete) return _queue.TryDequeue(out item);
                if (_event is null) Monitor.Wait(_queue);
            }

            _event?.Wait();
        }
    }
}
