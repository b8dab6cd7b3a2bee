using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Text;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>
/// Parses the parts of a query that do not nest.
///
/// <code>
/// @tag:{a | b c | d*}      @number:[1 (2]      @number>=1      @point:[longitude latitude radius unit]      ismissing(@field)
/// @shape:[WITHIN $wkt]     @vector:[VECTOR_RANGE radius $blob]      =>[KNN count @vector $blob name value … AS name]
/// =>{$name: value; …}
/// </code>
/// </summary>
internal sealed class ClauseParser(IndexDefinition index, QueryLexer tokens)
{
    public const string NeedsIndexEmpty = "Use `INDEXEMPTY` in field creation in order to index and query for empty strings";

    private int _searchCount;

    /// <summary>The position of a field of a type, or -1. That is an error, but in dialect 1, where the clause finds nothing.</summary>
    public int FieldOf(Token name, FieldType? type)
    {
        int field = index.IndexOf(tokens.NameOf(name));
        if (field >= 0 && (type is null || index.Fields[field].Type == type)) return field;
        if (!tokens.IsFirstDialect) tokens.Fail(field < 0 ? "Unknown field" : $"Expected a {$"{type}".ToUpperInvariant()} field", name);
        return -1;
    }

    public QueryNode ParseClause(Token name)
    {
        bool isTag = tokens.MarkOf(tokens.Take()) == '{';
        FieldNode node = isTag ? ParseTags(name)
            : tokens.Current.Kind != TokenKind.Word || tokens.IsFirstDialect ? ParseRangeOrCircle(name)
            : tokens.Accept("VECTOR_RANGE") ? ParseVectorRange(name) : ParseShape(name);
        tokens.Expect(isTag ? '}' : ']');
        if (node is VectorNode or ShapeNode && ++_searchCount > SearchLimits.VectorAndShapeClauses)
        {
            return tokens.Fail($"The query has more than {SearchLimits.VectorAndShapeClauses} clauses for vectors and shapes");
        }

        return node.Field < 0 ? new NothingNode() : node;
    }

    public QueryNode ParseComparison(Token name)
    {
        ReadOnlySpan<byte> relation = tokens.TextOf(tokens.Take());
        int field = FieldOf(name, FieldType.Numeric);
        var bound = new RangeBound(tokens.TakeNumber(), IsExcluded: relation.Length == 1);
        RangeBound min = relation[0] == '<' ? new(double.NegativeInfinity) : bound;
        var range = new RangeNode(min, relation[0] == '>' ? new(double.PositiveInfinity) : bound) { Field = field };
        return relation[0] == '!' ? new NotNode(range) : range;
    }

    public QueryNode ParseMissing()
    {
        tokens.Expect('(');
        int field = FieldOf(tokens.Expect(TokenKind.Field), null);
        tokens.Expect(')');
        return field < 0 || index.Fields[field].Has(FieldOptions.IndexMissing)
            ? new MissingNode { Field = field }
            : tokens.Fail(
                $"'ismissing' requires field '{ArgumentCursor.Shown(index.Fields[field].Name)}' to be defined with 'INDEXMISSING'");
    }

    public QueryNode ParsePattern(bool folds, bool trims)
    {
        Token token = tokens.Take();
        PatternKind kind = token.Kind == TokenKind.Wildcard ? PatternKind.Wildcard
            : !token.HasStarBefore ? PatternKind.Prefix
            : token.HasStarAfter ? PatternKind.Infix : PatternKind.Suffix;
        if (kind == PatternKind.Wildcard && tokens.TextOf(token) is [(byte)'$', _, ..])
        {
            token = token with { Kind = TokenKind.Parameter, Start = token.Start + 1 };
        }

        byte[] text = kind == PatternKind.Wildcard ? GlobOf(tokens.RawValueOf(token)) : tokens.ValueOf(token);
        if (trims) text = text[Ascii.Trim(text)];
        return Checked(new PatternNode(kind, folds ? CaseFolding.Fold(text) : text));
    }

    public QueryNode Checked(PatternNode pattern) => pattern.Kind == PatternKind.Prefix || pattern.Text.Length <= SearchLimits.PatternBytes
        ? pattern
        : tokens.Fail($"A pattern is limited to {SearchLimits.PatternBytes} bytes");

    public VectorNode ParseNearest()
    {
        tokens.Take();
        tokens.Expect('[');
        if (!tokens.Accept("KNN")) tokens.FailSyntax();
        double count = tokens.TakeNumber();
        if (count < 0 || !double.IsInteger(count)) tokens.Fail($"Syntax error: Invalid numeric value ({count}) for the count of KNN");
        Token name = tokens.Expect(TokenKind.Field), blob = tokens.Expect(TokenKind.Parameter);
        var node = new VectorNode
        {
            Field = FieldOf(name, FieldType.Vector),
            Blob = tokens.ParameterOf(blob),
            ParameterName = tokens.NameOf(blob),
            Count = int.CreateSaturating(count),
        };
        while (tokens.Current.Kind == TokenKind.Word && tokens.CountNode())
        {
            string attribute = tokens.Accept("AS") ? "YIELD_DISTANCE_AS" : tokens.NameOf(tokens.Take()).ToUpperInvariant();
            SetVectorAttribute(node, attribute, tokens.TakeValue());
        }

        tokens.Expect(']');
        if (tokens.Current.Kind == TokenKind.Arrow) ParseAttributes(node);
        node.DistanceName ??= $"__{tokens.NameOf(name)}_score";
        return node;
    }

    public void ParseAttributes(QueryNode node)
    {
        tokens.Take();
        tokens.Expect('{');
        while (!tokens.Sees('}') && tokens.CountNode())
        {
            if (tokens.Accept(';')) continue;
            string name = ArgumentCursor.Shown(tokens.TextOf(tokens.Expect(TokenKind.Parameter)));
            tokens.Expect(':');
            byte[] value = tokens.TakeValue();
            if (!TrySet(node, name, value)) tokens.Fail($"Invalid value ({ArgumentCursor.Shown(value)}) for `{name}`");
            if (!tokens.Sees('}')) tokens.Expect(';');
        }

        tokens.Expect('}');
    }

    private bool TrySet(QueryNode node, string name, byte[] value)
    {
        bool? flag = ArgumentCursor.Shown(value).ToUpperInvariant() switch { "TRUE" or "1" => true, "FALSE" or "0" => false, _ => null };
        switch (name.ToUpperInvariant())
        {
            case "WEIGHT":
                node.Weight = FloatText.TryParse(value, out double weight) ? weight : -1;
                return node.Weight >= 0 && double.IsFinite(weight);
            case "SLOP":
                if (!NumberText.TryInt64(value, out long slop)) return false;
                (node as AndNode)?.Slop = int.CreateSaturating(slop);
                return slop >= -1;
            case "INORDER":
                (node as AndNode)?.IsInOrder = flag;
                return flag is not null;
            case "PHONETIC":
                return (node.IsPhonetic = flag) is not null;
            case var other:
                if (node is VectorNode vector) SetVectorAttribute(vector, other, value);
                else tokens.Fail($"Invalid attribute {name}");
                return true;
        }
    }

    private void SetVectorAttribute(VectorNode node, string name, byte[] value)
    {
        if (name == "YIELD_DISTANCE_AS")
        {
            if (node.DistanceName is not null) tokens.Fail("Distance field was specified twice for vector query");
            node.DistanceName = LosslessUtf8.GetString(value);
        }
        else if (!node.Attributes.TryAdd(ArgumentCursor.Shown(name), ArgumentCursor.Shown(value)))
        {
            tokens.Fail($"Parameter {ArgumentCursor.Shown(name)} was specified twice");
        }
    }

    // A wildcard has only * and ?, so a bracket is literal.
    private static byte[] GlobOf(ReadOnlySpan<byte> wildcard)
    {
        var glob = new List<byte>();
        for (int i = 0; i < wildcard.Length; i++)
        {
            if (wildcard[i] == '[') glob.Add((byte)'\\');
            else if (wildcard[i] == '\\' && i + 1 < wildcard.Length) glob.Add(wildcard[i++]);
            glob.Add(wildcard[i]);
        }

        return [.. glob];
    }

    private TagNode ParseTags(Token name)
    {
        int field = FieldOf(name, FieldType.Tag);
        FieldOptions options = field < 0 ? FieldOptions.None : index.Fields[field].Options;
        bool folds = (options & FieldOptions.CaseSensitive) == 0;
        var tags = new List<QueryNode>();
        do
        {
            // As the tags of documents are.
            bool trims = tokens.IsPlain(tokens.Current) && field >= 0 && index.Fields[field].Separator != 0;
            if (tokens.Current.IsAffix || tokens.Current.Kind == TokenKind.Wildcard)
            {
                tags.Add(ParsePattern(folds, trims));
                continue;
            }

            List<byte> text = [.. tokens.TakeValue()];
            while (tokens.Current.IsValue) text.AddRange([(byte)' ', .. tokens.TakeValue()]);
            if (trims) text = text[Ascii.Trim(CollectionsMarshal.AsSpan(text))];
            if (text.Count == 0 && (options & FieldOptions.IndexEmpty) == 0) tokens.Fail(NeedsIndexEmpty);
            tags.Add(new TermNode(folds ? CaseFolding.Fold(CollectionsMarshal.AsSpan(text)) : [.. text]));
        }
        while (tokens.Accept('|') && tokens.CountNode());
        return new TagNode(tags) { Field = field };
    }

    private FieldNode ParseRangeOrCircle(Token name)
    {
        RangeBound first = ParseBound();
        RangeBound second = tokens.Sees(']') && !tokens.IsFirstDialect && !first.IsExcluded ? first : ParseBound();
        if (tokens.Sees(']')) return new RangeNode(first, second) { Field = FieldOf(name, FieldType.Numeric) };
        double radius = tokens.TakeNumber();
        var circle = new CircleNode(first.Value, second.Value, radius, ArgumentCursor.Shown(tokens.TakeValue()).ToLowerInvariant())
        {
            Field = FieldOf(name, FieldType.Geo),
        };
        if (circle.Error is { } error) tokens.Fail(error);
        return circle;
    }

    private RangeBound ParseBound()
    {
        bool isExcluded = tokens.Accept('(');
        if (tokens.Current.Kind == TokenKind.Parameter && tokens.RawValueOf(tokens.Current) is [(byte)'(', .. var rest]
            && FloatText.TryParse(rest, out double value) && !double.IsNaN(value))
        {
            tokens.Take();
            return new(value, IsExcluded: true);
        }

        return new(tokens.TakeNumber(), isExcluded);
    }

    private VectorNode ParseVectorRange(Token name)
    {
        double radius = tokens.TakeNumber();
        if (radius < 0) tokens.Fail($"Error parsing vector similarity query: negative radius ({radius}) given in a range query");
        Token blob = tokens.Expect(TokenKind.Parameter);
        return new VectorNode
        {
            Field = FieldOf(name, FieldType.Vector),
            Blob = tokens.ParameterOf(blob),
            ParameterName = tokens.NameOf(blob),
            IsRange = true,
            Radius = radius,
        };
    }

    private ShapeNode ParseShape(Token name)
    {
        ShapeRelation relation = ShapeRelation.Contains;
        while (relation <= ShapeRelation.Intersects && !tokens.Accept(relation.ToString())) relation++;
        if (relation > ShapeRelation.Intersects) tokens.FailSyntax();
        byte[] shape = tokens.ParameterOf(tokens.Expect(TokenKind.Parameter));
        return new ShapeNode { Field = FieldOf(name, FieldType.GeoShape), Relation = relation, Shape = shape };
    }
}
