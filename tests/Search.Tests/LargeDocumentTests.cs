using System;
using System.Linq;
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
    public void Writers_that_outrun_the_slices_finish_the_work_themselves()
    {
        var backlog = new Backlog();
        int finished = 0, most = 0;
        for (int added = 1; added <= 100; added++)
        {
            backlog.Add(added, SearchLimits.DocumentBytes / 4, Enumerable.Range(0, 1).Select(_ => ++finished));
            most = Math.Max(most, added - finished);
        }

        Assert.InRange(most, 2, 8);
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
}
