// VSIM: the elements that are most similar to a vector. A long search runs in slices.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>What a VSIM asks for.</summary>
internal record struct SearchOptions()
{
    public long Count = 10;

    /// <summary>The number of candidates (EF).</summary>
    public long Width = 100;

    /// <summary>The number of elements that a search with a filter may pass through (FILTER-EF); 0 for the default.</summary>
    public long MaxSteps;

    /// <summary>The largest difference between a score and 1 (EPSILON).</summary>
    public float Epsilon = 1;
    public bool WithScores;
    public bool WithAttributes;
    public bool HasFilter;
    public bool IsExact;
    public bool IsAtOnce;
}

internal static class VectorSimilarity
{
    private const int StepsPerResult = 100;

    [Command("VSIM", arity: -4, Flags.ReadOnly | Flags.Module, Group.Module, since: "8.0.0",
        syntax: "key:key format:(ELE | FP32 | VALUES) vector_or_element [withscores:WITHSCORES] [withattribs:WITHATTRIBS] "
            + "[COUNT count:integer] [EPSILON max_distance:double] [EF search-exploration-factor:integer] [FILTER expression] "
            + "[FILTER-EF max-filtering-effort:integer] [truth:TRUTH] [nothread:NOTHREAD]",
        Summary = "Returns the elements of a vector set that are most similar to a vector or an element.",
        Complexity = "O(log(N)) distances, or O(N) with TRUTH, where N is the number of elements in the set.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void VSim(ref CommandContext call)
    {
        // Only the first slice counts as a hit or a miss.
        EntryRef entry = call.Progress is null ? call.Find(call[1]) : call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.VectorSet)) return;
        if (!entry.Found)
        {
            call.Reply.Array(0);
            return;
        }

        var set = new VectorSet(entry.Root);
        VectorWork? work = VectorWork.Resumed(call, entry);
        if (work is null && !TryBegin(ref call, set, work = VectorWork.Of(call))) return;
        long slice = work.SearchOptions.IsAtOnce ? long.MaxValue : VectorWork.SliceOf(call);
        if (!work.Search.Run(set, ref slice))
        {
            work.Yield(call);
            return;
        }

        Reply(call.Reply, set, work.Search.Nearest(set, (int)Math.Min(work.SearchOptions.Count, set.Count)), work.SearchOptions);
        work.Release(call);
    }

    /// <summary>A distance as a similarity: 1 for the same direction, 0 for the opposite one.</summary>
    internal static double ScoreOf(float distance) => 1 - distance / 2.0;

    private static bool TryBegin(ref CommandContext call, VectorSet set, VectorWork work)
    {
        var options = new SearchOptions();
        int at = 2;
        if (!TryReadQuery(ref call, set, work, ref at)) return false;
        for (; at < call.Count; at++)
            if (!TryReadOption(ref call, work, ref at, ref options)) return false;
        work.SearchOptions = options;
        AttributeFilter? filter = options.HasFilter ? work.Filter : null;
        int count = (int)Math.Min(options.Count, int.MaxValue), width = (int)Math.Max(options.Width, count);
        long maxSteps = filter is null ? long.MaxValue : options.MaxSteps > 0 ? options.MaxSteps : (long)count * StepsPerResult;

        // The graph would lead to every element of so small a set.
        if (options.IsExact || set.Count <= Math.Min(width, maxSteps)) work.Search.BeginScan(set, width, filter);
        else work.Search.Begin(set, width, filter, maxSteps);
        return true;
    }

    private static bool TryReadQuery(ref CommandContext call, VectorSet set, VectorWork work, scoped ref int at)
    {
        VectorShape shape = set.Shape;
        Span<float> components;
        if (call.IsKeyword(at, "ELE"u8))
        {
            int slot = set.Find(call[at + 1]);
            if (slot == 0) return Refuse(ref call, VectorErrors.NoElement);
            at += 2;
            set.Decode(slot, components = work.Components(shape.Dimensions));
        }
        else if (!work.TryRead(call, ref at, out components))
        {
            return Refuse(ref call, VectorErrors.Vector);
        }

        // As Redis: a vector that has the dimensions of the set counts as reduced.
        if (components.Length != shape.Dimensions && components.Length != shape.InputDimensions)
        {
            call.Reply.Error(shape.InputDimensions > 0
                ? VectorErrors.InputDimensions(components.Length, shape.InputDimensions)
                : VectorErrors.Dimensions(components.Length, shape.Dimensions));
            return false;
        }

        work.Search.Query.Encode(shape, components.Length == shape.Dimensions ? components : work.Project(set, components));
        return true;
    }

    private static bool TryReadOption(ref CommandContext call, VectorWork work, scoped ref int at, scoped ref SearchOptions options)
    {
        if (call.IsKeyword(at, "WITHSCORES"u8)) return options.WithScores = true;
        if (call.IsKeyword(at, "WITHATTRIBS"u8)) return options.WithAttributes = true;
        if (call.IsKeyword(at, "TRUTH"u8)) return options.IsExact = true;
        if (call.IsKeyword(at, "NOTHREAD"u8)) return options.IsAtOnce = true;
        int name = at++;
        if (at == call.Count) return Refuse(ref call, VectorErrors.SearchOption);
        ReadOnlySpan<byte> operand = call[at];
        if (call.IsKeyword(name, "COUNT"u8)) return IsPositive(operand, out options.Count) || Refuse(ref call, VectorErrors.Count);
        if (call.IsKeyword(name, "FILTER-EF"u8))
            return IsPositive(operand, out options.MaxSteps) || Refuse(ref call, VectorErrors.FilterEf);
        if (call.IsKeyword(name, "EF"u8))
            return (IsPositive(operand, out options.Width) && options.Width <= VectorWork.MaxWidth) || Refuse(ref call, VectorErrors.Ef);
        if (call.IsKeyword(name, "EPSILON"u8))
        {
            bool isValid = FloatText.TryParse(operand, out double epsilon) && epsilon > 0;
            options.Epsilon = (float)epsilon;
            return isValid || Refuse(ref call, VectorErrors.Epsilon);
        }

        if (!call.IsKeyword(name, "FILTER"u8)) return Refuse(ref call, VectorErrors.SearchOption);
        if (work.Filter.TryCompile(operand, out ReadOnlySpan<byte> rest)) return options.HasFilter = true;
        if (work.Filter.IsTooLong) call.Reply.Error(VectorErrors.FilterTooLong);
        else call.Reply.Error(VectorErrors.FilterSyntax(rest));
        work.Release(call);
        return false;
    }

    private static void Reply(ReplyWriter reply, VectorSet set, ReadOnlySpan<Neighbour> nearest, in SearchOptions options)
    {
        while (!nearest.IsEmpty && nearest[^1].Distance / 2 > options.Epsilon) nearest = nearest[..^1];
        int values = (options.WithScores ? 1 : 0) + (options.WithAttributes ? 1 : 0);
        if (values == 0) reply.Array(nearest.Length);
        else reply.MapOfTuples(nearest.Length, values);
        foreach ((float distance, int slot) in nearest)
        {
            reply.Bulk(set.NameOf(slot));
            reply.Tuple(values);
            if (options.WithScores) reply.Double(ScoreOf(distance));
            if (options.WithAttributes) VectorReads.ReplyAttributes(reply, set.AttributesOf(slot));
        }
    }

    private static bool IsPositive(ReadOnlySpan<byte> text, out long value) => NumberText.TryInt64(text, out value) && value > 0;

    private static bool Refuse(scoped ref CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
