// Translates a filter expression into steps in postfix order, with a stack of waiting operators and without recursion.
//
//   operand     12   -1.5e3   "text"   'text'   null   .field   [1, "a"]
//   operators   not !      **      * / %      + -      < <= > >= == != in      and &&      or ||        from the strongest to the weakest
//
// As Redis: only the number of operands is checked, not their places; a backslash protects a quote but stays in the text; and an error
// points to the place where reading stopped, or to the beginning if every token was valid.
using System;
using System.Buffers;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Commands;

internal enum FilterOperation : byte
{
    Constant,
    Field,
    Open,
    Close,
    Not,
    Power,
    Multiply,
    Divide,
    Remainder,
    Add,
    Subtract,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Equal,
    NotEqual,
    In,
    And,
    Or,
}

/// <summary>A step of a filter: an operator, a constant, or a field, whose name is the value.</summary>
internal readonly record struct FilterStep(FilterOperation Operation, FilterValue Value = default);

internal ref struct FilterParser(ReadOnlySpan<byte> text, FilterValues values, List<FilterStep> steps, List<FilterOperation> waiting)
{
    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"u8);

    // A spelling comes before those that it begins with.
    private static readonly (byte[] Spelling, FilterOperation Operation)[] Operators =
    [
        ([.. "("u8], FilterOperation.Open), ([.. ")"u8], FilterOperation.Close), ([.. "**"u8], FilterOperation.Power),
        ([.. "*"u8], FilterOperation.Multiply), ([.. "/"u8], FilterOperation.Divide), ([.. "%"u8], FilterOperation.Remainder),
        ([.. "+"u8], FilterOperation.Add), ([.. "-"u8], FilterOperation.Subtract), ([.. "<="u8], FilterOperation.LessOrEqual),
        ([.. "<"u8], FilterOperation.Less), ([.. ">="u8], FilterOperation.GreaterOrEqual), ([.. ">"u8], FilterOperation.Greater),
        ([.. "=="u8], FilterOperation.Equal), ([.. "!="u8], FilterOperation.NotEqual), ([.. "!"u8], FilterOperation.Not),
        ([.. "not"u8], FilterOperation.Not), ([.. "in"u8], FilterOperation.In), ([.. "and"u8], FilterOperation.And),
        ([.. "&&"u8], FilterOperation.And), ([.. "or"u8], FilterOperation.Or), ([.. "||"u8], FilterOperation.Or),
    ];

    private readonly ReadOnlySpan<byte> _text = text;
    private int _at;
    private int _operands;
    private bool _isMalformed;

    /// <summary>After an error: the rest of the expression from its place on.</summary>
    public readonly ReadOnlySpan<byte> Rest => _at < _text.Length ? _text[_at..] : _text;

    /// <summary>The number of tokens that have been read. A list is one.</summary>
    public int TokenCount { get; private set; }

    private readonly byte Next => ByteAt(_at);

    /// <summary>Returns false if the expression is invalid, or has more than <paramref name="maxTokens"/> tokens.</summary>
    public bool TryParse(int maxTokens)
    {
        bool followsOperand = false;
        for (SkipSpaces(); _at < _text.Length; SkipSpaces())
        {
            if (++TokenCount > maxTokens || !TryToken(followsOperand, out FilterStep token)) return false;
            followsOperand = token.Operation is FilterOperation.Constant or FilterOperation.Field or FilterOperation.Close;
            Arrange(token);
        }

        EmitFrom(strength: 0);
        return !_isMalformed && waiting.Count == 0 && _operands == 1;
    }

    private void Arrange(FilterStep token)
    {
        switch (token.Operation)
        {
            case FilterOperation.Constant or FilterOperation.Field:
                steps.Add(token);
                _operands++;
                break;
            case FilterOperation.Open:
                waiting.Add(token.Operation);
                break;
            case FilterOperation.Close:
                EmitFrom(strength: 0);
                if (waiting.Count == 0) _isMalformed = true;
                else waiting.RemoveAt(waiting.Count - 1);
                break;
            default:
                // Powers group from the right.
                EmitFrom(StrengthOf(token.Operation) + (token.Operation == FilterOperation.Power ? 1 : 0));
                waiting.Add(token.Operation);
                break;
        }
    }

    // Emits the operators since the last parenthesis that are at least this strong.
    private void EmitFrom(int strength)
    {
        for (; waiting.Count > 0 && StrengthOf(waiting[^1]) >= strength; waiting.RemoveAt(waiting.Count - 1))
        {
            if (waiting[^1] != FilterOperation.Not) _operands--;
            _isMalformed |= _operands < 1;
            steps.Add(new FilterStep(waiting[^1]));
        }
    }

    private static int StrengthOf(FilterOperation operation) => operation switch
    {
        FilterOperation.Open => -1,
        FilterOperation.Or => 0,
        FilterOperation.And => 1,
        >= FilterOperation.Less => 2,
        >= FilterOperation.Add => 3,
        >= FilterOperation.Multiply => 4,
        FilterOperation.Power => 5,
        _ => 6,
    };

    private bool TryToken(bool followsOperand, out FilterStep token)
    {
        token = default;
        FilterValue value;
        if (IsDigit(Next) || IsQuote(Next) || (Next == '-' && !followsOperand && IsDigit(ByteAt(_at + 1))))
        {
            if (!TryScalar(out value)) return false;
        }
        else if (Next == '[')
        {
            if (!TryList(out value)) return false;
        }
        else if (Next == '.' && NameBytes.Contains(ByteAt(_at + 1)))
        {
            _at++;
            token = new FilterStep(FilterOperation.Field, values.AddText(Take(NameBytes)));
            return true;
        }
        else if (_text[_at..].StartsWith("null"u8) && !char.IsAsciiLetter((char)ByteAt(_at + 4)))
        {
            _at += 4;
            value = new FilterValue(FilterKind.Null);
        }
        else
        {
            return TryOperator(out token);
        }

        token = new FilterStep(FilterOperation.Constant, value);
        return true;
    }

    private bool TryOperator(out FilterStep token)
    {
        foreach ((byte[] spelling, FilterOperation operation) in Operators)
        {
            if (!_text[_at..].StartsWith(spelling)) continue;
            _at += spelling.Length;
            token = new FilterStep(operation);
            return true;
        }

        // As Redis, whose message quotes what follows an unknown word.
        while (char.IsAsciiLetter((char)Next) || "+-*%/!()<>=|&"u8.Contains(Next)) _at++;
        token = default;
        return false;
    }

    private bool TryList(out FilterValue list)
    {
        int start = values.Items.Count;
        list = default;
        _at++;
        for (SkipSpaces(); Next != ']'; SkipSpaces())
        {
            if (!(IsDigit(Next) || IsQuote(Next) || Next == '-') || !TryScalar(out FilterValue item)) return false;
            values.Items.Add(item);
            SkipSpaces();
            if (Next == ',') _at++;
            else if (Next != ']') return false;
        }

        _at++;
        list = values.ListFrom(start);
        return true;
    }

    private bool TryScalar(out FilterValue value)
    {
        int start = _at++;
        if (IsQuote(_text[start]))
        {
            while (_at < _text.Length && Next != _text[start]) _at += Next == '\\' ? 2 : 1;
            value = _at < _text.Length ? values.AddText(_text[(start + 1).._at]) : default;
            return _at++ < _text.Length;
        }

        while (_at - start <= FilterValues.MaxNumberBytes && (IsDigit(Next) || ".eE"u8.Contains(Next))) _at++;
        bool isNumber = FloatText.TryParseBound(_text[start.._at], out double number);
        value = FilterValue.Of(number);
        return isNumber && _at - start <= FilterValues.MaxNumberBytes;
    }

    private ReadOnlySpan<byte> Take(SearchValues<byte> allowed)
    {
        ReadOnlySpan<byte> rest = _text[_at..];
        int length = rest.IndexOfAnyExcept(allowed) is >= 0 and int end ? end : rest.Length;
        _at += length;
        return rest[..length];
    }

    private void SkipSpaces()
    {
        while (AttributeReader.IsSpace(Next)) _at++;
    }

    private readonly byte ByteAt(int index) => index < _text.Length ? _text[index] : (byte)0;

    private static bool IsDigit(byte b) => char.IsAsciiDigit((char)b);

    private static bool IsQuote(byte b) => b is (byte)'"' or (byte)'\'';
}
