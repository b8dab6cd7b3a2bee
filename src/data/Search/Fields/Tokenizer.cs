using System;
using Hexad.Core;
using Hexad.Search.Languages;

namespace Hexad.Search;

/// <summary>Where words end.</summary>
public enum WordBreaks : byte
{
    Ascii,

    /// <summary>Also after each ideograph.</summary>
    Chinese,

    /// <summary>See <see cref="UnicodeWords"/>.</summary>
    Unicode,
}

/// <summary>
/// Splits text into words at white space, control characters and ASCII punctuation other than the underscore, and folds their case.
/// A backslash makes the next printable character part of the word. <see cref="WordBreaks"/> has further rules.
/// </summary>
public ref struct Tokenizer(ReadOnlySpan<byte> text, GrowableBuffer scratch, WordBreaks breaks)
{
    private const int FoldedGrowth = 3, IdeographBytes = 3;

    private readonly ReadOnlySpan<byte> _text = text;

    /// <summary>The folded word, valid until the scratch buffer is used again.</summary>
    public ReadOnlySpan<byte> Word { get; private set; }

    /// <summary>Where the word begins in the text.</summary>
    public int Start { get; private set; }

    public int End { get; private set; }

    /// <summary>Whether the word is one character of a script without spaces.</summary>
    public bool IsSingle { get; private set; }

    public static bool IsLetter(byte value) => char.IsAsciiLetterOrDigit((char)value) || value is (byte)'_' or >= 0x80;

    public static ReadOnlySpan<byte> Fold(ReadOnlySpan<byte> text, GrowableBuffer scratch)
    {
        scratch.Clear();
        Span<byte> room = scratch.Reserve(FoldedGrowth * text.Length);
        return room[..CaseFolding.Fold(text, room)];
    }

    public static string Fold(string text) => LosslessUtf8.GetString(CaseFolding.Fold(LosslessUtf8.GetBytes(text)));

    public bool MoveNext()
    {
        if (breaks == WordBreaks.Unicode)
        {
            (Start, End, IsSingle) = UnicodeWords.Find(_text, End);
            Word = UnicodeWords.Normalize(_text[Start..End], scratch);
            return End > Start;
        }

        int at = End;
        while (at < _text.Length && !IsLetter(_text[at]) && !IsEscape(at)) at++;
        if (at == _text.Length) return false;
        Start = at;
        while (at < _text.Length && (char.IsAsciiLetterLower((char)_text[at]) || char.IsAsciiDigit((char)_text[at]))) at++;
        int plainEnd = at;
        while (at < _text.Length && (IsLetter(_text[at]) || IsEscape(at)) && !IsIdeograph(at)) at += IsEscape(at) ? 2 : 1;
        IsSingle = at == Start;
        End = IsSingle ? at + IdeographBytes : at;
        Word = End == plainEnd ? _text[Start..End] : Normalize(_text[Start..End]);
        return true;
    }

    private readonly bool IsEscape(int at) => _text[at] == '\\' && at + 1 < _text.Length && _text[at + 1] is >= (byte)' ' or (byte)'\t';

    // U+3000 to U+9FFF, and the full-width forms.
    private readonly bool IsIdeograph(int at) =>
        breaks == WordBreaks.Chinese && _text[at] is (>= 0xE3 and <= 0xE9) or 0xEF && at + IdeographBytes <= _text.Length;

    private readonly ReadOnlySpan<byte> Normalize(ReadOnlySpan<byte> raw)
    {
        scratch.Clear();
        Span<byte> room = scratch.Reserve((1 + FoldedGrowth) * raw.Length);
        int length = 0;
        for (int i = 0; i < raw.Length; i++) room[length++] = raw[raw[i] == '\\' && i + 1 < raw.Length ? ++i : i];
        return room.Slice(length, CaseFolding.Fold(room[..length], room[length..]));
    }
}
