// The order in which a worker runs the steps of TLS handshakes.
//
// In the order of arrival, a queue that is longer than the clients' timeout serves nobody: each client gives up just as its turn comes,
// and joins the queue again. So under overload, the work goes to those that can still use it:
//
//   1. Steps of connections that have already cost a signature, in the order of arrival.
//   2. Hellos. The listeners take turns, so a crowd at one port does not delay the nodes and tools at another.
//      While a listener's queue is long, its newest hello comes first. Every eighth turn goes to the oldest, so that none starves.
//      The hellos that a relay sends for its clients count as one more listener, since the primary gives up on late ones too.
//
// All operations take constant time, and any thread may call them.
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Threading;

using Hexad.Serving.Seam;

namespace Hexad.Host.Encryption;

/// <summary>The connections that wait for a handshake worker. Each is in it at most once.</summary>
internal sealed class HandshakeQueue<T>
    where T : notnull
{
    // A queue is long if its first and last hello arrived further apart than this.
    private const int LongQueueMs = 100;
    private const int TurnsPerOldest = 8;

    private readonly Lock _lock = new();
    private readonly Dictionary<T, LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _urgent = new();
    private readonly Dictionary<Origin, Port> _ports = [];
    private readonly Queue<Port> _turns = [];

    /// <summary>Adds a step that comes before all hellos. Returns whether the queue was empty.</summary>
    internal bool AddUrgent(T item)
    {
        lock (_lock) return Add(_urgent, new Entry(item, ArrivedAtMs: 0));
    }

    /// <summary>Adds the first step of a connection; an outgoing one has no listener. Returns whether the queue was empty.</summary>
    internal bool AddHello(T item, Listener? listener, long nowMs)
    {
        var origin = new Origin(listener);
        lock (_lock)
        {
            if (!_ports.TryGetValue(origin, out Port? port))
            {
                _ports.Add(origin, port = new Port(origin));
                _turns.Enqueue(port);
            }

            return Add(port.Hellos, new Entry(item, nowMs));
        }
    }

    /// <summary>False if the item is not in the queue, because the worker has taken it.</summary>
    internal bool TryRemove(T item)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(item, out LinkedListNode<Entry>? entry)) return false;
            Remove(entry);
            return true;
        }
    }

    internal bool TryTake([MaybeNullWhen(false)] out T item)
    {
        lock (_lock)
        {
            item = default;
            if ((_urgent.First ?? NextHello()) is not { } entry) return false;
            Remove(entry);
            item = entry.Value.Item;
            return true;
        }
    }

    private bool Add(LinkedList<Entry> list, Entry entry)
    {
        _entries.Add(entry.Item, list.AddLast(entry));
        return _entries.Count == 1;
    }

    private void Remove(LinkedListNode<Entry> entry)
    {
        _entries.Remove(entry.Value.Item);
        entry.List!.Remove(entry);
    }

    private LinkedListNode<Entry>? NextHello()
    {
        while (_turns.TryDequeue(out Port? port))
        {
            if (port.Hellos is { First: { } oldest, Last: { } newest })
            {
                _turns.Enqueue(port);
                port.TurnCount++;
                bool isLong = newest.Value.ArrivedAtMs - oldest.Value.ArrivedAtMs > LongQueueMs;
                return isLong && port.TurnCount % TurnsPerOldest != 0 ? newest : oldest;
            }

            _ports.Remove(port.Origin);
        }

        return null;
    }

    private readonly record struct Entry(T Item, long ArrivedAtMs);

    private readonly record struct Origin(Listener? Listener);

    private sealed class Port(Origin origin)
    {
        public Origin Origin => origin;

        public LinkedList<Entry> Hellos { get; } = new();

        public long TurnCount { get; set; }
    }
}
