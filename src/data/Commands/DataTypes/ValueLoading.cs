// Stores values that come from an RDB file, a DUMP payload or another node.
//
//   part ─▶ TryLoad ─▶ key        a value of any size comes in parts: the first creates the key, the others add to it
//
// A part is a string, a packed block that has been validated, or items (see ElementBuffer). Duplicates among the items of all parts are
// detected here.
using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A value, or a part of one.</summary>
public readonly ref struct ValuePart(
    ObjectType type, ObjectEncoding encoding, ReadOnlySpan<byte> bytes, bool isFirst, bool isLast, long itemCount)
{
    public ObjectType Type => type;

    /// <summary>The encoding of <see cref="Bytes"/>: a packed block, or items. It does not matter for strings.</summary>
    public ObjectEncoding Encoding => encoding;

    /// <summary>Whether this is the first part of the value.</summary>
    public bool IsFirst => isFirst;

    /// <summary>Whether this is the last part of the value.</summary>
    public bool IsLast => isLast;

    /// <summary>The number of items in all parts, as the source announced it: only a hint.</summary>
    public long ItemCount => itemCount;

    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    /// <summary>For a string that is compressed with LZF: its size after expansion, which has been validated. Otherwise 0.</summary>
    public int ExpandedBytes { get; init; }

    /// <summary>What the row of the type keeps from one part to the next. <see cref="ValueLoading"/> provides it.</summary>
    public LoadState State { get; init; } = null!;
}

/// <summary>The progress of loading a value.</summary>
public sealed class LoadState
{
    /// <summary>Set at the first part by a type that needs it.</summary>
    public object? Loader { get; set; }
}

/// <summary>Loads values of every type.</summary>
public static class ValueLoading
{
    /// <summary>
    /// Loads a part under <paramref name="key"/>. The key must not exist for the first part, and must exist for the others. The lifetime
    /// counts with the first part. Returns false if the value is inconsistent (see <see cref="DataType.Fault"/>): the caller deletes the
    /// key.
    /// </summary>
    public static bool TryLoad(ValueServices services, Database db, ReadOnlySpan<byte> key, Lifetime lifetime, in ValuePart part)
    {
        if (part.Type == ObjectType.String)
        {
            SetString(db, key, lifetime, part);
            return true;
        }

        if (part.IsFirst)
        {
            CollectionEdit build = db.Build(part.Type);
            bool isBuilt = DataType.Of(part.Type).Load(services, ref build, part with { State = services.OfFile });
            if (isBuilt) build.Store(key, lifetime);
            else build.Discard();
            return isBuilt;
        }

        EntryRef entry = db.PeekRaw(key);
        CollectionEdit edit = db.Edit(ref entry);
        bool isAdded = DataType.Of(part.Type).Load(services, ref edit, part with { State = services.OfFile });
        edit.Commit(ref entry);
        return isAdded;
    }

    /// <summary>Stores a string, whatever the key holds.</summary>
    public static EntryRef SetString(Database db, ReadOnlySpan<byte> key, Lifetime lifetime, in ValuePart part) =>
        part.ExpandedBytes == 0 ? db.SetString(key, part.Bytes, lifetime) : db.SetCompressed(key, part.Bytes, part.ExpandedBytes, lifetime);

    /// <summary>
    /// Adds a part of a payload, which is not a string, to the value that is being built. Returns false if the value is inconsistent.
    /// </summary>
    public static bool TryAdd(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        DataType.Of(part.Type).Load(services, ref edit, part with { State = services.OfPayload });
}
