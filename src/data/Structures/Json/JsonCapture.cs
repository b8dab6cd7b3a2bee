using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Writes the text that a document had when a snapshot reached it, part by part, while commands change the document.
///
/// Before a word of the document is overwritten, its old value is saved; before a block is freed or its contents move, the block is. Only
/// the first copy for an address is kept, since it is the only one that can be from the start. The capture follows the old addresses, and
/// reads each word from the saved words, else from the saved block, else from the document. So changing one field costs one saved word.
/// </summary>
/// <param name="tree">The documents that report changes to it; null if the document does not change.</param>
/// <param name="root">The document.</param>
internal sealed unsafe class JsonCapture(JsonTree? tree, nint root) : NodeCapture
{
    private const int ChunkBytes = 64 * 1024;
    private const int EntryBytes = 32;

    private readonly JsonValue _top = ((JsonRoot*)root)->Top;
    private readonly Dictionary<(nint Block, long Word), ulong> _words = [];
    private readonly Dictionary<nint, nint> _blocks = [];
    private readonly List<nint> _chunks = [];
    private readonly Stack<(JsonValue Value, int Next)> _open = new();
    private readonly GrowableBuffer _text = new();
    private nint _chunk;
    private nuint _chunkLeft;
    private long _savedBytes;
    private bool _hasBegun;

    /// <inheritdoc/>
    public override long HeldBytes => _savedBytes + (long)EntryBytes * (_words.Count + _blocks.Count);

    /// <summary>A word of a block is about to be overwritten.</summary>
    public void SaveWord(nint block, ulong* word)
    {
        if (block != root && !_blocks.ContainsKey(block)) _words.TryAdd((block, word - (ulong*)block), *word);
    }

    /// <summary>The block of a value is about to be freed, or to change in many places.</summary>
    public void SaveBlock(JsonValue value)
    {
        ref nint copy = ref CollectionsMarshal.GetValueRefOrAddDefault(_blocks, value.Block, out bool isSaved);
        if (isSaved) return;
        nuint bytes = value.IsContainer ? JsonContainer.ItemBytesOf(value.IsMap, value.Container->Capacity) : value.BlockBytes;
        copy = Allocate((bytes + 7) & ~(nuint)7);
        Buffer.MemoryCopy((void*)value.Block, (void*)copy, bytes, bytes);
    }

    /// <inheritdoc/>
    public override bool Rehearse(ElementBuffer into, int targetBytes)
    {
        if (!Copy(into, targetBytes)) return false;
        _text.Clear();
        _hasBegun = false;
        return true;
    }

    /// <inheritdoc/>
    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        var writer = new JsonWriter(_text);
        if (!_hasBegun) Begin(ref writer, _top);
        _hasBegun = true;
        while (writer.Length < JsonTree.FragmentBytes && _open.TryPop(out (JsonValue Value, int Next) open))
        {
            if (open.Value.IsContainer) ContinueContainer(ref writer, open.Value, open.Next);
            else ContinueText(ref writer, open.Value, open.Next);
        }

        writer.Flush();
        Span<byte> text = _text.Written;
        if (_open.Count == 0)
        {
            new ModuleWriter(into).String(text);
            return true;
        }

        new ModuleWriter(into).Fragment(text[..JsonTree.FragmentBytes]);
        text[JsonTree.FragmentBytes..].CopyTo(text);
        _text.Truncate(text.Length - JsonTree.FragmentBytes);
        return false;
    }

    /// <summary>Documents have no marked nodes: they call <see cref="SaveWord"/> and <see cref="SaveBlock"/>.</summary>
    public override void Take(nint node) => throw new InvalidOperationException("A JSON document has no marked nodes");

    /// <inheritdoc/>
    public override void Dispose()
    {
        tree?.EndCapture(root);
        foreach (nint chunk in _chunks) NativeMemory.Free((void*)chunk);
        _chunks.Clear();
        _text.Dispose();
    }

    private void Begin(ref JsonWriter writer, JsonValue value)
    {
        if (value.Block == 0 || !(value.IsContainer || value.Tag == JsonValue.TextTag))
        {
            writer.Write(AtStart(value));
            return;
        }

        writer.Raw(value.IsMap ? (byte)'{' : value.IsArray ? (byte)'[' : (byte)'"');
        _open.Push((value, 0));
    }

    private void ContinueContainer(ref JsonWriter writer, JsonValue container, int next)
    {
        ulong header = WordAtStart(container, 0);
        if (next == ((JsonContainer*)&header)->Count * container.Stride)
        {
            writer.Raw(container.IsMap ? (byte)'}' : (byte)']');
            return;
        }

        if (next > 0) writer.Raw(container.IsMap && next % 2 == 1 ? (byte)':' : (byte)',');
        _open.Push((container, next + 1));
        Begin(ref writer, new JsonValue(WordAtStart(container, 1 + next)));
    }

    private void ContinueText(ref JsonWriter writer, JsonValue text, int next)
    {
        JsonValue old = AtStart(text);
        ReadOnlySpan<byte> rest = old.Text[next..];
        writer.Escaped(rest[..Math.Min(rest.Length, ChunkBytes)]);
        if (rest.Length > ChunkBytes) _open.Push((text, next + ChunkBytes));
        else writer.Raw((byte)'"');
    }

    private JsonValue AtStart(JsonValue value) => _blocks.TryGetValue(value.Block, out nint copy) ? value.At(copy) : value;

    private ulong WordAtStart(JsonValue container, int word) =>
        _words.TryGetValue((container.Block, word), out ulong saved) ? saved : ((ulong*)AtStart(container).Block)[word];

    private nint Allocate(nuint bytes)
    {
        if (bytes > ChunkBytes / 8) return NewChunk(bytes);
        if (bytes > _chunkLeft) (_chunk, _chunkLeft) = (NewChunk(ChunkBytes), ChunkBytes);
        _chunkLeft -= bytes;
        return _chunk + (nint)_chunkLeft;
    }

    private nint NewChunk(nuint bytes)
    {
        _savedBytes += (long)bytes;
        _chunks.Add((nint)NativeMemory.Alloc(bytes));
        return _chunks[^1];
    }
}
