using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Search.Vectors;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class LargeDocumentTests
{
    private static readonly string Padding = new(' ', Backlog.LargeBytes);

    [Fact]
    public void A_large_document_is_indexed_and_removed_in_slices_for_which_queries_wait()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT NOSTEM g TAG");
        string words = string.Join(',', Enumerable.Range(0, 35_000).Select(static i => $"w{i}"));
        keys.Write("HSET", "k", "t", words + Padding, "g", words[..2000]);
        Assert.Equal(0, keys.Index.Words.PostingCount);
        Assert.Equal("k", keys.Find("\"w34998 w34999\" @g:{w7}"));
        keys.Write("DEL", "k");
        Assert.Equal(35_000, keys.Index.Words.PostingCount);
        Assert.Equal(("", 0), (keys.Find("w1"), keys.Index.Words.Count));
    }

    [Fact]
    public void Slices_between_writes_and_during_a_snapshot_give_the_index_of_single_steps()
    {
        const string Schema = "ON JSON SCHEMA $.t AS t TEXT INDEXEMPTY $.g AS g TAG SEPARATOR , $.n AS n NUMERIC";
        using IndexedKeys sliced = new(Schema), plain = new(Schema);
        var corpus = new RandomCorpus(1);
        for (int round = 0; round < 8; round++)
        {
            SearchIndex loaded = sliced.NewIndex();
            var loader = new IndexLoader(loaded);
            Churn(12);
            using (var saver = new IndexSaver(sliced.Index))
            {
                for (; saver.Next() is { } part; Churn(round % 2)) Assert.True(loader.Add(part));
            }

            Assert.True(loader.Finish());
            Assert.Equal(plain.Index.Digest(), sliced.Index.Digest());
            Assert.Equal(plain.Index.Digest(), sliced.Build(loaded).Digest());
        }

        Churn(12);

        void Churn(int writes)
        {
            for (; writes > 0; writes--)
            {
                string key = $"k{corpus.Below(5)}", padding = corpus.Below(3) == 0 ? Padding : "", tags = Words(',');
                string rest = $"""{Words(' ')}","","{Words(' ')}"],"g":"{tags}","n":[{corpus.Below(9)},{corpus.Below(9)}]""" + "}";
                bool deletes = corpus.Below(4) == 0;
                sliced.Write(deletes ? ["DEL", key] : ["JSON.SET", key, "$", "{\"t\":[\"" + padding + rest]);
                plain.Write(deletes ? ["DEL", key] : ["JSON.SET", key, "$", "{\"t\":[\"" + rest]);
                var budget = new SliceBudget(1 + corpus.Below(60));
                sliced.Index.WorkOff(ref budget);
            }
        }

        string Words(char separator) => string.Join(separator, Enumerable.Range(0, 1 + corpus.Below(40)).Select(_ => corpus.Word()));
    }

    [Fact]
    public void A_query_waits_for_the_writes_before_it_and_leaves_out_those_after_it()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Write("HSET", "changed", "t", "red");
        Offer(keys, "HSET", "first", "t", "blue" + Padding);
        Offer(keys, "HSET", "first", "t", "red" + Padding);
        long ticket = keys.Index.Ticket;
        Offer(keys, "HSET", "later", "t", "blue" + Padding);
        Offer(keys, "HSET", "changed", "t", "blue" + Padding);
        Assert.Equal((1, 3, 1), (ticket, keys.Index.Documents.Count, keys.Index.Words.PostingCount));
        CatchUp(keys, ticket);
        Assert.Equal(("first", "first"), (keys.Find("red"), keys.Find("-blue")));
        CatchUp(keys, keys.Index.Ticket);
        Assert.Equal(("changed later", false), (keys.Find("blue"), keys.Index.HasBacklog));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Backlog.LargeBytes)]
    public void A_result_whose_key_has_changed_since_the_query_began_is_checked_again(int padding)
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        foreach (string key in (string[])["leaves", "stays"]) keys.Write("HSET", key, "t", "red");
        Allowance allowance = default;
        Assert.True(allowance.TrySpend(Backlog.LargeBytes));
        foreach ((string key, string text) in ((string, string)[])[("leaves", "blue"), ("stays", "red fox")])
        {
            keys.Client.Call("HSET", key, "t", text + new string(' ', padding));
            keys.Index.Update(Encoding.UTF8.GetBytes(key), ref allowance);
        }

        Assert.Equal("stays", keys.Find("red"));
    }

    [Fact]
    public void Pending_documents_give_the_index_of_single_steps()
    {
        const string Schema =
            "ON JSON SCHEMA $.t AS t TEXT $.g AS g TAG SORTABLE $.v[*] AS v VECTOR HNSW 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2";
        using IndexedKeys sliced = new(Schema), plain = new(Schema);
        var corpus = new RandomCorpus(2);
        for (int write = 1; write <= 600; write++)
        {
            string key = $"k{corpus.Below(6)}", padding = corpus.Below(3) == 0 ? Padding : "";
            string vectors = string.Join(',', Enumerable.Range(0, corpus.Below(5)).Select(_ => $"[{corpus.Below(2)},{corpus.Below(2)}]"));
            string rest = $$"""{{corpus.Word()}}","g":"{{corpus.Word()}}","v":[{{vectors}}]}""";
            bool deletes = corpus.Below(4) == 0;
            Offer(sliced, deletes ? ["DEL", key] : ["JSON.SET", key, "$", "{\"t\":\"" + padding + rest]);
            plain.Write(deletes ? ["DEL", key] : ["JSON.SET", key, "$", "{\"t\":\"" + rest]);
            var budget = new SliceBudget(1 + corpus.Below(60));
            sliced.Index.WorkOff(ref budget);
            if (write % 20 == 0) Assert.Equal(plain.Index.Digest(), sliced.Index.Digest());
        }
    }

    [Fact]
    public void A_vector_that_is_appended_to_many_is_added_in_slices_and_alone()
    {
        using var keys = new IndexedKeys("ON JSON SCHEMA $.v[*] AS v VECTOR HNSW 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2");
        var field = (VectorField)keys.Index.Fields[0].Index!;
        string vectors = string.Join(',', Enumerable.Range(0, 400).Select(static i => $"[{i % 20},{i / 20}]"));
        Offer(keys, "JSON.SET", "k", "$", $$"""{"v":[{{vectors}}]}""");
        Assert.Equal(0, field.Count);
        CatchUp(keys, keys.Index.Ticket);
        Offer(keys, "JSON.ARRAPPEND", "k", "$.v", "[122,122]");
        Assert.Equal(400, field.Count);
        CatchUp(keys, keys.Index.Ticket);
        Assert.Equal((401, 401), (field.Count, field.Set.LastElementId));
        Assert.Equal("k", keys.Find("@v:[VECTOR_RANGE 0.5 $q]", "PARAMS 2 q zz"));
    }

    [Fact]
    public void A_change_of_one_among_very_many_values_is_noticed()
    {
        using var keys = new IndexedKeys("ON JSON SCHEMA $.n[*] AS n NUMERIC");
        string row = $"[{string.Join(',', Enumerable.Repeat(1, 700))}]";
        keys.Write("JSON.SET", "k", "$", $$"""{"n":[{{string.Join(',', Enumerable.Repeat(row, 100))}}]}""");
        FieldValues values = keys.Index.ValuesOf(0, 0);
        HashSet<ulong> seen = [values.Fingerprint(0)];
        foreach ((string path, string value) in ((string, string)[])[("[0][0]", "2"), ("[50][256]", "null"), ("[99][699]", "1.5")])
        {
            keys.Client.Call("JSON.SET", "k", "$.n" + path, value);
            Assert.True(seen.Add(keys.Index.ValuesOf(0, 0).Fingerprint(0)));
        }
    }

    [Fact]
    public void A_long_text_for_sorting_is_folded_in_slices()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT SORTABLE NOINDEX");
        keys.Write("HSET", "k", "t", "X" + new string('Ж', Backlog.LargeBytes));
        Assert.False(keys.Index.TryGetSortText(0, 0, out _));
        CatchUp(keys, keys.Index.Ticket);
        Assert.True(keys.Index.TryGetSortText(0, 0, out ReadOnlySpan<byte> text));
        Assert.Equal("x" + new string('ж', Backlog.LargeBytes), Encoding.UTF8.GetString(text));
    }

    [Fact]
    public void A_document_whose_words_stand_for_too_many_synonym_groups_is_left_out()
    {
        using var keys = new IndexedKeys("SCHEMA t TEXT");
        keys.Index.Redefine(keys.Index.Definition with { Synonyms = [.. Enumerable.Range(0, 5000).Select(i => new Synonym("x", $"{i}"))] });
        keys.Write("HSET", "a", "t", string.Concat(Enumerable.Repeat("x y ", 4000)));
        keys.Write("HSET", "b", "t", string.Concat(Enumerable.Repeat("z y ", 4000)));
        Assert.Equal(("b", "a"), (keys.Find("y"), keys.Index.Failures.LastKey));
    }

    // Writes as a command of a node does.
    private static void Offer(IndexedKeys keys, params string[] words)
    {
        Assert.NotEqual('-', keys.Client.Call(words)[0]);
        Allowance allowance = default;
        keys.Index.Update(Encoding.UTF8.GetBytes(words[1]), ref allowance);
    }

    private static void CatchUp(IndexedKeys keys, long ticket)
    {
        for (var budget = new SliceBudget(1); !keys.Index.CatchUp(ticket, ref budget);) budget = new SliceBudget(1);
    }
}
