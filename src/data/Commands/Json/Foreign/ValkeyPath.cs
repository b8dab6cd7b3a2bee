// Reads the paths of valkey-json 1.0, without escapes. Spaces may come between the parts within brackets.
//
//   path       :=  ['$'] [name] { '.' name | '.' '*' | ['.'] bracket | '..' (name | '*' | bracket) }
//   bracket    :=  '[' ( '*' | string {',' string} | index {',' index} | [index] ':' [index] [':' [step]] | '?(' or ')' ) ']'
//   or         :=  and { '||' and }              and  :=  condition { '&&' condition }
//   condition  :=  '(' or ')' | '@' member | subject operator constant | constant operator subject | '@' member '[?(' condition ')]'
//   subject    :=  '@' [member ['[' index ']']]
//   constant   :=  number | string | 'true' | 'false' | 'null' | '$' and the steps to one such value
using System;
using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A step of a path of valkey-json. A slice has three <see cref="Indexes"/>.</summary>
internal sealed record ValkeyStep(PathPart Part)
{
    public List<byte[]> Names { get; } = [];

    public List<long> Indexes { get; } = [];

    public ValkeyCondition? Condition { get; init; }
}

/// <summary>A junction of <see cref="Parts"/>, or a test of the candidate, of its member, or of one or any element of that.</summary>
internal sealed record ValkeyCondition(PathPart Part)
{
    public List<ValkeyCondition> Parts { get; } = [];

    public byte[]? Member { get; init; }

    public long? Index { get; init; }

    public bool TestsAnyElement { get; init; }

    public ValkeyConstant? Constant { get; init; }
}

/// <summary>What a condition compares with: a value, or the path to one.</summary>
internal sealed record ValkeyConstant(PathLiteral Literal, byte[] Text, List<ValkeyStep>? Path = null);

/// <summary>Parses one path.</summary>
internal ref struct ValkeyPath(ReadOnlySpan<byte> text)
{
    private const int MaxSteps = 256, EndOfText = -1;

    private static readonly SearchValues<byte> EndsOfName = SearchValues.Create(".[]()<>=!'\" |&"u8);
    private static readonly SearchValues<byte> NumberBytes = SearchValues.Create("+-0123456789.Ee"u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private ReadOnlySpan<byte> _rest = text;
    private int _nesting;

    private readonly int Current => _rest.IsEmpty ? EndOfText : _rest[0];

    /// <summary>The steps; null if the text is no such path.</summary>
    public List<ValkeyStep>? Parse() => ReadSteps(mayLackDot: true) is { } steps && _rest.IsEmpty ? steps : null;

    private List<ValkeyStep>? ReadSteps(bool mayLackDot)
    {
        List<ValkeyStep> steps = [];
        Take("$"u8);
        for (bool isBare = mayLackDot; steps.Count < MaxSteps; isBare = false)
        {
            bool isDescent = Take(".."u8), hasDot = isDescent || Take("."u8);
            if (isDescent) steps.Add(new(PathPart.Descent));

            // There, valkey-json takes a $ for the start of another path.
            if (Current == '$' && steps is [.., { Part: PathPart.Descent or PathPart.All }]) return null;
            ValkeyStep? step;
            if (Take("["u8)) step = ReadBracket();
            else if (!hasDot && (!isBare || _rest.IsEmpty)) return steps;
            else step = Take("*"u8) ? new(PathPart.All) : ReadName() is { } name ? new(PathPart.Names) { Names = { name } } : null;
            if (step is null) return null;

            // A filter takes the place of a wildcard before it.
            bool isFiltered = _rest.StartsWith("[?"u8) || (_rest.StartsWith(".[?"u8) && _text[^(_rest.Length + 1)] == '*');
            if (step.Part != PathPart.All || !isFiltered) steps.Add(step);
        }

        return null;
    }

    private byte[]? ReadName()
    {
        int length = _rest.IndexOfAny(EndsOfName) is >= 0 and var end ? end : _rest.Length;
        byte[] name = _rest[..length].ToArray();
        _rest = _rest[length..];
        return length == 0 ? null : name;
    }

    private ValkeyStep? ReadBracket()
    {
        ValkeyStep? step;
        if (TakeToken("*"u8)) step = new(PathPart.All);
        else if (TakeToken("?("u8)) step = ReadNested() is { } condition ? new(PathPart.Filter) { Condition = condition } : null;
        else step = Current is '"' or '\'' ? ReadNames() : ReadIndexes();
        return TakeToken("]"u8) ? step : null;
    }

    private ValkeyStep? ReadNames()
    {
        var step = new ValkeyStep(PathPart.Names);
        do
        {
            if (ReadString() is not { } name) return null;
            step.Names.Add(name);
        }
        while (TakeToken(","u8));
        return step;
    }

    private ValkeyStep? ReadIndexes()
    {
        long? first = ReadIndex();
        if (TakeToken(":"u8))
        {
            long end = ReadIndex() ?? long.MaxValue, stride = TakeToken(":"u8) ? ReadIndex() ?? 1 : 1;
            return Math.Abs(stride) is 0 or > int.MaxValue / 2 ? null : new(PathPart.Slice) { Indexes = { first ?? 0, end, stride } };
        }

        var step = new ValkeyStep(PathPart.Indexes);
        for (long? index = first; index is not null; index = ReadIndex())
        {
            step.Indexes.Add(index.Value);
            if (!TakeToken(","u8)) return step;
        }

        return null;
    }

    private long? ReadIndex()
    {
        _rest = _rest.TrimStart((byte)' ');
        int length = Current is '-' or '+' ? 1 : 0;
        while (length < _rest.Length && char.IsAsciiDigit((char)_rest[length])) length++;
        if (!long.TryParse(_rest[..length], CultureInfo.InvariantCulture, out long index) || index == long.MinValue) return null;
        _rest = _rest[length..];
        return index;
    }

    private byte[]? ReadString()
    {
        _rest = _rest.TrimStart((byte)' ');
        int length = Current is '"' or '\'' ? _rest[1..].IndexOf(_rest[0]) : -1;
        if (length < 0) return null;
        byte[] value = _rest.Slice(1, length).ToArray();
        _rest = _rest[(length + 2)..];
        return value;
    }

    // After an opening parenthesis.
    private ValkeyCondition? ReadNested()
    {
        ValkeyCondition? condition = ++_nesting > JsonPath.MaxNesting ? null : ReadJunction(PathPart.Or);
        _nesting--;
        return TakeToken(")"u8) ? condition : null;
    }

    private ValkeyCondition? ReadJunction(PathPart part)
    {
        var junction = new ValkeyCondition(part);
        do
        {
            if ((part == PathPart.Or ? ReadJunction(PathPart.And) : ReadCondition()) is not { } condition) return null;
            junction.Parts.Add(condition);
        }
        while (TakeToken(part == PathPart.Or ? "||"u8 : "&&"u8));
        return junction.Parts is [var only] ? only : junction;
    }

    private ValkeyCondition? ReadCondition()
    {
        if (TakeToken("("u8)) return ReadNested();
        if (Current != '@')
        {
            return ReadConstant() is { } first && ReadOperator() is { } reversed && ReadSubject() is { } second
                ? second with { Part = PathComparer.Mirrored(reversed), Constant = first } : null;
        }

        if (ReadSubject() is not { } subject) return null;
        if (subject is { Member: not null, Index: null } && TakeToken("[?("u8))
        {
            return ReadNested() is { Member: null, Constant: not null } test && TakeToken("]"u8)
                ? test with { Member = subject.Member, TestsAnyElement = true } : null;
        }

        if (ReadOperator() is not { } part) return subject is { Member: not null, Index: null } ? subject : null;
        return ReadConstant() is { } constant ? subject with { Part = part, Constant = constant } : null;
    }

    private ValkeyCondition? ReadSubject()
    {
        if (!TakeToken("@"u8)) return null;
        bool hasDot = Take("."u8), hasBracket = Take("["u8);
        if (!hasDot && !hasBracket) return new(PathPart.Exists);
        if ((hasBracket ? ReadString() : ReadName()) is not { } member || (hasBracket && !TakeToken("]"u8))) return null;
        if (_rest.StartsWith("[?"u8) || !Take("["u8)) return new(PathPart.Exists) { Member = member };
        return ReadIndex() is { } index && TakeToken("]"u8) ? new(PathPart.Exists) { Member = member, Index = index } : null;
    }

    private PathPart? ReadOperator() =>
        TakeToken("=="u8) ? PathPart.Equal : Take("!="u8) ? PathPart.Unequal : Take("<="u8) ? PathPart.LessOrEqual
        : Take(">="u8) ? PathPart.GreaterOrEqual : Take("<"u8) ? PathPart.Less : Take(">"u8) ? PathPart.Greater : null;

    private ValkeyConstant? ReadConstant()
    {
        if (TakeToken("null"u8)) return new(new(JsonKind.Null), []);
        if (Take("true"u8)) return new(new(JsonKind.Bool, 1), []);
        if (Take("false"u8)) return new(new(JsonKind.Bool), []);
        if (Current is '"' or '\'') return ReadString() is { } value ? new(new(JsonKind.Text), value) : null;
        if (Current == '$')
        {
            List<ValkeyStep>? steps = ++_nesting > JsonPath.MaxNesting ? null : ReadSteps(mayLackDot: false);
            _nesting--;
            return steps is not null && steps.TrueForAll(static step => step.Names.Count + step.Indexes.Count == 1)
                ? new(default, [], steps) : null;
        }

        ReadOnlySpan<byte> number = _rest[..Math.Max(0, _rest.IndexOfAnyExcept(NumberBytes))];
        _rest = _rest[number.Length..];
        ReadOnlySpan<byte> digits = number.TrimStart((byte)'-');
        bool isJson = digits is [>= (byte)'0' and <= (byte)'9', ..] and not [(byte)'0', >= (byte)'0' and <= (byte)'9', ..]
            && digits.IndexOf((byte)'.') is var dot && (dot < 0 || digits[(dot + 1)..] is [>= (byte)'0' and <= (byte)'9', ..]);
        if (!isJson || !double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out double real)) return null;
        if (long.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long whole))
            return new(new(JsonKind.Whole, whole, whole), []);
        return double.IsFinite(real) ? new(new(JsonKind.Real, Real: real), []) : null;
    }

    private bool TakeToken(ReadOnlySpan<byte> expected)
    {
        _rest = _rest.TrimStart((byte)' ');
        return Take(expected);
    }

    private bool Take(ReadOnlySpan<byte> expected)
    {
        if (!_rest.StartsWith(expected)) return false;
        _rest = _rest[expected.Length..];
        return true;
    }
}
