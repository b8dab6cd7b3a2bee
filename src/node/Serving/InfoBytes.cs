using System;
using System.Buffers;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>The text of INFO as the bytes of its reply, in a buffer that is used again, so that frequent calls leave no garbage.</summary>
public sealed class InfoBytes : InfoText
{
    private const int NumberBytes = 20;
    private readonly Dictionary<string, string> _humanNames = new(StringComparer.Ordinal);
    private byte[] _bytes = [];
    private int _length;

    /// <summary>All lines so far.</summary>
    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _length);

    /// <summary>Removes all lines, for a reply with this number of sections.</summary>
    public void Begin(int sectionCount) => (_length, HasOneSection) = (0, sectionCount == 1);

    /// <inheritdoc/>
    public override void Section(string title)
    {
        Append(_length > 0 ? "\r\n# " : "# ");
        EndLine(title);
    }

    /// <inheritdoc/>
    public override void Line(string name, string value) => Line(name, value.AsSpan());

    /// <inheritdoc/>
    public override void Line(string name, ReadOnlySpan<char> value) => VerbatimLine(name, SafeValue(value));

    /// <inheritdoc/>
    public override void VerbatimLine(string name, ReadOnlySpan<char> value)
    {
        Name(name);
        EndLine(value);
    }

    /// <inheritdoc/>
    public override void Line(string name, long value)
    {
        Name(name);
        Span<byte> room = Room(NumberBytes + 2);
        Utf8Formatter.TryFormat(value, room, out int digits);
        (room[digits], room[digits + 1]) = ((byte)'\r', (byte)'\n');
        _length += digits + 2;
    }

    /// <inheritdoc/>
    public override string ToString() => LosslessUtf8.GetString(Written);

    /// <inheritdoc/>
    protected override string HumanName(string name) =>
        _humanNames.TryGetValue(name, out string? known) ? known : _humanNames[name] = base.HumanName(name);

    private void EndLine(ReadOnlySpan<char> text)
    {
        Append(text);
        "\r\n"u8.CopyTo(Room(2));
        _length += 2;
    }

    private void Name(string name)
    {
        Append(SafeName(name));
        Room(1)[0] = (byte)':';
        _length++;
    }

    private void Append(ReadOnlySpan<char> text)
    {
        if (Ascii.FromUtf16(text, Room(text.Length), out int written) != OperationStatus.Done)
        {
            byte[] bytes = LosslessUtf8.GetBytes(text.ToString());
            bytes.CopyTo(Room(written = bytes.Length));
        }

        _length += written;
    }

    private Span<byte> Room(int bytes)
    {
        if (_bytes.Length - _length < bytes) Array.Resize(ref _bytes, 2 * (_length + bytes));
        return _bytes.AsSpan(_length);
    }
}
