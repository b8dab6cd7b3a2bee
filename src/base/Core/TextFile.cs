// Text files as editors and shells of all systems save them. Every reader of a file that users may edit starts here.
//
//   a byte order mark    names the encoding: UTF-8, UTF-16 or UTF-32
//   no mark              UTF-8, in which all other bytes stay as they are: see LosslessUtf8
//   CR LF, CR            become LF
using System;
using System.IO;
using System.Text;

namespace Hexad.Core;

/// <summary>Removes the differences between text files that an editor does not show.</summary>
public static class TextFile
{
    // In UTF-16 and UTF-32, the first letter has a zero within this number of bytes, with or without a mark.
    private const int StartLength = 4;
    private const string ZeroBytes = "has zero bytes, as UTF-16 has. Save it as UTF-8";

    private static readonly Encoding Unmarked = new LosslessEncoding();

    /// <summary>The byte order mark of UTF-8.</summary>
    public static ReadOnlySpan<byte> ByteOrderMark => [0xEF, 0xBB, 0xBF];

    /// <summary>The text of a file, with LF as its only line end.</summary>
    public static string Read(ReadOnlySpan<byte> file) => Decode(file).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>The same for a file that must have no <see cref="FaultOf"/>.</summary>
    /// <exception cref="IOException">It has one. The message begins with <paramref name="name"/>.</exception>
    public static string Read(ReadOnlySpan<byte> file, string name)
    {
        string text = Read(file);
        return FaultOf(text) is { } fault ? throw new IOException($"{name} {fault}.") : text;
    }

    /// <summary>As <see cref="Read(ReadOnlySpan{byte})"/>, with one character for each byte.</summary>
    public static string ReadAsLatin1(ReadOnlySpan<byte> file) => Encoding.Latin1.GetString(LosslessUtf8.GetBytes(Read(file)));

    /// <summary>The text of a file, with the line ends that it has.</summary>
    public static string Decode(ReadOnlySpan<byte> file)
    {
        // The encoding has no state, so a character must not be split between two buffers.
        using var reader = new StreamReader(
            new MemoryStream(file.ToArray()), Unmarked, detectEncodingFromByteOrderMarks: true, bufferSize: file.Length + 1);
        return reader.ReadToEnd();
    }

    /// <summary>What would make a text mean something else than its editor shows, to follow the file's name; or null.</summary>
    public static string? FaultOf(string text) => FaultOfStart(text) ?? (
        text.StartsWith('\uFEFF') || text.Contains("\n\uFEFF", StringComparison.Ordinal)
            ? "has a byte order mark (U+FEFF) after its start, as joined files have. Delete that character"
        : text.EndsWith('\x1a') ? "ends with Ctrl-Z (U+001A). Delete that character" : null);

    /// <summary>The same for a script or a stream of commands, whose values may have any bytes.</summary>
    public static string? FaultOfStart(ReadOnlySpan<char> text) =>
        text[..Math.Min(text.Length, StartLength)].Contains('\0') ? ZeroBytes : null;

    // With the mark of UTF-8 as its preamble, a reader skips that, and does not change to the encoding that replaces bytes.
    private sealed class LosslessEncoding : Encoding
    {
        public override byte[] GetPreamble() => ByteOrderMark.ToArray();

        public override int GetMaxCharCount(int byteCount) => byteCount;

        public override int GetMaxByteCount(int charCount) => UTF8.GetMaxByteCount(charCount);

        public override int GetCharCount(byte[] bytes, int index, int count) => LosslessUtf8.GetString(bytes.AsSpan(index, count)).Length;

        public override int GetByteCount(char[] chars, int index, int count) => LosslessUtf8.GetBytes(new(chars, index, count)).Length;

        public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
            Copy(LosslessUtf8.GetString(bytes.AsSpan(byteIndex, byteCount)).AsSpan(), chars.AsSpan(charIndex));

        public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
            Copy(LosslessUtf8.GetBytes(new(chars, charIndex, charCount)), bytes.AsSpan(byteIndex));

        private static int Copy<T>(ReadOnlySpan<T> source, Span<T> target)
        {
            source.CopyTo(target);
            return source.Length;
        }
    }
}
