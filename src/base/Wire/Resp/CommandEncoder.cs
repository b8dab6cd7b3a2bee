using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Wire.Resp;

/// <summary>
/// Encodes commands, and messages of the same form, one behind the other into a buffer that grows:
///
/// <code>*3\r\n $3\r\nSET\r\n $3\r\nkey\r\n $5\r\nvalue\r\n</code>
/// </summary>
public sealed class CommandEncoder
{
    private const int InitialBytes = 512;
    private const int KeptBytes = 1 << 20;
    private const int MaxHeaderBytes = 16;
    internal const ushort LineEnd = '\r' | '\n' << 8;
    private const int NativeFromBytes = 16 << 20;
    private byte[] _bytes = new byte[InitialBytes];
    private BlockMemory? _native;
    private int _capacity = InitialBytes;

    /// <summary>
    /// Whether a very long buffer is native memory, which grows in small steps without being copied, and so takes little more than its
    /// length. Then <see cref="Bytes"/> and <see cref="Memory"/> must not be used after the next change.
    /// </summary>
    public bool GrowsInPlace { get; init; }

    /// <summary>Length of what has been encoded since <see cref="Clear"/>.</summary>
    public int Length { get; private set; }

    /// <summary>What has been encoded since <see cref="Clear"/>.</summary>
    public Span<byte> Bytes => Slice(0, Length);

    /// <summary>The same, for readers that outlive the call: it changes with <see cref="Clear"/>.</summary>
    public ReadOnlyMemory<byte> Memory => _native is null ? _bytes.AsMemory(0, Length) : _native.Memory[..Length];

    /// <summary>Starts anew, and gives a large buffer back.</summary>
    public void Clear()
    {
        Length = 0;
        if (_capacity <= KeptBytes) return;
        _native?.Block.Dispose();
        (_bytes, _native, _capacity) = (new byte[InitialBytes], null, InitialBytes);
    }

    /// <summary>Begins a command of this many arguments, its name included; they follow by <see cref="Add(ReadOnlySpan{byte})"/>.</summary>
    public void Begin(int arguments)
    {
        Reserve(MaxHeaderBytes);
        Header((byte)'*', arguments);
    }

    /// <summary>Adds the next argument.</summary>
    public void Add(ReadOnlySpan<byte> argument)
    {
        Reserve((long)argument.Length + MaxHeaderBytes + 2);
        AddReserved(argument);
    }

    /// <summary>The same for an argument in pieces.</summary>
    public void Add(ReadOnlyMemory<byte>[] pieces)
    {
        long length = 0;
        foreach (ReadOnlyMemory<byte> piece in pieces) length += piece.Length;
        Reserve(length + MaxHeaderBytes + 2);
        Header((byte)'$', (int)length);
        foreach (ReadOnlyMemory<byte> piece in pieces) AddEncoded(piece.Span);
        AddEncoded("\r\n"u8);
    }

    /// <summary>Adds a whole command.</summary>
    public void Add(in Arguments command)
    {
        long bytes = MaxHeaderBytes;
        for (int i = 0; i < command.Count; i++) bytes += command[i].Length + MaxHeaderBytes + 2;
        Reserve(bytes);
        Header((byte)'*', command.Count);
        for (int i = 0; i < command.Count; i++) AddReserved(command[i]);
    }

    /// <summary>Adds an integer as the next argument.</summary>
    public void Add(long argument)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(argument, digits, out int length);
        Add(digits[..length]);
    }

    /// <summary>Adds commands that are already encoded.</summary>
    public void AddEncoded(ReadOnlySpan<byte> commands)
    {
        Reserve(commands.Length);
        commands.CopyTo(Slice(Length, commands.Length));
        Length += commands.Length;
    }

    /// <summary>Inserts encoded bytes before those from a position on.</summary>
    public void Insert(int position, ReadOnlySpan<byte> bytes)
    {
        Reserve(bytes.Length);
        Bytes[position..].CopyTo(Slice(position + bytes.Length, Length - position));
        bytes.CopyTo(Slice(position, bytes.Length));
        Length += bytes.Length;
    }

    private void AddReserved(ReadOnlySpan<byte> argument)
    {
        Header((byte)'$', argument.Length);
        Span<byte> to = Slice(Length, argument.Length + 2);
        ShortBytes.Copy(argument, to);
        BinaryPrimitives.WriteUInt16LittleEndian(to[^2..], LineEnd);
        Length += to.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Header(byte type, int value)
    {
        Span<byte> to = Slice(Length, MaxHeaderBytes);
        // Most numbers have one or two digits: then the header is one store of 8 bytes.
        if ((uint)value < 100)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(to, ShortHeader(type, value));
            Length += value < 10 ? 4 : 5;
        }
        else
        {
            Length += LongHeader(type, value, to);
        }
    }

    private static int LongHeader(byte type, int value, Span<byte> to)
    {
        to[0] = type;
        Utf8Formatter.TryFormat(value, to[1..], out int digits);
        BinaryPrimitives.WriteUInt16LittleEndian(to[(digits + 1)..], LineEnd);
        return digits + 3;
    }

    /// <summary>The four or five bytes before an argument, or before all of them, if the number has one digit or two.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static ulong ShortHeader(byte type, int value)
    {
        if (value < 10) return type | (ulong)('0' + value) << 8 | (ulong)LineEnd << 16;
        (int tens, int ones) = Math.DivRem(value, 10);
        return type | (ulong)('0' + tens) << 8 | (ulong)('0' + ones) << 16 | (ulong)LineEnd << 24;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Slice(int start, int length) => _native is null ? _bytes.AsSpan(start, length) : _native.Block.Slice(start, length);

    private void Reserve(long bytes)
    {
        long needed = Length + bytes;
        if (needed > _capacity) Grow(needed);
    }

    private void Grow(long needed)
    {
        if (needed > Array.MaxLength) throw new InsufficientMemoryException();
        bool isNative = GrowsInPlace && needed > NativeFromBytes;
        int capacity = (int)Math.Min(Array.MaxLength, isNative ? needed + needed / 16 : Math.Max(_capacity * 2L, needed));
        if (_native is not null) _native.Block.Resize(capacity);
        else if (!isNative) Array.Resize(ref _bytes, capacity);
        else
        {
            var block = new NativeBlock(capacity);
            Bytes.CopyTo(block.From(0));
            (_native, _bytes) = (new BlockMemory(block), []);
        }

        _capacity = capacity;
    }
}
