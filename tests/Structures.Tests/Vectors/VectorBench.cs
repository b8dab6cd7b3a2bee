using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>A vector set with its memory.</summary>
internal sealed class VectorBench : IDisposable
{
    private nint _root;

    public VectorBench(VectorShape shape)
    {
        Memory = new CollectionMemory(new SlabAllocator());
        Sets = new VectorSets(Memory);
        _root = Sets.Create(shape);
    }

    public CollectionMemory Memory { get; }

    public VectorSets Sets { get; }

    public ref nint Root => ref _root;

    public VectorSet Set => new(_root);

    public IEnumerable<int> Slots => Enumerable.Range(0, Set.Count).Select(Set.AtRank);

    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static float[] RandomVector(SeededRandom random, int dimensions) =>
        [.. Enumerable.Range(0, dimensions).Select(_ => (float)random.Fraction() - 0.5f)];

    public string NameOf(int slot) => Encoding.Latin1.GetString(Set.NameOf(slot));

    /// <summary>Adds an element. With <paramref name="between"/>, in the smallest slices, and calls that between them.</summary>
    public void Add(string name, float[] vector, int width = 40, Action? between = null)
    {
        var insertion = new VectorInsertion();
        insertion.Search.Query.Encode(Set.Shape, [.. vector]);
        insertion.Begin(Set, Bytes(name), width);
        for (long work = between is null ? long.MaxValue : 1; !insertion.Run(Set, ref work); work = 1) between!();
        Sets.Add(Set, Bytes(name), insertion);
    }

    public void Remove(string name) => Sets.Remove(Set, Set.Find(Bytes(name)));

    /// <summary>Searches the graph, or all elements if <paramref name="width"/> is 0.</summary>
    public Neighbour[] Nearest(float[] vector, int count, int width, Action? between = null)
    {
        var search = new VectorSearch();
        search.Query.Encode(Set.Shape, [.. vector]);
        if (width == 0) search.BeginScan(Set, count, filter: null);
        else search.Begin(Set, width);
        for (long work = between is null ? long.MaxValue : 1; !search.Run(Set, ref work); work = 1) between!();
        Neighbour[] found = [.. search.Nearest(Set, count)];
        Assert.All(found, one => Assert.Equal(Set.Distance(search.Query, one.Slot), one.Distance));
        return found;
    }

    /// <summary>The number of elements that can be reached from one of them on the base layer.</summary>
    public int CountReachable()
    {
        List<int> reached = [Set.AtRank(0)];
        HashSet<int> seen = [.. reached];
        for (int i = 0; i < reached.Count; i++) reached.AddRange(Set.LinksOf(reached[i], 0).ToArray().Where(seen.Add));
        return reached.Count;
    }

    /// <summary>All elements with their links, without slots.</summary>
    public string[] Describe() => [.. Slots.Select(slot => $"{NameOf(slot)} {Convert.ToHexString(Set.VectorOf(slot))} {Set.NormOf(slot)} "
        + $"{Convert.ToHexString(Set.AttributesOf(slot))} " + string.Join(" / ", Enumerable.Range(0, Set.LevelOf(slot) + 1)
            .Select(layer => string.Join(',', Set.LinksOf(slot, layer).ToArray().Select(NameOf)))))];

    public byte[] Save()
    {
        using var items = new ElementBuffer();
        Assert.Equal(0u, Sets.CopyPage(_root, 0, items, int.MaxValue));
        return items.Bytes.ToArray();
    }

    /// <summary>Replaces the set by one that is read from items.</summary>
    public void Load(byte[] saved)
    {
        Free();
        var reader = new VectorReader(Sets, new KeyHasher(1, 2));
        _root = reader.Create();
        for (var items = new ModuleReader(saved); !items.IsAtEnd;)
        {
            ModuleItem item = items.Next();
            Assert.True(item.Tag == ModuleTag.String ? reader.Take(Set, item.Bytes) : reader.Take(Set, item.Unsigned));
        }

        Assert.True(reader.IsComplete(Set));
    }

    /// <summary>Frees the set in small slices.</summary>
    public void Free()
    {
        SliceBudget budget;
        do budget = new SliceBudget(7); while (!Sets.FreeSlice(_root, ref budget));
    }

    public void Dispose()
    {
        Free();
        Assert.Equal(0, Memory.Slabs.UsedBytes);
        Memory.Slabs.Dispose();
    }
}
