using System;
using System.Buffers;
using System.Globalization;
using System.Text;

namespace Hexad.Web;

/// <summary>
/// Bytes as text for people. Readable UTF-8 is shown as it is. All else is in double quotes, with the escapes that the command-line client
/// reads: <c>"a\n\xff"</c>. So is text that begins with a quote, so that different bytes never give the same text.
/// </summary>
internal static class ShownText
{
    /// <summary>The text of a key or an element.</summary>
    public static string Of(ReadOnlySpan<byte> bytes) =>
        bytes is [] or [(byte)'"' or (byte)' ', ..] or [.., (byte)' '] || !IsReadable(bytes)
            ? Quoted(bytes) : Encoding.UTF8.GetString(bytes);

    /// <summary>The text of an argument, which stands between others.</summary>
    public static string OfArgument(ReadOnlySpan<byte> bytes) => bytes.ContainsAny(" \"\\"u8) ? Quoted(bytes) : Of(bytes);

    /// <summary>The beginning of longer bytes, without a last character that is not complete.</summary>
    public static ReadOnlySpan<byte> WholeCharacters(ReadOnlySpan<byte> head) =>
        Rune.DecodeLastFromUtf8(head, out _, out int length) == OperationStatus.NeedMoreData ? head[..^length] : head;

    /// <summary>Whether all bytes are visible characters or blanks, or in <paramref name="allowed"/>.</summary>
    public static bool IsReadable(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> allowed = default)
    {
        for (int length; !bytes.IsEmpty; bytes = bytes[length..])
        {
            if (!BeginsReadable(bytes, out _, out length) && !allowed.Contains(bytes[0])) return false;
        }

        return true;
    }

    /// <summary>The text in quotes.</summary>
    public static string Quoted(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder("\"");
        Span<char> units = stackalloc char[2];
        for (int length; !bytes.IsEmpty; bytes = bytes[length..])
        {
            bool isReadable = BeginsReadable(bytes, out Rune character, out length);
            if ("\"\\\n\r\t"u8.IndexOf(bytes[0]) is >= 0 and int known) text.Append('\\').Append("\"\\nrt"[known]);
            else if (isReadable) text.Append(units[..character.EncodeToUtf16(units)]);
            else foreach (byte code in bytes[..length]) text.Append(CultureInfo.InvariantCulture, $"\\x{code:x2}");
        }

        return text.Append('"').ToString();
    }

    // Characters that are invisible, look like a blank or turn the direction of the text would make different keys look alike.
    private static bool BeginsReadable(ReadOnlySpan<byte> bytes, out Rune character, out int length) =>
        Rune.DecodeFromUtf8(bytes, out character, out length) == OperationStatus.Done
        && (character.Value == ' ' || IsVisible(character) || (character.Value is 0x200C or 0x200D && Joins(bytes[length..])));

    // Persian, Indic scripts and emoji need these two joiners, which change the look of the character after them.
    private static bool Joins(ReadOnlySpan<byte> rest) =>
        Rune.DecodeFromUtf8(rest, out Rune next, out _) == OperationStatus.Done && next.Value >= 0x600 && IsVisible(next);

    private static bool IsVisible(Rune character) =>
        Rune.GetUnicodeCategory(character) is not (UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.SpaceSeparator or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
            or UnicodeCategory.PrivateUse or UnicodeCategory.OtherNotAssigned);
}
