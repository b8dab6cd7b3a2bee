using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Builds a document from JSON text that comes in pieces, and keeps only a few of them. A value that ends within the next 32 KB goes to
/// <see cref="JsonParser"/>. A longer array, object or string is opened: it grows in its place, and the document can be freed and
/// defragmented after each piece. The index of an object is rebuilt in one step when its capacity changes, so the capacity of a large one
/// is estimated from the length of the text that is left.
/// </summary>
/// <param name="tree">The documents of the node.</param>
/// <param name="textBytes">The length of the whole text.</param>
/// <param name="maxSize">The limit of <see cref="JsonDocument.Size"/>.</param>
public sealed unsafe class JsonPieceReader(JsonTree tree, long textBytes, long maxSize)
{
    private const int WindowBytes = 32 * 1024;
    private const int Refused = -1;
    private const int EstimatedFromMembers = 8 * 1024, MaxGrowthFactor = 128;

    private readonly GrowableBuffer _waiting = new();
    private readonly GrowableBuffer _quoted = new();
    private readonly (int Item, long StartByte)[] _levels = new (int, long)[JsonValue.MaxDepth];
    private JsonRoot* _root;
    private JsonValue* _open;
    private int _depth;
    private long _readBytes;
    private Expected _expected = Expected.Item;

    private enum Expected : byte
    {
        Item,
        ItemOrEnd,
        Separator,
        RestOfText,
    }

    /// <summary>The length of the whole text, or the latest estimate of it.</summary>
    public long TextBytes { get; set; } = textBytes;

    private JsonHeap Heap => tree.Heap;

    private bool IsInMap => _depth > 0 && _open->IsMap;

    // The position of the latest item in the innermost open value; -1 before the first.
    private ref int Item => ref _levels[_depth - 1].Item;

    private JsonValue* Latest => _depth == 0 ? &_root->Top : _open->First + Item;

    private bool FollowsName => IsInMap && Item % 2 == 0;

    /// <summary>Adds the next piece to a document that was created as null. Returns false if the text is not accepted.</summary>
    public bool Take(nint root, ReadOnlySpan<byte> piece, bool isLast)
    {
        _waiting.Append(piece);
        if (!isLast && _waiting.Length < 2 * WindowBytes) return true;
        _root = (JsonRoot*)root;
        FindOpen();
        Span<byte> rest = _waiting.Written;
        while (rest.Length > (isLast ? 0 : WindowBytes))
        {
            int read = Step(rest[..Math.Min(rest.Length, WindowBytes)]);
            if (read == Refused || _root->Size > maxSize) return false;
            rest = rest[read..];
            _readBytes += read;
        }

        rest.CopyTo(_waiting.Written);
        _waiting.Truncate(rest.Length);
        return !isLast || (_depth == 0 && _expected == Expected.Separator);
    }

    // Returns the number of bytes read.
    private int Step(ReadOnlySpan<byte> text)
    {
        if (_expected == Expected.RestOfText) return ContinueText(text);
        if (text[0] is (byte)' ' or (byte)'\n' or (byte)'\t' or (byte)'\r') return 1;
        bool isEnd = _depth > 0 && !FollowsName && text[0] == (IsInMap ? '}' : ']');
        if (isEnd && _expected != Expected.Item)
        {
            Close();
            return 1;
        }

        if (_expected != Expected.Separator) return IsInMap && !FollowsName && text[0] != '"' ? Refused : ReadItem(text);
        _expected = Expected.Item;
        return _depth > 0 && text[0] == (FollowsName ? ':' : ',') ? 1 : Refused;
    }

    private int ReadItem(ReadOnlySpan<byte> text)
    {
        int length = LengthOfValue(text);
        if (length == Refused) return Open(text[0]) ? 1 : Refused;
        if (!new JsonParser(tree.Builder, text[..length], maxSize).TryParse(out JsonItem item)) return Refused;
        Add(item);
        EndItem();
        return _depth + item.Depth <= JsonValue.MaxDepth ? length : Refused;
    }

    private bool Open(byte first)
    {
        if (first == '"')
        {
            Add(new JsonItem(Heap.NewText(default, escapedLength: 0, room: 0)));
            _expected = Expected.RestOfText;
            return true;
        }

        if (first is not ((byte)'[' or (byte)'{') || _depth == JsonValue.MaxDepth) return false;
        Add(new JsonItem(first == '{' ? JsonValue.EmptyMap : JsonValue.EmptyArray));
        _levels[_depth++] = (-1, _readBytes);
        _expected = Expected.ItemOrEnd;
        FindOpen();
        return true;
    }

    private void Add(in JsonItem item)
    {
        if (FollowsName) Item++;
        else if (_depth > 0) AddPlace();
        _root->Size += item.Size - Heap.Free(*Latest);
        *Latest = item.Value;
    }

    // Appends an element, or a name and a value, as null.
    private void AddPlace()
    {
        int count = _open->Count;
        if (count == 0 || count == _open->Container->Capacity) Resize(IsInMap ? EstimateMembers(count) : Grown(count));
        Item = count * _open->Stride;
        new Span<JsonValue>(Latest, _open->Stride).Fill(JsonValue.Null);
        _root->Size += _open->Stride * JsonValue.Null.OwnSize;
        *_open->Container = new(count + 1, _open->Container->Capacity);
    }

    // A name that occurs again keeps its first position and gets the new value.
    private void EndItem()
    {
        _expected = Expected.Separator;
        if (!FollowsName) return;
        JsonContainer withName = *_open->Container;
        *_open->Container = withName with { Count = withName.Count - 1 };
        int earlier = Heap.Index.Find(*_open, Latest->Text);
        if (earlier >= 0)
        {
            _root->Size -= Heap.Free(*Latest) + JsonValue.Null.OwnSize;
            Item = 2 * earlier;
            return;
        }

        Heap.Index.Add(*_open, withName.Count - 1);
        *_open->Container = withName;
    }

    private void Close()
    {
        int count = _open->Count;
        if (count > 0 && _open->Container->Capacity > (IsInMap ? count + count / 2 : count)) Resize(count);
        _depth--;
        _expected = Expected.Separator;
        FindOpen();
    }

    private int EstimateMembers(int count)
    {
        if (count < EstimatedFromMembers) return Math.Max(2 * count, 16);
        long further = (long)count * (TextBytes - _readBytes) / (_readBytes - _levels[_depth - 1].StartByte);
        return count + (int)Math.Clamp(further + further / 8, count / 4, (long)count * MaxGrowthFactor);
    }

    private void Resize(int capacity)
    {
        JsonValue old = *_open;
        int count = old.Count;
        if (old.IsArray && count > 0)
        {
            *_open = old.At(Heap.Slabs.Reallocate(old.Block, old.BlockBytes, JsonContainer.BytesOf(isMap: false, capacity)));
            *_open->Container = new(count, capacity);
            return;
        }

        *_open = Heap.NewContainer(old.Tag, count, capacity);
        old.Items.CopyTo(new Span<JsonValue>(_open->First, count * old.Stride));
        if (old.IsMap) Heap.Index.Rebuild(*_open, old);
        if (count > 0) Heap.FreeBlock(old, null);
    }

    private int ContinueText(ReadOnlySpan<byte> text)
    {
        int length = LengthOfCharacters(text);
        bool isOver = length < text.Length && text[length] == '"';
        _quoted.Clear();
        _quoted.Append((byte)'"');
        _quoted.Append(text[..length]);
        _quoted.Append((byte)'"');
        if ((length == 0 && !isOver) || !new JsonParser(tree.Builder, _quoted.Written, maxSize).TryParse(out JsonItem item)) return Refused;
        JsonValue characters = item.Value;
        Append(Latest, characters.Text, isOver);
        Heap.Free(characters);
        if (!isOver) return length;
        EndItem();
        return length + 1;
    }

    private void Append(JsonValue* text, scoped ReadOnlySpan<byte> characters, bool isLast)
    {
        JsonTextHeader old = *text->Header;
        int length = old.Length + characters.Length, escapedLength = (int)JsonEscapes.LengthOf(characters);
        int room = isLast ? length : length <= old.Room ? old.Room : Grown(length);
        *text = text->At(Heap.Slabs.Reallocate(text->Block, text->BlockBytes, (nuint)(sizeof(JsonTextHeader) + room)));
        *text->Header = new(length, room, old.EscapedLength + escapedLength);
        characters.CopyTo(new Span<byte>((byte*)(text->Header + 1) + old.Length, characters.Length));
        _root->Size += escapedLength;
    }

    private void FindOpen()
    {
        _open = &_root->Top;
        for (int depth = 1; depth < _depth; depth++) _open = _open->First + _levels[depth - 1].Item;
    }

    private static int Grown(int size) => size + size / 16 + 1024;

    // The length of the value at the start, if it is valid. Refused if it does not end within the window.
    private static int LengthOfValue(ReadOnlySpan<byte> text)
    {
        if (text[0] is not ((byte)'"' or (byte)'[' or (byte)'{'))
        {
            int end = text.IndexOfAny((byte)',', (byte)']', (byte)'}');
            if (end < 0) end = text.IndexOfAny(" \n\t\r"u8);
            return end < 0 && text.Length < WindowBytes ? text.Length : end;
        }

        for (int at = 0, depth = 0; at < text.Length;)
        {
            byte next = text[at++];
            if (next == '"')
            {
                at += LengthOfCharacters(text[at..]);
                if (at == text.Length || text[at++] != '"') break;
            }

            depth += next is (byte)'[' or (byte)'{' ? 1 : next is (byte)']' or (byte)'}' ? -1 : 0;
            if (depth == 0) return at;
        }

        return Refused;
    }

    // The length of the whole characters before the closing quote, or before the end. A pair of surrogates is one character.
    private static int LengthOfCharacters(ReadOnlySpan<byte> text)
    {
        const int EscapeBytes = 6, MaxRuneBytes = 4;
        int at = 0;
        for (int plain; (plain = text[at..].IndexOfAny((byte)'"', (byte)'\\')) >= 0;)
        {
            at += plain;
            if (text[at] == '"') return at;
            int length = text[at..] switch
            {
                [_, (byte)'u', var first, var second, ..] when (first | 0x20) == 'd' && "89abAB"u8.Contains(second) => 2 * EscapeBytes,
                [_, (byte)'u', ..] => EscapeBytes,
                _ => 2,
            };
            if (length > text.Length - at) return at;
            at += length;
        }

        int end = text.Length;
        while (end > Math.Max(at, text.Length - MaxRuneBytes) && text[end - 1] >= 0x80)
        {
            if (text[--end] >= 0xC0) break;
        }

        return end;
    }
}
