using System;
using System.Buffers;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The characters that JSON text escapes.</summary>
internal static class JsonEscapes
{
    public static readonly SearchValues<byte> Special = SearchValues.Create(
        "\"\\\0\u0001\u0002\u0003\u0004\u0005\u0006\a\b\t\n\v\f\r\u000E\u000F"u8
        + "\u0010\u0011\u0012\u0013\u0014\u0015\u0016\u0017\u0018\u0019\u001A\e\u001C\u001D\u001E\u001F"u8);

    /// <summary>The characters that have an escape of two bytes, and the second bytes.</summary>
    public static ReadOnlySpan<byte> Short => "\"\\\b\f\n\r\t"u8;

    public static ReadOnlySpan<byte> Letters => "\"\\bfnrt"u8;

    /// <summary>The length of a string with escapes, without quotes.</summary>
    public static long LengthOf(ReadOnlySpan<byte> text)
    {
        long length = text.Length;
        for (int at; (at = text.IndexOfAny(Special)) >= 0; text = text[(at + 1)..]) length += Short.Contains(text[at]) ? 1 : 5;
        return length;
    }
}

/// <summary>The white space of JSON text: for each level of nesting, at the end of a line, and after a colon.</summary>
public ref struct JsonLayout
{
    public ReadOnlySpan<byte> Indent { get; set; }

    public ReadOnlySpan<byte> Newline { get; set; }

    public ReadOnlySpan<byte> Space { get; set; }

    public readonly bool IsCompact => Indent.IsEmpty && Newline.IsEmpty && Space.IsEmpty;

    /// <summary>The most white space that one value at this depth gets.</summary>
    public readonly long BytesAt(int depth) => 2 * (Newline.Length + (long)depth * Indent.Length) + Space.Length;
}

/// <summary>Appends JSON text to a buffer, which has it after <see cref="Flush"/>.</summary>
public ref struct JsonWriter(GrowableBuffer into, JsonLayout layout = default)
{
    private readonly JsonLayout _layout = layout;
    private readonly bool _isCompact = layout.IsCompact;
    private Span<byte> _room;
    private int _at;
    private int _depth;

    /// <summary>The length of the buffer after a flush.</summary>
    public readonly int Length => into.Length + _at;

    public void Flush()
    {
        into.Advance(_at);
        _room = default;
        _at = 0;
    }

    public void Write(scoped in JsonValue value)
    {
        switch (value.Kind)
        {
            case JsonKind.Text when !value.HasEscapes: Quoted(value.Text); break;
            case JsonKind.Text: Text(value.Text); break;
            case JsonKind.Array or JsonKind.Map: WriteContainer(value); break;
            case JsonKind.Whole: Whole(value.Whole); break;
            case JsonKind.Real: Real(value.Real); break;
            case JsonKind.LargeWhole: LargeWhole((ulong)value.Whole); break;
            case JsonKind.Bool: Raw(value.IsTrue ? "true"u8 : "false"u8); break;
            default: Raw("null"u8); break;
        }
    }

    public void Whole(long value)
    {
        Utf8Formatter.TryFormat(value, Room(JsonNumbers.MaxBytes), out int length);
        _at += length;
    }

    public void LargeWhole(ulong value)
    {
        Utf8Formatter.TryFormat(value, Room(JsonNumbers.MaxBytes), out int length);
        _at += length;
    }

    public void Real(double value)
    {
        int length = JsonNumbers.Format(value, Room(JsonNumbers.MaxBytes));
        _at += length;
    }

    /// <summary>Begins an array or an object with its bracket.</summary>
    public void Open(char bracket)
    {
        Raw((byte)bracket);
        _depth++;
    }

    /// <summary>Begins the element or member at a position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Next(int position)
    {
        if (position > 0) Raw((byte)',');
        if (!_isCompact) Break();
    }

    /// <summary>Writes the name of a member.</summary>
    public void Name(scoped ReadOnlySpan<byte> name)
    {
        Text(name);
        Colon();
    }

    /// <summary>Ends an array or an object.</summary>
    public void Close(char bracket, bool isEmpty)
    {
        _depth--;
        if (!_isCompact && !isEmpty) Break();
        Raw((byte)bracket);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Raw(byte value)
    {
        if (_at == _room.Length) Grow(1);
        _room[_at++] = value;
    }

    internal void Escaped(scoped ReadOnlySpan<byte> text)
    {
        for (int at; (at = text.IndexOfAny(JsonEscapes.Special)) >= 0; text = text[(at + 1)..])
        {
            Raw(text[..at]);
            int letter = JsonEscapes.Short.IndexOf(text[at]);
            Raw(letter >= 0 ? "\\"u8 : text[at] < 16 ? "\\u000"u8 : "\\u001"u8);
            Raw(letter >= 0 ? JsonEscapes.Letters[letter] : "0123456789abcdef"u8[text[at] & 15]);
        }

        Raw(text);
    }

    private void WriteContainer(JsonValue value)
    {
        ReadOnlySpan<JsonValue> items = value.Items;
        bool isMap = value.IsMap;
        Open(isMap ? '{' : '[');
        for (int i = 0; i < items.Length; i++)
        {
            Next(i);
            if (isMap)
            {
                Write(items[i++]);
                Colon();
            }

            Write(items[i]);
        }

        Close(isMap ? '}' : ']', items.IsEmpty);
    }

    private void Text(scoped ReadOnlySpan<byte> text)
    {
        Raw((byte)'"');
        Escaped(text);
        Raw((byte)'"');
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Quoted(scoped ReadOnlySpan<byte> text)
    {
        Span<byte> to = Room(text.Length + 2);
        to[0] = (byte)'"';
        text.CopyTo(to[1..]);
        to[text.Length + 1] = (byte)'"';
        _at += text.Length + 2;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Colon()
    {
        Raw((byte)':');
        if (!_isCompact) Raw(_layout.Space);
    }

    private void Break()
    {
        Raw(_layout.Newline);
        for (int i = 0; i < _depth && !_layout.Indent.IsEmpty; i++) Raw(_layout.Indent);
    }

    private void Raw(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Room(bytes.Length));
        _at += bytes.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Room(int bytes)
    {
        if (_room.Length - _at < bytes) Grow(bytes);
        return _room[_at..];
    }

    private void Grow(int bytes)
    {
        Flush();
        _room = into.Reserve(bytes);
    }
}
