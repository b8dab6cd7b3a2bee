using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class RandomSearchTests : IDisposable
{
    private readonly IndexedKeys _keys = new(RandomCorpus.Schema);
    private readonly Dictionary<string, RandomDocument> _model = [];
    private readonly RandomCorpus _corpus = new(int.Parse(Environment.GetEnvironmentVariable("HEXAD_SEARCH_SEED") ?? "1"));

    public void Dispose() => _keys.Dispose();

    [Theory]
    [InlineData(300, 600)]
    [InlineData(7000, 80)]
    public void Queries_agree_with_a_naive_scan_while_documents_come_and_go(int keyCount, int queryCount)
    {
        Churn(2 * keyCount, keyCount);
        for (int i = 0; i < queryCount; i++, Churn(10, keyCount))
        {
            int dialect = 1 + i % 4;
            RandomQuery query = _corpus.Query(dialect);
            string[] expected = [.. _model.Where(pair => query.Matches(pair.Value)).OrderBy(pair => pair.Value.Price ?? int.MaxValue)
                .ThenBy(pair => int.Parse(pair.Key[1..])).Select(pair => pair.Key)];
            SearchPart found = _keys.Search(_keys.Request(query.Text, $"DIALECT {dialect} NOCONTENT SORTBY price LIMIT 0 400"));
            Assert.Equal((query.Text, expected.Length), (query.Text, (int)found.Total));
            Assert.Equal(expected.Take(400), IndexedKeys.KeysOf(found));
        }

        Assert.Equal(_keys.Build(_keys.NewIndex()).Digest(), _keys.Index.Digest());
    }

    [Fact]
    public void The_default_score_is_BM25_over_the_documents_that_exist()
    {
        Churn(2000, 400);
        double average = _model.Values.Average(LengthOf);
        for (int i = 0; i < 10; i++)
        {
            string[] words = [_corpus.Word(), _corpus.Word()];
            SearchPart found = _keys.Search(_keys.Request(string.Join('|', words), "VERBATIM"));
            Assert.NotEmpty(found.Hits);
            foreach ((SearchHit hit, string key) in found.Hits.Zip(IndexedKeys.KeysOf(found)))
            {
                Assert.Equal(words.Sum(word => Score(_model[key], word)), hit.Score, 1e-5);
            }
        }

        static int LengthOf(RandomDocument document) => 2 * document.Title.Length + document.Body.Length;

        double Score(RandomDocument document, string word)
        {
            double n = _model.Values.Count(other => other.Words.Contains(word));
            double f = 2 * document.Title.Count(word.Equals) + document.Body.Count(word.Equals);
            return Math.Log(1 + (_model.Count - n + 0.5) / (n + 0.5)) * f * 2.2 / (f + 1.2 * (0.25 + 0.75 * LengthOf(document) / average));
        }
    }

    [Fact]
    public void The_score_of_forms_is_BM25_of_a_word_and_its_plural_together()
    {
        Churn(2000, 400);
        double average = _model.Values.Average(document => 2 * document.Title.Length + document.Body.Length);
        for (int i = 0; i < 20; i++)
        {
            string word = _corpus.Word(), singular = word.TrimEnd('s'), plural = singular + "s";
            double ShareWithout(string form) => _model.Values.Average(document => document.Words.Contains(form) ? 0 : 1);
            double n = Math.Round(_model.Count * (1 - ShareWithout(singular) * ShareWithout(plural)));
            SearchPart found = _keys.Search(_keys.Request(word, "SCORER BM25STD.FORMS LIMIT 0 400"));
            Assert.Equal(_keys.Find(word), string.Join(' ', IndexedKeys.KeysOf(found).Order(StringComparer.Ordinal)));
            foreach ((SearchHit hit, RandomDocument document) in found.Hits.Zip(IndexedKeys.KeysOf(found).Select(key => _model[key])))
            {
                // The index does not know in which of two fields a stem is repeated.
                int doubled = Math.Min(document.Title.Count(plural.Equals), document.Body.Contains(plural) ? 1 : int.MaxValue)
                    + document.Title.Count(singular.Equals);
                double f = document.Words.Count(other => other == singular || other == plural) + doubled;
                double norm = 1.2 * (0.25 + 0.75 * (2 * document.Title.Length + document.Body.Length) / average);
                Assert.Equal(Math.Log(1 + (_model.Count - n + 0.5) / (n + 0.5)) * f * 2.2 / (f + norm), hit.Score, 1e-5);
            }
        }
    }

    [Fact]
    public void Three_shards_give_the_page_and_the_scores_of_one()
    {
        SearchScope[] shards = [.. "0-99 100-9000 9001-16383".Split(' ').Select(range => new SearchScope(SlotSet.Parse(range, ' '), null))];
        string[] scorers =
            ["BM25STD", "BM25STD.NORM", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE", "BM25STD.FORMS"];
        string[] orders = ["", "EXPLAINSCORE", "SORTBY price DESC", "SORTBY title", "SORTBY tags DESC"];
        Churn(600, 400);
        for (int i = 0; i < 225; i++, Churn(3, 400))
        {
            SearchRequest request =
                _keys.Request(_corpus.Query(2).Text, $"WITHSCORES LIMIT {i % 7} 9 SCORER {scorers[i % scorers.Length]} {orders[i % 5]}");
            Assert.Equal(_keys.Search(request).ToBytes(), _keys.Search(request, shards).ToBytes());
        }
    }

    [Fact]
    public void A_query_that_yields_finds_each_unchanged_document_once()
    {
        const int KeyCount = 9000;
        Churn(KeyCount * 3 / 2, KeyCount);
        for (int i = 0; i < 20; i++)
        {
            RandomQuery query = _corpus.Query(2);
            var before = new Dictionary<string, RandomDocument>(_model);
            int steps = 0;
            SearchRequest request = _keys.Request(query.Text, $"NOCONTENT LIMIT 0 {2 * KeyCount}");
            string[] found = IndexedKeys.KeysOf(_keys.Search(request, null, () => Churn(steps++ < 40 ? 10 : 0, KeyCount)));
            HashSet<string> unchanged = [.. before.Keys.Where(key => ReferenceEquals(before[key], _model.GetValueOrDefault(key)))];
            Assert.Equal(found.Length, found.Distinct().Count());
            Assert.True(unchanged.Where(key => query.Matches(before[key])).ToHashSet().SetEquals(found.Where(unchanged.Contains)),
                query.Text);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(150)]
    public void An_image_that_is_saved_during_writes_and_loaded_later_gives_the_same_index(int writesPerPart)
    {
        Churn(1000, 1000);
        SearchIndex loaded = _keys.NewIndex();
        var loader = new IndexLoader(loaded);
        using (var saver = new IndexSaver(_keys.Index))
        {
            for (; saver.Next() is { } part; Churn(writesPerPart, 1500)) Assert.True(loader.Add(part));
        }

        Assert.True(loader.Finish());
        if (writesPerPart == 0) Assert.Equal(_keys.Index.Words.Digest(_keys.Index.Documents), loaded.Words.Digest(loaded.Documents));
        Assert.InRange(loaded.Documents.Count, 100, 1000);
        Churn(300, 1500);
        Assert.Equal(_keys.Index.Digest(), _keys.Build(loaded).Digest());
    }

    [Fact]
    public void An_image_with_a_damaged_or_missing_part_is_refused()
    {
        Churn(50, 50);
        var parts = new List<byte[]>();
        using var saver = new IndexSaver(_keys.Index);
        while (saver.Next() is { } part) parts.Add(part);
        for (int i = 0; i < 2 * parts.Count; i++)
        {
            List<byte[]> damaged = parts.ConvertAll(part => part[..]);
            if (i % 2 == 0) damaged.RemoveAt(i / 2);
            else damaged[i / 2][^1] ^= 1;
            var loader = new IndexLoader(_keys.NewIndex());
            Assert.False(damaged.TrueForAll(part => loader.Add(part)) && loader.Finish(), $"case {i}");
        }
    }

    [Fact]
    public void Replaced_and_deleted_documents_leave_nothing_behind()
    {
        Churn(2000, 500);
        long bytes = _keys.Index.Bytes;
        Churn(8000, 500);
        Assert.InRange(_keys.Index.Bytes, 1, bytes * 5 / 4);
        Assert.InRange(_keys.Index.Documents.End, 1, 500);
        foreach (string key in _model.Keys) _keys.Write("DEL", key);
        Assert.Equal((0, 0, 0), (_keys.Index.Words.Count, _keys.Index.Words.PostingCount, _keys.Index.Documents.TotalLength));
    }

    [Fact]
    public void The_edit_distance_agrees_with_its_definition()
    {
        for (int i = 0; i < 3000; i++)
        {
            string a = Draw(), b = Draw();
            Assert.Equal(RandomCorpus.IsWithin(a, b, i % 4),
                EditDistance.IsWithin(Encoding.UTF8.GetBytes(a), Encoding.UTF8.GetBytes(b), i % 4));
        }

        string Draw() => string.Concat(Enumerable.Range(0, _corpus.Below(8)).Select(_ => "aabbé"[_corpus.Below(5)]));
    }

    private void Churn(int writes, int keyCount)
    {
        for (; writes > 0; writes--)
        {
            string key = $"k{_corpus.Below(keyCount)}";
            _keys.Client.Call("DEL", key);
            _model.Remove(key);
            if (_corpus.Below(5) == 0) _keys.Write("SET", key, "not a hash");
            else _keys.Write(["HSET", key, .. (_model[key] = _corpus.Document()).Fields]);
        }
    }
}
