using System;
using Hexad.Core;
using Hexad.Search.Languages;

namespace Hexad.Search;

/// <summary>Derives terms from a word. A result begins with its <see cref="TermKind"/>, and is valid until the next call.</summary>
internal sealed class Analyzer
{
    private readonly Stemmers _stemmers = new();
    private readonly GrowableBuffer _term = new();

    public static bool IsLanguage(string language) => SplitsIdeographs(language) || Stemmers.IsLanguage(language);

    /// <summary>What an error adds to the name of a language that is refused.</summary>
    public static string RemarkOn(string language) =>
        language is "lithuanian" or "nepali" or "serbian" or "tamil" or "yiddish" ? ": there is no stemmer for it, use NOSTEM" : "";

    public static bool SplitsIdeographs(string language) => language == "chinese";

    public ReadOnlySpan<byte> StemOf(string language, ReadOnlySpan<byte> word) =>
        Mark(TermKind.Stem, SplitsIdeographs(language) ? word : _stemmers.Stem(language, word));

    public ReadOnlySpan<byte> SoundOf(ReadOnlySpan<byte> word)
    {
        Span<byte> code = stackalloc byte[Phonetics.MaxLength];
        return Mark(TermKind.Sound, code[..Phonetics.Encode(word, code)]);
    }

    private ReadOnlySpan<byte> Mark(TermKind kind, scoped ReadOnlySpan<byte> text)
    {
        _term.Clear();
        _term.Append((byte)kind);
        _term.Append(text);
        return _term.Written;
    }
}
