using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// The JSON documents of a node. A document is a tree of native blocks (see <see cref="JsonValue"/>) below a root of 32 bytes:
///
/// <code>
/// root   CollectionHeader 16 | top value 8 | size 8
/// </code>
///
/// Its saved form is one module item: its JSON text. Tested against a managed tree in JsonTreeTests.
/// </summary>
public unsafe class JsonTree(CollectionMemory memory, KeyHasher hasher) : ICollection
{
    /// <summary>The length of each fragment in which a snapshot gets the text of a large document.</summary>
    public const int FragmentBytes = 64 * 1024;

    private readonly Dictionary<nint, JsonCapture> _captures = [];

    // Where the last unfinished round of Relocate stopped: an item for each depth. The keyspace slices one collection at a time.
    private readonly int[] _trail = new int[JsonValue.MaxDepth + 1];

    public JsonHeap Heap { get; } = new(memory.Slabs, hasher);

    /// <summary>What the parsers build values with.</summary>
    public JsonBuilder Builder => field ??= new JsonBuilder(Heap);

    /// <summary>Creates a document that takes over an item.</summary>
    public nint Create(in JsonItem top)
    {
        var root = (JsonRoot*)memory.Slabs.AllocateZeroed((nuint)sizeof(JsonRoot));
        root->Header.RootBytes = (uint)sizeof(JsonRoot);
        root->Top = top.Value;
        root->Size = top.Size;
        return (nint)root;
    }

    /// <summary>The document at a root. To change it, open it after the edit has begun.</summary>
    public JsonDocument Open(nint root) => new(root, Heap, _captures.Count == 0 ? null : _captures.GetValueOrDefault(root));

    /// <inheritdoc/>
    public long CountOf(nint root) => 1;

    /// <inheritdoc/>
    public long ItemCountOf(nint root) => 1;

    /// <inheritdoc/>
    public UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes)
    {
        var writer = new JsonWriter(Scratch);
        writer.Write(((JsonRoot*)root)->Top);
        writer.Flush();
        new ModuleWriter(into).String(Scratch.Written);
        Scratch.Clear();
        return 0;
    }

    /// <inheritdoc/>
    public NodeCapture BeginCapture(nint root)
    {
        var capture = new JsonCapture(this, root);
        _captures.Add(root, capture);
        return capture;
    }

    /// <inheritdoc/>
    public NodeCapture? BeginReading(nint root) => new JsonCapture(null, root);

    /// <inheritdoc/>
    public nint Duplicate(nint root) => Create(new JsonItem(Heap.Copy(((JsonRoot*)root)->Top), ((JsonRoot*)root)->Size, 0));

    /// <inheritdoc/>
    public bool FreeSlice(nint root, ref SliceBudget budget)
    {
        if (!FreeSome(((JsonRoot*)root)->Top, ref budget)) return false;
        memory.Slabs.Free(root, (nuint)sizeof(JsonRoot));
        return true;
    }

    /// <inheritdoc/>
    public ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0) memory.Slabs.TryRelocate(root, (nuint)sizeof(JsonRoot), out root);
        return (ulong)MoveSome(&((JsonRoot*)root)->Top, 0, (int)cursor, ref budget);
    }

    /// <inheritdoc/>
    public void Validate(nint root)
    {
        Invariant.That(((JsonRoot*)root)->Size == ((JsonRoot*)root)->Top.MeasureSize());
        Validate(((JsonRoot*)root)->Top, 0);
    }

    internal void EndCapture(nint root) => _captures.Remove(root);

    private GrowableBuffer Scratch { get; } = new();

    // Frees from the end, and lowers the counts on the way: the next slice finds the rest.
    private bool FreeSome(JsonValue value, ref SliceBudget budget)
    {
        const int ItemsPerUnit = 256;
        if (value.Block == 0) return true;
        if (value.IsContainer)
        {
            for (int left = value.Count; left > 0; *value.Container = new(--left, value.Container->Capacity))
            {
                JsonValue* last = value.First + (left - 1) * value.Stride;
                if (!FreeSome(last[value.Stride - 1], ref budget)) return false;
                if (value.IsMap) FreeSome(last[0], ref budget);
                if (left % ItemsPerUnit == 0) budget.Spend();
                if (!budget.IsSpent || left == 1) continue;
                *value.Container = new(left - 1, value.Container->Capacity);
                return false;
            }
        }

        Heap.FreeBlock(value, null);
        budget.Spend();
        return true;
    }

    // Returns the length of the trail to the next value, 0 at the end. A round resumes along a trail of the length given.
    private int MoveSome(JsonValue* slot, int depth, int resumed, ref SliceBudget budget)
    {
        if (slot->Block == 0) return 0;
        bool isResumed = depth < resumed;
        if (!isResumed && memory.Slabs.TryRelocate(slot->Block, slot->BlockBytes, out nint moved)) *slot = slot->At(moved);
        if (!slot->IsContainer) return 0;
        int count = slot->Items.Length, first = isResumed ? _trail[depth] : 0;
        for (int i = first; i < count; i++)
        {
            int length = MoveSome(slot->First + i, depth + 1, i == first && isResumed ? resumed : 0, ref budget);
            if (length == 0 && (budget.Spend() || i + 1 == count)) continue;
            _trail[depth] = length == 0 ? i + 1 : i;
            return length == 0 ? depth + 1 : length;
        }

        return 0;
    }

    private void Validate(JsonValue value, int depth)
    {
        if (value.Kind == JsonKind.Text)
        {
            Invariant.That(System.Text.Unicode.Utf8.IsValid(value.Text));
            Invariant.That(JsonEscapes.LengthOf(value.Text) == (value.HasEscapes ? value.Header->EscapedLength : value.Text.Length));
        }

        if (!value.IsContainer) return;
        Invariant.That(depth < JsonValue.MaxDepth);
        if (value.Block == 0) return;
        Invariant.That(value.Count > 0 && value.Count <= value.Container->Capacity);
        if (value.IsMap) Heap.Index.Validate(value);
        foreach (JsonValue item in value.Items) Validate(item, depth + 1);
    }
}
