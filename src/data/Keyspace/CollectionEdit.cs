using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// The change of one value (<see cref="Database.Edit"/>), or the construction of a new one (<see cref="Database.Build"/>). It ends with
/// <see cref="Commit"/>, <see cref="Store"/> or <see cref="Discard"/>. All memory that is allocated and freed in between is charged to
/// this value, so <b>nothing else may touch the keyspace meanwhile</b>. There is one edit at a time.
/// </summary>
public ref struct CollectionEdit
{
    private readonly Databases _all;
    private readonly Database _database;
    private readonly ObjectType _type;
    private readonly long _usedBefore;
    private readonly long _chargeBefore;
    private Blob _packed;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal CollectionEdit(Databases all, Database database, ObjectType type)
    {
        _all = all;
        _database = database;
        _type = type;
        _usedBefore = all.Memory.UsedBytes;
        all.BeginEdit();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal CollectionEdit(Databases all, Database database, Entry entry) : this(all, database, entry.Type)
    {
        Encoding = entry.Encoding;
        _chargeBefore = entry.ValueCharge;
        if (entry.IsCollection)
        {
            Root = entry.Root;
            all.GuardEdit(entry.Root);
        }
        else
        {
            _packed = all.Collections.OpenPack(entry);
        }
    }

    internal CollectionEdit(Databases all, Database database, BuiltValue begun) : this(all, database, begun.Type)
    {
        (Encoding, Root, _packed) = (begun.Encoding, begun.Root, begun.Packed);
        _chargeBefore = Root != 0 ? HeaderOfRoot.ChargeBytes : _packed.Charge;
    }

    /// <summary>The database that has the value, as the caller sees it.</summary>
    public readonly Database Db => _database;

    /// <summary>How the value is represented now.</summary>
    public ObjectEncoding Encoding { get; private set; }

    /// <summary>The root of a collection; 0 for a packed value.</summary>
    public nint Root { get; private set; }

    /// <summary>The block of a packed value, to be changed in place; no block for a collection.</summary>
    [UnscopedRef]
    public ref Blob Packed => ref _packed;

    /// <summary>Replaces the value by a collection; the old representation is freed.</summary>
    public void Become(ObjectEncoding encoding, nint root)
    {
        FreeOld();
        Root = root;
        Encoding = encoding;
        Invariant.That(encoding >= ObjectEncoding.HashTable);
    }

    /// <summary>Replaces the value by a packed one; the old representation is freed.</summary>
    public void Become(ObjectEncoding encoding, Blob packed)
    {
        FreeOld();
        _packed = packed;
        Encoding = encoding;
        Invariant.That(encoding is > ObjectEncoding.Raw and < ObjectEncoding.HashTable);
    }

    /// <summary>Ends the change of a value that was there. An empty value is the caller's to delete.</summary>
    public void Commit(ref EntryRef entry)
    {
        _all.EndEdit();
        _database.Commit(ref entry, this);
    }

    /// <summary>Ends the construction of a new value and stores it under a key that does not exist.</summary>
    public EntryRef Store(scoped System.ReadOnlySpan<byte> key, Lifetime lifetime = default) => _database.Store(key, End(), lifetime);

    /// <summary>
    /// Ends the construction of a value that is stored later, when the caller has removed the old one.
    /// </summary>
    public BuiltValue End()
    {
        _all.EndEdit();
        if (Root != 0)
        {
            ref CollectionHeader header = ref _all.Collections.HeaderOf(Root);
            header.ChargeBytes = Charge;
            header.Mark = 0;
            header.AbandonedWalks = 0;
        }

        return new BuiltValue(_type, Encoding, _packed, Root);
    }

    /// <summary>Frees what has been built.</summary>
    public void Discard()
    {
        Invariant.That(_chargeBefore == 0);
        if (Root != 0) _all.Collections.HeaderOf(Root).ChargeBytes = Change;
        FreeOld();
        _all.EndEdit();
    }

    /// <summary><see cref="Packed"/> for a reader, who would get a copy of the whole edit with that.</summary>
    internal readonly Blob Block => _packed;

    /// <summary>What the keyspace knows of the collection.</summary>
    internal readonly ref CollectionHeader HeaderOfRoot => ref _all.Collections.HeaderOf(Root);

    /// <summary>Bytes that the value takes now.</summary>
    internal readonly long Charge => _chargeBefore + Change;

    /// <summary>Bytes by which it has grown.</summary>
    internal readonly long Change => _all.Memory.UsedBytes - _usedBefore;

    private void FreeOld()
    {
        if (Root != 0)
        {
            _all.FinishCapture(Root);
            SliceBudget budget = SliceBudget.Unlimited;
            _all.Collections.Of(_type).FreeSlice(Root, ref budget);
            Root = 0;
        }
        else if (_packed.Address != 0)
        {
            _packed.Free(_all.Memory);
        }
    }
}

/// <summary>
/// A value that has no key yet. <see cref="Database.Store"/> gives it one; a value that is never stored is a memory leak.
/// </summary>
public readonly struct BuiltValue
{
    internal BuiltValue(ObjectType type, ObjectEncoding encoding, Blob packed, nint root) =>
        (Type, Encoding, Packed, Root) = (type, encoding, packed, root);

    internal ObjectType Type { get; }
    internal ObjectEncoding Encoding { get; }
    internal Blob Packed { get; }
    internal nint Root { get; }
}
