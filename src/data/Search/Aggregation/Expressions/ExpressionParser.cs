// From the loosest to the tightest:   ||   &&   !   == != < <= > >=   + -   * / %   ^ (from the right)   sign
// Operands are numbers, strings in either quotes, NULL, @property, $parameter, function(…) and (…).
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Search.Aggregation;

internal delegate Value Expression(Row row);

/// <summary>Compiles the expression of an APPLY or a FILTER. It is usable if <see cref="Error"/> is null.</summary>
internal sealed class ExpressionParser(byte[] text, Func<string, int> columnOf, IReadOnlyDictionary<string, byte[]>? parameters = null)
{
    /// <summary>The property behind matched_terms().</summary>
    public const string MatchedTerms = "__matched_terms";

    private const int ComparisonLevel = 2, PowerLevel = 5;

    private static readonly string[][] Levels = [["||"], ["&&"], ["==", "!=", "<=", ">=", "<", ">"], ["+", "-"], ["*", "/", "%"], ["^"]];

    private int _at, _depth, _parts;

    public string? Error { get; private set; }

    /// <summary>Whether a missing property makes comparisons false, instead of being an error.</summary>
    public bool AllowsMissing { get; init; }

    private char Next => _at < text.Length ? (char)text[_at] : '\0';

    public Expression Parse()
    {
        if (text.Length > SearchLimits.QueryBytes) return Fail($"ERR an expression may have at most {SearchLimits.QueryBytes} bytes");
        Expression expression = Binary(0);
        return _at < text.Length ? FailSyntax() : expression;
    }

    private static Expression Constant(Value value) => _ => value;

    private Expression Binary(int level)
    {
        Expression left = level == PowerLevel ? Operand() : Binary(level + 1);
        while (Array.Find(Levels[level], Accept) is { } symbol)
            left = Operators.Of(symbol, left, level == PowerLevel ? Nested(level) : Binary(level + 1));
        return left;
    }

    private Expression Nested(int level)
    {
        if (_depth == AggregateLimits.ExpressionDepth) return Fail($"ERR an expression may be nested at most {_depth} deep");
        _depth++;
        Expression inner = level > PowerLevel ? Operand() : Binary(level);
        _depth--;
        return inner;
    }

    private Expression Operand()
    {
        if (++_parts > AggregateLimits.ExpressionParts) return Fail($"ERR an expression may have at most {_parts - 1} operands");
        if (Accept("(")) return Closed(Nested(0));
        if (Accept("!")) return Operators.Not(Nested(ComparisonLevel));
        if (Accept("-")) return Operators.Of("*", Constant(-1), Nested(PowerLevel + 1));
        if (Accept("+")) return Nested(PowerLevel + 1);
        if (Accept("@")) return Property(Name());
        if (Accept("$")) return Parameter(Name());
        if (Next is '"' or '\'') return Quoted(text[_at++]);
        if (char.IsAsciiDigit(Next) || Next == '.') return Number();
        string name = Name().ToLowerInvariant();
        if (Accept("(")) return Call(name);
        if (name == "inf") return Constant(double.PositiveInfinity);
        return name == "null" ? Constant(Value.Null) : Fail($"Unknown symbol '{ArgumentCursor.Shown(name)}'");
    }

    private Expression Property(string name)
    {
        int column = ColumnOf(name);
        if (AllowsMissing) return row => row[column];
        string error =
            $"Could not find the value for a parameter name, consider using EXISTS if applicable for {ArgumentCursor.Shown(name)}";
        return row => row[column] is { Kind: not ValueKind.Missing } value ? value : row.Fail(error);
    }

    private int ColumnOf(string name)
    {
        int column = columnOf(name);
        if (column < 0) Fail($"Property `{ArgumentCursor.Shown(name)}` not loaded nor in pipeline");
        return column;
    }

    private Expression Parameter(string name) =>
        parameters?.GetValueOrDefault(name) is { } value
            ? Constant(Value.Of(value)) : Fail($"No such parameter `{ArgumentCursor.Shown(name)}`");

    private Expression Call(string name)
    {
        int start = _at;
        if (name == "exists" && Accept("@") && ColumnOf(Name()) is var column && Accept(")"))
            return row => row[column].Kind != ValueKind.Missing;
        _at = start;
        List<Expression> arguments = [];
        if (!Accept(")"))
        {
            do arguments.Add(Nested(0)); while (Accept(","));
            if (!Accept(")")) return FailSyntax();
        }

        if (Functions.Find(name) is not { } function) return Fail($"Unknown function name '{ArgumentCursor.Shown(name)}'");
        if (arguments.Count < function.Min || arguments.Count > function.Max)
        {
            string range = function.Min == function.Max ? $"{function.Min}" : $"between {function.Min} and {function.Max}";
            return Fail($"Function '{name}' expects {range} arguments, but got {arguments.Count}");
        }

        if (name == "matched_terms") arguments.Insert(0, columnOf(MatchedTerms) < 0 ? Constant(Value.Null) : Property(MatchedTerms));
        return function.Bind([.. arguments]);
    }

    private Expression Number()
    {
        int start = _at;
        while (char.IsAsciiDigit(Next) || Next is '.' or 'e' or 'E' || (Next is '+' or '-' && (text[_at - 1] | 0x20) == 'e')) _at++;
        return FloatText.TryParse(text.AsSpan(start.._at), out double number) ? Constant(number) : FailSyntax();
    }

    private Expression Quoted(byte quote)
    {
        byte[] contents = Unescaped(letter => letter != quote);
        if (_at == text.Length) return FailSyntax();
        _at++;
        return Constant(Value.Of(contents));
    }

    private string Name()
    {
        byte[] name = Unescaped(static letter => letter == '\\' || Tokenizer.IsLetter(letter));
        if (name.Length == 0) FailSyntax();
        return LosslessUtf8.GetString(name);
    }

    private byte[] Unescaped(Predicate<byte> belongs)
    {
        List<byte> letters = [];
        for (; _at < text.Length && belongs(text[_at]); _at++)
        {
            if (Next == '\\' && _at + 1 < text.Length && !char.IsAsciiLetterOrDigit((char)text[_at + 1])) _at++;
            letters.Add(text[_at]);
        }

        return [.. letters];
    }

    private Expression Closed(Expression inner) => Accept(")") ? inner : FailSyntax();

    private bool Accept(string symbol)
    {
        while (Next is ' ' or '\t' or '\r' or '\n') _at++;
        if (Error is not null || !Ascii.Equals(text.AsSpan(_at, Math.Min(symbol.Length, text.Length - _at)), symbol)) return false;
        _at += symbol.Length;
        return true;
    }

    private Expression FailSyntax() => Fail($"Syntax error at offset {_at} near '{ArgumentCursor.Shown(text.AsSpan(_at))}'");

    private Expression Fail(string error)
    {
        Error ??= error;
        return Constant(Value.Null);
    }
}
