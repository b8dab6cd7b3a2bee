using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Searching;

/// <summary>
/// Writes values as modules do in RDB files, each after its <see cref="ModuleTag"/>. Messages between nodes use the same form.
/// </summary>
internal sealed class TaggedWriter
{
    private readonly FieldWriter _fields = new();

    public TaggedWriter Number(long number) => Length((long)ModuleTag.Unsigned).Length(number);

    public TaggedWriter Flag(bool isSet) => Number(isSet ? 1 : 0);

    public TaggedWriter Double(double number)
    {
        Length((long)ModuleTag.Double);
        _fields.Int64(BitConverter.DoubleToInt64Bits(number));
        return this;
    }

    public TaggedWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        Length((long)ModuleTag.String).Length(bytes.Length);
        _fields.Raw(bytes);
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

    public byte[] ToArray() => _fields.ToArray();

    private TaggedWriter Length(long length)
    {
        if (length is >= 0 and < 64) _fields.Byte((byte)length);
        else _fields.Byte(0x81).Int64(BinaryPrimitives.ReverseEndianness(length));
        return this;
    }
}
