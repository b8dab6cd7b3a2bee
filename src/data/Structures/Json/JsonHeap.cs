using System;
using System.Runtime.CompilerServices;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>Makes, copies and frees the blocks of JSON values. <see cref="JsonValue"/> has their layout.</summary>
public sealed unsafe class JsonHeap(SlabAllocator slabs, KeyHasher hasher)
{
    public JsonIndex Index { get; } = new(hasher);

    internal SlabAllocator Slabs => slabs;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public JsonValue NewWhole(long value) =>
        value << 16 >> 16 == value ? new(JsonValue.SmallTag, (nint)value) : Box(JsonValue.LongTag, value);

    public JsonValue NewWhole(ulong value) => value <= long.MaxValue ? NewWhole((long)value) : Box(JsonValue.LargeTag, (long)value);

    /// <summary>A string of valid UTF-8, whose length with escapes is below 2 GB.</summary>
    public JsonValue NewText(ReadOnlySpan<byte> text) => NewText(text, (int)JsonEscapes.LengthOf(text));

    /// <summary>A deep copy.</summary>
    public JsonValue Copy(JsonValue value)
    {
        if (value.Block == 0) return value;
        nuint bytes = value.BlockBytes;
        JsonValue copy = value.At(slabs.Allocate(bytes));
        Buffer.MemoryCopy((void*)value.Block, (void*)copy.Block, bytes, bytes);
        if (!value.IsContainer) return copy;
        foreach (ref JsonValue item in new Span<JsonValue>(copy.First, copy.Items.Length)) item = Copy(item);
        return copy;
    }

    /// <summary>A deep copy.</summary>
    public JsonItem Copy(in JsonItem item) => item with { Value = Copy(item.Value) };

    /// <summary>Frees a value that belongs to no document, and returns its size.</summary>
    public long Free(JsonValue value) => Free(value, null);

    internal long Free(JsonValue value, JsonCapture? capture)
    {
        long size = value.OwnSize;
        if (value.Block == 0) return size;
        if (value.IsContainer)
        {
            foreach (JsonValue item in value.Items) size += item.Block == 0 ? item.OwnSize : Free(item, capture);
        }

        FreeBlock(value, capture);
        return size;
    }

    internal void FreeBlock(JsonValue value, JsonCapture? capture)
    {
        capture?.SaveBlock(value);
        slabs.Free(value.Block, value.BlockBytes);
    }

    internal JsonValue NewText(ReadOnlySpan<byte> text, int escapedLength)
    {
        if (escapedLength != text.Length || text.Length > JsonValue.MaxPlainBytes) return NewText(text, escapedLength, room: text.Length);
        if (text.Length <= JsonValue.MaxInlineBytes)
        {
            nint bytes = 0;
            for (int i = text.Length - 1; i >= 0; i--) bytes = bytes << 8 | text[i];
            return new(JsonValue.InlineTag + (uint)text.Length, bytes);
        }

        nint block = slabs.Allocate((nuint)text.Length);
        text.CopyTo(new Span<byte>((void*)block, text.Length));
        return JsonValue.OfPlain(block, text.Length);
    }

    internal JsonValue NewText(ReadOnlySpan<byte> text, int escapedLength, int room)
    {
        var header = (JsonTextHeader*)slabs.Allocate((nuint)(sizeof(JsonTextHeader) + room));
        *header = new(text.Length, room, escapedLength);
        text.CopyTo(new Span<byte>(header + 1, room));
        return new(JsonValue.TextTag, (nint)header);
    }

    /// <summary>An array that takes over these values.</summary>
    internal JsonValue NewArray(ReadOnlySpan<JsonValue> elements)
    {
        if (elements.IsEmpty) return JsonValue.EmptyArray;
        JsonValue array = NewContainer(JsonValue.ArrayTag, elements.Length, elements.Length);
        elements.CopyTo(new Span<JsonValue>(array.First, elements.Length));
        return array;
    }

    /// <summary>
    /// An object that takes over these names and values. A name that occurs again keeps its first position and its last value; the size of
    /// what is dropped is subtracted from <paramref name="size"/>.
    /// </summary>
    internal JsonValue NewMap(ReadOnlySpan<JsonValue> items, ref long size)
    {
        if (items.IsEmpty) return JsonValue.EmptyMap;
        return FillMap(NewContainer(JsonValue.MapTag, 0, items.Length / 2), items, ref size);
    }

    /// <summary>As <see cref="NewMap"/>, in an empty block with room for all items. They may be in their places already.</summary>
    internal JsonValue FillMap(JsonValue map, ReadOnlySpan<JsonValue> items, ref long size)
    {
        int capacity = items.Length / 2, count = 0;
        Index.Rebuild(map, JsonValue.EmptyMap);
        ulong seen = 0;
        for (int i = 0; i < items.Length; i += 2)
        {
            // One of 64 bits for each name spares most searches in a small object.
            ReadOnlySpan<byte> name = items[i].Text;
            ulong bit = name.IsEmpty ? 1 : 1UL << (name.Length * 11 + name[0] * 5 + name[^1]);
            int earlier = (seen & bit) == 0 ? -1 : Index.Find(map, name);
            seen |= bit;
            if (earlier >= 0)
            {
                size -= Free(items[i]) + Free(map.First[2 * earlier + 1]);
                map.First[2 * earlier + 1] = items[i + 1];
                continue;
            }

            map.First[2 * count] = items[i];
            map.First[2 * count + 1] = items[i + 1];
            Index.Add(map, count);
            *map.Container = new(++count, capacity);
        }

        if (count > capacity / 2) return map;

        // Each copy of the object would take the room of the names that were dropped.
        JsonValue smaller = NewContainer(JsonValue.MapTag, count, count);
        map.Items.CopyTo(new Span<JsonValue>(smaller.First, 2 * count));
        Index.Rebuild(smaller, map);
        FreeBlock(map, null);
        return smaller;
    }

    /// <summary>A block whose items and index the caller fills.</summary>
    internal JsonValue NewContainer(uint tag, int count, int capacity)
    {
        var block = (JsonContainer*)slabs.Allocate(JsonContainer.BytesOf(tag == JsonValue.MapTag, capacity));
        *block = new(count, capacity);
        return new(tag, (nint)block);
    }

    private JsonValue Box(uint tag, long bits)
    {
        var block = (long*)slabs.Allocate(sizeof(long));
        *block = bits;
        return new(tag, (nint)block);
    }
}
