// TOPK.*: the most frequent items of a stream.
using System;
using System.Buffers;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;
using static Hexad.Commands.SketchCalls;

namespace Hexad.Commands;

internal static class TopKCommands
{
    private const ObjectType TopK = ObjectType.TopK;
    private const int MaxIncrement = 100_000;

    private static ReadOnlySpan<byte> NotFound => "TopK: key does not exist"u8;

    [Command("TOPK.RESERVE", arity: -3, Writes, Group.Module, Since,
        syntax: "key:key topk:integer [params:{width:integer depth:integer decay:double}]", Categories = Acl.TopK,
        Summary = "Creates a sketch that keeps a list of the most frequent items.", Complexity = "O(1)")]
    [Key(1, Inserted)]
    internal static void Reserve(ref CommandContext call)
    {
        if (call.Count is not (3 or 6))
        {
            RefuseArity(call);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        bool isFree = !entry.Found || Refuse(call, "TopK: key already exists"u8);
        if (!isFree || !TryShape(call, out TopKHead head)) return;
        TopKSketches sketches = Structure<TopKSketches>(call, TopK);
        CollectionEdit edit = call.Db.Build(TopK);
        edit.Become(ObjectEncoding.Native, sketches.NewRoot());
        sketches.Start(edit.Root, head);
        sketches.AddHeap(edit.Root);
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    [Command("TOPK.ADD", arity: -3, Writes, Group.Module, Since, syntax: "key:key item+", Categories = Acl.TopK,
        Summary = "Counts items in a top-k sketch, and returns those that have to leave its list.",
        Complexity = "O(N * (K + D)) for N items, a list of K and D rows.")]
    [Key(1, Updated)]
    internal static void Add(ref CommandContext call) => Count(call, hasIncrements: false);

    [Command("TOPK.INCRBY", arity: -4, Writes, Group.Module, Since,
        syntax: "key:key items:{item increment:integer}+", Categories = Acl.TopK,
        Summary = "Adds to the counts of items in a top-k sketch, and returns those that have to leave its list.",
        Complexity = "O(N * (K + D)) for N items, a list of K and D rows.")]
    [Key(1, Updated)]
    internal static void Increment(ref CommandContext call)
    {
        if (call.Count % 2 == 0) Count(call, hasIncrements: true);
        else RefuseArity(call);
    }

    [Command("TOPK.QUERY", arity: -3, Reads, Group.Module, Since, syntax: "key:key item+", Categories = Acl.TopK,
        Summary = "Returns for each item whether it is in the list of a top-k sketch.",
        Complexity = "O(N * K) for N items and a list of K.")]
    [Key(1, Read)]
    internal static void Query(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, TopK, NotFound)) return;
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++) call.Reply.Boolean(TopKSketches.Contains(entry.Root, call[i]));
    }

    [Command("TOPK.COUNT", arity: -3, Reads, Group.Module, Since, syntax: "key:key item+", Categories = Acl.TopK,
        Summary = "Returns the counts of items in a top-k sketch, which may be too low.",
        Complexity = "O(N * (K + D)) for N items, a list of K and D rows.")]
    [Key(1, Read)]
    internal static void Counts(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, TopK, NotFound)) return;
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++) call.Reply.Integer(TopKSketches.Count(entry.Root, call[i]));
    }

    [Command("TOPK.LIST", arity: -2, Reads, Group.Module, Since, syntax: "key:key [WITHCOUNT]", Categories = Acl.TopK,
        Summary = "Returns the list of a top-k sketch, the most frequent item first.", Complexity = "O(K * log(K)) for a list of K.")]
    [Key(1, Read)]
    internal static void List(ref CommandContext call)
    {
        if (call.Count > 3)
        {
            RefuseArity(call);
            return;
        }

        bool withCounts = call.Count == 3;
        if (withCounts && !call.IsKeyword(2, "WITHCOUNT"u8))
        {
            call.Reply.Error("WITHCOUNT keyword expected"u8);
            return;
        }

        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, TopK, NotFound)) return;
        int k = (int)TopKSketches.HeadOf(entry.Root).K, count = 0;
        ulong[] order = ArrayPool<ulong>.Shared.Rent(k);
        for (int place = 0; place < k; place++)
        {
            if (TopKSketches.CountAt(entry.Root, place) is > 0 and var seen) order[count++] = (ulong)~seen << 32 | (uint)place;
        }

        order.AsSpan(0, count).Sort();
        call.Reply.Array(withCounts ? 2 * count : count);
        foreach (ulong ranked in order.AsSpan(0, count))
        {
            call.Reply.Bulk(TopKSketches.NameAt(entry.Root, (int)ranked));
            if (withCounts) call.Reply.Integer(TopKSketches.CountAt(entry.Root, (int)ranked));
        }

        ArrayPool<ulong>.Shared.Return(order);
    }

    [Command("TOPK.INFO", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.TopK,
        Summary = "Returns the length of the list, the width, depth and decay of a top-k sketch.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Info(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, TopK, NotFound)) return;
        TopKHead head = TopKSketches.HeadOf(entry.Root);
        call.Reply.Map(4);
        Field(call, "k"u8, head.K);
        Field(call, "width"u8, head.Width);
        Field(call, "depth"u8, head.Depth);
        call.Reply.Simple("decay"u8);
        call.Reply.Double(head.Decay);
    }

    private static bool TryShape(in CommandContext call, out TopKHead head)
    {
        head = default;
        (long width, long depth, double decay) = (8, 7, 0.9);
        if (!TryWhole(call, 2, 1, uint.MaxValue, "TopK: invalid k"u8, out long k)) return false;
        if (call.Count > 3)
        {
            if (!TryWhole(call, 3, 1, uint.MaxValue, "TopK: invalid width"u8, out width)) return false;
            if (!TryWhole(call, 4, 1, uint.MaxValue, "TopK: invalid depth"u8, out depth)) return false;
            if (!FloatText.TryParse(call[5], out decay) || decay is <= 0 or > 1)
                return Refuse(call, "TopK: invalid decay value. must be '<= 1' & '> 0'"u8);
        }

        head = new TopKHead(k, width, depth, decay);
        return HasRoomFor(call, head.Bytes)
            || Refuse(call, "ERR Insufficient memory to create topk data structure: it would exceed 1023 MB or maxmemory"u8);
    }

    // As Redis: the items before an invalid increment count, and none after it.
    private static void Count(in CommandContext call, bool hasIncrements)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!Exists(call, entry, TopK, NotFound)) return;
        TopKSketches sketches = Structure<TopKSketches>(call, TopK);
        CollectionEdit edit = call.Db.Edit(ref entry);
        int stride = hasIncrements ? 2 : 1, counted = 0;
        bool isValid = true;
        call.Reply.Array((call.Count - 2) / stride);
        for (int i = 2; i < call.Count; i += stride)
        {
            long increment = 1;
            isValid &= !hasIncrements || (NumberText.TryInt64(call[i + 1], out increment) && increment is >= 0 and <= MaxIncrement);
            if (!isValid) RefuseItem(call, "TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000"u8);
            else if (!sketches.Add(edit.Root, call[i], (uint)increment, new Expulsion(call.Reply))) call.Reply.Null();
            if (isValid) counted++;
        }

        Finish(call, ref edit, ref entry, counted);
    }

    private readonly struct Expulsion(ReplyWriter reply) : IExpulsionListener
    {
        public void Expelled(ReadOnlySpan<byte> item) => reply.Bulk(item);
    }
}
