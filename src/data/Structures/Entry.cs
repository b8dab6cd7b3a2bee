using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// A key of a database with its value, in one block of native memory.
///
/// <code>
/// 0   access u24, epoch u8     LRU time or LFU counter; the last snapshot walk that has passed it
/// 4   type u8
/// 5   encoding u4, flags u4    expiry 1, outside 2, long key 4, in the expiry index 8
/// 6   key length u8            unless long
/// 7   inline value length u8   unless outside
/// 8   [expiry: time i64 ms, position in the expiry index u64]
///     [outside: address, length u32, room u32]
///     [long key: length u32]
///     key
///     [inline value: 0 to 255 bytes; an integer is 8]
/// </code>
///
/// So a key of 16 bytes with a value of 32 bytes needs 56 bytes. Strings and packed values over 255 bytes are outside the entry, in another
/// block; that of a string may have room to grow. For a collection, the address is that of its root, and length and room are 0.
///
/// Contract: an Entry is an address. It does not own the block, and does not check whether it is still valid. <see cref="Reshape"/> changes
/// the layout (expiry, inline or outside, inline length). It may move the block; then the caller updates the table and the expiry index.
/// </summary>
public readonly unsafe struct Entry : IBlockKeys
{
    /// <summary>The maximum length of an inline value.</summary>
    public const int MaxInlineBytes = 255;

    private const int HeaderBytes = 8;
    private const int ExpiryBytes = 16;
    private const int OutsideBytes = 16;
    private const int LongKeyBytes = 4;
    private const int MaxShortKeyBytes = 255;

    private const byte FlagExpiry = 1;
    private const byte FlagOutside = 2;
    private const byte FlagLongKey = 4;
    private const byte FlagIndexed = 8;

    private const int FlagsAt = 5;
    private const int KeyLengthAt = 6;
    private const int InlineLengthAt = 7;

    private readonly byte* _block;

    /// <summary>The entry at this address.</summary>
    public Entry(nint block) => _block = (byte*)block;

    /// <summary>The entry's address.</summary>
    public nint Block => (nint)_block;

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> KeyOf(nint block) => new Entry(block).Key;

    /// <summary>The key's bytes.</summary>
    public ReadOnlySpan<byte> Key => new(_block + KeyOffset, KeyLength);

    /// <summary>What kind of value it is.</summary>
    public ObjectType Type => (ObjectType)_block[4];

    /// <summary>How the value is represented.</summary>
    public ObjectEncoding Encoding => (ObjectEncoding)(_block[FlagsAt] >> 4);

    /// <summary>Whether there is an expiry.</summary>
    public bool HasExpiry => (_block[FlagsAt] & FlagExpiry) != 0;

    /// <summary>Whether the value is in another block.</summary>
    public bool IsOutside => (_block[FlagsAt] & FlagOutside) != 0;

    /// <summary>Whether the entry is in the expiry index. Only the index sets this.</summary>
    public bool IsIndexed
    {
        get => (_block[FlagsAt] & FlagIndexed) != 0;
        internal set => _block[FlagsAt] = (byte)(value ? _block[FlagsAt] | FlagIndexed : _block[FlagsAt] & ~FlagIndexed);
    }

    /// <summary>24 bits of LRU time or LFU counter.</summary>
    public uint Access
    {
        get => *(uint*)_block & 0xFFFFFF;
        set => *(uint*)_block = *(uint*)_block & 0xFF000000 | value & 0xFFFFFF;
    }

    /// <summary>The epoch of the last snapshot walk that has passed this entry, or during which it was created.</summary>
    public byte Epoch
    {
        get => _block[3];
        set => _block[3] = value;
    }

    /// <summary>When the entry expires, in Unix milliseconds; only if it has an expiry.</summary>
    public long ExpiryMs
    {
        get => *(long*)(_block + HeaderBytes);
        set => *(long*)(_block + HeaderBytes) = value;
    }

    /// <summary>The position of the entry in the expiry index; only if it has an expiry.</summary>
    internal ulong IndexPosition
    {
        get => *(ulong*)(_block + HeaderBytes + 8);
        set => *(ulong*)(_block + HeaderBytes + 8) = value;
    }

    /// <summary>Whether the value is inline in the format of <see cref="TightPack"/>, as small hashes are.</summary>
    public bool IsTight => !IsOutside && IsKeptTight(Type, Encoding);

    /// <summary>Whether inline values of this type and encoding have the format of <see cref="TightPack"/>.</summary>
    public static bool IsKeptTight(ObjectType type, ObjectEncoding encoding) =>
        type == ObjectType.Hash && encoding == ObjectEncoding.Listpack;

    /// <summary>The bytes of a string or packed value, inline or outside; empty for a collection.</summary>
    public Span<byte> Value => IsOutside
        ? new Span<byte>((void*)*(nint*)OutsideAt, *(int*)(OutsideAt + 8))
        : new Span<byte>(_block + KeyOffset + KeyLength, _block[InlineLengthAt]);

    /// <summary>The length of <see cref="Value"/>.</summary>
    public int ValueLength => IsOutside ? *(int*)(OutsideAt + 8) : _block[InlineLengthAt];

    /// <summary>The length of an inline value; 0 if the value is outside.</summary>
    public int InlineLength => IsOutside ? 0 : _block[InlineLengthAt];

    /// <summary>
    /// Whether an outside string of this length should reuse the current block: it fits, and at most half of the block is unused.
    /// </summary>
    public bool FitsOutside(int length) => (uint)length <= OutsideRoom && (uint)length >= OutsideRoom / 2;

    /// <summary>The integer of an entry whose encoding is <see cref="ObjectEncoding.Int"/>.</summary>
    public long Integer
    {
        get => Unsafe.ReadUnaligned<long>(_block + KeyOffset + KeyLength);
        set => Unsafe.WriteUnaligned(_block + KeyOffset + KeyLength, value);
    }

    /// <summary>The requested size of the block.</summary>
    public nuint Bytes => SizeOf(_block[FlagsAt], KeyLength, IsOutside ? 0 : _block[InlineLengthAt]);

    /// <summary>The memory usage of the entry and its outside value.</summary>
    public long Charge => SlabAllocator.ChargeOf(Bytes) + ValueCharge;

    /// <summary>The memory usage of the outside value; 0 if there is none.</summary>
    public long ValueCharge => !IsOutside ? 0 : IsCollection ? Header.ChargeBytes : SlabAllocator.ChargeOf(OutsideRoom);

    /// <summary>Whether the value is a collection of several blocks, identified by its root.</summary>
    public bool IsCollection => Encoding >= ObjectEncoding.HashTable;

    /// <summary>Whether the value is an outside string that is longer than this.</summary>
    public bool IsLongString(int bytes) => IsOutside && Type == ObjectType.String && *(uint*)(OutsideAt + 8) > (uint)bytes;

    /// <summary>The address of an outside value: the root of a collection, or the block of a string or packed value.</summary>
    public nint LargeAddress => *(nint*)OutsideAt;

    /// <summary>The root block of a collection.</summary>
    public nint Root
    {
        get => *(nint*)OutsideAt;
        set => *(nint*)OutsideAt = value;
    }

    /// <summary>What the keyspace knows of a collection.</summary>
    public ref CollectionHeader Header => ref *(CollectionHeader*)Root;

    /// <summary>The block of an outside value that is bytes in one place.</summary>
    public Blob Blob
    {
        get => new(*(nint*)OutsideAt, *(int*)(OutsideAt + 8), *(int*)(OutsideAt + 12));
        set
        {
            Invariant.That(!value.IsLent);
            *(nint*)OutsideAt = value.Address;
            *(int*)(OutsideAt + 8) = value.Length;
            *(int*)(OutsideAt + 12) = value.Room;
        }
    }

    private int KeyLength => (_block[FlagsAt] & FlagLongKey) == 0 ? _block[KeyLengthAt] : *(int*)(_block + KeyOffset - LongKeyBytes);
    private int KeyOffset => KeyOffsetOf(_block[FlagsAt]);
    private byte* OutsideAt => _block + HeaderBytes + (_block[FlagsAt] & FlagExpiry) * ExpiryBytes;
    private uint OutsideRoom => *(uint*)(OutsideAt + 12);

    /// <summary>Makes an entry with no value yet (its inline value bytes, or its outside place, are not cleared).</summary>
    public static Entry Create(SlabAllocator memory, ReadOnlySpan<byte> key, bool expiry, bool outside, int inlineLength)
    {
        Invariant.That((uint)inlineLength <= MaxInlineBytes);
        bool isLong = key.Length > MaxShortKeyBytes;
        byte flags = (byte)((expiry ? FlagExpiry : 0) | (outside ? FlagOutside : 0) | (isLong ? FlagLongKey : 0));
        var block = (byte*)memory.Allocate(SizeOf(flags, key.Length, outside ? 0 : inlineLength));
        *(ulong*)block = 0;
        block[FlagsAt] = flags;
        block[KeyLengthAt] = isLong ? (byte)0 : (byte)key.Length;
        block[InlineLengthAt] = (byte)inlineLength;
        int offset = KeyOffsetOf(flags);
        if (isLong) *(int*)(block + offset - LongKeyBytes) = key.Length;
        ShortBytes.Copy(key, new Span<byte>(block + offset, key.Length));
        return new Entry((nint)block);
    }

    /// <summary>Prefetches the start of the value, or the root of a collection.</summary>
    public void PrefetchValue()
    {
        const int Line = 64, MaxBytes = 8 * Line, RootBytes = 96;
        nint start = IsOutside ? LargeAddress : Block;
        int bytes = !IsOutside ? (int)Bytes : IsCollection ? RootBytes : Math.Min(ValueLength, MaxBytes);
        for (nint line = start & -Line; line < start + bytes; line += Line) Bucket.Prefetch(line);
    }

    /// <summary>Says what the value is; the caller puts it there.</summary>
    public void SetKind(ObjectType type, ObjectEncoding encoding) =>
        *(ushort*)(_block + 4) = (ushort)((int)type | (_block[FlagsAt] & 15) << 8 | (int)encoding << 12);

    /// <summary>
    /// Gives the entry another shape. Key, access, epoch, type and what both shapes have in common (the expiry; the
    /// outside place; as much of the inline value as fits) stay; an outside value that the new shape lacks is the
    /// caller's to free before. The old address is dead unless it is the same.
    /// </summary>
    public Entry Reshape(SlabAllocator memory, bool expiry, bool outside, int inlineLength)
    {
        byte oldFlags = _block[FlagsAt];
        byte flags = (byte)(oldFlags & ~(FlagExpiry | FlagOutside) | (expiry ? FlagExpiry : 0) | (outside ? FlagOutside : 0));
        if (outside) inlineLength = 0;
        nuint oldBytes = Bytes;
        if (flags == oldFlags && SlabAllocator.IsSameClass(oldBytes, SizeOf(flags, KeyLength, inlineLength)))
        {
            _block[InlineLengthAt] = (byte)inlineLength;
            return this;
        }

        Entry made = Create(memory, Key, expiry, outside, inlineLength);
        *(uint*)made._block = *(uint*)_block;
        made._block[4] = _block[4];
        made._block[FlagsAt] = flags;
        if (expiry && HasExpiry) (made.ExpiryMs, made.IndexPosition) = (ExpiryMs, IndexPosition);
        if (outside && IsOutside) Buffer.MemoryCopy(OutsideAt, made.OutsideAt, OutsideBytes, OutsideBytes);
        if (!outside && !IsOutside) Value[..Math.Min(inlineLength, ValueLength)].CopyTo(made.Value);
        memory.Free(Block, oldBytes);
        return made;
    }

    /// <summary>
    /// The same value, expiry and access under another key, in a new block. Otherwise the outside value, if any, now
    /// belongs to the new entry; with <paramref name="duplicate"/> it gets a copy of its own, except that the root of a
    /// collection is the caller's to duplicate. Not in any index, epoch 0.
    /// </summary>
    public Entry WithKey(SlabAllocator memory, ReadOnlySpan<byte> key, bool duplicate)
    {
        Entry made = Create(memory, key, HasExpiry, IsOutside, IsOutside ? 0 : ValueLength);
        made.Access = Access;
        made.SetKind(Type, Encoding);
        if (HasExpiry) made.ExpiryMs = ExpiryMs;
        if (!IsOutside)
        {
            Value.CopyTo(made.Value);
        }
        else if (duplicate && !IsCollection)
        {
            made.AllocateOutside(memory, ValueLength, Math.Max(1, ValueLength));
            Value.CopyTo(made.Value);
        }
        else
        {
            Buffer.MemoryCopy(OutsideAt, made.OutsideAt, OutsideBytes, OutsideBytes);
        }

        return made;
    }

    /// <summary>Frees the entry's own block, not its outside value.</summary>
    public void FreeBlock(SlabAllocator memory) => memory.Free(Block, Bytes);

    /// <summary>Gives an inline value another length if its block is right for that too; false, with nothing done, if not.</summary>
    public bool TryResizeInline(int inlineLength)
    {
        if (IsOutside) return false;
        int before = _block[InlineLengthAt];
        nuint bytes = Bytes;
        if (before != inlineLength && !SlabAllocator.IsSameClass(bytes, bytes + (nuint)inlineLength - (nuint)before)) return false;
        _block[InlineLengthAt] = (byte)inlineLength;
        return true;
    }

    /// <summary>
    /// Gives an entry that has an outside place a block for its value, with room for <paramref name="room"/> bytes, of which <paramref
    /// name="length"/> count; not cleared.
    /// </summary>
    public void AllocateOutside(SlabAllocator memory, int length, int room)
    {
        Invariant.That(IsOutside && length <= room && room > 0);
        *(nint*)OutsideAt = memory.Allocate((nuint)room);
        *(int*)(OutsideAt + 8) = length;
        *(int*)(OutsideAt + 12) = room;
    }

    /// <summary>
    /// Makes an outside string longer or shorter; new bytes are not cleared. Room grows to twice the need, or a megabyte beyond it.
    /// </summary>
    public void ResizeOutside(SlabAllocator memory, int length)
    {
        const int MaxSpareBytes = 1024 * 1024;
        if ((uint)length > OutsideRoom)
        {
            int room = (int)Math.Min(int.MaxValue, length + (long)Math.Min(length, MaxSpareBytes));
            *(nint*)OutsideAt = memory.Reallocate(*(nint*)OutsideAt, OutsideRoom, (nuint)room);
            *(int*)(OutsideAt + 12) = room;
        }

        *(int*)(OutsideAt + 8) = length;
    }

    /// <summary>Frees the block of an outside string.</summary>
    public void FreeOutside(SlabAllocator memory) => memory.Free(*(nint*)OutsideAt, OutsideRoom);

    /// <summary>Frees the entry but not its outside value, which is the caller's from now on.</summary>
    public (nint Block, nuint Bytes) FreeAndTakeOutside(SlabAllocator memory)
    {
        (nint Block, nuint Bytes) outside = (*(nint*)OutsideAt, OutsideRoom);
        memory.Free(Block, Bytes);
        return outside;
    }

    /// <summary>Frees the entry and its outside value, which must not be a collection.</summary>
    public void Free(SlabAllocator memory)
    {
        Invariant.That(!IsCollection);
        if (IsOutside) FreeOutside(memory);
        memory.Free(Block, Bytes);
    }

    /// <summary>
    /// Moves the entry's block, and that of an outside value in one place, to a fuller page where there is one; the caller replaces the
    /// address.
    /// </summary>
    public Entry Relocate(SlabAllocator memory)
    {
        if (IsOutside && !IsCollection && memory.TryRelocate(*(nint*)OutsideAt, OutsideRoom, out nint movedValue))
            *(nint*)OutsideAt = movedValue;
        return memory.TryRelocate(Block, Bytes, out nint moved) ? new Entry(moved) : this;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int KeyOffsetOf(byte flags)
    {
        // Each flag is scaled to the size of its field, which avoids branches.
        const int ExpiryScale = ExpiryBytes / FlagExpiry;
        const int OutsideScale = OutsideBytes / FlagOutside;
        const int LongKeyScale = LongKeyBytes / FlagLongKey;
        int optional = (flags & FlagExpiry) * ExpiryScale + (flags & FlagOutside) * OutsideScale + (flags & FlagLongKey) * LongKeyScale;
        return HeaderBytes + optional;
    }

    private static nuint SizeOf(byte flags, int keyLength, int inlineLength) =>
        (nuint)KeyOffsetOf(flags) + (nuint)keyLength + (nuint)inlineLength;
}
