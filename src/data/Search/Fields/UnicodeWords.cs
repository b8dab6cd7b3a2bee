using System;
using System.Buffers;
using System.Globalization;
using System.Text;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>
/// The words of an index with UNICODEWORDS: runs of letters, digits, marks and underscores. In scripts that put no space around each word,
/// every character is a word, and a query looks for a run of them as a phrase. Bytes that are not UTF-8 count as letters.
/// </summary>
internal static class UnicodeWords
{
    private const int ZeroWidthSpace = 0x200B, ModifierApostrophe = 0x02BC, ArabicTatweel = 0x0640, FullWidthOffset = 0xFEE0;
    private const int FinalSigma = 0x03C2;
    private const int FirstLigature = 0xFB00, FirstHalfKana = 0xFF66, HalfVoicing = 0xFF9E, HalfSemiVoicing = 0xFF9F, KanaBytes = 3;

    // The usual forms, in the order of the half-width ones.
    private const string Kana = "ヲァィゥェォャュョッーアイウエオカキクケコサシスセソタチツテトナニヌネノハヒフヘホマミムメモヤユヨラリルレロワン";
    private const string Unvoiced = "ウカキクケコサシスセソタチツテトハヒフヘホ", Voiced = "ヴガギグゲゴザジズゼゾダヂヅデドバビブベボ";
    private const string BeforeSemiVoicing = "ハヒフヘホ", SemiVoiced = "パピプペポ";
    private static readonly string[] Ligatures = ["ff", "fi", "fl", "ffi", "ffl", "st", "st"];

    private enum Role
    {
        Separator,
        Letter,

        /// <summary>A word by itself, as an ideograph is.</summary>
        Single,

        /// <summary>Belongs to the character before it.</summary>
        Mark,

        /// <summary>Neither ends a word nor is part of it, as a soft hyphen.</summary>
        Ignored,
    }

    /// <summary>Finds the first word from an offset on. It is empty if there is none.</summary>
    public static (int Start, int End, bool IsSingle) Find(ReadOnlySpan<byte> text, int start)
    {
        (Role first, int length) = (Role.Separator, 0);
        while (start < text.Length && (first = RoleOf(text[start..], out _, out length)) is not (Role.Letter or Role.Single))
            start += length;
        if (start == text.Length) return (start, start, false);
        int end = start + length;
        for (; end < text.Length; end += length)
        {
            Role role = RoleOf(text[end..], out _, out length);
            if (role is Role.Separator or Role.Single || (role == Role.Letter && first == Role.Single)) break;
        }

        return (start, end, first == Role.Single);
    }

    /// <summary>Folds case, widths and ligatures, and drops what is ignored. The result is valid until the buffer is used again.</summary>
    public static ReadOnlySpan<byte> Normalize(ReadOnlySpan<byte> word, GrowableBuffer scratch)
    {
        scratch.Clear();
        Span<byte> room = scratch.Reserve((1 + CaseFolding.MaxGrowth) * word.Length);
        int length = 0;
        for (int used; !word.IsEmpty; word = word[used..])
        {
            if (RoleOf(word, out int code, out used) == Role.Ignored) continue;
            if (code is >= '!' + FullWidthOffset and <= '~' + FullWidthOffset) room[length++] = (byte)(code - FullWidthOffset);
            else if ((uint)(code - FirstLigature) < Ligatures.Length)
                length += Encoding.ASCII.GetBytes(Ligatures[code - FirstLigature], room[length..]);
            else if (code is >= FirstHalfKana and < HalfVoicing)
                length += new Rune(FullKanaOf(code, word[used..], ref used)).EncodeToUtf8(room[length..]);
            else foreach (byte part in code == FinalSigma ? "σ"u8 : word[..used]) room[length++] = part;
        }

        return room.Slice(length, CaseFolding.Fold(room[..length], room[length..]));
    }

    // The half-width forms have the sign of voicing as a character of its own, which is counted as used.
    private static char FullKanaOf(int code, ReadOnlySpan<byte> rest, ref int used)
    {
        char plain = Kana[code - FirstHalfKana];
        Rune.DecodeFromUtf8(rest, out Rune sign, out _);
        (string from, string to) = sign.Value switch
        {
            HalfVoicing => (Unvoiced, Voiced),
            HalfSemiVoicing => (BeforeSemiVoicing, SemiVoiced),
            _ => ("", ""),
        };
        if (from.IndexOf(plain, StringComparison.Ordinal) is not (>= 0 and int at)) return plain;
        used += KanaBytes;
        return to[at];
    }

    private static Role RoleOf(ReadOnlySpan<byte> text, out int code, out int length)
    {
        bool isValid = Rune.DecodeFromUtf8(text, out Rune rune, out length) == OperationStatus.Done;
        code = rune.Value;
        if (!isValid || code == '_') return Role.Letter;
        if (code is ZeroWidthSpace or ModifierApostrophe) return Role.Separator;
        if (code is HalfVoicing or HalfSemiVoicing) return Role.Mark;
        if (code is ArabicTatweel or (>= 0xFE00 and <= 0xFE0F) or (>= 0xE0100 and <= 0xE01EF)) return Role.Ignored;
        return Rune.GetUnicodeCategory(rune) switch
        {
            UnicodeCategory.Format => Role.Ignored,
            UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark or UnicodeCategory.EnclosingMark => Role.Mark,
            <= UnicodeCategory.LetterNumber or UnicodeCategory.OtherNotAssigned => StandsAlone(code) ? Role.Single : Role.Letter,
            _ => Role.Separator,
        };
    }

    // Thai and Lao; Myanmar; Khmer; kana and ideographs; Hangul, whose words carry their particles; further kana and ideographs.
    private static bool StandsAlone(int code) => code is (>= 0x0E00 and <= 0x0EFF) or (>= 0x1000 and <= 0x109F) or (>= 0x1780 and <= 0x17FF)
        or (>= 0x3000 and <= 0x9FFF) or (>= 0xAC00 and <= 0xD7AF)
        or (>= 0xF900 and <= 0xFAFF) or (>= 0xFF66 and <= 0xFF9F) or (>= 0x20000 and <= 0x3FFFF);
}
