using System;
using System.Linq;
using System.Text;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>What people type into a search box finds prose as web pages have it.</summary>
public sealed class TypedTextTests
{
    private static readonly (string Language, string Text)[] Pages =
    [
        ("english", "“The Lord of the Rings” isn’t short—1,200\u00A0pages… Our re\u00ADview of the \uFEFFauthor’s maps™ follows."),
        ("french", "L’école ouvre à 8\u202Fh\u00A0; «\u00A0aujourd’hui\u00A0», les élèves visitent Saint\u2011Malo\u202F!"),
        ("german", "„Die Donau\u00ADschiff\u00ADfahrt“ beginnt am 1.\u00A0Mai – Ärzte zahlen 20\u00A0€."),
        ("spanish", "¿Dónde están las canciones? ¡Aquí, en «Cádiz»!"),
        ("russian", "«Москва»\u00A0— столица; в\u00A0библиотеках ждут новые книги…"),
        ("arabic", "\u200Fزرنا القـــاهرة، ثم عدنا إلى بيروت\u200F؟"),
        ("hindi", "हम कल दिल्ली\u00A0जाएँगे। वहाँ किताबें सस्ती हैं॥"),
        ("chinese", "我们在北京大学学习，使用ｉＰｈｏｎｅ拍照。南京很远！"),
        ("japanese", "「東京タワー」は、２０２４年も\u3000人気です。"),
        ("korean", "서울에서 ‘김치찌개’를 먹었습니다·부산은 멀어요."),
        ("thai", "ฉันชอบอาหารไทย\u200Bที่เชียงใหม่"),
    ];

    [Theory]
    [InlineData("english", "lord of the rings|ring|isn't short|1,200 pages|review|author's maps|lord of the r*|the lord of the*|rin*")]
    [InlineData("french", "école|l'école|L’ÉCOLE|aujourd'hui|élève|saint-malo|8 h|l’éco*")]
    [InlineData("german", "Donauschifffahrt|1. Mai|ärzte|20 €|donausch*")]
    [InlineData("spanish", "dónde|¿Dónde están?|canción|cádiz|aquí")]
    [InlineData("russian", "москва|библиотека|книга|столица москва|Моск*")]
    [InlineData("arabic", "القاهرة|بيروت|زرنا")]
    [InlineData("hindi", "दिल्ली|जाएँगे|हैं")]
    [InlineData("chinese", "北京|北京*|北京 学习|iphone|使用iph*|南京")]
    [InlineData("japanese", "東京|タワー|東京\u3000人気|2024年|東京タ*")]
    [InlineData("korean", "서울|김치찌개|부산|김치*")]
    [InlineData("thai", "อาหารไทย|เชียงใหม่")]
    public void Typed_text_finds_its_page_and_no_other(string language, string inputs)
    {
        using IndexedKeys keys = AllPages(Analyzer.IsLanguage(language) ? language : "english");
        Assert.All(inputs.Split('|'), input => Assert.Equal(language, Type(keys, input[^1] == '*' ? "$q*" : "$q", input.TrimEnd('*'))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("of the")]
    [InlineData("* | -x")]
    [InlineData("京北")]
    [InlineData("lord école")]
    public void Typed_text_has_no_operators_and_never_widens_a_query(string input)
    {
        using IndexedKeys keys = AllPages("english");
        Assert.Equal(("", ""), (Type(keys, "$q", input), Type(keys, "lord $q", input)));
    }

    [Fact]
    public void A_page_stays_found_while_its_text_is_typed()
    {
        using IndexedKeys keys = AllPages("english");
        // Up to the end of the first word that is indexed, there may be nothing to look for.
        const int FirstLength = 8;
        foreach ((string key, string text) in Pages)
        {
            Assert.All(Enumerable.Range(FirstLength, text.Length - FirstLength + 1).Select(length => text[..length]),
                typed => Assert.Contains(key, Type(keys, "$q*", typed), StringComparison.Ordinal));
        }

        keys.Write("HSET", "k", "t", "of theory");
        Assert.Equal(("k", "k"), (Type(keys, "$q*", "th"), Type(keys, "$q*", "of the")));
    }

    [Theory]
    [InlineData("english", "\uFB01nden e\uFB03cient", "finden efficient")]
    [InlineData("english", "ｶﾀｶﾅのﾊﾟﾝとｳﾞｧｲｵﾘﾝ､ｺｰﾋｰｦﾄﾞｳｿﾞ", "カタカナのパンとヴァイオリン、コーヒーヲドウゾ")]
    [InlineData("german", "Straße", "STRASSE")]
    public void Two_ways_to_write_a_text_find_each_other(string language, string one, string other)
    {
        using var keys = new IndexedKeys($"UNICODEWORDS LANGUAGE {language} SCHEMA t TEXT");
        keys.Write("HSET", "a", "t", one);
        keys.Write("HSET", "b", "t", other);
        Assert.All([one, other], input => Assert.Equal(["a", "b"], Type(keys, "$q", input).Split(' ').Order(StringComparer.Ordinal)));
    }

    [Fact]
    public void A_parameter_in_quotes_is_a_phrase_and_one_for_a_tag_is_trimmed()
    {
        using var keys = new IndexedKeys("UNICODEWORDS SCHEMA t TEXT g TAG");
        keys.Write("HSET", "k", "t", "The Lord of the Rings", "g", "old books");
        Assert.Equal(("k", ""), (Type(keys, "@t:\"$q\"", "lord of the rings"), Type(keys, "\"$q\"", "rings lord")));
        Assert.Equal(("k", "k"), (Type(keys, "@g:{$q}", " old books "), Type(keys, "@g:{$q*}", " old b")));
    }

    [Fact]
    public void Characters_that_touch_are_highlighted_as_one()
    {
        using IndexedKeys keys = AllPages("english");
        Assert.Contains("<b>ไทย</b>", keys.Reply("ไทย", "HIGHLIGHT"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_words_of_a_query_are_split_as_the_pages_are()
    {
        using IndexedKeys keys = AllPages("french");
        Assert.All(["L’école", "\"l’école ouvre\"", "élèves\u00A0visitent"], query => Assert.Equal("french", keys.Find(query)));
        keys.Write("HSET", "greek", "t", "ΟΔΟΣ");
        Assert.Equal("greek", keys.Find("οδος"));
        Assert.Contains("L’<b>école</b>", keys.Reply("école", "HIGHLIGHT"), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_the_options_words_and_parameters_are_those_of_RediSearch()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT g TAG");
        keys.Write("HSET", "k", "t", "L’école lord of\u00A0rings", "g", @"C:\.git");
        Assert.Equal(("", "", ""), (keys.Find("école"), keys.Find("rings"), keys.Find("$a $b", "PARAMS 4 a lord b the")));
        Assert.Equal(("", "k"), (keys.Find("@g:{$q}", @"PARAMS 2 q C:\.git"), keys.Find("@g:{$q}", @"PARAMS 2 q C:\\.git")));
        Assert.Equal(("k", "k", "k"), (Type(keys, "@g:{$q}", @"C:\.git"), Type(keys, "@g:{$q*}", @"C:\.g"), Type(keys, "$q", "the lord")));
    }

    [Theory]
    [InlineData("北京*", "k")]
    [InlineData("*京大*", "k")]
    [InlineData("用iph*", "k")]
    [InlineData("北大*", "")]
    public void A_pattern_of_several_ideographs_finds_Chinese_text(string query, string found)
    {
        using var keys = new IndexedKeys("LANGUAGE chinese SCHEMA t TEXT");
        keys.Write("HSET", "k", "t", "在北京大学使用iPhone");
        Assert.Equal(found, keys.Find(query));
    }

    private static IndexedKeys AllPages(string language)
    {
        var keys = new IndexedKeys($"UNICODEWORDS LANGUAGE {language} SCHEMA t TEXT");
        foreach ((string key, string text) in Pages) keys.Write("HSET", key, "t", text);
        return keys;
    }

    private static string Type(IndexedKeys keys, string query, string input)
    {
        byte[][] arguments = [.. ((string[])[query, "PARAMS", "2", "q", input, "PLAINPARAMS"]).Select(Encoding.UTF8.GetBytes)];
        Assert.Null(SearchRequest.Parse(keys.Index.Definition, keys.Settings, arguments, out SearchRequest? request));
        return string.Join(' ', IndexedKeys.KeysOf(keys.Search(request!)));
    }
}
