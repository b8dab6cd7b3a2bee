// A queue from one thread to one other, without locks.
//
//          released      taken          published     added
//   … free    │ copied out │  may be taken  │ written    │ free …
//
// Positions count items and never wrap. Each side works with its own position, and shows it to the other side once for a batch, so that
// their cache lines change hands once for a batch. docs/design/host.md has the argument for the order of memory accesses.
//
// The ring is bounded, and nobody waits for it: what does not fit stays with the producer, in order, until there is room. The users limit
// the items of each connection.
using System.Collections.Generic;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Threading;

using Hexad.Core;

namespace Hexad.Host.Threads;

/// <summary>A queue for one producer and one consumer. Each member says which of the two may use it.</summary>
internal sealed class Ring<T>
    where T : struct
{
    private readonly T[] _slots;
    private readonly Queue<T> _overflow = [];
    private RingPositions _at;

    internal Ring(int capacity)
    {
        Invariant.That(BitOperations.IsPow2(capacity));
        _slots = new T[capacity];
    }

    /// <summary>Producer: the number of items that it has added.</summary>
    internal long Added => _at.Written + _overflow.Count;

    /// <summary>Producer: whether items wait for room.</summary>
    internal bool HasOverflow => _overflow.Count > 0;

    /// <summary>Producer: whether items wait, and there is room now.</summary>
    internal bool MayPublishMore => HasOverflow && _at.Written - Released < _slots.Length;

    /// <summary>Producer: the number of items that the consumer is done with.</summary>
    internal long Released => Volatile.Read(ref _at.Released);

    /// <summary>Consumer: the number of items that it may read.</summary>
    internal long Published => Volatile.Read(ref _at.Published);

    /// <summary>Consumer: the number of items that it has taken.</summary>
    internal long Taken => _at.Taken;

    /// <summary>Consumer: whether the producer can publish nothing until more is taken.</summary>
    internal bool IsFull => Published - _at.Taken == _slots.Length;

    /// <summary>Consumer: an item that has been published, and not taken.</summary>
    internal ref readonly T this[long position] => ref _slots[position & (_slots.Length - 1)];

    /// <summary>Producer: adds an item, which the consumer sees after <see cref="Publish"/>.</summary>
    internal void Add(in T item)
    {
        if (!HasOverflow && HasRoom()) _slots[_at.Written++ & (_slots.Length - 1)] = item;
        else _overflow.Enqueue(item);
    }

    /// <summary>Producer: shows the consumer what has been added, as far as it fits. Returns whether there was anything.</summary>
    internal bool Publish()
    {
        while (HasOverflow && HasRoom()) _slots[_at.Written++ & (_slots.Length - 1)] = _overflow.Dequeue();
        if (_at.Written == _at.LastPublished) return false;
        Volatile.Write(ref _at.Published, _at.LastPublished = _at.Written);
        return true;
    }

    /// <summary>Consumer: takes the next item, which must have been published.</summary>
    internal T Take() => this[_at.Taken++];

    /// <summary>Consumer: shows the producer that it is done with what it has taken. Returns whether there was anything.</summary>
    internal bool Release()
    {
        if (_at.Taken == _at.LastReleased) return false;
        Volatile.Write(ref _at.Released, _at.LastReleased = _at.Taken);
        return true;
    }

    private bool HasRoom() => _at.Written < _at.RoomEnd || _at.Written < (_at.RoomEnd = Released + _slots.Length);
}

/// <summary>The positions of a ring, in groups that are 128 bytes apart: some processors move two cache lines at once.</summary>
[StructLayout(LayoutKind.Explicit, Size = 5 * Apart)]
internal struct RingPositions
{
    private const int Apart = 128;

    [FieldOffset(Apart)]
    internal long Written;

    [FieldOffset(Apart + 8)]
    internal long LastPublished;

    [FieldOffset(Apart + 16)]
    internal long RoomEnd;

    [FieldOffset(2 * Apart)]
    internal long Published;

    [FieldOffset(3 * Apart)]
    internal long Taken;

    [FieldOffset(3 * Apart + 8)]
    internal long LastReleased;

    [FieldOffset(4 * Apart)]
    internal long Released;
}
