using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>The structures of a node's collections, one object for each kind, and the memory that they share.</summary>
public sealed class Collections
{
    private readonly ICollection?[] _byType = new ICollection?[256];
    private readonly long[] _nativeCounts = new long[256];
    private readonly byte[] _tightened = new byte[Entry.MaxInlineBytes];
    private readonly PackScratch _read = new(TightPack.MaxExpandedBytes(Entry.MaxInlineBytes));
    private readonly PackScratch _edited = new(TightPack.MaxExpandedBytes(Entry.MaxInlineBytes));

    internal Collections(SlabAllocator slabs, KeyHasher hasher)
    {
        Memory = new CollectionMemory(slabs);
        Lists = new ListChain(Memory);
        Members = new MemberTables(Memory, hasher);
        SortedSets = new SortedTree(Memory, hasher);
        Streams = new StreamTree(Memory, hasher);
        Hasher = hasher;
        Register(ObjectType.List, Lists);
        Register(ObjectType.Set, Members);
        Register(ObjectType.Hash, Members);
        Register(ObjectType.SortedSet, SortedSets);
        Register(ObjectType.Stream, Streams);
    }

    /// <summary>What the structures share.</summary>
    public CollectionMemory Memory { get; }

    /// <summary>The node's hash function, for structures with tables of names that clients choose.</summary>
    public KeyHasher Hasher { get; }

    /// <summary>Lists of more than one pack.</summary>
    public ListChain Lists { get; }

    /// <summary>Sets and hashes of any size.</summary>
    public MemberTables Members { get; }

    /// <summary>Sorted sets of any size.</summary>
    public SortedTree SortedSets { get; }

    /// <summary>Streams.</summary>
    public StreamTree Streams { get; }

    /// <summary>The structure behind the collections of a type.</summary>
    public ICollection Of(ObjectType type) => _byType[(int)type] ?? throw new InvalidOperationException($"No structure holds a {type}");

    /// <summary>
    /// The encoding that a snapshot names: that of the value, except for hash tables whose fields expire and extended streams.
    /// </summary>
    public ObjectEncoding CapturedEncodingOf(EntryRef entry) => CapturedEncodingOf(entry.Entry);

    /// <summary>
    /// The bytes of a packed value (listpack, intset). Valid until the next call, and no longer than the entry's handle.
    /// </summary>
    public ReadOnlySpan<byte> PackOf(EntryRef entry)
    {
        Invariant.That(!entry.IsString && !entry.IsCollection);
        return PackOf(entry.Entry);
    }

    /// <summary>For a collection of more than 1 MB: see <see cref="ICollection.BeginReading"/>. Otherwise null.</summary>
    public NodeCapture? BeginReading(EntryRef entry) =>
        HeaderOf(entry.Root).ChargeBytes > StringCapture.LongBytes ? Of(entry.Type).BeginReading(entry.Root) : null;

    internal ReadOnlySpan<byte> PackOf(Entry entry) => entry.IsTight ? _read.Expand(entry.Value) : entry.Value;

    /// <summary>The bytes of a packed value, to be changed: its block, or a copy if they are stored in the entry.</summary>
    internal Blob OpenPack(Entry entry) => entry.IsOutside ? entry.Blob : _edited.Lend(entry.Value, entry.IsTight);

    /// <summary>A packed value as an entry stores it, valid until the next call; false if it needs a separate block.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TryInlineForm(ObjectType type, ObjectEncoding encoding, ReadOnlySpan<byte> packed, out ReadOnlySpan<byte> inline)
    {
        bool isTight = Entry.IsKeptTight(type, encoding);
        int length = isTight ? TightPack.Tighten(packed, _tightened) : packed.Length;
        bool fits = (uint)length <= Entry.MaxInlineBytes;
        inline = !fits ? default : isTight ? _tightened.AsSpan(0, length) : packed;
        return fits;
    }

    internal ObjectEncoding CapturedEncodingOf(Entry entry) => entry.Encoding switch
    {
        ObjectEncoding.HashTable when entry.Type == ObjectType.Hash && Members.ExpiringCountOf(entry.Root) > 0 =>
            ObjectEncoding.HashTableWithExpiry,
        ObjectEncoding.Stream when StreamTree.IsExtended(entry.Root) => ObjectEncoding.ExtendedStream,
        _ => entry.Encoding,
    };

    /// <summary>Registers the structure that holds the collections of a type, unless it has one.</summary>
    public void Register(ObjectType type, ICollection structure) => _byType[(int)type] ??= structure;

    /// <summary>The number of stored values of a type with the encoding <see cref="ObjectEncoding.Native"/>.</summary>
    internal ref long NativeCountOf(ObjectType type) => ref _nativeCounts[(int)type];

    /// <summary>What the keyspace knows of a collection.</summary>
    internal unsafe ref CollectionHeader HeaderOf(nint root) => ref *(CollectionHeader*)root;
}
