using System;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// An element of a listpack as it is stored: an integer, or bytes inside the listpack, which are valid until its next change. To clients,
/// each element is a string: an integer stands for its decimal text.
/// </summary>
public readonly ref struct ListpackElement
{
    private readonly ReadOnlySpan<byte> _bytes;
    private readonly long _integer;
    private readonly bool _isInteger;

    public ListpackElement(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    public ListpackElement(long integer) => (_integer, _isInteger) = (integer, true);

    public bool IsInteger => _isInteger;

    /// <summary>The integer, if the element is stored as one.</summary>
    public long Integer => _integer;

    /// <summary>The bytes, if the element is not stored as an integer.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>The length of the text.</summary>
    public int Length => _isInteger ? DecimalText.LengthOf(_integer) : _bytes.Length;

    /// <summary>
    /// The text: the bytes themselves, or the digits of the integer, written to <paramref name="scratch"/>, which has room for <see
    /// cref="DecimalText.MaxBytes"/>.
    /// </summary>
    public ReadOnlySpan<byte> WriteText(Span<byte> scratch) => _isInteger ? DecimalText.Format(_integer, scratch) : _bytes;

    /// <summary>Copies the text, which must fit. Returns its length.</summary>
    public int CopyTo(Span<byte> to)
    {
        if (_isInteger) return DecimalText.Format(_integer, to).Length;
        _bytes.CopyTo(to);
        return _bytes.Length;
    }

    /// <summary>Whether this is the text of the element.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Equals(ReadOnlySpan<byte> text) =>
        _isInteger ? NumberText.TryInt64(text, out long integer) && integer == _integer : ShortBytes.Equal(_bytes, text);

    /// <summary>Whether the element is an integer in canonical form, even if it is stored as bytes.</summary>
    public bool TryInteger(out long integer)
    {
        integer = _integer;
        return _isInteger || NumberText.TryInt64(_bytes, out integer);
    }
}
