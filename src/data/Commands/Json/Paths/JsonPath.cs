using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What a node of a path is: a step, a condition of a filter, or an operand of a condition.</summary>
internal enum PathPart : byte
{
    Names, Indexes, Slice, All, Descent, Filter,
    Or, And, Exists, Equal, Unequal, Less, LessOrEqual, Greater, GreaterOrEqual, Matches,
    Current, Root, Literal,
}

/// <summary>
/// A node of a path. Steps and the conditions of one Or or And are chained by <see cref="Next"/>.
///
/// <code>
/// Names, Indexes   Second literals from First on       Filter           the condition First
/// Slice            three literals from First on        Or, And          the conditions from First on
/// Current, Root    the steps from First on             other conditions the operands First and Second
/// Literal          the literal First                    Root             a search notes in Second where it keeps the matches
/// </code>
/// </summary>
internal record struct PathNode(PathPart Part, int First = JsonPath.None, int Second = JsonPath.None, int Next = JsonPath.None);

/// <summary>A name, an index, or a constant of a filter. A string is a range of the path's bytes, and a boolean is 0 or 1.</summary>
internal readonly record struct PathLiteral(JsonKind Kind, long Whole = 0, double Real = 0, int Start = 0, int Length = 0);

/// <summary>A parsed JSONPath or legacy path. One object is used for one path after the other.</summary>
internal sealed class JsonPath
{
    public const int None = -1;

    /// <summary>The longest path.</summary>
    public const int MaxBytes = 1024 * 1024;

    /// <summary>The deepest nesting of filters and parentheses.</summary>
    public const int MaxNesting = 32;

    public List<PathNode> Nodes { get; } = [];

    public List<PathLiteral> Literals { get; } = [];

    public GrowableBuffer Bytes { get; } = new();

    /// <summary>The first and the last step; <see cref="None"/> in the path of the whole document.</summary>
    public (int First, int Last) Steps { get; set; }

    /// <summary>Whether each step is one name or one index.</summary>
    public bool IsDefinite
    {
        get
        {
            for (int step = Steps.First; step != None; step = this[step].Next)
                if (this[step] is not { Part: PathPart.Names or PathPart.Indexes, Second: 1 }) return false;
            return true;
        }
    }

    public ref PathNode this[int node] => ref CollectionsMarshal.AsSpan(Nodes)[node];

    /// <summary>Whether a path has the syntax from before JSONPath, with which commands return one result instead of an array.</summary>
    public static bool IsLegacy(ReadOnlySpan<byte> path) => path is not ([(byte)'$'] or [(byte)'$', (byte)'.' or (byte)'[', ..]);

    /// <summary>Whether a path is that of the whole document.</summary>
    public static bool IsRoot(ReadOnlySpan<byte> path) => path is [(byte)'$' or (byte)'.'];

    /// <summary>Becomes the path of the whole document, and gives up the memory of a long one.</summary>
    public void Clear()
    {
        const int KeptParts = 4096;
        Nodes.Clear();
        Literals.Clear();
        Bytes.Clear();
        Steps = (None, None);
        if (Nodes.Capacity + Literals.Capacity > KeptParts) Nodes.Capacity = Literals.Capacity = 0;
    }

    public ReadOnlySpan<byte> TextOf(scoped in PathLiteral literal) => Bytes.Written.Slice(literal.Start, literal.Length);
}
