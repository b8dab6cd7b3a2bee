using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Builds a document from JSON text that comes in pieces, and keeps only a few of them. A value that ends within the next 32 KB goes to
/// <see cref="JsonParser"/>. A longer array, object or string is opened: it grows in its place, as the last item of the one around it.
/// An open object is stored as an array of names and values. So the document can be freed and defragmented after each piece.
/// </summary>
/// <param name="tree">The documents of the node.</param>
/// <param name="maxSize">The limit of <see cref="JsonDocument.Size"/>.</param>
public sealed unsafe class JsonPieceReader(JsonTree tree, long maxSize)
{
    private const int WindowBytes = 32 * 1024;
    private const int Refused = -1;

    private readonly GrowableBuffer _waiting = new();
    private readonly GrowableBuffer _quoted = new();
    private readonly bool[] _isMap = new bool[JsonValue.MaxDepth];
    private JsonRoot* _root;
    private JsonValue* _open;
    private int _depth;
    private Expected _expected = Expected.Item;

    private enum Expected : byte
    {
        Item,
        ItemOrEnd,
        Separator,
        RestOfText,
    }

    private JsonHeap Heap => tree.Heap;

    private bool IsInMap => _depth > 0 && _isMap[_depth - 1];

    private bool FollowsName => IsInMap && _open->Count % 2 == 1;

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
        _expected = Expected.Separator;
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
        Add(new JsonItem(JsonValue.EmptyArray));
        _isMap[_depth++] = first == '{';
        _expected = Expected.ItemOrEnd;
        FindOpen();
        return true;
    }

    private void Add(in JsonItem item)
    {
        if (_depth == 0)
        {
            _root->Top = item.Value;
            _root->Size = item.Size;
            return;
        }

        int count = _open->Count;
        if (count == 0) *_open = Heap.NewContainer(JsonValue.ArrayTag, 0, Grown(0));
        else if (count == _open->Container->Capacity) Reshape(JsonValue.ArrayTag, count, Grown(count));
        _open->First[count] = item.Value;
        *_open->Container = new(count + 1, _open->Container->Capacity);
        _root->Size += item.Size;
    }

    private void Close()
    {
        int count = _open->Count;
        if (count == 0)
        {
            *_open = IsInMap ? JsonValue.EmptyMap : JsonValue.EmptyArray;
        }
        else if (IsInMap)
        {
            Reshape(JsonValue.MapTag, 0, count / 2);
            Heap.FillMap(*_open, new ReadOnlySpan<JsonValue>(_open->First, count), ref _root->Size);
        }
        else
        {
            Reshape(JsonValue.ArrayTag, count, count);
        }

        _depth--;
        _expected = Expected.Separator;
        FindOpen();
    }

    private void Reshape(uint tag, int count, int capacity)
    {
        nuint bytes = JsonContainer.BytesOf(tag == JsonValue.MapTag, capacity);
        *_open = new JsonValue(tag, Heap.Slabs.Reallocate(_open->Block, _open->BlockBytes, bytes));
        *_open->Container = new(count, capacity);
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
        Append(_depth == 0 ? &_root->Top : LastOf(_open), characters.Text, isOver);
        Heap.Free(characters);
        if (!isOver) return length;
        _expected = Expected.Separator;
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
        for (int depth = 1; depth < _depth; depth++) _open = LastOf(_open);
    }

    private static JsonValue* LastOf(JsonValue* array) => array->First + array->Count - 1;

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
