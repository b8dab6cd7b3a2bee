// Reads a stream in any of its forms in RDB files:
//
//   stream    = packs  (id as 16 bytes, listpack) each
//               length  last id  [first id  greatest deleted id  entries added]      from the second form on
//               groups  group each
//               [deduplication]                                                    from the fourth form on
//   group     = name  last id  [entries read]                                        from the second form on
//               pending  (id as 16 bytes, delivered ms, deliveries) each
//               consumers  consumer each
//               [pending entries that no consumer owns  (id as 16 bytes) each]       from the fifth form on
//   consumer  = name  seen ms  [active ms]                                           from the third form on
//               pending  (id as 16 bytes) each
//   deduplication = seconds  most entries
//               producers  (name  entries  (name  id) each) each
//               entries added  duplicates
//
// Each call of Read takes one element and returns its pieces as StreamTree describes them. If an element is not complete yet, nothing
// changes.
using System.Buffers.Binary;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

internal sealed class RdbStreamReader
{
    private const int NothingLeft = -1;
    private const string PackFault = "Stream listpack integrity check failed.";
    private const string OrderFault = "Stream listpacks are not in the order of their ids.";
    private const string LengthFault = "Stream length does not match the entries of its listpacks.";

    private byte _code;
    private long _packsLeft;
    private long _groupsLeft;
    private long _pendingLeft;
    private long _consumersLeft;
    private long _idsLeft;
    private long _releasedLeft;
    private bool _producersCounted;
    private long _producersLeft;
    private long _namesLeft;
    private long _live;
    private StreamId _lastPack;
    private StreamId _lastLive;

    private bool HasCounters => _code >= RdbType.StreamListpacks2;

    private bool IsGroupRead => _consumersLeft == 0 && _idsLeft <= 0 && (_releasedLeft == 0 || _code < RdbType.StreamListpacks5);

    private bool AreGroupsRead => _groupsLeft == 0 && _pendingLeft == NothingLeft && _consumersLeft == NothingLeft;

    /// <summary>Whether a value in the fifth form has pending entries that no consumer owns (XNACK).</summary>
    public static bool HasReleased(RdbCursor cursor)
    {
        using var scratch = new GrowableBuffer();
        using var items = new ElementBuffer();
        var reader = new RdbStreamReader();
        reader.Begin(RdbType.StreamListpacks5, ref cursor);
        while (cursor.IsGood && reader._releasedLeft <= 0 && !reader.Read(ref cursor, scratch, items)) items.Clear();
        return reader._releasedLeft > 0;
    }

    /// <summary>Begins a stream: reads the number of nodes.</summary>
    public void Begin(byte code, ref RdbCursor cursor)
    {
        _code = code;
        _packsLeft = cursor.Length();
        _groupsLeft = _pendingLeft = _consumersLeft = _idsLeft = _releasedLeft = NothingLeft;
        _producersCounted = false;
        _live = 0;
        _lastPack = _lastLive = StreamId.Zero;
    }

    /// <summary>Reads one element. Returns true if it was the last one.</summary>
    public bool Read(ref RdbCursor cursor, GrowableBuffer scratch, ElementBuffer items)
    {
        if (_packsLeft > 0) Pack(ref cursor, scratch, items);
        else if (_groupsLeft == NothingLeft) Facts(ref cursor, items);
        else if (AreGroupsRead) return ReadDeduplication(ref cursor, scratch, items);
        else if (_idsLeft > 0) OwnId(ref cursor, items);
        else if (_consumersLeft > 0) Consumer(ref cursor, scratch, items);
        else if (_consumersLeft == 0) Released(ref cursor, items);
        else if (_pendingLeft > 0) Pending(ref cursor, items);
        else if (_pendingLeft == 0) ConsumerCount(ref cursor);
        else Group(ref cursor, scratch, items);
        if (!cursor.IsGood) return false;
        if (IsGroupRead)
        {
            items.Add((byte)StreamPiece.GroupEnd);
            _consumersLeft = _idsLeft = _releasedLeft = NothingLeft;
        }

        return AreGroupsRead && _code < RdbType.StreamListpacks4;
    }

    private void Pack(ref RdbCursor cursor, GrowableBuffer scratch, ElementBuffer items)
    {
        System.ReadOnlySpan<byte> key = cursor.String(scratch);
        StreamId id = key.Length == StreamId.Bytes ? StreamId.ReadBigEndian(key) : StreamId.Zero;
        System.ReadOnlySpan<byte> bytes = cursor.String(scratch);
        if (!cursor.IsGood) return;
        bool ascends = id > _lastPack && id > _lastLive;
        if (!ascends || !StreamTree.IsSound(bytes, id, out long live, out StreamId last))
        {
            cursor.Refuse(ascends ? PackFault : OrderFault);
            return;
        }

        _packsLeft--;
        _live += live;
        _lastPack = id;
        if (live > 0) _lastLive = last;
        items.Add((byte)StreamPiece.Pack);
        Add(items, id);
        items.Add(bytes);
        items.EndItem();
    }

    private void Facts(ref RdbCursor cursor, ElementBuffer items)
    {
        long length = cursor.Length();
        StreamId last = Id(ref cursor), first = default, deleted = default;
        long added = length;
        if (HasCounters)
        {
            first = Id(ref cursor);
            deleted = Id(ref cursor);
            added = (long)cursor.Unsigned();
        }

        long groups = cursor.Length();
        if (length != _live) cursor.Refuse(LengthFault);
        if (!cursor.IsGood) return;
        _groupsLeft = groups;
        items.Add((byte)StreamPiece.Facts);
        items.Add(length);
        Add(items, last);
        Add(items, first);
        Add(items, deleted);
        items.Add(added);
        items.Add(groups);
    }

    private void Group(ref RdbCursor cursor, GrowableBuffer scratch, ElementBuffer items)
    {
        System.ReadOnlySpan<byte> name = cursor.String(scratch);
        StreamId last = Id(ref cursor);
        long read = HasCounters ? (long)cursor.Unsigned() : StreamGroup.UncountedEntriesRead;
        long pending = cursor.Length();
        if (!cursor.IsGood) return;
        _groupsLeft--;
        _pendingLeft = pending;
        items.Add((byte)StreamPiece.Group);
        items.Add(0L);
        items.Add(name);
        Add(items, last);
        items.Add(HasCounters && read < StreamGroup.UnknownEntriesRead ? StreamGroup.UnknownEntriesRead : read);
        items.Add(pending);
    }

    private void Pending(ref RdbCursor cursor, ElementBuffer items)
    {
        System.ReadOnlySpan<byte> id = cursor.Take(StreamId.Bytes);
        long delivered = cursor.Int64();
        long deliveries = (long)cursor.Unsigned();
        if (!cursor.IsGood) return;
        _pendingLeft--;
        items.Add((byte)StreamPiece.Pending);
        items.Add(0L);
        items.Add(1L);
        Add(items, StreamId.ReadBigEndian(id));
        items.Add(delivered);
        items.Add(deliveries);
        items.Add(0L);
    }

    private void ConsumerCount(ref RdbCursor cursor)
    {
        long consumers = cursor.Length();
        if (!cursor.IsGood) return;
        _pendingLeft = NothingLeft;
        _consumersLeft = consumers;
    }

    private void Consumer(ref RdbCursor cursor, GrowableBuffer scratch, ElementBuffer items)
    {
        System.ReadOnlySpan<byte> name = cursor.String(scratch);
        long seen = cursor.Int64();
        long active = _code >= RdbType.StreamListpacks3 ? cursor.Int64() : seen;
        long pending = cursor.Length();
        if (!cursor.IsGood) return;
        _consumersLeft--;
        _idsLeft = pending;
        items.Add((byte)StreamPiece.Consumer);
        items.Add(0L);
        items.Add(name);
        items.Add(seen);
        items.Add(active);
        items.Add(pending);
    }

    private void OwnId(ref RdbCursor cursor, ElementBuffer items)
    {
        System.ReadOnlySpan<byte> id = cursor.Take(StreamId.Bytes);
        if (!cursor.IsGood) return;
        _idsLeft--;
        items.Add((byte)StreamPiece.Ids);
        items.Add(1L);
        Add(items, StreamId.ReadBigEndian(id));
    }

    private void Released(ref RdbCursor cursor, ElementBuffer items)
    {
        if (_releasedLeft == NothingLeft)
        {
            long entries = cursor.Length();
            if (cursor.IsGood) _releasedLeft = entries;
            return;
        }

        System.ReadOnlySpan<byte> id = cursor.Take(StreamId.Bytes);
        if (!cursor.IsGood) return;
        _releasedLeft--;
        items.Add((byte)StreamPiece.Released);
        Add(items, StreamId.ReadBigEndian(id));
    }

    // Reads one element of this part. Returns true if it was the last one.
    private bool ReadDeduplication(ref RdbCursor cursor, GrowableBuffer scratch, ElementBuffer items)
    {
        if (!_producersCounted)
        {
            long seconds = cursor.Length(), most = cursor.Length(), producers = cursor.Length();
            if (!cursor.IsGood) return false;
            (_producersCounted, _producersLeft, _namesLeft) = (true, producers, 0);
            items.Add((byte)StreamPiece.Limits);
            items.Add(seconds);
            items.Add(most);
            items.Add(producers);
        }
        else if (_namesLeft > 0)
        {
            System.ReadOnlySpan<byte> name = cursor.String(scratch);
            StreamId entry = Id(ref cursor);
            if (!cursor.IsGood) return false;
            _namesLeft--;
            items.Add((byte)StreamPiece.Produced);
            items.Add(name);
            Add(items, entry);
        }
        else if (_producersLeft > 0)
        {
            System.ReadOnlySpan<byte> name = cursor.String(scratch);
            long names = cursor.Length();
            if (!cursor.IsGood) return false;
            (_producersLeft, _namesLeft) = (_producersLeft - 1, names);

            // Redis leaves out the IDs whose time is over, and may write a producer without any.
            if (names == 0) return false;
            items.Add((byte)StreamPiece.Producer);
            items.Add(name);
            items.Add(names);
        }
        else
        {
            long added = (long)cursor.Unsigned(), duplicates = (long)cursor.Unsigned();
            if (!cursor.IsGood) return false;
            items.Add((byte)StreamPiece.Totals);
            items.Add(added);
            items.Add(duplicates);
            return true;
        }

        return false;
    }

    private static StreamId Id(ref RdbCursor cursor) => new(cursor.Unsigned(), cursor.Unsigned());

    private static void Add(ElementBuffer items, StreamId id)
    {
        items.Add((long)id.Ms);
        items.Add((long)id.Seq);
    }
}
