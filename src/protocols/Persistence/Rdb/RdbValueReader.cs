// Reads values of any type and size as they arrive:
//
//   TryBegin ─▶ Read × n        each reads the elements that have arrived as one part
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Persistence.Rdb;

/// <summary>
/// Reads one value after the other. The buffers are for strings that the bytes have in another form: see <see cref="RdbScratch"/>.
/// </summary>
internal sealed class RdbValueReader
{
    private const int PartBytes = 64 * 1024;

    private readonly RdbCodecs _codecs = new();
    private readonly RdbScratch _scratch;
    private RdbCodec _codec;
    private RdbFormat _format;
    private long _left;
    private bool _hasItems;

    public RdbValueReader(GrowableBuffer scratch, GrowableBuffer otherScratch)
    {
        _scratch = new RdbScratch(scratch, otherScratch);
        _codecs.TryFind(RdbType.String, RdbFlavour.Redis, default, out _codec, out _format);
    }

    /// <summary>Whether a value has begun and not ended.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The data type of the value.</summary>
    public ObjectType Type => _codec.Type;

    /// <summary>The encoding of the parts.</summary>
    public ObjectEncoding Encoding => _format.Encoding;

    /// <summary>Whether the value turned out to have no elements. No current server writes such a value.</summary>
    public bool WasEmpty { get; private set; }

    /// <summary>The number of elements that the file announces; 1 for a value in one block; the length of a long string.</summary>
    public long ItemCount { get; private set; }

    /// <summary>The number of elements that have been read, of all values.</summary>
    public long ElementsRead { get; private set; }

    /// <summary>Begins a value. Returns false if Hexad cannot read this type number.</summary>
    public bool TryBegin(byte code, RdbFlavour flavour, ref RdbCursor cursor)
    {
        // The type of a module's value is known only with its id.
        RdbCursor ahead = cursor;
        if (code == RdbType.Module2) ahead.Unsigned();
        if (!ahead.IsGood)
        {
            cursor = ahead;
            return true;
        }

        if (!_codecs.TryFind(code, flavour, cursor, out _codec, out _format)) return false;
        WasEmpty = _hasItems = IsOpen = false;
        _left = _codec.BeginRead(_format, ref cursor);
        ItemCount = _codec.ItemCountOf(_left);
        if (!cursor.IsGood) return true;
        WasEmpty = _left == 0;
        IsOpen = _left > 0;
        return true;
    }

    /// <summary>
    /// Adds the complete elements that have arrived, up to the size of a part, to <paramref name="items"/>. Returns whether there were any.
    /// </summary>
    public bool Read(ref RdbCursor cursor, ElementBuffer items)
    {
        int start = items.Length;
        for (bool isFirst = true; _left > 0 && items.Length - start < PartBytes; isFirst = false)
        {
            RdbCursor before = cursor;
            bool hasMore = _codec.Read(_format, ref cursor, _scratch, items);
            if (!cursor.IsGood)
            {
                // The elements before this one count. This one is read again when the rest of it has arrived.
                if (cursor.State == CursorState.Short && !isFirst) cursor = before;
                break;
            }

            ElementsRead++;
            if (!hasMore) _left--;
        }

        bool any = items.Length > start;
        _hasItems |= any;
        if (_left > 0 || !cursor.IsGood) return any;
        IsOpen = false;
        WasEmpty = !_hasItems && Type != ObjectType.String;
        return any;
    }
}
