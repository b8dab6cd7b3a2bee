using System;
using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Why valkey-json follows a path.</summary>
internal enum ValkeyPurpose : byte { Change, Delete, Set }

/// <summary>
/// Finds what a path selects in valkey-json. It differs from <see cref="PathSearch"/> in this:
///
/// - A filter on an object or a scalar tests that value itself. Values of different types, and missing ones, fail every comparison.
/// - An index before the first element has no match, a slice can run backwards, and no place matches twice.
/// - JSON.SET adds the last name to every object that lacks it, unless the path has a descent.
/// - A step that does not fit its value is an error. Only a list of indexes notices that: it skips its remaining indexes.
/// </summary>
internal sealed class ValkeySearch(JsonIndex index, JsonSpot top, List<ValkeyStep> steps, ValkeyPurpose purpose)
{
    private readonly HashSet<nint> _matched = [];
    private readonly HashSet<nint> _growing = [];
    private readonly bool _addsMembers = purpose == ValkeyPurpose.Set && !steps.Exists(static step => step.Part == PathPart.Descent);

    public List<JsonSpot> Matches { get; } = [];

    /// <summary>The objects that get a member with the path's last name.</summary>
    public List<JsonSpot> Growing { get; } = [];

    /// <summary>Whether a filter compares with a path that leads to no single scalar, which is an error of some kind.</summary>
    public bool LacksConstant { get; private set; }

    public void Run() => Follow(0, top);

    private static long FromStart(long position, int count) => position < 0 ? position + count : position;

    // Returns false after an error.
    private bool Follow(int at, JsonSpot spot)
    {
        if (at == steps.Count)
        {
            if (_matched.Add(spot.Place.Id)) Matches.Add(spot);
            return true;
        }

        ValkeyStep step = steps[at];
        JsonValue value = spot.Value;
        if (step.Part == PathPart.Names) return value.IsMap ? FollowNames(at, spot) : purpose == ValkeyPurpose.Change;
        if (step.Part is PathPart.Indexes or PathPart.Slice) return value.IsArray && FollowIndexes(at, spot);
        if (step.Part == PathPart.Filter && !value.IsArray)
            return !Passes(step.Condition!, spot.Place, isElement: false) || Follow(at + 1, spot) || !value.IsMap;
        if (!value.IsContainer) return step.Part == PathPart.Descent;
        if (step.Part == PathPart.Descent) Follow(at + 1, spot);
        for (int i = 0; i < value.Count; i++)
        {
            JsonPlace child = spot.Place.Child(i);
            if (step.Part == PathPart.Descent && child.Value.IsContainer) Follow(at, spot.Child(i));
            else if (step.Part == PathPart.All || (step.Condition is { } test && Passes(test, child, true))) Follow(at + 1, spot.Child(i));
        }

        return true;
    }

    private bool FollowNames(int at, JsonSpot map)
    {
        List<byte[]> names = steps[at].Names;
        foreach (byte[] name in names)
        {
            int position = index.Find(map.Value, name);
            if (position >= 0 && !Follow(at + 1, map.Child(position)) && names.Count == 1) return false;
            if (position >= 0 || names.Count > 1 || purpose != ValkeyPurpose.Set) continue;
            if (!_addsMembers) return steps.FindIndex(static step => step.Part == PathPart.Descent) < at;
            if (at + 1 < steps.Count) return false;
            if (_growing.Add(map.Place.Id)) Growing.Add(map);
        }

        return true;
    }

    private bool FollowIndexes(int at, JsonSpot array)
    {
        List<long> indexes = steps[at].Indexes;
        int count = array.Value.Count;
        if (steps[at].Part == PathPart.Slice)
        {
            long end = Math.Clamp(FromStart(indexes[1], count), 0, count), stride = indexes[2];
            for (long i = Math.Clamp(FromStart(indexes[0], count), 0, count); stride > 0 ? i < end : i > end; i += stride)
                if (i < count) Follow(at + 1, array.Child((int)i));
            return true;
        }

        foreach (long wanted in indexes)
        {
            long position = FromStart(wanted, count);
            if ((ulong)position < (ulong)count ? !Follow(at + 1, array.Child((int)position)) : indexes.Count == 1) return false;
        }

        return true;
    }

    private bool Passes(ValkeyCondition condition, JsonPlace candidate, bool isElement)
    {
        if (condition.Part is PathPart.Or or PathPart.And)
        {
            int passed = 0;
            foreach (ValkeyCondition part in condition.Parts) passed += Passes(part, candidate, isElement) ? 1 : 0;
            return condition.Part == PathPart.Or ? passed > 0 : passed == condition.Parts.Count;
        }

        if (!TryConstant(condition.Constant, out Operand constant)) return false;

        // An object that is no element has no value of its own: @ stands for its member without a name.
        byte[]? member = condition.Member ?? (candidate.Value.IsMap && !isElement ? [] : null);
        if (member is not null)
        {
            int position = candidate.Value.IsMap ? index.Find(candidate.Value, member) : -1;
            if (position < 0) return false;
            candidate = candidate.Child(position);
        }

        if (condition.Part == PathPart.Exists) return true;
        if (condition is { Index: null, TestsAnyElement: false }) return Holds(condition.Part, new Operand(in candidate.Value), constant);
        if (!isElement || !candidate.Value.IsArray) return false;
        ReadOnlySpan<JsonValue> elements = candidate.Value.Items;
        if (condition.Index is { } wanted)
            elements = FromStart(wanted, elements.Length) is >= 0 and var at && at < elements.Length ? elements.Slice((int)at, 1) : default;
        for (int i = 0; i < elements.Length; i++)
            if (Holds(condition.Part, new Operand(in elements[i]), constant)) return true;
        return false;
    }

    private bool TryConstant(ValkeyConstant? constant, out Operand operand)
    {
        operand = constant is null ? default : new Operand(constant.Literal, constant.Text);
        if (constant?.Path is not { } path) return true;
        var search = new ValkeySearch(index, top, path, ValkeyPurpose.Change);
        search.Run();
        bool isFound = search.Matches is [{ Value.IsContainer: false }];
        if (isFound) operand = new Operand(in search.Matches[0].Place.Value);
        LacksConstant |= !isFound;
        return isFound;
    }

    private static bool Holds(PathPart part, in Operand left, in Operand right)
    {
        if (left.IsNumber ? !right.IsNumber : left.Kind != right.Kind) return false;
        if (left.Kind == JsonKind.Null) return part == PathPart.Equal;

        // An integer from 2^63 on keeps its digits there, and counts as a double.
        bool areExact = !left.IsNumber || (left.Kind == JsonKind.Whole && right.Kind == JsonKind.Whole);
        int order = left.Kind == JsonKind.Text ? left.Text.SequenceCompareTo(right.Text)
            : areExact ? left.Whole.CompareTo(right.Whole) : left.Real.CompareTo(right.Real);
        return part switch
        {
            PathPart.Equal => order == 0,
            PathPart.Unequal => order != 0,
            PathPart.Less => order < 0,
            PathPart.LessOrEqual => order <= 0,
            PathPart.Greater => order > 0,
            _ => order >= 0,
        };
    }
}
