using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A value of the document or a constant of the path.</summary>
internal readonly ref struct Operand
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

    public bool IsContainer => Kind is JsonKind.Array or JsonKind.Map;
}

/// <summary>One side of a comparison: a constant, or the matches of a path.</summary>
internal readonly ref struct Operands
{
    private readonly ReadOnlySpan<JsonPlace> _places;
    private readonly JsonPath? _path;
    private readonly int _literal;

    public Operands(ReadOnlySpan<JsonPlace> places, RootedOperand? rooted = null)
    {
        _places = places;
        Rooted = rooted;
    }

    public Operands(JsonPath path, int literal) => (_path, _literal) = (path, literal);

    /// <summary>What has the matches, if their path begins with <c>$</c>.</summary>
    public RootedOperand? Rooted { get; }

    /// <summary>Whether it is the same for every candidate.</summary>
    public bool IsConstant => _path is not null || Rooted is not null;

    public int Count => _path is null ? _places.Length : 1;

    public Operand this[int index] => _path is null
        ? new Operand(in _places[index].Value)
        : new Operand(_path.Literals[_literal], _path.TextOf(_path.Literals[_literal]));
}
