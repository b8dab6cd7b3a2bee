using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>The text of FT.EXPLAIN, in the notation of RediSearch, which tools parse.</summary>
public static class QueryExplanation
{
    private const int MaxLength = 16 << 20;

    public static string Of(Query query)
    {
        var text = new StringBuilder();
        if (query.Nearest is not { } nearest) return Write(text, query.Definition, query.Root, 0).ToString();
        text.Append("VECTOR {");
        if (query.Root is not AllNode) Write(text.Append('\n'), query.Definition, query.Root, 1).Append("} => {");
        return text.Append(Describe(nearest, query.Definition.Fields[nearest.Field].Name)).Append("}\n").ToString();
    }

    /// <summary>A term, with +, &lt; or ~ before a stem, a sound or a synonym group.</summary>
    internal static string TextOf(byte[] term) => term switch
    {
        [] => "\"\"",
        [> 0 and <= (byte)TermKind.Synonym, ..] => " +<~"[term[0]] + LosslessUtf8.GetString(term.AsSpan(1)),
        _ => LosslessUtf8.GetString(term),
    };

    /// <summary>The line of a node; for a group, the line that opens it.</summary>
    internal static string Describe(IndexDefinition index, QueryNode node)
    {
        string field = node is FieldNode clause ? index.Fields[clause.Field].Name : "";
        return node switch
        {
            TermNode term => TextOf(term.Text) + (term.IsExpansion ? "(expanded)" : ""),
            PatternNode { Kind: var kind } pattern => kind.ToString().ToUpperInvariant()
                + (kind is PatternKind.Suffix or PatternKind.Infix ? "{*" : "{") + LosslessUtf8.GetString(pattern.Text)
                + (kind is PatternKind.Prefix or PatternKind.Infix ? "*}" : "}"),
            AndNode and => and.IsExact ? "EXACT {" : "INTERSECT {",
            OrNode => "UNION {",
            NotNode => "NOT{",
            OptionalNode => "OPTIONAL{",
            TagNode => $"TAG:@{field} {{",
            RangeNode { Min: var min, Max: var max } =>
                $"NUMERIC {{{Fixed(min.Value)} {(min.IsExcluded ? "<" : "<=")} @{field} "
                + $"{(max.IsExcluded ? "<" : "<=")} {Fixed(max.Value)}}}",
            CircleNode circle =>
                $"GEO {field}:{{{Fixed(circle.Centre.Longitude)},{Fixed(circle.Centre.Latitude)} --> "
                + $"{Fixed(circle.Radius)} {circle.Unit}}}",
            MissingNode => $"ISMISSING{{{field}}}",
            ShapeNode shape => $"GEOSHAPE{{{(int)shape.Relation + 1} {ArgumentCursor.Shown(shape.Shape)}}}",
            VectorNode vector => $"VECTOR {{{Describe(vector, field)}}}",
            AllNode => "<WILDCARD>",
            _ => "<empty>",
        };
    }

    private static StringBuilder Write(StringBuilder text, IndexDefinition index, QueryNode node, int depth)
    {
        if (text.Length > MaxLength) return text.Append("...\n");
        text.Append(' ', 2 * depth);
        if (node.TextFields != UInt128.MaxValue && node is not FieldNode)
        {
            IEnumerable<string> names =
                index.Fields.Where((_, i) => (index.TextBitOf(i) & node.TextFields) != 0).Select(field => field.Name);
            text.Append('@').AppendJoin('|', names.DefaultIfEmpty("NULL")).Append(':');
        }

        text.Append(Describe(index, node));
        if (node is GroupNode or TagNode)
        {
            text.Append('\n');
            foreach (QueryNode child in (node as TagNode)?.Tags ?? node.Children) Write(text, index, child, depth + 1);
            text.Append(' ', 2 * depth).Append('}');
        }

        string attributes = node.Weight == 1 ? "" : $" $weight: {node.Weight:g6};";
        if (node is AndNode { Slop: >= 0 } near)
            attributes += $" $slop: {near.Slop}; $inorder: {(near.IsInOrder == true ? "true" : "false")};";
        else if (node is AndNode { IsInOrder: true }) attributes += " $inorder: true;";
        if (attributes.Length > 0) text.Append(" => {").Append(node is TermNode ? attributes[1..] : attributes + " ").Append('}');
        return text.Append('\n');
    }

    private static string Describe(VectorNode node, string field) =>
        (node.IsRange ? $"Vectors that are within {node.Radius:g6} distance radius from" : $"K={node.Count} nearest vectors to")
        + $" `${node.ParameterName}` in vector index associated with field @{field}"
        + string.Concat(node.Attributes.Select(attribute => $", {attribute.Key} = {attribute.Value}"))
        + (node.DistanceName is null ? "" : $", yields distance as `{node.DistanceName}`");

    private static string Fixed(double value) => double.IsFinite(value) ? $"{value:F6}" : value < 0 ? "-inf" : "inf";
}
