using System.IO;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Search.Languages;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class LanguageTests
{
    /// <summary>Words and stems from the lists of the Snowball project (snowballstem.org, BSD licence).</summary>
    private static readonly string[] Samples =
    [
        "arabic أأحيها ااح",
        "armenian ինքնավստահությունը ինքնավստահ", "basque eskulturaren eskul", "catalan emocionalment emocional",
        "danish helekiternes helekit", "dutch grondontsmetting grondontsmet", "english feasting feast", "finnish 2000 2000",
        "finnish cessna ces", "french électriques électr", "german gemeindedienste gemeindedien", "greek ενετικά ενετ",
        "hindi झलकियां झलक", "hungarian adófizetőktől adófizető", "indonesian harumnya harum", "irish dúllánach dúllán",
        "italian eternità etern", "norwegian hensiktsmessige hensiktsmess", "portuguese dramatúrgica dramatúrg",
        "romanian filozofilor filozof", "russian берёза берез", "spanish dominador domin", "swedish hopade hop",
        "turkish gzlerinizdeki gzler",
    ];

    private readonly Stemmers _stemmers = new();

    [Fact]
    public void Every_language_stems()
    {
        string[][] samples = [.. Samples.Select(static sample => sample.Split(' '))];
        Assert.Equal(Stemmers.Languages, samples.Select(static sample => sample[0]).Distinct());
        Assert.All(samples, sample => Assert.Equal(sample[2], Stem(sample[0], sample[1])));
    }

    /// <summary>Another number of differences means that nodes of two releases would not stem alike.</summary>
    [Theory, Trait("length", "long")]
    [InlineData("armenian basque catalan danish dutch english hungarian irish italian norwegian romanian russian spanish swedish", 0)]
    [InlineData("finnish", 603), InlineData("french", 79), InlineData("german", 70), InlineData("portuguese", 10), InlineData("turkish", 4)]
    public void Stems_are_those_of_the_word_lists_of_Snowball(string languages, int differences)
    {
        const string Lists = "/usr/share/snowball/data";
        Assert.SkipUnless(Directory.Exists(Lists), "There are no word lists here (Debian: apt-get install snowball-data)");
        Assert.All(languages.Split(' '), language => Assert.Equal(differences, File.ReadLines($"{Lists}/{language}/voc.txt")
            .Zip(File.ReadLines($"{Lists}/{language}/output.txt")).Count(pair => Stem(language, pair.First) != pair.Second)));
    }

    [Fact]
    public void Folding_knows_all_alphabets_and_keeps_bytes_that_are_not_text() =>
        Assert.Equal([.. "aäßжσⱥi"u8, 0xFF, (byte)'z', 0xC3], CaseFolding.Fold([.. "AÄßЖΣȺİ"u8, 0xFF, (byte)'Z', 0xC3]));

    [Theory]
    [InlineData("smith", "SM0"), InlineData("schmidt", "XMT"), InlineData("knight", "NT"), InlineData("laugh", "LF")]
    [InlineData("michael", "MKL"), InlineData("accident", "AKST"), InlineData("jose", "HS"), InlineData("123", "")]
    public void Sounds_are_those_of_Double_Metaphone(string word, string expected)
    {
        byte[] code = new byte[Phonetics.MaxLength];
        Assert.Equal(expected, Encoding.ASCII.GetString(code, 0, Phonetics.Encode(Encoding.ASCII.GetBytes(word), code)));
    }

    private string Stem(string language, string word) => Encoding.UTF8.GetString(_stemmers.Stem(language, Encoding.UTF8.GetBytes(word)));
}
