using System;
using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>Receives the start of a text that has become long.</summary>
public delegate void ByteSink(ReadOnlySpan<byte> bytes);

/// <summary>
/// A growing buffer of text that may contain any bytes, for a terminal or a file. With a sink, the memory is limited: the text goes there
/// in parts, the last one by <see cref="Spill"/>.
/// </summary>
public sealed class ByteText(ByteSink? sink = null)
{
    private const int SpillBytes = 32 * 1024;
    private byte[] _bytes = new byte[256];

    /// <summary>The number of bytes that are in the buffer.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, Length);

    /// <summary>Appends bytes.</summary>
    public ByteText Add(ReadOnlySpan<byte> bytes)
    {
        if (sink is not null && Length > SpillBytes) Spill();
        bytes.CopyTo(Room(bytes.Length));
        Length += bytes.Length;
        return this;
    }

    /// <summary>Appends text; see <see cref="LosslessUtf8"/>.</summary>
    public ByteText Add(string text)
    {
        Span<byte> room = Room(Encoding.UTF8.GetByteCount(text));
        if (Utf8.FromUtf16(text, room, out _, out int written, replaceInvalidSequences: false) != OperationStatus.Done)
            return Add(LosslessUtf8.GetBytes(text));
        Length += written;
        return this;
    }

    /// <summary>Passes the text to the sink.</summary>
    public void Spill()
    {
        sink?.Invoke(Bytes);
        Length = 0;
    }

    /// <summary>Removes the last byte, which has just been added.</summary>
    public void DropLast() => Length--;

    /// <summary>Removes all bytes.</summary>
    public void Clear() => Length = 0;

    public override string ToString() => LosslessUtf8.GetString(Bytes);

    private Span<byte> Room(int count)
    {
        if (_bytes.Length - Length < count) Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + count));
        return _bytes.AsSpan(Length);
    }
}
