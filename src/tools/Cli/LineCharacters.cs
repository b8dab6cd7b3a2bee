using System;
using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>
/// The characters of a line that is being edited. A terminal may send bytes that are not UTF-8, and a character arrives byte by byte. Such
/// a byte is kept as a rune at the end of the last plane for private use; the characters of that range are kept as their bytes.
/// </summary>
internal static class LineCharacters
{
    private const int ByteBase = 0x10FF00;
    private const int MaxSequenceBytes = 4;

    /// <summary>
    /// Inserts a byte at the cursor, and joins it with the bytes before it if it completes a character. Returns the new cursor.
    /// </summary>
    public static int Insert(List<Rune> line, int cursor, byte value)
    {
        line.Insert(cursor++, new Rune(value < 0x80 ? value : ByteBase + value));
        for (int count = 1; count <= Math.Min(cursor, MaxSequenceBytes) && IsByte(line[cursor - count]); count++)
        {
            byte[] bytes = [.. line.GetRange(cursor - count, count).Select(rune => (byte)rune.Value)];
            bool isWhole = Rune.DecodeFromUtf8(bytes, out Rune whole, out int read) == OperationStatus.Done && read == count;
            if (!isWhole || IsByte(whole)) continue;
            line.RemoveRange(cursor - count + 1, count - 1);
            line[cursor - count] = whole;
            return cursor - count + 1;
        }

        return cursor;
    }

    /// <summary>The text of a line; see <see cref="LosslessUtf8"/>.</summary>
    public static string ToText(List<Rune> line) =>
        LosslessUtf8.GetString([.. line.SelectMany(rune => IsByte(rune) ? [(byte)rune.Value] : Encoding.UTF8.GetBytes(rune.ToString()))]);

    /// <summary>What the terminal shows for a character.</summary>
    public static string Picture(Rune rune) => IsByte(rune) ? "?" : rune.ToString();

    private static bool IsByte(Rune rune) => rune.Value >= ByteBase + 0x80;
}
