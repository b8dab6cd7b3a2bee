// Commands that return elements and properties of an array. A key that does not exist is an array without elements.
using System;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class ArrayReads
{
    // Gaps are part of the reply to ARGETRANGE, so its size does not follow from the data.
    private const ulong MaxRange = 1_000_000;

    [Command("ARGET", arity: 3, Flags.ReadOnly | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key index:integer",
        Categories = Acl.Array,
        Summary = "Returns the element at an index of an array.", Complexity = "O(log(N)) where N is the number of elements.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Get(ref CommandContext call)
    {
        if (ArrayArguments.TryRoot(call, out nint root) && ArrayArguments.TryIndex(call, 2, out ulong index))
            Element(call.Reply, root, index);
    }

    [Command("ARMGET", arity: -3, Flags.ReadOnly | Flags.Fast, Group.Array, since: "8.8.0",
        syntax: "key:key index:integer+",
        Categories = Acl.Array,
        Summary = "Returns the elements at several indexes of an array.",
        Complexity = "O(log(N)) for each index, where N is the number of elements.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void GetMany(ref CommandContext call)
    {
        if (!ArrayArguments.TryRoot(call, out nint root) || !ArrayArguments.AreIndexes(call)) return;
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++) Element(call.Reply, root, ArrayArguments.IndexAt(call, i));
    }

    [Command("ARGETRANGE", arity: 4, Flags.ReadOnly, Group.Array, since: "8.8.0",
        syntax: "key:key start:integer end:integer",
        Categories = Acl.Array,
        Summary = "Returns an element or nil for each index in a range of up to a million.",
        Complexity = "O(log(N)+M) where N is the number of elements and M the length of the range.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void GetRange(ref CommandContext call)
    {
        if (!ArrayArguments.TryIndex(call, 2, out ulong from) || !ArrayArguments.TryIndex(call, 3, out ulong to)) return;
        if (!ArrayArguments.TryRoot(call, out nint root)) return;
        if (!ArrayArguments.Check(call, Distance(from, to) < MaxRange, "ERR range exceeds maximum of 1000000 items"u8)) return;
        call.Reply.Array((long)Distance(from, to) + 1);
        Range(call.Reply, root, from, to);
    }

    [Command("ARSCAN", arity: -4, Flags.ReadOnly, Group.Array, since: "8.8.0",
        syntax: "key:key start:integer end:integer [LIMIT limit:integer]",
        Categories = Acl.Array,
        Summary = "Returns the elements of an array in a range of indexes, each with its index.",
        Complexity = "O(log(N)+M) where N is the number of elements and M the number of returned ones.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Scan(ref CommandContext call)
    {
        long most = long.MaxValue, count = 0;
        if (!ArrayArguments.TryIndex(call, 2, out ulong from) || !ArrayArguments.TryIndex(call, 3, out ulong to)) return;
        if (!ArrayArguments.HasArity(call, call.Count is 4 or 6)) return;
        if (call.Count == 6 && !ArrayArguments.Check(call, call.IsKeyword(4, "LIMIT"u8), ErrorReplies.Syntax)) return;
        if ((call.Count == 6 && !ArrayArguments.TryLimit(call, 5, out most)) || !ArrayArguments.TryRoot(call, out nint root)) return;
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        call.Reply.BeginCounted();
        for (ArrayCursor cursor = root == 0 ? default : new(root, from, to); count < most && cursor.MoveNext(); count++)
        {
            call.Reply.Array(2);
            call.Reply.Unsigned(cursor.Index);
            call.Reply.Bulk(cursor.Value(room));
        }

        call.Reply.EndCountedArray(count);
    }

    [Command("ARLASTITEMS", arity: -3, Flags.ReadOnly, Group.Array, since: "8.8.0",
        syntax: "key:key count:integer [REV]",
        Categories = Acl.Array,
        Summary = "Returns the elements that were inserted last, the oldest first.",
        Complexity = "O(log(N)+M) where N is the number of elements and M the number of returned ones.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void LastItems(ref CommandContext call)
    {
        nint root = 0;
        if (!call.TryLong(2, out long wanted, "ERR invalid COUNT"u8)) return;
        if (wanted > 0 && !ArrayArguments.HasArity(call, call.Count <= 4)) return;
        if (wanted > 0 && !ArrayArguments.Check(call, call.Count == 3 || call.IsKeyword(3, "REV"u8), ErrorReplies.Syntax)) return;
        if (wanted > 0 && !ArrayArguments.TryRoot(call, out root)) return;
        ulong count = root == 0 ? 0 : (ulong)Math.Min(wanted, ArrayArguments.Arrays(call).CountOf(root));
        call.Reply.Array((long)count);
        if (count == 0) return;

        // The indexes before the cursor, and then, as in a ring, those at the end of the array.
        ulong length = SparseArrays.LengthOf(root), end = SparseArrays.CursorOf(root) is var cursor and > 0 ? cursor : length;
        ulong first = end - Math.Min(count, end), wrapped = count - (end - first);
        if (call.Count == 4) Range(call.Reply, root, end - 1, first);
        if (wrapped > 0 && call.Count == 4) Range(call.Reply, root, length - 1, length - wrapped);
        if (wrapped > 0 && call.Count == 3) Range(call.Reply, root, length - wrapped, length - 1);
        if (call.Count == 3) Range(call.Reply, root, first, end - 1);
    }

    [Command("ARLEN", arity: 2, Flags.ReadOnly | Flags.Fast, Group.Array, since: "8.8.0", syntax: "key:key",
        Categories = Acl.Array,
        Summary = "Returns the length of an array: its greatest index plus 1.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Length(ref CommandContext call)
    {
        if (ArrayArguments.TryRoot(call, out nint root)) call.Reply.Unsigned(root == 0 ? 0 : SparseArrays.LengthOf(root));
    }

    [Command("ARCOUNT", arity: 2, Flags.ReadOnly | Flags.Fast, Group.Array, since: "8.8.0", syntax: "key:key",
        Categories = Acl.Array,
        Summary = "Returns the number of elements of an array.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Count(ref CommandContext call)
    {
        if (ArrayArguments.TryRoot(call, out nint root)) call.Reply.Integer(root == 0 ? 0 : ArrayArguments.Arrays(call).CountOf(root));
    }

    [Command("ARNEXT", arity: 2, Flags.ReadOnly | Flags.Fast, Group.Array, since: "8.8.0", syntax: "key:key",
        Categories = Acl.Array,
        Summary = "Returns the cursor of an array: the index that ARINSERT sets next, or nil if none is left.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Next(ref CommandContext call)
    {
        if (!ArrayArguments.TryRoot(call, out nint root)) return;
        ulong cursor = root == 0 ? 0 : SparseArrays.CursorOf(root);
        if (cursor > SparseArrays.MaxIndex) call.Reply.Null();
        else call.Reply.Unsigned(cursor);
    }

    [Command("ARINFO", arity: -2, Flags.ReadOnly, Group.Array, since: "8.8.0", syntax: "key:key [FULL]",
        Categories = Acl.Array,
        Summary = "Returns the size and the cursor of an array, and how it is stored.",
        Complexity = "O(1); O(N) with FULL, where N is the number of slices.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Info(ref CommandContext call)
    {
        bool isFull = call.Count == 3 && call.IsKeyword(2, "FULL"u8);
        if (!ArrayArguments.Check(call, call.Count == 2 || isFull, ErrorReplies.Syntax)) return;
        if (!ArrayArguments.TryRoot(call, out nint root) || !ArrayArguments.Check(call, root != 0, ErrorReplies.NoSuchKey)) return;
        ReplyWriter reply = call.Reply;
        (long slices, long leaves) = SparseArrays.ShapeOf(root);
        reply.Map(isFull ? 12 : 7);
        Field(reply, "count"u8, (ulong)ArrayArguments.Arrays(call).CountOf(root));
        Field(reply, "len"u8, SparseArrays.LengthOf(root));
        Field(reply, "next-insert-index"u8, SparseArrays.CursorOf(root) is var cursor and <= SparseArrays.MaxIndex ? cursor : 0);
        Field(reply, "slices"u8, (ulong)slices);
        Field(reply, "directory-size"u8, (ulong)slices);
        Field(reply, "super-dir-entries"u8, leaves > 1 ? (ulong)leaves : 0);
        Field(reply, "slice-size"u8, SparseArrays.SliceSize);
        if (!isFull) return;
        SliceUse use = SparseArrays.UseOf(root);
        Field(reply, "dense-slices"u8, (ulong)use.Dense);
        Field(reply, "sparse-slices"u8, (ulong)use.Sparse);
        Ratio(reply, "avg-dense-size"u8, use.DenseRoom, use.Dense);
        Ratio(reply, "avg-dense-fill"u8, use.DenseElements, use.DenseRoom);
        Ratio(reply, "avg-sparse-size"u8, use.SparseRoom, use.Sparse);
    }

    private static void Field(ReplyWriter reply, ReadOnlySpan<byte> name, ulong value)
    {
        reply.Bulk(name);
        reply.Unsigned(value);
    }

    private static void Ratio(ReplyWriter reply, ReadOnlySpan<byte> name, long sum, long count)
    {
        reply.Bulk(name);
        reply.Double(count == 0 ? 0 : (double)sum / count);
    }

    private static ulong Distance(ulong one, ulong other) => Math.Max(one, other) - Math.Min(one, other);

    private static void Element(ReplyWriter reply, nint root, ulong index)
    {
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        if (root != 0 && SparseArrays.TryGet(root, index, room, out ReadOnlySpan<byte> value)) reply.Bulk(value);
        else reply.Null();
    }

    /// <summary>Writes an element or null for each index from one to another, in either direction.</summary>
    private static void Range(ReplyWriter reply, nint root, ulong from, ulong to)
    {
        Span<byte> room = stackalloc byte[SparseArrays.RoomBytes];
        ulong written = 0;
        for (ArrayCursor cursor = root == 0 ? default : new(root, from, to); cursor.MoveNext(); written++)
        {
            for (; written < Distance(from, cursor.Index); written++) reply.Null();
            reply.Bulk(cursor.Value(room));
        }

        for (; written <= Distance(from, to); written++) reply.Null();
    }
}
