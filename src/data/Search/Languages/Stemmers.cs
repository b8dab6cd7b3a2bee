// Stems come from Lucene.NET: Snowball's algorithms, and Lucene's own for Arabic, Greek, Hindi and Indonesian. All nodes must stem alike,
// and saved indexes contain stems, so LanguageTests pins the results against a change of the library.
using System;
using System.Buffers;
using System.Collections.Generic;
using System.Text;
using System.Text.Unicode;
using Lucene.Net.Analysis.Ar;
using Lucene.Net.Analysis.El;
using Lucene.Net.Analysis.Hi;
using Lucene.Net.Analysis.Id;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace Hexad.Search.Languages;

/// <summary>The stemmers of all languages, each made at its first use. They have state, so nodes do not share an object.</summary>
public sealed class Stemmers
{
    /// <summary>A longer word is its own stem.</summary>
    public const int MaxWordBytes = 128;

    private static readonly Dictionary<string, Func<Algorithm>> Makers = new(StringComparer.OrdinalIgnoreCase)
    {
        ["arabic"] = static () => Chain(new ArabicNormalizer().Normalize, new ArabicStemmer().Stem),
        ["armenian"] = static () => Snowball(new ArmenianStemmer()),
        ["basque"] = static () => Snowball(new BasqueStemmer()),
        ["catalan"] = static () => Snowball(new CatalanStemmer()),
        ["danish"] = static () => Snowball(new DanishStemmer()),
        ["dutch"] = static () => Snowball(new DutchStemmer()),
        ["english"] = static () => Snowball(new EnglishStemmer()),
        ["finnish"] = static () => Snowball(new FinnishStemmer()),
        ["french"] = static () => Snowball(new FrenchStemmer()),
        ["german"] = static () => Snowball(new GermanStemmer()),
        ["greek"] = static () => Chain(Replace("άέήίϊΐόύϋΰώς", "αεηιιιουυυωσ"), new GreekStemmer().Stem),
        ["hindi"] = static () => Chain(new HindiNormalizer().Normalize, new HindiStemmer().Stem),
        // The library's rules have these two letters as Latin-1 shows them.
        ["hungarian"] = static () => Chain(Replace("őű", "õû"), Chain(Snowball(new HungarianStemmer()), Replace("õû", "őű"))),
        ["indonesian"] = static () => static (word, length) => new IndonesianStemmer().Stem(word, length, stemDerivational: true),
        ["irish"] = static () => Snowball(new IrishStemmer()),
        ["italian"] = static () => Snowball(new ItalianStemmer()),
        ["norwegian"] = static () => Snowball(new NorwegianStemmer()),
        ["portuguese"] = static () => Snowball(new PortugueseStemmer()),
        ["romanian"] = static () => Chain(Replace("șț", "şţ"), Snowball(new RomanianStemmer())),
        ["russian"] = static () => Chain(Replace("ё", "е"), Snowball(new RussianStemmer())),
        ["spanish"] = static () => Snowball(new SpanishStemmer()),
        ["swedish"] = static () => Snowball(new SwedishStemmer()),
        ["turkish"] = static () => Snowball(new TurkishStemmer()),
    };

    private readonly Dictionary<string, Algorithm> _made = new(StringComparer.OrdinalIgnoreCase);

    // The algorithms work in place, and some lengthen the word meanwhile.
    private readonly char[] _letters = new char[2 * MaxWordBytes];
    private readonly byte[] _stem = new byte[2 * MaxWordBytes];

    private delegate int Algorithm(char[] word, int length);

    /// <summary>The names of the languages.</summary>
    public static IEnumerable<string> Languages => Makers.Keys;

    /// <summary>Whether there is a stemmer of this name, in any case.</summary>
    public static bool IsLanguage(string name) => Makers.ContainsKey(name);

    /// <summary>The stem of a folded word. It is valid until the next call.</summary>
    public ReadOnlySpan<byte> Stem(string language, ReadOnlySpan<byte> word)
    {
        // Danish and Finnish would take a doubled digit for a doubled consonant.
        if (word.Length is 0 or > MaxWordBytes || char.IsAsciiDigit((char)word[^1])) return word;
        if (Utf8.ToUtf16(word, _letters, out _, out int length, replaceInvalidSequences: false) != OperationStatus.Done) return word;
        if (!_made.TryGetValue(language, out Algorithm? algorithm)) _made[language] = algorithm = Makers[language]();
        length = algorithm(_letters, length);
        return length == 0 ? word : _stem.AsSpan(0, Encoding.UTF8.GetBytes(_letters.AsSpan(0, length), _stem));
    }

    private static Algorithm Chain(Algorithm first, Algorithm second) => (word, length) => second(word, first(word, length));

    private static Algorithm Snowball(SnowballProgram program) => (word, length) =>
    {
        program.SetCurrent(word, length);
        program.Stem();
        return program.CurrentBufferLength;
    };

    private static Algorithm Replace(string letters, string replacements) => (word, length) =>
    {
        for (int i = 0; i < letters.Length; i++) word.AsSpan(0, length).Replace(letters[i], replacements[i]);
        return length;
    };
}
