using System;
using System.Linq;
using System.Text;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class IndexingTests
{
    [Fact]
    public void A_definition_is_written_as_it_was_read()
    {
        const string Text = "i ON HASH PREFIX 2 a b LANGUAGE german SCORE 0.5 LANGUAGE_FIELD l SCORE_FIELD s PAYLOAD_FIELD p TEMPORARY 9 "
            + "INDEXALL ENABLE NOFREQS NOFIELDS NOOFFSETS NOHL MAXTEXTFIELDS SKIPINITIALSCAN STOPWORDS 1 x SCHEMA "
            + "t AS u TEXT WEIGHT 2.5 PHONETIC dm:en NOSTEM WITHSUFFIXTRIE INDEXEMPTY INDEXMISSING SORTABLE UNF weight AS weight NUMERIC "
            + "g AS g TAG SEPARATOR ; CASESENSITIVE NOINDEX sortable AS place GEO s AS s GEOSHAPE FLAT";
        Assert.Null(DefinitionParser.Create(IndexedKeys.Arguments(Text), out IndexDefinition? definition));
        Assert.Equal(Text, string.Join(' ', definition!.ToArguments().Select(Encoding.UTF8.GetString)));
    }

    [Theory]
    [InlineData("i FAST SCHEMA t TEXT", "Unknown argument `FAST`")]
    [InlineData("i ON HASH", "No schema found")]
    [InlineData("i SCHEMA", "Fields arguments are missing")]
    [InlineData("i SCHEMA t TEXT t TAG", "Duplicate field in schema - t")]
    [InlineData("i SCHEMA n NUMERIC NOSTEM", "Field `NOSTEM` does not have a type")]
    [InlineData("i LANGUAGE klingon SCHEMA t TEXT", "Invalid language klingon")]
    [InlineData("i LANGUAGE Tamil SCHEMA t TEXT", "Invalid language tamil: there is no stemmer for it, use NOSTEM")]
    [InlineData("i ON JSON SCHEMA $[ AS t TEXT", "Invalid JSONPath '$[' in attribute 't' in index 'i'")]
    public void A_bad_definition_is_refused(string text, string error) =>
        Assert.Equal(error, DefinitionParser.Create(IndexedKeys.Arguments(text), out _));

    [Fact]
    public void A_bad_value_leaves_the_document_out_until_it_is_mended()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT n NUMERIC");
        keys.Write("HSET", "k", "t", "word", "n", "1");
        keys.Write("HSET", "k", "n", "one");
        Assert.Equal("", keys.Find("word"));
        IndexFigures figures = IndexFigures.FromBytes(IndexFigures.Of(keys.Index, SearchScope.All).ToBytes())!;
        Assert.Contains("+indexing failures :1 +last indexing error +Invalid numeric value: 'one' +last indexing error key +k",
            IndexedKeys.Written(reply => InfoReply.Write(reply, keys.Index.Definition, figures), resp3: true), StringComparison.Ordinal);
        Assert.Null(IndexFigures.Of(keys.Index, new SearchScope(null, _ => false)).Failures.LastError);
        keys.Write("HDEL", "k", "n");
        Assert.Equal("k", keys.Find("word"));
    }

    [Fact]
    public void A_write_to_a_field_outside_the_schema_does_not_touch_the_index()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Write("HSET", "k", "t", "word");
        long version = keys.Index.Version;
        keys.Write("HINCRBY", "k", "views", "1");
        Assert.Equal(version, keys.Index.Version);
    }

    [Fact]
    public void Expired_keys_and_fields_are_not_found_before_their_removal_is_reported()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT INDEXMISSING");
        foreach (string key in (string[])["a", "b", "c"]) keys.Write("HSET", key, "t", "word", "x", "1");
        keys.Write("PEXPIRE", "a", "10");
        keys.Write("HPEXPIRE", "b", "10", "FIELDS", "1", "t");
        Assert.Equal("a b c", keys.Find("word"));
        keys.Node.Pass(11);
        keys.Client.Run("PING");
        Assert.Equal(("c", "b"), (keys.Find("word"), keys.Find("ismissing(@t)")));
    }

    [Fact]
    public void A_phrase_is_found_at_any_position()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        for (int i = 0; i < 300; i++)
            keys.Write("HSET", $"{i}", "t", string.Concat(Enumerable.Repeat("w ", i / 2)) + (i % 2 == 0 ? "x y z" : "x y w z"));
        Assert.Equal((150, 149), (keys.Search(keys.Request("\"x y z\"")).Total, keys.Search(keys.Request("\"w x y w\"")).Total));
    }

    [Fact]
    public void A_query_of_very_many_parts_takes_few_documents_in_a_step()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        for (int i = 0; i < 200; i++) keys.Write("HSET", $"{i}", "t", "x");
        Query query = keys.Request(string.Join('|', Enumerable.Repeat("(*)", 8000))).Query;
        using var matches = new Matches(keys.Index, query, SearchScope.All, null, scores: true);
        var budget = new SliceBudget(1000);
        Assert.True(matches.Next(ref budget));
        Assert.Equal((64, true), (matches.Documents.Length, budget.IsSpent));
    }

    [Fact]
    public void Json_fields_may_have_several_values()
    {
        using var keys = new IndexedKeys("ON JSON SCHEMA $.t AS t TEXT $..n AS n NUMERIC $.g[*] AS g TAG $.p AS p GEO");
        keys.Write("JSON.SET", "a", "$", """{"t":["red hat",null,"fox"],"n":1,"o":{"n":[7,7,9.5]},"g":["x,y",true],"p":["1,1","50,50"]}""");
        keys.Write("JSON.SET", "b", "$", """{"t":"hat fox","n":null}""");
        keys.Write("JSON.SET", "c", "$", """{"t":"fox","n":"1"}""");
        Assert.Equal(("a b", "b", ""), (keys.Find("fox"), keys.Find("\"hat fox\""), keys.Find("@n:[2 6]")));
        Assert.Equal("a", keys.Find("@n:[9 10] @g:{x\\,y} @g:{true} @p:[50 50 1 km]"));
        Assert.Equal("*3 :1 a *4 n 1 $.t[0] red hat", keys.Reply("red", "RETURN 2 n $.t[0]"));
        Assert.Equal("*3 :1 a *2 __key a", keys.Reply("red", "RETURN 1 __key"));
        Assert.Equal("*3 :1 a *2 n [1,[7,7,9.5]]", keys.Reply("red", "RETURN 1 n DIALECT 3"));
        Assert.Equal("""*3 :1 b *2 $ {"t":"hat fox","n":null}""", keys.Reply("-red"));
        keys.Write("JSON.SET", "a", "$.o.n[2]", "3");
        Assert.Equal("a", keys.Find("@n:[2 6] -@n:[9 10]"));
        Assert.Equal(keys.Build(keys.NewIndex()).Digest(), keys.Index.Digest());
    }

    [Fact]
    public void An_expanded_reply_has_maps_arrays_and_numbers()
    {
        using var keys = new IndexedKeys("ON JSON SCHEMA $.n AS n NUMERIC");
        keys.Write("JSON.SET", "a", "$", """{"n":1.5,"o":["x",2.0,true,null]}""");
        const string Whole = "%1 $ *1 %2 n ,1.5 o *4 x :2 :1 _ +values";
        Assert.Contains("+EXPAND +results *1 %3 +id a +extra_attributes " + Whole,
            keys.Reply("*", "FORMAT EXPAND", resp3: true), StringComparison.Ordinal);
        Assert.Contains(Whole, AggregateRunTests.Run(keys, "* LOAD * FORMAT EXPAND", resp3: true), StringComparison.Ordinal);
        Assert.Contains("%2 n *1 ,1.5 m :3 +values",
            AggregateRunTests.Run(keys, "* LOAD 1 n APPLY @n*2 AS m FORMAT EXPAND", resp3: true), StringComparison.Ordinal);
        Assert.Equal("EXPAND format is only supported with RESP3",
            keys.Request("*", "FORMAT EXPAND").Options.CheckFormat(keys.Index.Definition, resp3: false));
    }

    [Fact]
    public void A_question_mark_stands_for_a_character()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        foreach (string word in (string[])["grün", "gran", "green", "ärün", "örün"]) keys.Write("HSET", word, "t", word);
        Assert.Equal(("gran grün", "green", "ärün"), (keys.Find("w'gr?n'"), keys.Find("w'gr??n'"), keys.Find("w'*ä?ü?'")));
    }

    [Fact]
    public void New_fields_and_synonyms_reach_old_documents_with_their_update()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Write("HSET", "k", "t", "boy", "f126", "late");
        string added = string.Concat(Enumerable.Range(0, 127).Select(i => $" f{i} TEXT"));
        Assert.Null(DefinitionParser.Alter(keys.Index.Definition, IndexedKeys.Arguments("SCHEMA ADD" + added), false,
            out IndexDefinition? wide, out _));
        keys.Index.Redefine(wide!.WithSynonyms("1", ["Boy", "child"]));
        keys.Build(keys.Index);
        Assert.Equal("k", keys.Find("child @f126:late -@f62:late"));
        Assert.Equal("Schema is limited to 128 TEXT fields",
            DefinitionParser.Alter(wide, IndexedKeys.Arguments("SCHEMA ADD z TEXT"), false, out _, out _));
    }

    [Fact]
    public void A_document_brings_its_own_language_and_score()
    {
        using var keys = new IndexedKeys("LANGUAGE_FIELD l SCORE_FIELD s SCHEMA t TEXT");
        keys.Write("HSET", "a", "t", "Kindern", "l", "German", "s", "0.25");
        keys.Write("HSET", "b", "t", "Kindern");
        keys.Write("HSET", "c", "t", "支持主从同步", "l", "chinese");
        Assert.Equal("*4 :1 a 0.25 *2 t Kindern", keys.Reply("kinder", "LANGUAGE german WITHSCORES SCORER DOCSCORE"));
        Assert.Equal("c", keys.Find("同步 -步同", "LANGUAGE chinese"));
    }
}
