using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The root block of a document.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct JsonRoot
{
    public CollectionHeader Header;
    public JsonValue Top;
    public long Size;
}

/// <summary>
/// One JSON document, and the changes that can be made to it in place.
///
/// Costs: replacing a value, adding or removing a member and appending take amortized constant time, plus the size of what is added or
/// freed. Inserting or removing an element moves the elements behind it.
///
/// Contract: changes happen within an edit of the keyspace. The caller checks <see cref="MaxSize"/> and <see cref="JsonValue.MaxDepth"/>
/// first. The document takes over the items that it is given.
/// </summary>
public readonly unsafe struct JsonDocument
{
    /// <summary>The largest <see cref="Size"/> that commands make, so that the payload of DUMP fits into one argument.</summary>
    public const long MaxSize = 500L * 1024 * 1024;

    private readonly JsonRoot* _root;
    private readonly JsonHeap _heap;
    private readonly JsonCapture? _capture;

    internal JsonDocument(nint root, JsonHeap heap, JsonCapture? capture)
    {
        _root = (JsonRoot*)root;
        _heap = heap;
        _capture = capture;
    }

    public JsonPlace Top => new(&_root->Top, (nint)_root, 0);

    /// <summary>
    /// An upper bound of the length of the JSON text that depends only on the contents: a string or name counts with the length of its text
    /// plus one, any other value with 25 bytes.
    /// </summary>
    public long Size => _root->Size;

    /// <summary>The memory that the document takes, as of the end of its last edit.</summary>
    public long MemoryBytes => _root->Header.ChargeBytes;

    public void Replace(in JsonPlace place, in JsonItem item)
    {
        JsonValue old = place.Value;
        Put(place, item.Value);
        _root->Size += item.Size - _heap.Free(old, _capture);
    }

    /// <summary>Adds a member, whose name the object does not have, behind the others.</summary>
    public void AddMember(in JsonPlace map, ReadOnlySpan<byte> name, in JsonItem item)
    {
        int count = map.Value.Count;
        JsonValue grown = Reserve(map, count + 1), text = _heap.NewText(name);
        Write(grown.Block, grown.First + 2 * count, text);
        Write(grown.Block, grown.First + 2 * count + 1, item.Value);
        _heap.Index.Add(grown, count);
        SetCount(map, count + 1);
        _root->Size += text.OwnSize + item.Size;
    }

    /// <summary>Removes a member. As in Redis, the last member takes its position.</summary>
    public void RemoveMember(in JsonPlace map, int position)
    {
        JsonValue block = map.Value;
        Invariant.That(block.IsMap && (uint)position < (uint)block.Count);
        JsonValue* hole = block.First + 2 * position, last = block.First + 2 * (block.Count - 1);
        _heap.Index.Remove(block, position);
        _root->Size -= _heap.Free(hole[0], _capture) + _heap.Free(hole[1], _capture);
        Write(block.Block, hole, last[0]);
        Write(block.Block, hole + 1, last[1]);
        SetCount(map, block.Count - 1);
    }

    /// <summary>Inserts copies of items into an array, before the element at a position or behind the last one.</summary>
    public void InsertCopies(in JsonPlace array, int position, ReadOnlySpan<JsonItem> items)
    {
        int count = array.Value.Count;
        Invariant.That(array.Value.IsArray && (uint)position <= (uint)count);
        JsonValue grown = Reserve(array, count + items.Length);
        Move(grown, position, position + items.Length, count - position);
        for (int i = 0; i < items.Length; i++)
        {
            Write(grown.Block, grown.First + position + i, _heap.Copy(items[i].Value));
            _root->Size += items[i].Size;
        }

        SetCount(array, count + items.Length);
    }

    /// <summary>Removes <paramref name="count"/> elements of an array from a position on.</summary>
    public void RemoveElements(in JsonPlace array, int position, int count)
    {
        JsonValue block = array.Value;
        Invariant.That(block.IsArray);
        if (count == 0) return;
        foreach (JsonValue element in block.Items.Slice(position, count)) _root->Size -= _heap.Free(element, _capture);
        Move(block, position + count, position, block.Count - position - count);
        SetCount(array, block.Count - count);
    }

    /// <summary>Removes the elements of an array at these positions, which ascend.</summary>
    public void RemoveElements(in JsonPlace array, ReadOnlySpan<int> positions)
    {
        JsonValue block = array.Value;
        Invariant.That(block.IsArray);
        for (int i = 0; i < positions.Length; i++)
        {
            int position = positions[i], next = i + 1 < positions.Length ? positions[i + 1] : block.Count;
            _root->Size -= _heap.Free(block.Items[position], _capture);
            Move(block, position + 1, position - i, next - position - 1);
        }

        SetCount(array, block.Count - positions.Length);
    }

    /// <summary>Appends valid UTF-8 to a string.</summary>
    public void AppendText(in JsonPlace place, ReadOnlySpan<byte> more)
    {
        if (more.IsEmpty) return;
        JsonValue old = place.Value, grown = old;
        int length = old.Text.Length, total = length + more.Length, added = (int)JsonEscapes.LengthOf(more);
        int escaped = old.HasEscapes ? old.Header->EscapedLength : length;
        if (old.Tag == JsonValue.TextTag && old.Header->Room >= total)
        {
            _capture?.SaveBlock(old);
        }
        else
        {
            grown = _heap.NewText(old.Text, escaped, room: total + length / 2);
            Put(place, grown);
            _heap.Free(old, _capture);
        }

        more.CopyTo(new Span<byte>((byte*)(grown.Header + 1) + length, more.Length));
        *grown.Header = new(total, grown.Header->Room, escaped + added);
        _root->Size += added;
    }

    /// <summary>Applies a merge patch (RFC 7396). The document gets copies of its values.</summary>
    public void Merge(in JsonPlace place, JsonValue patch)
    {
        if (!patch.IsMap)
        {
            Replace(place, new JsonItem(_heap.Copy(patch), patch.MeasureSize(), 0));
            return;
        }

        if (!place.Value.IsMap) Replace(place, new JsonItem(JsonValue.EmptyMap));
        ReadOnlySpan<JsonValue> items = patch.Items;
        for (int i = 0; i < items.Length; i += 2)
        {
            int position = _heap.Index.Find(place.Value, items[i].Text);
            if (items[i + 1].Kind == JsonKind.Null)
            {
                if (position >= 0) RemoveMember(place, position);
                continue;
            }

            if (position < 0) AddMember(place, items[i].Text, new JsonItem(JsonValue.Null));
            Merge(place.Child(position < 0 ? place.Value.Count - 1 : position), items[i + 1]);
        }
    }

    private JsonValue Reserve(in JsonPlace place, int needed)
    {
        int capacity = place.Value.Block == 0 ? 0 : place.Value.Container->Capacity;
        if (needed > capacity) Resize(place, Math.Max(needed, capacity + capacity / 2));
        return place.Value;
    }

    private void SetCount(in JsonPlace place, int count)
    {
        JsonValue block = place.Value;
        int capacity = block.Container->Capacity;
        _capture?.SaveWord(block.Block, (ulong*)block.Container);
        *block.Container = new(count, capacity);
        if (count <= capacity / 4) Resize(place, 2 * count);
    }

    private void Resize(in JsonPlace place, int capacity)
    {
        JsonValue old = place.Value, resized = capacity == 0 ? old.At(0) : _heap.NewContainer(old.Tag, old.Count, capacity);
        if (capacity > 0)
        {
            old.Items.CopyTo(new Span<JsonValue>(resized.First, old.Items.Length));
            if (old.IsMap) _heap.Index.Rebuild(resized, old);
        }

        Put(place, resized);
        if (old.Block != 0) _heap.FreeBlock(old, _capture);
    }

    private void Move(JsonValue array, int from, int to, int count)
    {
        if (count == 0) return;
        _capture?.SaveBlock(array);
        new Span<JsonValue>(array.First + from, count).CopyTo(new Span<JsonValue>(array.First + to, count));
    }

    private void Put(in JsonPlace place, JsonValue value) => Write(place.Block, place.Slot, value);

    private void Write(nint block, JsonValue* slot, JsonValue value)
    {
        _capture?.SaveWord(block, (ulong*)slot);
        *slot = value;
    }
}
