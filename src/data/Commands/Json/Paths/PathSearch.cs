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

/// <summary>
/// Finds the places of a document that a path selects.
///
/// A path can ask for work that is not linear: <c>$..*..*..*</c>, or a filter that searches the document for each value. So a search has
/// a budget of steps and of matches that grows with the size of the document. Steps are counted, not timed, and depend only on the path and
/// the contents, so that a replica comes to the same result.
/// </summary>
internal sealed class PathSearch(JsonPath path, JsonIndex index)
{
    private const int None = JsonPath.None;
    private const long BaseSteps = 10_000_000, StepsPerByte = 16, BaseMatches = 1_000_000, BytesPerMatch = 4;
    private const int BytesPerStep = 16, KeptMatches = 4096;

    // The operands of a condition are collected behind the matches so far, and removed again.
    private readonly List<JsonPlace> _matches = [];
    private readonly List<(JsonPlace Parent, int Position)> _origins = [];
    private readonly PatternCache _patterns = new();
    private JsonPlace _top;
    private long _stepsLeft;
    private long _maxMatches;
    private int _end;
    private int _nesting;
    private bool _keepsOrigins;
    private bool _isUnsupported;

    /// <summary>The matches of the last search, in the order of the document and of the path's lists. A place may occur twice.</summary>
    public ReadOnlySpan<JsonPlace> Matches => CollectionsMarshal.AsSpan(_matches);

    /// <summary>For each match, the array or object that has it, and its position there: see <see cref="FindWithOrigins"/>.</summary>
    public ReadOnlySpan<(JsonPlace Parent, int Position)> Origins => CollectionsMarshal.AsSpan(_origins);

    public SearchFault Fault =>
        _stepsLeft >= 0 ? SearchFault.None : _isUnsupported ? SearchFault.UnsupportedPattern : SearchFault.TooMuchWork;

    /// <summary>Begins the work of one command on a document. All of its searches and comparisons share one budget.</summary>
    public void Begin(in JsonDocument document)
    {
        _top = document.Top;
        _stepsLeft = BaseSteps + StepsPerByte * document.Size;
        _maxMatches = BaseMatches + document.Size / BytesPerMatch;
        _isUnsupported = false;
        _patterns.Clear();
    }

    /// <summary>Finds the matches of the path. Returns false after a <see cref="Fault"/>.</summary>
    public bool Find() => Run(None, keepsOrigins: false);

    /// <summary>As <see cref="Find"/>, and keeps the <see cref="Origins"/>.</summary>
    public bool FindWithOrigins() => Run(None, keepsOrigins: true);

    /// <summary>Finds the matches of the path without its last step.</summary>
    public bool FindParents() => Run(path.Steps.Last, keepsOrigins: false);

    /// <summary>Takes other work of the command from the budget. Returns false after a <see cref="Fault"/>.</summary>
    public bool Spend(long steps) => (_stepsLeft -= steps) >= 0;

    /// <summary>
    /// Whether two values have the same contents, whatever the order of members. With <paramref name="isStrict"/>, 1 differs from 1.0.
    /// </summary>
    public bool AreEqual(in JsonValue left, in JsonValue right, bool isStrict)
    {
        if (!left.IsContainer || !right.IsContainer)
        {
            var a = new Operand(left);
            var b = new Operand(right);
            return Compare(a, b) == 0 && (!isStrict || (a.Kind == JsonKind.Whole) == (b.Kind == JsonKind.Whole));
        }

        if (--_stepsLeft < 0 || left.IsMap != right.IsMap || left.Count != right.Count) return false;
        ReadOnlySpan<JsonValue> items = left.Items, others = right.Items;
        for (int i = 0; i < items.Length; i++)
        {
            int other = left.IsMap ? 2 * FindMember(right, items[i++].Text) + 1 : i;
            if (other < 0 || !AreEqual(items[i], others[other], isStrict)) return false;
        }

        return true;
    }

    private bool Run(int end, bool keepsOrigins)
    {
        _matches.Clear();
        _origins.Clear();
        if (_matches.Capacity > KeptMatches) _matches.Capacity = _origins.Capacity = KeptMatches;
        (_end, _keepsOrigins) = (end, keepsOrigins);
        Follow(path.Steps.First, _top);
        return _stepsLeft >= 0;
    }

    private void Follow(int step, in JsonPlace at)
    {
        if (--_stepsLeft < 0) return;
        if (step == None || step == _end)
        {
            _matches.Add(at);
            if (_matches.Count > _maxMatches) _stepsLeft = -1;
            return;
        }

        JsonValue value = at.Value;
        if (!value.IsContainer) return;
        PathNode node = path[step];
        int count = value.Count;
        switch (node.Part)
        {
            case PathPart.Names or PathPart.Indexes when value.IsMap == (node.Part == PathPart.Names):
                for (int i = node.First; i < node.First + node.Second && --_stepsLeft >= 0; i++)
                {
                    PathLiteral literal = path.Literals[i];
                    int position = value.IsMap ? FindMember(value, path.TextOf(literal)) : Clamp(literal.Whole, count);
                    if ((uint)position < (uint)count) Enter(node.Next, at, position);
                }

                break;
            case PathPart.Slice when value.IsArray:
                int end = Clamp(path.Literals[node.First + 1].Whole, count), stride = Clamp(path.Literals[node.First + 2].Whole, count);
                for (int i = Clamp(path.Literals[node.First].Whole, count); i < end && _stepsLeft >= 0; i += stride)
                    Enter(node.Next, at, i);
                break;
            case PathPart.All or PathPart.Filter:
                for (int i = 0; i < count && _stepsLeft >= 0; i++)
                    if (node.Part == PathPart.All || Passes(node.First, at.Child(i))) Enter(node.Next, at, i);
                break;
            case PathPart.Descent:
                Follow(node.Next, at);
                for (int i = 0; i < count && _stepsLeft >= 0; i++) Follow(step, at.Child(i));
                break;
        }
    }

    private void Enter(int step, in JsonPlace parent, int position)
    {
        if (_keepsOrigins && step == None && _nesting == 0) _origins.Add((parent, position));
        Follow(step, parent.Child(position));
    }

    private int FindMember(JsonValue map, ReadOnlySpan<byte> name)
    {
        _stepsLeft -= name.Length / BytesPerStep;
        return index.Find(map, name);
    }

    // As Redis: an index before the first element is that of the first.
    private static int Clamp(long position, int count) => (int)Math.Clamp(position < 0 ? position + count : position, 0, count);

    private bool Passes(int condition, in JsonPlace at)
    {
        PathNode node = path[condition];
        if (--_stepsLeft < 0) return false;
        if (node.Part is PathPart.Or or PathPart.And)
        {
            bool decisive = node.Part == PathPart.Or;
            for (int part = node.First; part != None && _stepsLeft >= 0; part = path[part].Next)
                if (Passes(part, at) == decisive) return decisive;
            return !decisive;
        }

        int first = _matches.Count, leftCount = Collect(node.First, at);
        int second = _matches.Count, rightCount = node.Part == PathPart.Exists ? 0 : Collect(node.Second, at);

        // An operand may have many values: one pair decides.
        bool holds = node.Part == PathPart.Exists && leftCount > 0;
        for (int i = 0; i < leftCount && !holds; i++)
        {
            for (int j = 0; j < rightCount && !holds && _stepsLeft >= 0; j++)
                holds = Holds(node.Part, OperandOf(node.First, first + i), OperandOf(node.Second, second + j));
        }

        CollectionsMarshal.SetCount(_matches, first);
        return holds != (node.Part == PathPart.Unequal);
    }

    private int Collect(int operand, in JsonPlace at)
    {
        PathNode node = path[operand];
        if (node.Part == PathPart.Literal) return 1;
        int before = _matches.Count;
        _nesting++;
        Follow(node.First, node.Part == PathPart.Root ? _top : at);
        _nesting--;
        return _matches.Count - before;
    }

    private Operand OperandOf(int operand, int match)
    {
        if (path[operand].Part != PathPart.Literal) return new Operand(in Matches[match].Value);
        PathLiteral literal = path.Literals[path[operand].First];
        return new Operand(literal, path.TextOf(literal));
    }

    private bool Holds(PathPart part, in Operand left, in Operand right) => part switch
    {
        PathPart.Equal or PathPart.Unequal when left.Value.IsContainer && right.Value.IsContainer =>
            AreEqual(left.Value, right.Value, isStrict: false),
        PathPart.Equal or PathPart.Unequal => Compare(left, right) == 0,
        PathPart.Less => Compare(left, right) < 0,
        PathPart.LessOrEqual => Compare(left, right) <= 0,
        PathPart.Greater => Compare(left, right) > 0,
        PathPart.GreaterOrEqual => Compare(left, right) >= 0,
        _ => --_stepsLeft >= 0 && left.Kind == JsonKind.Text && right.Kind == JsonKind.Text && IsMatch(left.Text, right.Text),
    };

    // Null for values that have no order.
    private int? Compare(in Operand left, in Operand right)
    {
        _stepsLeft -= 1 + Math.Min(left.Text.Length, right.Text.Length) / BytesPerStep;
        if (_stepsLeft < 0) return null;
        if (left.Kind != right.Kind) return left.IsNumber && right.IsNumber ? left.Real.CompareTo(right.Real) : null;
        return left.Kind switch
        {
            JsonKind.Text => left.Text.SequenceCompareTo(right.Text),
            JsonKind.Real => left.Real.CompareTo(right.Real),
            JsonKind.Array or JsonKind.Map => null,
            _ => left.Whole.CompareTo(right.Whole),
        };
    }

    // As Redis: a pattern that is not valid matches nothing.
    private bool IsMatch(ReadOnlySpan<byte> text, ReadOnlySpan<byte> source)
    {
        Pattern pattern = _patterns.Get(source, ref _stepsLeft);
        if (pattern.State == PatternState.Unsupported) (_isUnsupported, _stepsLeft) = (true, -1);
        return pattern.State == PatternState.Valid && pattern.IsMatch(text, ref _stepsLeft);
    }

    /// <summary>A value of the document or a constant of the path.</summary>
    private readonly ref struct Operand
    {
        public readonly JsonKind Kind;
        public readonly long Whole;
        public readonly double Real;
        public readonly ReadOnlySpan<byte> Text;
        public readonly JsonValue Value;

        public Operand(in JsonValue value)
        {
            (Kind, Value) = (value.Kind, value);
            if (Kind == JsonKind.Text) Text = value.Text;
            if (IsNumber) Real = value.Real;
            Whole = Kind is JsonKind.Whole or JsonKind.LargeWhole ? value.Whole : value.IsTrue ? 1 : 0;
        }

        public Operand(scoped in PathLiteral literal, ReadOnlySpan<byte> text)
        {
            (Kind, Whole, Real) = (literal.Kind, literal.Whole, literal.Real);
            Text = text;
        }

        public bool IsNumber => Kind is JsonKind.Whole or JsonKind.LargeWhole or JsonKind.Real;
    }
}
