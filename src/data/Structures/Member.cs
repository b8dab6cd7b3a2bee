using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// A member of a set, or a field of a hash with its value, in one native block. <see cref="MemberTables"/> holds them.
///
/// <code>
/// 0   mark u8                 see CollectionMemory
/// 1   flags                   value 1, expiry 2, long name 4, long value 8, far expiry 16
/// 2   name length u8          u32 if long
///     [value length u8]       u32 if long
///     [expiry: place in the root's heap u32, time u48 ms]      i64 if far: after the year 10000
///     name
///     [value]
/// </code>
///
/// A member of a set with up to 127 bytes has only its mark, 128 plus its length in place of the flags, and its name. So a member of 16
/// bytes takes 18 bytes, and a field of 16 bytes with a value of 32 takes 52. The value is part of the block whatever its length: it is
/// always replaced as a whole.
///
/// Contract: a Member is an address (0: none). It neither owns the block nor checks it.
/// </summary>
public readonly unsafe struct Member : IBlockKeys
{
    private const byte FlagValue = 1;
    private const byte FlagExpiry = 2;
    private const byte FlagLongName = 4;
    private const byte FlagLongValue = 8;
    private const byte FlagFarExpiry = 16;
    private const byte Bare = 128;

    private const int LengthsAt = 2;
    private const int ExpiryBytes = 10, FarExpiryBytes = 12, NearBits = 48;
    private const int MaxShortBytes = 255;

    private readonly byte* _block;

    public Member(nint block) => _block = (byte*)block;

    /// <summary>The address of the block; 0 for none.</summary>
    public nint Block => (nint)_block;

    public bool Found => _block != null;

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlySpan<byte> KeyOf(nint block) => new Member(block).Name;

    /// <summary>The member of the set, or the name of the field.</summary>
    public ReadOnlySpan<byte> Name
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => IsBare ? new(_block + LengthsAt, _block[1] - Bare)
            : _block[1] == FlagValue ? new(_block + LengthsAt + 2, _block[LengthsAt])
            : new(_block + NameOffset, NameLength);
    }

    /// <summary>The value of the field; empty for a member of a set.</summary>
    public ReadOnlySpan<byte> Value => _block[1] == FlagValue ? new(_block + LengthsAt + 2 + _block[LengthsAt], _block[LengthsAt + 1])
        : IsBare ? default : new(_block + NameOffset + NameLength, ValueLength);

    public bool HasExpiry => (_block[1] & (Bare | FlagExpiry)) == FlagExpiry;

    /// <summary>The expiration time in Unix milliseconds; 0 if the field does not expire.</summary>
    public long ExpiryMs => !HasExpiry ? 0
        : IsFar ? Unsafe.ReadUnaligned<long>(ExpiryAt + 4) : Unsafe.ReadUnaligned<long>(ExpiryAt + 2) >>> (64 - NearBits);

    /// <summary>The size of the block as it was requested.</summary>
    internal nuint Bytes
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => IsBare ? (nuint)(LengthsAt + _block[1] - Bare)
            : _block[1] == FlagValue ? (nuint)(LengthsAt + 2 + _block[LengthsAt] + _block[LengthsAt + 1])
            : SizeOf(_block[1], NameLength, ValueLength);
    }

    internal byte Mark
    {
        get => _block[0];
        set => _block[0] = value;
    }

    internal bool HasValue => (_block[1] & (Bare | FlagValue)) == FlagValue;

    /// <summary>The index of the field in the heap of the root.</summary>
    internal uint HeapPosition
    {
        get => Unsafe.ReadUnaligned<uint>(ExpiryAt);
        set => Unsafe.WriteUnaligned(ExpiryAt, value);
    }

    private bool IsBare => _block[1] >= Bare;

    private bool IsFar => (_block[1] & FlagFarExpiry) != 0;

    private int NameLength => (_block[1] & FlagLongName) == 0 ? _block[LengthsAt] : Unsafe.ReadUnaligned<int>(_block + LengthsAt);

    private int ValueLength => !HasValue ? 0 : (_block[1] & FlagLongValue) == 0 ? *ValueLengthAt : Unsafe.ReadUnaligned<int>(ValueLengthAt);

    private byte* ValueLengthAt => _block + LengthsAt + LengthBytes(_block[1], FlagLongName);

    private byte* ExpiryAt => ValueLengthAt + ((_block[1] & FlagValue) == 0 ? 0 : LengthBytes(_block[1], FlagLongValue));

    private int NameOffset => OffsetOf(_block[1]);

    /// <summary>Creates a member of a set.</summary>
    internal static Member Create(CollectionMemory memory, ReadOnlySpan<byte> name)
    {
        if (name.Length >= Bare) return Create(memory, name, default, false, 0);
        var made = new Member(memory.Slabs.Allocate((nuint)(LengthsAt + name.Length)));
        made._block[0] = memory.Mark;
        made._block[1] = (byte)(Bare + name.Length);
        ShortBytes.Copy(name, new Span<byte>(made._block + LengthsAt, name.Length));
        return made;
    }

    /// <summary>
    /// Creates a member, with a value for a field, and with room for an expiration time if that is not 0. The caller sets the index in the
    /// heap.
    /// </summary>
    internal static Member Create(CollectionMemory memory, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, bool isField, long expiryMs)
    {
        byte flags = FlagsOf(name.Length, value.Length, isField, expiryMs);
        var made = new Member(memory.Slabs.Allocate(SizeOf(flags, name.Length, value.Length)));
        made._block[0] = memory.Mark;
        made._block[1] = flags;
        if ((flags & FlagLongName) == 0) made._block[LengthsAt] = (byte)name.Length;
        else Unsafe.WriteUnaligned(made._block + LengthsAt, name.Length);
        if (isField && (flags & FlagLongValue) == 0) *made.ValueLengthAt = (byte)value.Length;
        else if (isField) Unsafe.WriteUnaligned(made.ValueLengthAt, value.Length);
        if (expiryMs != 0) made.SetExpiry(expiryMs);
        byte* at = made._block + OffsetOf(flags);
        ShortBytes.Copy(name, new Span<byte>(at, name.Length));
        ShortBytes.Copy(value, new Span<byte>(at + name.Length, value.Length));
        return made;
    }

    /// <summary>Copies the member to a block of its own.</summary>
    internal Member Duplicate(CollectionMemory memory)
    {
        var made = new Member(memory.Slabs.Allocate(Bytes));
        Buffer.MemoryCopy(_block, made._block, Bytes, Bytes);
        made._block[0] = memory.Mark;
        return made;
    }

    /// <summary>
    /// Replaces the value in the same block if the new one is as long as the old one, or fits the size class. Returns false, without a
    /// change, if not.
    /// </summary>
    internal bool TryReplaceValue(ReadOnlySpan<byte> value)
    {
        byte flags = _block[1];
        if (FlagsOf(NameLength, value.Length, true, ExpiryMs) != flags) return false;
        if (!SlabAllocator.IsSameClass(Bytes, SizeOf(flags, NameLength, value.Length))) return false;
        if ((flags & FlagLongValue) == 0) *ValueLengthAt = (byte)value.Length;
        else Unsafe.WriteUnaligned(ValueLengthAt, value.Length);
        value.CopyTo(new Span<byte>(_block + NameOffset + NameLength, value.Length));
        return true;
    }

    /// <summary>Whether the field expires, and its block has the form for this other expiration time, too.</summary>
    internal bool CanExpireAt(long expiryMs) => (_block[1] & (Bare | FlagExpiry | FlagFarExpiry)) == ExpiryFlagsOf(expiryMs) && HasExpiry;

    /// <summary>Changes the expiration time of a field that <see cref="CanExpireAt"/> that time.</summary>
    internal void SetExpiry(long expiryMs)
    {
        Invariant.That(CanExpireAt(expiryMs));
        if (IsFar)
        {
            Unsafe.WriteUnaligned(ExpiryAt + 4, expiryMs);
            return;
        }

        Unsafe.WriteUnaligned(ExpiryAt + 4, (uint)expiryMs);
        Unsafe.WriteUnaligned(ExpiryAt + 8, (ushort)(expiryMs >> 32));
    }

    internal void Free(SlabAllocator memory) => memory.Free(Block, Bytes);

    private static byte FlagsOf(int nameLength, int valueLength, bool isField, long expiryMs) =>
        (byte)((isField ? FlagValue : 0) | ExpiryFlagsOf(expiryMs)
            | (nameLength > MaxShortBytes ? FlagLongName : 0) | (valueLength > MaxShortBytes ? FlagLongValue : 0));

    private static int ExpiryFlagsOf(long expiryMs) =>
        expiryMs == 0 ? 0 : expiryMs >> NearBits == 0 ? FlagExpiry : FlagExpiry | FlagFarExpiry;

    private static int LengthBytes(byte flags, byte longFlag) => (flags & longFlag) == 0 ? 1 : 4;

    private static int OffsetOf(byte flags) =>
        LengthsAt + LengthBytes(flags, FlagLongName) + ((flags & FlagValue) == 0 ? 0 : LengthBytes(flags, FlagLongValue))
            + ((flags & FlagExpiry) == 0 ? 0 : (flags & FlagFarExpiry) == 0 ? ExpiryBytes : FarExpiryBytes);

    private static nuint SizeOf(byte flags, int nameLength, int valueLength) =>
        (nuint)OffsetOf(flags) + (nuint)nameLength + (nuint)valueLength;
}
