using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Why a search has no result.</summary>
internal enum SearchFault : byte
{
    None,
    TooMuchWork,
    UnsupportedPattern,
}

/// <summary>What a search has met that not every release of RedisJSON treats alike.</summary>
[Flags]
internal enum SearchTraits : byte
{
    FilterOnMembers = 1,
    OperandWithManyValues = 2,
    RootInNestedFilter = 4,
}

/// <summary>
/// Finds the places of a document that a path selects. A path can ask for work that is not linear: <c>$..*..*..*</c>, or a comparison of
/// two long lists for each candidate. <see cref="PathReach"/> tells where a search does such work, and <see cref="PathBudget"/> limits it.
/// </summary>
internal sealed class PathSearch
{
    private const int None = JsonPath.None;
    private const int KeptMatches = 4096, KeptOperands = 16;

    // The smallest value, an empty string, has three bytes.
    private const long BaseMatches = 1_000_000, BytesPerMatch = 3;

    private readonly JsonPath _path;

    // The operands of a condition are collected behind the matches so far, and removed again.
    private readonly List<JsonPlace> _matches = [];
    private readonly List<(JsonPlace Parent, int Position)> _origins = [];
    private readonly List<RootedOperand> _rooted = [];
    private JsonPlace _top;
    private long _size;
    private long _keptMatches;
    private int _rootedCount;
    private int _end;
    private int _nesting;
    private bool _keepsOrigins;
    private bool _hasCharged;

    public PathSearch(JsonPath path, JsonIndex index)
    {
        _path = path;
        Comparer = new PathComparer(index, Budget);
    }

    public PathBudget Budget { get; } = new();

    public PathComparer Comparer { get; }

    /// <summary>The matches of the last search, in the order of the document and of the path's lists. A place may occur twice.</summary>
    public ReadOnlySpan<JsonPlace> Matches => CollectionsMarshal.AsSpan(_matches);

    /// <summary>For each match, the array or object that has it, and its position there: see <see cref="FindWithOrigins"/>.</summary>
    public ReadOnlySpan<(JsonPlace Parent, int Position)> Origins => CollectionsMarshal.AsSpan(_origins);

    public SearchFault Fault => Budget.Fault;

    public SearchTraits Traits { get; private set; }

    /// <summary>For further work on each match: it is not linear if the matches may repeat without bound.</summary>
    public PathReach ReachOfMatches => _hasCharged ? PathReach.Charged : PathReach.Free;

    private bool IsWell => Budget.Fault == SearchFault.None;

    private PathReach FirstReach => Budget.HasLongPaths ? PathReach.Charged : PathReach.Free;

    /// <summary>Begins the work of one command on a document. All of its searches and comparisons share one budget.</summary>
    public void Begin(in JsonDocument document, bool isRepeated = false)
    {
        (_top, _size, Traits) = (document.Top, document.Size, 0);
        Budget.Begin(document, isRepeated);
        Comparer.Begin();
    }

    /// <summary>Finds the matches of the path. Returns false after a <see cref="Fault"/>.</summary>
    public bool Find() => Run(None, keepsOrigins: false);

    /// <summary>As <see cref="Find"/>, and keeps the <see cref="Origins"/>. The whole document has none.</summary>
    public bool FindWithOrigins() => Run(None, keepsOrigins: true);

    /// <summary>Finds the matches of the path without its last step.</summary>
    public bool FindParents() => Run(_path.Steps.Last, keepsOrigins: false);

    /// <summary>Charges other work of the command. Returns false after a <see cref="Fault"/>.</summary>
    public bool Spend(long steps) => Budget.Take(steps, isCharged: true);

    private bool Run(int end, bool keepsOrigins)
    {
        _matches.Clear();
        _origins.Clear();
        if (_matches.Capacity > KeptMatches) _matches.Capacity = _origins.Capacity = KeptMatches;
        (_end, _keepsOrigins, _hasCharged) = (end, keepsOrigins, false);
        Budget.Add(_path);
        if (Budget.HasLongPaths) Follow(_path.Steps.First, _top, FirstReach);
        else FollowNames();
        if (_rootedCount > 0) ForgetRooted();
        return IsWell;
    }

    private void ForgetRooted()
    {
        if (_rooted.Count > KeptOperands) _rooted.RemoveRange(KeptOperands, _rooted.Count - KeptOperands);
        foreach (RootedOperand operand in _rooted) operand.Reset(None);
        (_rootedCount, _keptMatches) = (0, 0);
    }

    // Most paths are a row of names. This takes the same steps as Follow, which goes on at the first part of another kind.
    private void FollowNames()
    {
        (int step, JsonPlace at) = (_path.Steps.First, _top);
        while (step != None && step != _end)
        {
            ref readonly PathNode node = ref _path[step];
            if (node is not { Part: PathPart.Names, Second: 1 } || !at.Value.IsMap || !IsWell)
            {
                Follow(step, at, PathReach.Free);
                return;
            }

            Budget.Take(2, isCharged: false);
            int position = Comparer.FindMember(at.Value, _path.TextOf(_path.Literals[node.First]), PathReach.Free);
            if (position < 0) return;
            if (_keepsOrigins && node.Next == None) _origins.Add((at, position));
            (step, at) = (node.Next, at.Child(position));
        }

        if (Budget.Take(1, isCharged: false)) _matches.Add(at);
    }

    private void Follow(int step, in JsonPlace at, PathReach reach)
    {
        if (!Budget.Take(1, reach.IsCharged)) return;
        if (step == None || step == _end)
        {
            AddMatch(at, reach);
            return;
        }

        JsonValue value = at.Value;
        if (!value.IsContainer) return;
        PathNode node = _path[step];
        int count = value.Count;
        switch (node.Part)
        {
            case PathPart.Names or PathPart.Indexes when value.IsMap == (node.Part == PathPart.Names):
                if (node.Second > 1) reach = reach.AfterList(node.Second);
                for (int i = node.First; i < node.First + node.Second && Budget.Take(1, reach.IsCharged); i++)
                {
                    PathLiteral literal = _path.Literals[i];
                    int position = value.IsMap ? Comparer.FindMember(value, _path.TextOf(literal), reach) : Clamp(literal.Whole, count);
                    if ((uint)position < (uint)count) Enter(node.Next, at, position, reach);
                }

                break;
            case PathPart.Slice when value.IsArray:
                int end = Clamp(_path.Literals[node.First + 1].Whole, count), stride = Clamp(_path.Literals[node.First + 2].Whole, count);
                for (int i = Clamp(_path.Literals[node.First].Whole, count); i < end && IsWell; i += stride) Enter(node.Next, at, i, reach);
                break;
            case PathPart.All:
                for (int i = 0; i < count && IsWell; i++) Enter(node.Next, at, i, reach);
                break;
            case PathPart.Filter:
                for (int i = 0; i < count && IsWell; i++)
                {
                    if (!Passes(node.First, at.Child(i), reach)) continue;
                    if (value.IsMap && _nesting == 0) Traits |= SearchTraits.FilterOnMembers;
                    Enter(node.Next, at, i, reach);
                }

                break;
            case PathPart.Descent:
                Descend(node.Next, at, reach with { Descents = reach.Descents + 1 });
                break;
        }
    }

    private void Descend(int step, in JsonPlace at, PathReach reach)
    {
        Follow(step, at, reach);
        for (int i = 0, count = at.Value.Count; i < count && Budget.Take(1, reach.IsCharged); i++)
        {
            JsonPlace child = at.Child(i);
            if (child.Value.IsContainer) Descend(step, child, reach);
        }
    }

    private void Enter(int step, in JsonPlace parent, int position, PathReach reach)
    {
        if (_keepsOrigins && step == None && _nesting == 0) _origins.Add((parent, position));
        Follow(step, parent.Child(position), reach);
    }

    private void AddMatch(in JsonPlace at, PathReach reach)
    {
        _matches.Add(at);
        _hasCharged |= reach.IsCharged;
        long beyondBase = _matches.Count + _keptMatches - BaseMatches;
        if (beyondBase > _size / BytesPerMatch && !Budget.IsRepeated) Budget.Fail(SearchFault.TooMuchWork);
    }

    // As Redis: an index before the first element is that of the first.
    private static int Clamp(long position, int count) => (int)Math.Clamp(position < 0 ? position + count : position, 0, count);

    private bool Passes(int condition, in JsonPlace at, PathReach reach)
    {
        PathNode node = _path[condition];
        if (!Budget.Take(1, reach.IsCharged)) return false;
        if (node.Part is PathPart.Or or PathPart.And)
        {
            bool decisive = node.Part == PathPart.Or;
            for (int part = node.First; part != None && IsWell; part = _path[part].Next)
                if (Passes(part, at, reach) == decisive) return decisive;
            return !decisive;
        }

        int first = _matches.Count;
        RootedOperand? leftRooted = Collect(node.First, at, reach);
        int second = _matches.Count;
        RootedOperand? rightRooted = node.Part == PathPart.Exists ? null : Collect(node.Second, at, reach);
        Operands left = OperandsOf(node.First, leftRooted, first, second);
        bool holds = node.Part == PathPart.Exists
            ? left.Count > 0
            : Holds(node.Part, left, OperandsOf(node.Second, rightRooted, second, _matches.Count), reach);
        CollectionsMarshal.SetCount(_matches, first);
        return holds != (node.Part == PathPart.Unequal);
    }

    // An operand may have many values: one pair decides. Without @ on either side, the first candidate decides for all.
    private bool Holds(PathPart part, in Operands left, in Operands right, PathReach reach)
    {
        if (!left.IsConstant || !right.IsConstant || (left.Rooted ?? right.Rooted) is not { } keeper)
            return Comparer.HoldsForAny(part, left, right, reach);
        return keeper.Result ??= Comparer.HoldsForAny(part, left, right, FirstReach);
    }

    // Adds the values of a path from @ to the matches, or returns those of a path from $.
    private RootedOperand? Collect(int operand, in JsonPlace at, PathReach reach)
    {
        PathNode node = _path[operand];
        if (node.Part == PathPart.Literal) return null;
        if (node.Part == PathPart.Root && (uint)node.Second < (uint)_rootedCount && _rooted[node.Second].Node == operand)
            return _rooted[node.Second];

        int first = _matches.Count;
        _nesting++;
        if (node.Part == PathPart.Root) Follow(node.First, _top, FirstReach);
        else Follow(node.First, at, reach);
        _nesting--;
        if (_matches.Count - first > 1) Traits |= SearchTraits.OperandWithManyValues;
        return node.Part == PathPart.Root ? Keep(operand, first) : null;
    }

    private RootedOperand Keep(int operand, int first)
    {
        if (_nesting > 0) Traits |= SearchTraits.RootInNestedFilter;
        if (_rootedCount == _rooted.Count) _rooted.Add(new RootedOperand());
        _path[operand].Second = _rootedCount;
        RootedOperand kept = _rooted[_rootedCount++];
        kept.Reset(operand);
        kept.Places.AddRange(Matches[first..]);
        _keptMatches += kept.Places.Count;
        CollectionsMarshal.SetCount(_matches, first);
        return kept;
    }

    private Operands OperandsOf(int operand, RootedOperand? rooted, int first, int end) =>
        rooted is not null ? new Operands(rooted.Values, rooted)
        : _path[operand].Part == PathPart.Literal ? new Operands(_path, _path[operand].First)
        : new Operands(Matches[first..end]);
}
