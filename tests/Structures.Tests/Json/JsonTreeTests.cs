using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Structures.Tests;

public sealed class JsonTreeTests : IDisposable
{
    private readonly JsonScene _scene = new();

    private JsonTree Tree => _scene.Tree;

    public void Dispose() => _scene.Dispose();

    [Fact]
    public void A_document_equals_its_model_after_random_changes()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var random = new SeededRandom(seed);
            var model = new JsonModel("{", [("top", JsonModel.Any(random, 3))]);
            nint root = Tree.Create(_scene.Parse(model.ToString()));
            for (int step = 0; step < 400; step++)
            {
                Change(random, root, model);
                if (step % 20 != 0) continue;
                Tree.Validate(root);
                string text = _scene.TextOf(root);
                Assert.Equal(model.ToString(), text);
                Assert.InRange(Encoding.UTF8.GetByteCount(text), 0, Tree.Open(root).Size);
            }

            nint copy = Tree.Duplicate(root);
            _scene.Free(root);
            Tree.Validate(copy);
            Assert.Equal(model.ToString(), _scene.TextOf(copy));
            _scene.Free(copy);
        }
    }

    [Fact]
    public void A_large_object_finds_its_members_while_it_grows_and_shrinks()
    {
        var random = new SeededRandom(1);
        nint root = Tree.Create(new JsonItem(JsonValue.EmptyMap));
        long empty = _scene.Slabs.UsedBytes;
        JsonDocument document = Tree.Open(root);
        List<int> names = [];
        for (int step = 0; step < 12_000 || names.Count > 0; step++)
        {
            if (names.Count == 0 || (step < 12_000 && random.Below(3) > 0))
            {
                document.AddMember(document.Top, Encoding.ASCII.GetBytes($"name{step}"), new JsonItem(JsonValue.Of(step)));
                names.Add(step);
                continue;
            }

            int position = random.Below(names.Count);
            Assert.Equal(position, Tree.Heap.Index.Find(document.Top.Value, Encoding.ASCII.GetBytes($"name{names[position]}")));
            Assert.Equal(names[position], document.Top.Child(position).Value.Whole);
            document.RemoveMember(document.Top, position);
            Assert.Equal(-1, Tree.Heap.Index.Find(document.Top.Value, Encoding.ASCII.GetBytes($"name{names[position]}")));
            names[position] = names[^1];
            names.RemoveAt(names.Count - 1);
            if (step % 500 == 0) Tree.Validate(root);
        }

        Assert.Equal(empty, _scene.Slabs.UsedBytes);
        _scene.Free(root);
    }

    [Fact]
    public void A_capture_returns_the_document_as_it_was_whatever_changes_meanwhile()
    {
        for (ulong seed = 1; seed <= 8; seed++)
        {
            var random = new SeededRandom(seed);
            JsonModel model = Large(random);
            string before = model.ToString();
            nint root = Tree.Create(_scene.Parse(before));
            using var parts = new ElementBuffer();
            using (NodeCapture capture = Tree.BeginCapture(root))
            {
                int count = 0;
                do for (int step = 0; step < 400; step++) Change(random, root, model);
                while (!capture.Copy(parts, JsonTree.FragmentBytes) && ++count > 0);
                Assert.True(count >= 3);
            }

            Assert.Equal(before, JsonScene.Joined(parts));
            Assert.Equal(model.ToString(), _scene.TextOf(root));
            _scene.Free(root);
        }
    }

    [Fact]
    public void During_a_capture_changing_a_field_or_appending_copies_no_more_than_words()
    {
        string members = string.Join(',', Enumerable.Range(0, 20_000).Select(static i => $"\"name{i}\":{i}"));
        string before = $"[{{{members}}},[{string.Join(',', Enumerable.Range(0, 20_000))}]]";
        nint root = Tree.Create(_scene.Parse(before));
        using var parts = new ElementBuffer();
        using (NodeCapture capture = Tree.BeginCapture(root))
        {
            JsonDocument document = Tree.Open(root);
            document.Replace(document.Top.Child(0).Child(15_000), _scene.Parse("\"another value\""));
            document.RemoveMember(document.Top.Child(0), 5);
            document.AddMember(document.Top.Child(0), "new"u8, _scene.Parse("1"));
            document.RemoveElements(document.Top.Child(1), 19_999, 1);
            document.InsertCopies(document.Top.Child(1), 19_999, [new JsonItem(JsonValue.Null)]);
            Assert.InRange(capture.HeldBytes, 1, 70_000);
            while (!capture.Copy(parts, JsonTree.FragmentBytes)) Tree.Validate(root);
        }

        Assert.Equal(before, JsonScene.Joined(parts));
        _scene.Free(root);
    }

    [Fact]
    public void A_large_document_is_freed_in_slices()
    {
        nint root = Tree.Create(_scene.Parse(Large(new SeededRandom(1)).ToString()));
        int slices = 1;
        for (var budget = new SliceBudget(10); !Tree.FreeSlice(root, ref budget); budget = new SliceBudget(10)) slices++;
        Assert.True(slices > 100, $"{slices} slices");
    }

    [Fact]
    public void Defragmentation_moves_blocks_in_slices_while_the_document_changes()
    {
        var random = new SeededRandom(1);
        var model = new JsonModel("[");
        nint root = Tree.Create(new JsonItem(JsonValue.EmptyArray));
        List<JsonItem> between = [];
        for (int i = 0; i < 3000; i++)
        {
            model.Children.Add(("", JsonModel.Any(random, 1)));
            JsonItem item = _scene.Parse(model.Children[i].Value.ToString());
            Tree.Open(root).InsertCopies(Tree.Open(root).Top, i, [item]);
            between.AddRange(item, Tree.Heap.Copy(item), Tree.Heap.Copy(item));
        }

        foreach (JsonItem item in between) Tree.Heap.Free(item.Value);
        (int slices, ulong cursor) = (0, 0);
        do
        {
            var budget = new SliceBudget(25);
            cursor = Tree.Relocate(ref root, cursor, ref budget);
            if (++slices % 10 == 0) Change(random, root, model);
        }
        while (cursor != 0);

        Assert.InRange(slices, 100, 10_000);
        Assert.True(_scene.Slabs.RelocatedCount > 1000, $"{_scene.Slabs.RelocatedCount} blocks have moved");
        Tree.Validate(root);
        Assert.Equal(model.ToString(), _scene.TextOf(root));
        _scene.Free(root);
    }

    private static JsonModel Large(SeededRandom random) => new("{",
    [
        ("first", new("[", [.. Enumerable.Range(0, 150).Select(_ => ("", JsonModel.Any(random, 3)))])),
        ("text", new($"\"{string.Concat(Enumerable.Repeat("sixteen bytes\\n..", 10_000))}\"")),
        .. Enumerable.Range(0, 100).Select(i => ($"member {i}", JsonModel.Any(random, 3))),
    ]);

    // Makes the same change, at a random place below the top, to the document and to the model.
    private void Change(SeededRandom random, nint root, JsonModel model)
    {
        JsonDocument document = Tree.Open(root);
        JsonPlace place = document.Top;
        while (model.Children.Count > 0 && random.Below(place.Depth == 0 ? 8 : 2) > 0)
        {
            int child = random.Below(model.Children.Count);
            (place, model) = (place.Child(child), model.Children[child].Value);
        }

        JsonModel value = JsonModel.Any(random, random.Below(3));
        JsonItem item = _scene.Parse(value.ToString());
        int choice = place.Depth == 0 ? 2 + random.Below(6) : random.Below(8);
        if (choice == 0 || (choice > 1 && !model.IsMap && !model.IsArray && model.Text[0] != '"'))
        {
            document.Replace(place, Tree.Heap.Copy(item));
            model.Become(value);
        }
        else if (choice == 1)
        {
            document.Merge(place, item.Value);
            model.Merge(value);
        }
        else if (model.IsMap)
        {
            ChangeMap(random, document, place, model, value, item);
        }
        else if (model.IsArray)
        {
            ChangeArray(random, document, place, model, value, item);
        }
        else
        {
            document.AppendText(place, choice % 2 == 0 ? "tail"u8 : "\""u8);
            model.Text = model.Text[..^1] + (choice % 2 == 0 ? "tail\"" : "\\\"\"");
        }

        Tree.Heap.Free(item.Value);
    }

    private void ChangeMap(SeededRandom random, JsonDocument document, JsonPlace place, JsonModel model, JsonModel value, JsonItem item)
    {
        string name = model.Children.Count > 0 && random.Below(3) == 0
            ? model.Children[random.Below(model.Children.Count)].Name
            : JsonModel.AnyName(random);
        int position = model.Children.FindIndex(child => child.Name == name);
        Assert.Equal(position, Tree.Heap.Index.Find(place.Value, Encoding.UTF8.GetBytes(name)));
        if (position >= 0)
        {
            document.RemoveMember(place, position);
            model.RemoveMember(position);
            return;
        }

        document.AddMember(place, Encoding.UTF8.GetBytes(name), Tree.Heap.Copy(item));
        model.Children.Add((name, value));
    }

    private static void ChangeArray(
        SeededRandom random, JsonDocument document, JsonPlace place, JsonModel model, JsonModel value, JsonItem item)
    {
        int count = model.Children.Count, position = random.Below(2) == 0 ? count : random.Below(count + 1);
        switch (random.Below(4))
        {
            case 0:
                int length = Math.Min(position, random.Below(4));
                document.RemoveElements(place, position - length, length);
                model.Children.RemoveRange(position - length, length);
                break;
            case 1 when count > 0:
                int[] positions = [.. Enumerable.Range(0, 3).Select(_ => random.Below(count)).Distinct().Order()];
                document.RemoveElements(place, positions);
                foreach (int removed in positions.OrderDescending()) model.Children.RemoveAt(removed);
                break;
            default:
                document.InsertCopies(place, position, [item]);
                model.Children.Insert(position, ("", value));
                break;
        }
    }
}
