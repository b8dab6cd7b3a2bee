using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The position of an element in a list with either encoding. Valid until the list changes.</summary>
/// <param name="Offset">The offset in the listpack of a small list; <see cref="Listpack.None"/> in a chain.</param>
/// <param name="Position">The position in the chain of a large list.</param>
internal readonly record struct ListCursor(int Offset, ListPosition Position)
{
    /// <summary>Whether there is such an element.</summary>
    public bool Exists => Offset != Listpack.None || Position.Exists;
}

/// <summary>A text to search for. Elements that are stored as integers are compared as integers.</summary>
internal readonly ref struct ListNeedle
{
    private readonly ReadOnlySpan<byte> _text;
    private readonly long _integer;
    private readonly bool _isInteger;

    public ListNeedle(ReadOnlySpan<byte> text)
    {
        _text = text;
        _isInteger = NumberText.TryInt64(text, out _integer);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Is(in ListpackElement element) =>
        element.IsInteger ? _isInteger && element.Integer == _integer : ShortBytes.Equal(element.Bytes, _text);
}

/// <summary>A list to read: one listpack, or a chain of them. Valid until the keyspace changes.</summary>
internal readonly ref struct ListView
{
    private readonly ListChain _chain;
    private readonly ReadOnlySpan<byte> _pack;
    private readonly nint _root;

    public ListView(ListChain chain, ReadOnlySpan<byte> pack, nint root)
    {
        _chain = chain;
        _pack = pack;
        _root = root;
    }

    /// <summary>The list of an entry.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ListView Of(scoped in CommandContext call, EntryRef entry) => Of(call.Services.Databases.Collections, entry);

    /// <summary>The same.</summary>
    public static ListView Of(Collections collections, EntryRef entry)
    {
        ListChain chain = collections.Lists;
        return entry.Encoding == ObjectEncoding.Listpack ? new ListView(chain, entry.Packed, 0) : new ListView(chain, default, entry.Root);
    }

    /// <summary>The number of elements.</summary>
    public long Count => _root == 0 ? Listpack.Count(_pack) : _chain.CountOf(_root);

    /// <summary>The element at this index; -1 is the last.</summary>
    public ListCursor Seek(long index) => _root == 0
        ? new ListCursor(Listpack.Seek(_pack, index), default)
        : new ListCursor(Listpack.None, _chain.Seek(_root, index));

    /// <summary>The element at one end.</summary>
    public ListCursor End(bool atHead) => _root == 0
        ? new ListCursor(atHead ? Listpack.First(_pack) : Listpack.Last(_pack), default)
        : new ListCursor(Listpack.None, _chain.End(_root, atHead));

    /// <summary>The element after this one.</summary>
    public ListCursor Next(ListCursor spot) => _root == 0
        ? new ListCursor(Listpack.Next(_pack, spot.Offset), default)
        : new ListCursor(Listpack.None, _chain.Next(spot.Position));

    /// <summary>The element before this one.</summary>
    public ListCursor Previous(ListCursor spot) => _root == 0
        ? new ListCursor(Listpack.Previous(_pack, spot.Offset), default)
        : new ListCursor(Listpack.None, _chain.Previous(spot.Position));

    /// <summary>Reads an element.</summary>
    public ListpackElement Read(ListCursor spot) => _root == 0 ? Listpack.Read(_pack, spot.Offset) : _chain.Read(spot.Position);

    /// <summary>Finds the first element with this text, and its index.</summary>
    public ListCursor Find(ReadOnlySpan<byte> text, out long index)
    {
        var needle = new ListNeedle(text);
        ListCursor spot = Seek(0);
        for (index = 0; spot.Exists && !needle.Is(Read(spot)); index++) spot = Next(spot);
        return spot;
    }

    /// <summary>Replies with existing elements from an index on. The caller has written the header of the array.</summary>
    public void Reply(ReplyWriter reply, long start, long count)
    {
        if (count == 0) return;
        if (_root == 0)
        {
            ReplyPacked(reply, _pack, Listpack.Seek(_pack, start), count);
            return;
        }

        for (ListPosition position = _chain.Seek(_root, start); count > 0; position = ListChain.NextNode(position))
        {
            ListRun run = _chain.RunFrom(position);
            long taken = Math.Min(count, run.Count);
            if (run.IsPlain) reply.Bulk(run.Bytes);
            else ReplyPacked(reply, run.Bytes, run.Offset, taken);
            count -= taken;
        }
    }

    /// <summary>
    /// Replies with existing elements in the order in which they are popped from one end. The caller has written the header of the array.
    /// </summary>
    public void ReplyFromEnd(ReplyWriter reply, bool atHead, long count)
    {
        if (count == 1) reply.Bulk(Read(End(atHead)));
        else if (atHead) Reply(reply, 0, count);
        else ReplyBackwards(reply, count);
    }

    private void ReplyBackwards(ReplyWriter reply, long count)
    {
        ListCursor spot = End(atHead: false);
        for (; count > 0; count--, spot = Previous(spot)) reply.Bulk(Read(spot));
    }

    private static void ReplyPacked(ReplyWriter reply, ReadOnlySpan<byte> pack, int at, long count)
    {
        for (; count > 0; count--) reply.Bulk(Listpack.Read(pack, at, out at));
    }
}
