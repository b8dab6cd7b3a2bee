using System;
using Hexad.Core;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// A value that is built in several steps, between which anything may happen to the keyspace. It has no key until it is complete, so no
/// command, snapshot, eviction or defragmentation meets half of it. It counts as used memory. The object can be used again.
/// </summary>
public sealed class UnfinishedValue(Databases all) : IDisposable
{
    private BuiltValue? _value;

    /// <summary>The bytes of a string, all of which must be written before it is stored.</summary>
    public Span<byte> Text => _value!.Value.Packed.Bytes;

    /// <summary>Begins a string that is too long to be stored in its entry.</summary>
    public void BeginString(int length)
    {
        Invariant.That(_value is null && length > Entry.MaxInlineBytes);
        int room = SlabAllocator.RoomFor(length);
        _value = new BuiltValue(ObjectType.String, ObjectEncoding.Raw, new Blob(all.Memory.Allocate((nuint)room), length, room), 0);
    }

    /// <summary>Begins the next step of a value of another type. It ends with <see cref="EndStep"/>.</summary>
    public CollectionEdit BeginStep(Database db, ObjectType type) => _value is { } begun ? new(all, db, begun) : db.Build(type);

    /// <summary>Keeps what the step has built.</summary>
    public void EndStep(ref CollectionEdit step)
    {
        if (step.Root == 0) step.Packed = step.Packed.Owned(all.Memory);
        _value = step.End();
    }

    /// <summary>Puts the value under a key that does not exist.</summary>
    public EntryRef Store(Database db, ReadOnlySpan<byte> key, Lifetime lifetime)
    {
        BuiltValue value = _value!.Value;
        _value = null;
        return db.Store(key, value, lifetime);
    }

    /// <summary>Frees a value that has not been stored: a large collection in the background.</summary>
    public void Dispose()
    {
        if (_value is not { } value) return;
        _value = null;
        if (value.Root != 0)
        {
            // Freeing counts it as a stored value.
            if (value.Encoding == ObjectEncoding.Native) all.Collections.NativeCountOf(value.Type)++;
            all.FreeCollection(value.Type, value.Root);
        }
        else if (value.Packed.Address != 0)
        {
            value.Packed.Free(all.Memory);
        }
    }
}
