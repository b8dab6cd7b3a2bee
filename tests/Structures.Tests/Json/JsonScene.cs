using System;
using System.Text;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>A tree with its memory, all of which must be free at the end.</summary>
internal sealed class JsonScene : IDisposable
{
    public JsonScene() => Tree = new JsonTree(new CollectionMemory(Slabs), new KeyHasher(1, 2));

    public SlabAllocator Slabs { get; } = new();

    public JsonTree Tree { get; }

    public JsonItem Parse(string text, JsonPrecision precision = JsonPrecision.None)
    {
        var parser = new JsonParser(Tree.Builder, Encoding.UTF8.GetBytes(text), JsonDocument.MaxSize, precision);
        Assert.True(parser.TryParse(out JsonItem item), $"{parser.Fault} at {parser.Position} of {text}");
        return item;
    }

    /// <summary>The text of an item, which is checked and freed.</summary>
    public string TakeText(JsonItem item)
    {
        nint root = Tree.Create(item);
        Tree.Validate(root);
        string text = TextOf(root);
        Free(root);
        return text;
    }

    public string TextOf(nint root)
    {
        using var items = new ElementBuffer();
        Tree.CopyPage(root, 0, items, int.MaxValue);
        return Joined(items);
    }

    public static string Joined(ElementBuffer items)
    {
        using var text = new ElementBuffer();
        for (var reader = new ModuleReader(items.Bytes); !reader.IsAtEnd;) text.AddRaw(reader.Next().Bytes);
        return Encoding.UTF8.GetString(text.Bytes);
    }

    public void Free(nint root)
    {
        SliceBudget budget = SliceBudget.Unlimited;
        Assert.True(Tree.FreeSlice(root, ref budget));
    }

    public void Dispose()
    {
        long left = Slabs.UsedBytes;
        Slabs.Dispose();
        Assert.Equal(0, left);
    }
}
