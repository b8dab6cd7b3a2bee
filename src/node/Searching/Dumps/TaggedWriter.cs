using System;
using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Searching;

/// <summary>
/// Writes values as modules do in RDB files, each after its <see cref="ModuleTag"/>. Messages between nodes use the same form.
/// </summary>
internal sealed class TaggedWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public TaggedWriter Number(long number) => Length((long)ModuleTag.Unsigned).Length(number);

    public TaggedWriter Flag(bool isSet) => Number(isSet ? 1 : 0);

    public TaggedWriter Double(double number)
    {
        Length((long)ModuleTag.Double);
        BinaryPrimitives.WriteDoubleLittleEndian(_bytes.GetSpan(sizeof(double)), number);
        _bytes.Advance(sizeof(double));
        return this;
    }

    public TaggedWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        Length((long)ModuleTag.String).Length(bytes.Length);
        _bytes.Write(bytes);
        return this;
    }

    /// <summary>A text with a final zero byte.</summary>
    public TaggedWriter Text(string text) => Bytes(LosslessUtf8.GetBytes(text + '\0'));

    public TaggedWriter OptionalText(string? text) => text is null ? Flag(false) : Flag(true).Text(text);

    public TaggedWriter List<T>(IReadOnlyList<T> items, Action<T> write)
    {
        Number(items.Count);
        foreach (T item in items) write(item);
        return this;
    }

    public TaggedWriter Arguments(IReadOnlyList<byte[]> arguments) => List(arguments, argument => Bytes(argument));

    public byte[] ToArray() => _bytes.WrittenSpan.ToArray();

    private TaggedWriter Length(long length)
    {
        Span<byte> room = _bytes.GetSpan(1 + sizeof(long));
        bool isShort = length is >= 0 and < 64;
        room[0] = isShort ? (byte)length : (byte)0x81;
        BinaryPrimitives.WriteInt64BigEndian(room[1..], length);
        _bytes.Advance(isShort ? 1 : 1 + sizeof(long));
        return this;
    }
}
