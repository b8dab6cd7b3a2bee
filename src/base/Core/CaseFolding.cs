using System;
using System.Buffers;
using System.Text;

namespace Hexad.Core;

/// <summary>Lower case by the rules of Unicode, without those of single languages. Bytes that are not UTF-8 stay as they are.</summary>
public static class CaseFolding
{
    /// <summary>A folded text is at most this many times as long.</summary>
    public const int MaxGrowth = 2;

    /// <summary>Returns the length of the folded text.</summary>
    public static int Fold(ReadOnlySpan<byte> text, Span<byte> into)
    {
        Ascii.ToLower(text, into, out int length);
        for (text = text[length..]; !text.IsEmpty;)
        {
            bool isValid = Rune.DecodeFromUtf8(text, out Rune rune, out int used) == OperationStatus.Done;
            // The runtime leaves the Turkish dotted capital alone.
            if (isValid) length += (rune.Value == 'İ' ? new Rune('i') : Rune.ToLowerInvariant(rune)).EncodeToUtf8(into[length..]);
            else foreach (byte raw in text[..used]) into[length++] = raw;
            text = text[used..];
        }

        return length;
    }

    /// <summary>Returns a folded copy.</summary>
    public static byte[] Fold(ReadOnlySpan<byte> text)
    {
        Span<byte> folded = text.Length <= 256 ? stackalloc byte[text.Length * MaxGrowth] : new byte[text.Length * MaxGrowth];
        return folded[..Fold(text, folded)].ToArray();
    }
}
