using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class IndexMemoryTests
{
    [Theory]
    [InlineData("$.t AS t TEXT")]
    [InlineData("$.t AS t TAG SEPARATOR , SORTABLE")]
    [InlineData("$.v AS n NUMERIC $.s AS s GEOSHAPE FLAT")]
    [InlineData("$.v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 EF_CONSTRUCTION 16")]
    public void An_index_that_has_lost_most_documents_is_about_as_small_as_a_new_one(string schema)
    {
        const int Count = 2000;
        using var keys = new IndexedKeys("ON JSON SCHEMA " + schema);
        for (int i = 0; i < Count; i++)
        {
            string words = string.Join(',', Enumerable.Range(0, 10).Select(word => $"w{i}x{word}"));
            keys.Write("JSON.SET", $"k{i}", "$", $$"""{"t":"{{words}}","v":[{{i % 50}},{{i / 50}}],"s":"POINT ({{i}} 1)"}""");
            keys.Write("EXPIRE", $"k{i}", "1000");
        }

        foreach (int i in Enumerable.Range(0, Count).Where(static i => i % 8 != 7)) keys.Write("DEL", $"k{i}");
        SearchIndex fresh = keys.Build(keys.NewIndex());
        Assert.Equal(fresh.Digest(), keys.Index.Digest());
        Assert.InRange(keys.Index.Bytes, 1, fresh.Bytes * 3 / 2);
    }

    [Fact]
    public void Keys_that_were_removed_during_a_query_are_freed_after_it()
    {
        using var keys = new IndexedKeys("SCHEMA t TAG");
        for (int i = 0; i < 3000; i++) keys.Write("HSET", $"a long key {i}", "t", $"{i}");
        long pin = keys.Index.Documents.Pin();
        for (int i = 0; i < 3000; i++) keys.Write("DEL", $"a long key {i}");
        keys.Index.Documents.Unpin(pin);
        SliceBudget budget = SliceBudget.Unlimited;
        Assert.True(keys.Index.WorkOff(ref budget));
        Assert.InRange(keys.Index.Bytes, 0, 1000);
    }

    [Fact]
    public void Names_get_the_lowest_free_numbers_while_the_table_grows_and_shrinks()
    {
        using var keys = new IndexedKeys("SCHEMA t TAG");
        var names = new NumberedNames(keys.Index.Memory, keys.Index.Hasher);
        var random = new RandomCorpus(1);
        var free = new SortedSet<int>(Enumerable.Range(0, 10_000));
        List<(byte[] Name, int Number)> model = [];
        int made = 0;
        foreach (int count in (int[])[9000, 100, 5000, 0, 70])
        {
            while (model.Count < count)
            {
                byte[] name = [.. BitConverter.GetBytes(made++), .. new byte[random.Below(8)]];
                model.Insert(random.Below(model.Count + 1), (name, names.Add(name)));
                Assert.Equal(free.Min, names.Find(name));
                free.Remove(free.Min);
            }

            for (; model.Count > count; model.RemoveAt(model.Count - 1))
            {
                names.Unlink(model[^1].Number);
                names.Release(model[^1].Number);
                free.Add(model[^1].Number);
                Assert.Equal(NumberedNames.None, names.Find(model[^1].Name));
            }

            Assert.All(model, entry => Assert.Equal(entry.Number, names.Find(entry.Name)));
        }

        SliceBudget budget = SliceBudget.Unlimited;
        Assert.True(names.FreeSlice(ref budget));
    }
}
