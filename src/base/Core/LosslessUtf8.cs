// Values are bytes: a password, a key or a file name need not be valid UTF-8, and still has to pass through a string unchanged.
//
//   valid UTF-8                  ◀─▶  its characters
//   any other byte, 0x80..0xFF   ◀─▶  U+DC80..U+DCFF, a low surrogate without its partner, which valid UTF-8 never decodes to
//
// So GetBytes(GetString(bytes)) returns the same bytes. This is the "surrogateescape" convention of PEP 383. The encoders and the file
// methods of .NET replace such characters, so a string that may have them leaves the process through this class.
using System;
using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Hexad.Core;

/// <summary>Converts between strings and bytes that are usually UTF-8, without replacing those that are not.</summary>
public static class LosslessUtf8
{
    private const int EscapeBase = 0xDC00;
    private const char FirstEscape = '\uDC80';
    private const char LastEscape = '\uDCFF';

    /// <summary>Decodes any bytes.</summary>
    public static string GetString(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes)) return Encoding.UTF8.GetString(bytes);
        var text = new char[bytes.Length];
        int length = 0;
        while (true)
        {
            Span<char> room = text.AsSpan(length);
            OperationStatus status = Utf8.ToUtf16(bytes, room, out int read, out int written, replaceInvalidSequences: false);
            length += written;
            if (status == OperationStatus.Done) return new string(text, 0, length);
            text[length++] = (char)(EscapeBase + bytes[read]);
            bytes = bytes[(read + 1)..];
        }
    }

    /// <summary>Returns the bytes that a text was decoded from.</summary>
    public static byte[] GetBytes(string text)
    {
        if (!text.AsSpan().ContainsAnyInRange(FirstEscape, LastEscape)) return Encoding.UTF8.GetBytes(text);
        // The replacement character that the encoder counts for an escape is longer than the byte.
        var bytes = new byte[Encoding.UTF8.GetByteCount(text)];
        int length = 0;
        for (ReadOnlySpan<char> rest = text; !rest.IsEmpty;)
        {
            bool isValid = Rune.DecodeFromUtf16(rest, out Rune rune, out int read) == OperationStatus.Done;
            if (!isValid && rest[0] is >= FirstEscape and <= LastEscape) bytes[length++] = (byte)(rest[0] - EscapeBase);
            else length += rune.EncodeToUtf8(bytes.AsSpan(length));
            rest = rest[read..];
        }

        return bytes[..length];
    }

    /// <summary>Whether the bytes of a text are valid UTF-8.</summary>
    public static bool IsValid(string text) => Utf8.IsValid(GetBytes(text));
}
