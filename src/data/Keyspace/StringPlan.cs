using System;
using Hexad.Core;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// How a new string will be stored, decided before anything is changed. An integer takes 8 bytes in the entry, text of up to 255 bytes is
/// stored in the entry, longer text in a separate block.
/// </summary>
internal readonly ref struct StringPlan
{
    /// <summary>The longest text whose encoding is "embstr".</summary>
    public const int MaxEmbeddedBytes = 44;

    private const int IntegerBytes = 8;

    private StringPlan(ObjectEncoding encoding, long integer, ReadOnlySpan<byte> text, int length)
    {
        Encoding = encoding;
        _integer = integer;
        _text = text;
        OutsideLength = length;
        IsOutside = length > Entry.MaxInlineBytes;
        InlineLength = encoding == ObjectEncoding.Int ? IntegerBytes : IsOutside ? 0 : length;
    }

    private readonly long _integer;
    private readonly ReadOnlySpan<byte> _text;

    public ObjectEncoding Encoding { get; }
    public bool IsOutside { get; }
    public int InlineLength { get; }
    public int OutsideLength { get; }
    public int OutsideRoom => SlabAllocator.RoomFor(OutsideLength);

    /// <summary>An integer.</summary>
    public static StringPlan Of(long value) => new(ObjectEncoding.Int, value, default, 0);

    /// <summary>Some bytes, in the form that is asked for.</summary>
    public static StringPlan Of(ReadOnlySpan<byte> value, StringForm form)
    {
        if (form == StringForm.Shortest && NumberText.TryInt64(value, out long integer)) return Of(integer);
        bool embedded = form != StringForm.Raw && value.Length <= MaxEmbeddedBytes;
        return new StringPlan(embedded ? ObjectEncoding.Embedded : ObjectEncoding.Raw, 0, value, value.Length);
    }

    /// <summary>
    /// Text that is compressed with LZF and expands to <paramref name="length"/> bytes (<see cref="Lzf.ExpandsTo"/>), in its place.
    /// </summary>
    public static StringPlan OfCompressed(ReadOnlySpan<byte> compressed, int length)
    {
        Invariant.That(length > Math.Max(compressed.Length, Entry.MaxInlineBytes));
        return new StringPlan(ObjectEncoding.Raw, 0, compressed, length);
    }

    /// <summary>Raw text that the caller writes afterwards.</summary>
    public static StringPlan Unwritten(int length) => new(ObjectEncoding.Raw, 0, default, length);

    /// <summary>Writes the value into an entry that has been shaped for it.</summary>
    public void Fill(Entry entry)
    {
        entry.SetKind(ObjectType.String, Encoding);
        if (Encoding == ObjectEncoding.Int) entry.Integer = _integer;
        else if (!IsOutside) ShortBytes.Copy(_text, entry.Value);
        else if (_text.Length == OutsideLength || _text.IsEmpty) _text.CopyTo(entry.Value);
        else if (!Lzf.TryExpand(_text, entry.Value)) Invariant.Unreachable("a text that was checked does not expand");
    }
}
