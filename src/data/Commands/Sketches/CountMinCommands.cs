// CMS.*: count-min sketches.
using System;
using System.Buffers;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.SketchCalls;

namespace Hexad.Commands;

internal static class CountMinCommands
{
    private const ObjectType CountMin = ObjectType.CountMin;

    private static ReadOnlySpan<byte> NotFound => "CMS: key does not exist"u8;

    [Command("CMS.INITBYDIM", arity: 4, Writes, Group.Module, Since, syntax: "key:key width:integer depth:integer", Categories = Acl.Cms,
        Summary = "Creates a count-min sketch with a number of counters in a number of rows.", Complexity = "O(1)")]
    [Key(1, Inserted)]
    internal static void CreateBySize(ref CommandContext call)
    {
        if (IsFree(call) && TryWhole(call, 2, 1, long.MaxValue, "CMS: invalid width"u8, out long width)
            && TryWhole(call, 3, 1, long.MaxValue, "CMS: invalid depth"u8, out long depth))
        {
            Create(call, width, depth);
        }
    }

    [Command("CMS.INITBYPROB", arity: 4, Writes, Group.Module, Since,
        syntax: "key:key error:double probability:double", Categories = Acl.Cms,
        Summary = "Creates a count-min sketch whose counts exceed a share of the total only with a certain probability.",
        Complexity = "O(1)")]
    [Key(1, Inserted)]
    internal static void CreateByError(ref CommandContext call)
    {
        if (!IsFree(call) || !TryShare(call, 2, "CMS: invalid overestimation value"u8, out double error)) return;
        if (!TryShare(call, 3, "CMS: invalid prob value"u8, out double probability)) return;
        // As Redis: the depth is computed in single precision.
        Create(call, (long)Math.Ceiling(2 / error), (long)MathF.Ceiling(MathF.Log10((float)probability) / MathF.Log10(0.5f)));
    }

    [Command("CMS.INCRBY", arity: -4, Writes, Group.Module, Since,
        syntax: "key:key items:{item increment:integer}+", Categories = Acl.Cms,
        Summary = "Adds to the counts of items in a count-min sketch, and returns them.",
        Complexity = "O(N * D) for N items and D rows.")]
    [Key(1, Updated)]
    internal static void Increment(ref CommandContext call)
    {
        if (call.Count % 2 == 1)
        {
            RefuseArity(call);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (!Exists(call, entry, CountMin, NotFound)) return;
        for (int i = 3; i < call.Count; i += 2)
        {
            if (!call.TryLong(i, out long increment, "CMS: Cannot parse number"u8)) return;
            if (increment < 0)
            {
                call.Reply.Error("CMS: Number cannot be negative"u8);
                return;
            }
        }

        CountMinSketches sketches = Structure<CountMinSketches>(call, CountMin);
        CollectionEdit edit = call.Db.Edit(ref entry);
        call.Reply.Array(call.Count / 2 - 1);
        for (int i = 2; i < call.Count; i += 2)
        {
            NumberText.TryInt64(call[i + 1], out long increment);
            uint count = sketches.Add(edit.Root, call[i], increment);
            if (count == uint.MaxValue) RefuseItem(call, "CMS: INCRBY overflow"u8);
            else call.Reply.Integer(count);
        }

        Finish(call, ref edit, ref entry, call.Count / 2 - 1);
    }

    [Command("CMS.QUERY", arity: -3, Reads, Group.Module, Since, syntax: "key:key item+", Categories = Acl.Cms,
        Summary = "Returns the counts of items in a count-min sketch, which may be too high.",
        Complexity = "O(N * D) for N items and D rows.")]
    [Key(1, Read)]
    internal static void Query(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, CountMin, NotFound)) return;
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++) call.Reply.Integer(CountMinSketches.Count(entry.Root, call[i]));
    }

    [Command("CMS.MERGE", arity: -4, Writes, Group.Module, Since,
        syntax: "destination:key numkeys:integer source:key+ [WEIGHTS weight:integer+]", Categories = Acl.Cms,
        Summary = "Replaces the counts of a count-min sketch by the weighted sums of sketches of the same shape.",
        Complexity = "O(N * C) for N sketches of C counters.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    [Key(2, Read, KeyNum = 0, FirstKey = 1)]
    internal static void Merge(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!Exists(call, entry, CountMin, NotFound) || !TryKeyCount(call, out int count)) return;
        WeightedSketch[] rented = ArrayPool<WeightedSketch>.Shared.Rent(count);
        Span<WeightedSketch> sources = rented.AsSpan(0, count);
        if (TrySources(call, CountMinSketches.HeadOf(entry.Root), sources))
        {
            entry = call.FindForWrite(call[1]);
            CollectionEdit edit = call.Db.Edit(ref entry);
            Structure<CountMinSketches>(call, CountMin).Merge(edit.Root, sources);
            Finish(call, ref edit, ref entry);
            call.Reply.Ok();
        }

        ArrayPool<WeightedSketch>.Shared.Return(rented);
    }

    [Command("CMS.INFO", arity: 2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key", Categories = Acl.Cms,
        Summary = "Returns the width, depth and total count of a count-min sketch.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Info(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!Exists(call, entry, CountMin, NotFound)) return;
        CountMinHead head = CountMinSketches.HeadOf(entry.Root);
        call.Reply.Map(3);
        Field(call, "width"u8, head.Width);
        Field(call, "depth"u8, head.Depth);
        Field(call, "count"u8, head.Total);
    }

    private static bool IsFree(in CommandContext call) => !call.FindForWrite(call[1]).Found || Refuse(call, "CMS: key already exists"u8);

    private static bool TryShare(in CommandContext call, int index, ReadOnlySpan<byte> error, out double share) =>
        (FloatText.TryParse(call[index], out share) && share is > 0 and < 1) || Refuse(call, error);

    private static void Create(in CommandContext call, long width, long depth)
    {
        var head = new CountMinHead(width, depth, 0);
        if (!HasRoomFor(call, head.Bytes))
        {
            call.Reply.Error(depth < 1 || width > long.MaxValue / depth
                ? "CMS: invalid init arguments"u8
                : "CMS: Insufficient memory to create the key: it would exceed 1023 MB or maxmemory"u8);
            return;
        }

        CountMinSketches sketches = Structure<CountMinSketches>(call, CountMin);
        EntryRef entry = default;
        CollectionEdit edit = call.Db.Build(CountMin);
        edit.Become(ObjectEncoding.Native, sketches.NewRoot());
        sketches.Start(edit.Root, head);
        Finish(call, ref edit, ref entry);
        call.Reply.Ok();
    }

    private static bool TryKeyCount(in CommandContext call, out int count)
    {
        count = 0;
        if (!call.TryLong(2, out long wanted, "CMS: invalid numkeys"u8)) return false;
        if (wanted <= 0) return Refuse(call, "CMS: Number of keys must be positive"u8);
        count = (int)Math.Min(wanted, call.Count);
        if (call.Count == 3 + count || (call.Count == 4 + 2L * count && call.IsKeyword(3 + count, "WEIGHTS"u8))) return true;
        return Refuse(call, IndexOf(call, "WEIGHTS"u8, 3) < 0 ? "CMS: wrong number of keys"u8 : "CMS: wrong number of keys/weights"u8);
    }

    private static bool TrySources(in CommandContext call, CountMinHead shape, Span<WeightedSketch> sources)
    {
        for (int i = 0; i < sources.Length; i++)
        {
            long weight = 1;
            int weightAt = 4 + sources.Length + i;
            if (weightAt < call.Count && !call.TryLong(weightAt, out weight, "CMS: invalid weight value"u8)) return false;
            EntryRef source = call.Find(call[3 + i]);
            if (!Exists(call, source, CountMin, NotFound)) return false;
            CountMinHead head = CountMinSketches.HeadOf(source.Root);
            if (head.Width != shape.Width || head.Depth != shape.Depth) return Refuse(call, "CMS: width/depth is not equal"u8);
            sources[i] = new WeightedSketch(source.Root, weight);
        }

        return CountMinSketches.CanMerge(sources) || Refuse(call, "CMS: MERGE overflow"u8);
    }
}
