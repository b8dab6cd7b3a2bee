using System;
using System.Buffers;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>A part of a parsed query. Parameters have been replaced by their values.</summary>
public abstract class QueryNode
{
    public double Weight { get; set; } = 1;

    /// <summary>The TEXT fields to which the words below are confined, as bits.</summary>
    public UInt128 TextFields { get; set; } = UInt128.MaxValue;

    /// <summary>Whether the words below also match by their sound; null where their fields say so.</summary>
    public bool? IsPhonetic { get; set; }

    public virtual IReadOnlyList<QueryNode> Children => [];
}

/// <summary><c>*</c></summary>
public sealed class AllNode : QueryNode;

/// <summary>Matches no document, as a query of stop words does.</summary>
public sealed class NothingNode : QueryNode;

/// <summary>A folded word or a tag, or a term that is derived from a word (see <see cref="TermKind"/>).</summary>
public sealed class TermNode(byte[] text) : QueryNode
{
    public byte[] Text => text;

    /// <summary>Whether the query has it only as a form of another word.</summary>
    public bool IsExpansion { get; init; }

    public bool IsVerbatim { get; init; }
}

public enum PatternKind : byte
{
    Prefix,
    Suffix,
    Infix,
    Wildcard,
    Fuzzy,
}

/// <summary><c>ab*</c>, <c>*ab</c>, <c>*ab*</c>, <c>w'a?b*'</c> or <c>%ab%</c></summary>
public sealed class PatternNode(PatternKind kind, byte[] text, int maxEdits = 0) : QueryNode
{
    private readonly Dictionary<int, byte> _codes = [];
    private byte[]? _narrowed;

    public PatternKind Kind => kind;

    /// <summary>For a wildcard, a pattern for <see cref="Glob"/>.</summary>
    public byte[] Text => text;

    /// <summary>What all matching terms begin with.</summary>
    public ReadOnlySpan<byte> Start =>
        text.AsSpan(0, kind == PatternKind.Prefix ? text.Length : kind == PatternKind.Wildcard ? Glob.LiteralLength(text) : 0);

    public bool Matches(ReadOnlySpan<byte> term) => kind switch
    {
        PatternKind.Prefix => term.StartsWith(text),
        PatternKind.Suffix => term.EndsWith(text),
        PatternKind.Infix => term.IndexOf(text) >= 0,
        PatternKind.Wildcard => MatchesWildcard(term),
        _ => !term.IsEmpty && EditDistance.IsWithin(text, term, maxEdits),
    };

    // Glob takes ? for one byte. So each character beyond ASCII gets one: its own if the pattern has it, and otherwise the last.
    private bool MatchesWildcard(ReadOnlySpan<byte> term)
    {
        if (!text.AsSpan().Contains((byte)'?') || Ascii.IsValid(term)) return Glob.Matches(text, term);
        _narrowed ??= Narrow(text, learns: true);
        return Glob.Matches(_narrowed, Narrow(term, learns: false));
    }

    private byte[] Narrow(ReadOnlySpan<byte> wide, bool learns)
    {
        var narrow = new List<byte>(wide.Length);
        for (int used; !wide.IsEmpty; wide = wide[used..])
        {
            int letter = Rune.DecodeFromUtf8(wide, out Rune rune, out used) == OperationStatus.Done ? rune.Value : -wide[0];
            if (learns && letter is < 0 or >= 0x80) _codes.TryAdd(letter, (byte)(0x80 + _codes.Count));
            narrow.Add(letter is >= 0 and < 0x80 ? (byte)letter : _codes.GetValueOrDefault(letter, byte.MaxValue));
        }

        return [.. narrow];
    }
}

public abstract class GroupNode(List<QueryNode> members) : QueryNode
{
    public List<QueryNode> Members => members;

    public override IReadOnlyList<QueryNode> Children => members;
}

public sealed class AndNode(List<QueryNode> members) : GroupNode(members)
{
    /// <summary>Whether it is a phrase in quotes.</summary>
    public bool IsExact { get; init; }

    /// <summary>The number of other words that may be between its words; -1 to leave that to the query's SLOP.</summary>
    public int Slop { get; set; } = -1;

    public bool? IsInOrder { get; set; }
}

public sealed class OrNode(List<QueryNode> members) : GroupNode(members)
{
    /// <summary>Whether its members are a word of the query, and then the other forms of that word.</summary>
    public bool IsOneWord { get; init; }
}

public sealed class NotNode(QueryNode child) : GroupNode([child]);

/// <summary><c>~a</c> matches every document, and adds to the score of those with a.</summary>
public sealed class OptionalNode(QueryNode child) : GroupNode([child]);

public abstract class FieldNode : QueryNode
{
    /// <summary>The position of the field in the schema.</summary>
    public required int Field { get; init; }
}

public sealed class TagNode(List<QueryNode> tags) : FieldNode
{
    /// <summary>Terms and patterns, one of which must match.</summary>
    public IReadOnlyList<QueryNode> Tags => tags;
}

public readonly record struct RangeBound(double Value, bool IsExcluded = false);

public sealed class RangeNode(RangeBound min, RangeBound max) : FieldNode
{
    public RangeBound Min => min;

    public RangeBound Max => max;
}

public sealed class CircleNode(double longitude, double latitude, double radius, string unit) : FieldNode
{
    public double Radius => radius;

    public string Unit => unit;

    internal GeoPoint Centre => new(longitude, latitude);

    internal double Meters => radius * unit switch { "m" => 1, "km" => 1000, "mi" => 1609.34, "ft" => 0.3048, _ => double.NaN };

    internal string? Error =>
        !GeoHash.IsValid(Centre) ? "Invalid GeoFilter lat/lon"
        : radius <= 0 ? "Invalid GeoFilter radius"
        : double.IsNaN(Meters) ? "Invalid GeoFilter unit" : null;
}

public sealed class MissingNode : FieldNode;

public enum ShapeRelation : byte
{
    Contains,
    Within,
    Disjoint,
    Intersects,
}

public sealed class ShapeNode : FieldNode
{
    public required ShapeRelation Relation { get; init; }

    /// <summary>Well-known text.</summary>
    public required byte[] Shape { get; init; }
}

/// <summary><c>KNN count @field $blob</c> or <c>VECTOR_RANGE radius $blob</c></summary>
public sealed class VectorNode : FieldNode
{
    public required byte[] Blob { get; init; }

    public string ParameterName { get; init; } = "";

    public bool IsRange { get; init; }

    public int Count { get; init; }

    public double Radius { get; init; }

    /// <summary>By their names in upper case.</summary>
    public Dictionary<string, string> Attributes { get; } = [];

    /// <summary>The name under which results show the distance.</summary>
    public string? DistanceName { get; set; }
}
