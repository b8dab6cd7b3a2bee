using System;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>How often a search can come to one value, which decides whether its work there is linear.</summary>
/// <param name="Descents">The number of <c>..</c> so far.</param>
/// <param name="Repeats">The product of the lengths of all lists of names or indexes so far.</param>
internal readonly record struct PathReach(int Descents, int Repeats)
{
    private const int MaxFreeRepeats = 64;

    public static PathReach Free => new(0, 1);

    public static PathReach Charged => new(0, MaxFreeRepeats + 1);

    public bool IsCharged => Descents > 1 || Repeats > MaxFreeRepeats;

    /// <summary>For work on all that a value contains: after a descent, the values in it have their own turn as well.</summary>
    public PathReach Within => Descents > 0 ? Charged : this;

    public PathReach AfterList(int length) => new(Descents, (int)Math.Min((long)Repeats * length, MaxFreeRepeats + 1));
}

/// <summary>Decides the comparisons of filters, and those of JSON.ARRINDEX.</summary>
internal sealed class PathComparer(JsonIndex index, PathBudget budget)
{
    // Up to this many values on one side, comparing all pairs is linear in the other side.
    private const int FewValues = 8;
    private const int MaxFreeNameBytes = 1024;
    private const double TwoTo53 = 9007199254740992.0, TwoTo63 = 9223372036854775808.0;

    // Two integers are equal by their digits, and any other two numbers as doubles. So an integer has two hashes.
    private const ulong OfReal = 0x100, OfWholeAsReal = 0x101;

    private readonly PatternCache _patterns = new();

    /// <summary>Whether a comparison has depended on rounding an integer to a double.</summary>
    public bool HasRounded { get; private set; }

    public void Begin()
    {
        HasRounded = false;
        _patterns.Clear();
    }

    /// <summary>Whether a comparison holds for any pair of values. <see cref="PathPart.Unequal"/> counts as its opposite.</summary>
    public bool HoldsForAny(PathPart part, in Operands left, in Operands right, PathReach reach)
    {
        if (part == PathPart.Matches)
        {
            bool isLinear = right.Count <= FewValues && (right.IsConstant || !left.IsConstant);
            return HoldsForAPair(part, left, right, isLinear ? reach : PathReach.Charged);
        }

        if (right is { Rooted: { } rooted, Count: > FewValues }) return Joins(part, left, rooted, reach);
        if (left is { Rooted: { } other, Count: > FewValues }) return Joins(Mirrored(part), right, other, reach);
        return HoldsForAPair(part, left, right, Math.Min(left.Count, right.Count) <= FewValues ? reach : PathReach.Charged);
    }

    /// <summary>
    /// Whether two values have the same contents, whatever the order of members. With <paramref name="isStrict"/>, 1 differs from 1.0.
    /// </summary>
    public bool AreEqual(in Operand left, in Operand right, bool isStrict, PathReach reach)
    {
        if (!left.IsContainer || !right.IsContainer)
        {
            return Compare(left, right, isExact: !isStrict, reach) == 0
                && (!isStrict || (left.Kind == JsonKind.Whole) == (right.Kind == JsonKind.Whole));
        }

        if (!budget.Take(1, reach.IsCharged) || left.Kind != right.Kind || left.Value.Count != right.Value.Count) return false;
        ReadOnlySpan<JsonValue> items = left.Value.Items, others = right.Value.Items;
        for (int i = 0; i < items.Length; i++)
        {
            int other = left.Value.IsMap ? 2 * FindMember(right.Value, items[i++].Text, reach) + 1 : i;
            if (other < 0 || !AreEqual(new Operand(in items[i]), new Operand(in others[other]), isStrict, reach.Within)) return false;
        }

        return true;
    }

    public int FindMember(JsonValue map, ReadOnlySpan<byte> name, PathReach reach)
    {
        if (name.Length >= PathBudget.BytesPerStep)
            budget.Take(name.Length / PathBudget.BytesPerStep, reach.IsCharged || name.Length > MaxFreeNameBytes);
        return index.Find(map, name);
    }

    /// <summary>The comparison that holds with the sides exchanged.</summary>
    public static PathPart Mirrored(PathPart part) => part switch
    {
        PathPart.Less => PathPart.Greater,
        PathPart.LessOrEqual => PathPart.GreaterOrEqual,
        PathPart.Greater => PathPart.Less,
        PathPart.GreaterOrEqual => PathPart.LessOrEqual,
        _ => part,
    };

    private bool HoldsForAPair(PathPart part, in Operands left, in Operands right, PathReach reach)
    {
        for (int i = 0; i < left.Count && right.Count > 0; i++)
        {
            Operand one = left[i];
            for (int j = 0; j < right.Count; j++)
            {
                if (Holds(part, one, right[j], reach)) return true;
                if (budget.Fault != SearchFault.None) return false;
            }
        }

        return false;
    }

    private bool Holds(PathPart part, in Operand left, in Operand right, PathReach reach) => part switch
    {
        PathPart.Equal or PathPart.Unequal => AreEqual(left, right, isStrict: false, reach),
        PathPart.Less => Compare(left, right, isExact: false, reach) < 0,
        PathPart.LessOrEqual => Compare(left, right, isExact: false, reach) <= 0,
        PathPart.Greater => Compare(left, right, isExact: false, reach) > 0,
        PathPart.GreaterOrEqual => Compare(left, right, isExact: false, reach) >= 0,
        _ => budget.Take(1, reach.IsCharged) && left.Kind == JsonKind.Text && right.Kind == JsonKind.Text
            && IsMatch(left.Text, right.Text, reach),
    };

    // Null for values that have no order.
    private int? Compare(in Operand left, in Operand right, bool isExact, PathReach reach)
    {
        if (!budget.Take(1 + Math.Min(left.Text.Length, right.Text.Length) / PathBudget.BytesPerStep, reach.IsCharged)) return null;
        if (left.Kind != right.Kind)
        {
            if (!left.IsNumber || !right.IsNumber) return null;
            HasRounded |= isExact && left.Real == right.Real && Math.Abs(left.Real) >= TwoTo53;
            return left.Real.CompareTo(right.Real);
        }

        return left.Kind switch
        {
            JsonKind.Text => left.Text.SequenceCompareTo(right.Text),
            JsonKind.Real => left.Real.CompareTo(right.Real),
            JsonKind.LargeWhole when !isExact && left.Whole != right.Whole && left.Real == right.Real => CompareNeighbors(left, right),
            JsonKind.Array or JsonKind.Map => null,
            _ => left.Whole.CompareTo(right.Whole),
        };
    }

    // As Redis: only == and != tell integers from 2^63 on apart that round to one double. A repeated write always does, so the result
    // of a write with such a comparison is propagated.
    private int CompareNeighbors(in Operand left, in Operand right)
    {
        HasRounded = true;
        budget.NoteDifferenceIfRepeated();
        return budget.IsRepeated ? left.Whole.CompareTo(right.Whole) : 0;
    }

    // As Redis: a pattern that is not valid matches nothing.
    private bool IsMatch(ReadOnlySpan<byte> text, ReadOnlySpan<byte> source, PathReach reach)
    {
        Pattern pattern = _patterns.Get(source, budget, reach.IsCharged);
        if (pattern.State == PatternState.Unsupported) budget.Fail(SearchFault.UnsupportedPattern);
        return pattern.State == PatternState.Valid && pattern.IsMatch(text, budget, reach.IsCharged);
    }

    private bool Joins(PathPart part, in Operands left, RootedOperand right, PathReach reach)
    {
        bool isEquality = part is PathPart.Equal or PathPart.Unequal;
        if (!right.IsSummarized) Summarize(right, isEquality);
        if (!isEquality) return HoldsForAPair(part, left, new Operands(CollectionsMarshal.AsSpan(right.Extremes)), reach);
        for (int i = 0; i < left.Count && budget.Fault == SearchFault.None; i++)
            if (Contains(right, left[i], reach)) return true;
        return false;
    }

    private void Summarize(RootedOperand operand, bool isEquality)
    {
        for (int i = 0; i < operand.Values.Length && budget.Fault == SearchFault.None; i++)
        {
            var value = new Operand(in operand.Values[i].Value);
            operand.HasContainers |= value.IsContainer;
            if (!isEquality) AddExtreme(operand, operand.Values[i]);
            else operand.Positions.TryAdd(HashOf(value, new PathReach(Descents: 1, Repeats: 1)), i);
            if (isEquality && value.Kind is JsonKind.Whole or JsonKind.LargeWhole)
                operand.Positions.TryAdd(HashOf(OfWholeAsReal, value.Real), i);
        }

        operand.IsSummarized = true;
    }

    // Each kind has two entries, the least value first.
    private void AddExtreme(RootedOperand operand, in JsonPlace place)
    {
        var value = new Operand(in place.Value);
        Span<JsonPlace> extremes = CollectionsMarshal.AsSpan(operand.Extremes);
        budget.Take(1 + value.Text.Length / PathBudget.BytesPerStep, isCharged: false);
        for (int i = 0; i < extremes.Length; i += 2)
        {
            if (extremes[i].Value.Kind != value.Kind) continue;
            if (Compare(value, new Operand(in extremes[i].Value), isExact: true, PathReach.Free) < 0) extremes[i] = place;
            else if (Compare(value, new Operand(in extremes[i + 1].Value), isExact: true, PathReach.Free) > 0) extremes[i + 1] = place;
            return;
        }

        operand.Extremes.Add(place);
        operand.Extremes.Add(place);
    }

    private bool Contains(RootedOperand set, in Operand value, PathReach reach)
    {
        if (value.IsContainer && !set.HasContainers) return false;
        if (ContainsAt(set, HashOf(value, reach), value, reach)) return true;
        if (!value.IsNumber) return false;
        bool isReal = value.Kind == JsonKind.Real;
        return (!isReal && ContainsAt(set, HashOf(OfReal, value.Real), value, reach))
            || ((isReal || value.Real == TwoTo63) && ContainsAt(set, HashOf(OfWholeAsReal, value.Real), value, reach));
    }

    // Different values share a hash if they contain integers that round to one double.
    private bool ContainsAt(RootedOperand set, ulong hash, in Operand value, PathReach reach)
    {
        if (!set.Positions.TryGetValue(hash, out int position)) return false;
        for (; position < set.Values.Length && budget.Fault == SearchFault.None; position++, reach = PathReach.Charged)
            if (AreEqual(value, new Operand(in set.Values[position].Value), isStrict: false, reach)) return true;
        return false;
    }

    private ulong HashOf(in Operand value, PathReach reach, bool isInside = false)
    {
        if (!budget.Take(1 + value.Text.Length / PathBudget.BytesPerStep, reach.IsCharged)) return 0;
        if (value.Kind == JsonKind.Text) return index.Hasher.Hash(value.Text);
        if (value.Kind == JsonKind.Real || (isInside && value.IsNumber)) return HashOf(OfReal, value.Real);
        if (!value.IsContainer) return Mix((ulong)value.Kind, (ulong)value.Whole);

        // A sum does not depend on the order of members.
        ulong sum = 0;
        ReadOnlySpan<JsonValue> items = value.Value.Items;
        for (int i = 0; i < items.Length; i++)
        {
            ulong name = value.Kind == JsonKind.Map ? HashOf(new Operand(in items[i++]), reach.Within) : (ulong)i;
            sum += Mix(name, HashOf(new Operand(in items[i]), reach.Within, isInside: true));
        }

        return Mix((ulong)value.Kind, sum);
    }

    private ulong HashOf(ulong kind, double real) => Mix(kind, real == 0 ? 0 : BitConverter.DoubleToUInt64Bits(real));

    private ulong Mix(ulong first, ulong second)
    {
        ReadOnlySpan<ulong> words = [first, second];
        return index.Hasher.Hash(MemoryMarshal.AsBytes(words));
    }
}
