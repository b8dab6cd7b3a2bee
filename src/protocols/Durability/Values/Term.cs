using System;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// One attempt of one member to be the primary of its shard. The default value is before every term. As text: <c>0.7.node</c>.
/// </summary>
/// <param name="TakeoverTime">When an operator last accepted a loss, in Unix seconds, or 0. Every term of an earlier time yields.</param>
/// <param name="Number">Greater than any number that the member knew.</param>
/// <param name="Node">The member, so that no two attempts have the same term.</param>
public readonly record struct Term(long TakeoverTime, long Number, NodeId Node) : IComparable<Term>
{
    public bool IsNone => Number == 0;

    public static bool operator <(Term a, Term b) => a.CompareTo(b) < 0;
    public static bool operator >(Term a, Term b) => a.CompareTo(b) > 0;
    public static bool operator <=(Term a, Term b) => a.CompareTo(b) <= 0;
    public static bool operator >=(Term a, Term b) => a.CompareTo(b) >= 0;

    public static bool TryParse(string text, out Term term)
    {
        term = default;
        if (text.Split('.') is not [var first, var second, var third] || !Fields.TryCount(first, out long time)
            || !Fields.TryCount(second, out long number) || !Fields.TryNode(third, out NodeId node)) return false;
        term = new Term(time, number, node);
        return true;
    }

    public int CompareTo(Term other) =>
        TakeoverTime != other.TakeoverTime ? TakeoverTime.CompareTo(other.TakeoverTime)
        : Number != other.Number ? Number.CompareTo(other.Number)
        : Node.CompareTo(other.Node);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{TakeoverTime}.{Number}.{Node}");
}

/// <summary>The place of a record among those of its shard. As text: <c>term:version</c>.</summary>
public readonly record struct Stamp(Term Term, long Version) : IComparable<Stamp>
{
    public static bool operator <(Stamp a, Stamp b) => a.CompareTo(b) < 0;
    public static bool operator >(Stamp a, Stamp b) => a.CompareTo(b) > 0;
    public static bool operator <=(Stamp a, Stamp b) => a.CompareTo(b) <= 0;
    public static bool operator >=(Stamp a, Stamp b) => a.CompareTo(b) >= 0;

    public static bool TryParse(string text, out Stamp stamp)
    {
        bool isValid = Fields.TryTermAndCount(text, out Term term, out long version);
        stamp = new Stamp(term, version);
        return isValid;
    }

    public int CompareTo(Stamp other) => Term != other.Term ? Term.CompareTo(other.Term) : Version.CompareTo(other.Version);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Term}:{Version}");
}

/// <summary>How far a member's data is: the term of the last marker in its stream, and its offset. As text: <c>term:offset</c>.</summary>
public readonly record struct Position(Term Term, ReplicationOffset Offset) : IComparable<Position>
{
    public static bool operator <(Position a, Position b) => a.CompareTo(b) < 0;
    public static bool operator >(Position a, Position b) => a.CompareTo(b) > 0;
    public static bool operator <=(Position a, Position b) => a.CompareTo(b) <= 0;
    public static bool operator >=(Position a, Position b) => a.CompareTo(b) >= 0;

    public static bool TryParse(string text, out Position position)
    {
        bool isValid = Fields.TryTermAndCount(text, out Term term, out long offset);
        position = new Position(term, new ReplicationOffset(offset));
        return isValid;
    }

    public int CompareTo(Position other) => Term != other.Term ? Term.CompareTo(other.Term) : Offset.CompareTo(other.Offset);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Term}:{Offset.Value}");
}
