using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Conditions that the labels of a series must all meet: <c>name=value</c>, <c>name=(a,b)</c>, <c>name=</c> for a missing label, and the
/// opposite of each with <c>!=</c>.
/// </summary>
internal sealed class LabelFilter
{
    public const int MaxConditions = 256, MaxValues = 100_000;

    private readonly List<Condition> _conditions = [];

    /// <summary>Orders names and keys by their bytes.</summary>
    public static Comparer<byte[]> Order { get; } = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    public int Count => _conditions.Count;

    /// <summary>Reads the conditions from one argument up to another. Returns the error, or null.</summary>
    public string? Read(in SeriesArguments args, int first, int end)
    {
        long values = 0;
        for (int i = first; i < end; i++) values += 1 + args[i].Count((byte)',');
        if (end - first > MaxConditions || values > MaxValues) return SeriesErrors.ManyConditions;
        for (int i = first; i < end; i++)
        {
            if (ConditionOf(args[i]) is not { } condition) return SeriesErrors.BadFilter;
            _conditions.Add(condition);
        }

        return _conditions.Exists(static condition => condition.IsMatcher) ? null : SeriesErrors.NoMatcher;
    }

    /// <summary>The terms of the condition that the fewest series meet. Without conditions, one null: any term.</summary>
    public List<ulong?> NarrowestIn(LabelPostings postings)
    {
        (List<ulong?> best, long fewest) = ([null], long.MaxValue);
        foreach (Condition condition in _conditions.Where(static condition => condition.IsMatcher))
        {
            List<ulong?> terms = [];
            long count = 0;
            foreach (byte[] value in condition.Values!)
            {
                ulong term = postings.TermOf(condition.Name, value);
                if (terms.Count > 0 && terms[^1] == term) continue;
                terms.Add(term);
                count += postings.CountOf(term);
            }

            if (count < fewest) (best, fewest) = (terms, count);
        }

        return best;
    }

    public bool Accepts(ReadOnlySpan<byte> labels)
    {
        foreach (Condition condition in _conditions)
        {
            bool isFound = false;
            for (var label = new LabelReader(labels); !isFound && label.MoveTo(condition.Name);) isFound = condition.Lists(label.Value);
            if (isFound != condition.IsWanted) return false;
        }

        return true;
    }

    private static Condition? ConditionOf(ReadOnlySpan<byte> text)
    {
        int equals = text.IndexOf((byte)'=');
        bool isNegated = equals > 0 && text[equals - 1] == '!';
        if (equals <= (isNegated ? 1 : 0)) return null;
        byte[] name = text[..(isNegated ? equals - 1 : equals)].ToArray();
        ReadOnlySpan<byte> rest = text[(equals + 1)..];
        if (rest.IsEmpty) return new Condition(name, null, IsWanted: isNegated);
        if (rest[0] != '(') return new Condition(name, [rest.ToArray()], !isNegated);
        if (rest[^1] != ')') return null;
        rest = rest[1..^1];
        List<byte[]> values = [];
        foreach (Range value in rest.Split((byte)','))
        {
            if (!rest[value].IsEmpty) values.Add(rest[value].ToArray());
            else if (!rest.IsEmpty) return null;
        }

        values.Sort(Order);
        return new Condition(name, values, !isNegated);
    }

    // A label with one of the values, which are in order, is wanted or forbidden. Null stands for any value.
    private sealed record Condition(byte[] Name, List<byte[]>? Values, bool IsWanted)
    {
        public bool IsMatcher => IsWanted && Values is not null;

        public bool Lists(ReadOnlySpan<byte> value)
        {
            if (Values is null) return true;
            for (int low = 0, high = Values.Count; low < high;)
            {
                int middle = (low + high) >>> 1, order = value.SequenceCompareTo(Values[middle]);
                if (order == 0) return true;
                (low, high) = order < 0 ? (low, middle) : (middle + 1, high);
            }

            return false;
        }
    }
}
