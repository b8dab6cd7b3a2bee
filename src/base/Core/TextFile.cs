// Text files as editors and shells of all systems save them. Every reader of a file that users may edit starts here.
//
//   byte order mark of UTF-8    removed, also at the start of later lines, where joining two files leaves it
//   UTF-16, UTF-32              converted to UTF-8; UTF-16 also without a mark, if the first character is ASCII
//   CR LF, CR                   become LF
//   Ctrl-Z at the end           removed
//
// All other bytes stay as they are: see LosslessUtf8.
using System;
using System.Text;

namespace Hexad.Core;

/// <summary>Removes the differences between text files that an editor does not show.</summary>
public static class TextFile
{
    /// <summary>The byte order mark of UTF-8.</summary>
    public static ReadOnlySpan<byte> ByteOrderMark => [0xEF, 0xBB, 0xBF];

    /// <summary>The text of a file, with LF as its only line end.</summary>
    public static string Read(ReadOnlySpan<byte> file) => LosslessUtf8.GetString(ToUtf8(file)).TrimEnd('\x1a')
        .Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n').Replace("\n\uFEFF", "\n", StringComparison.Ordinal);

    /// <summary>As <see cref="Read"/>, with one character for each byte.</summary>
    public static string ReadAsLatin1(ReadOnlySpan<byte> file) => Encoding.Latin1.GetString(LosslessUtf8.GetBytes(Read(file)));

    /// <summary>The content of a file without a byte order mark, and converted if it is UTF-16 or UTF-32. Line ends stay.</summary>
    public static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> file)
    {
        if (WideEncodingOf(file) is { } wide) file = Encoding.UTF8.GetBytes(wide.GetString(file));
        while (file.StartsWith(ByteOrderMark)) file = file[ByteOrderMark.Length..];
        return file;
    }

    /// <summary>The encoding of a file that begins with these bytes, if it is UTF-16 or UTF-32; else null.</summary>
    public static Encoding? WideEncodingOf(ReadOnlySpan<byte> start) => start switch
    {
        [0xFF, 0xFE, 0, 0, ..] => Encoding.UTF32,
        [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        [0xFF, 0xFE, ..] or [> 0 and < 0x80, 0, > 0, 0, ..] => Encoding.Unicode,
        [0xFE, 0xFF, ..] or [0, > 0 and < 0x80, 0, > 0, ..] => Encoding.BigEndianUnicode,
        _ => null,
    };
}
