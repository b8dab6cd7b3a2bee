using System;
using System.Text;
using Hexad.Core;

namespace Hexad.Search;

internal enum TokenKind : byte
{
    End,

    /// <summary>One of <c>| ( ) { } [ ] : ; - ~ * %</c>, or a quote without its partner.</summary>
    Mark,
    Arrow,
    Comparison,
    Field,
    Wildcard,
    Word,
    Number,
    Quoted,
    Parameter,
}

/// <summary>A token, with its text between the delimiters. A value may have a star before and after it.</summary>
internal readonly record struct Token(TokenKind Kind, int Offset, int Start, int End, bool HasStarBefore = false, bool HasStarAfter = false)
{
    /// <summary>Whether a parameter is in quotes.</summary>
    public bool IsPhrase { get; init; }

    public bool IsAffix => HasStarBefore || HasStarAfter;

    public bool IsValue => Kind >= TokenKind.Word && !IsAffix;
}

/// <summary>
/// The tokens of a query, and their values. As RediSearch: punctuation without a meaning separates words. The first error is kept and ends
/// the tokens, so the parsers need not check after each step.
/// </summary>
internal sealed class QueryLexer
{
    private readonly byte[] _text;
    private readonly QueryOptions _options;
    private Token _lastText;
    private long _valueBytes;
    private int _nodeCount;
    private int _at;

    public QueryLexer(ReadOnlySpan<byte> text, QueryOptions options)
    {
        (_text, _options) = (text.ToArray(), options);
        Current = Scan(default);
        Following = Scan(Current);
    }

    public Token Current { get; private set; }

    public Token Following { get; private set; }

    public string? Error { get; private set; }

    public bool IsFirstDialect => _options.Dialect == 1;

    public ReadOnlySpan<byte> TextOf(Token token) => _text.AsSpan(token.Start..token.End);

    public char MarkOf(Token token) => token.Kind == TokenKind.Mark ? (char)_text[token.Start] : '\0';

    public bool Sees(char mark) => MarkOf(Current) == mark;

    public bool Sees(string word) => Current is { Kind: TokenKind.Word, IsAffix: false } && Ascii.EqualsIgnoreCase(TextOf(Current), word);

    public bool Accept(char mark) => Sees(mark) && Take().Kind == TokenKind.Mark;

    public bool Accept(string word) => Sees(word) && Take().Kind == TokenKind.Word;

    public void Expect(char mark)
    {
        if (!Accept(mark)) FailSyntax();
    }

    public Token Expect(TokenKind kind)
    {
        if (Current.Kind != kind || Current.IsAffix) FailSyntax();
        return Take();
    }

    public Token Take()
    {
        Token taken = Current;
        if (taken.Kind >= TokenKind.Field) _lastText = taken;
        (Current, Following) = (Following, Scan(Following));
        return taken;
    }

    public NothingNode Fail(string error)
    {
        Error ??= error;
        (_at, Current, Following) = (_text.Length, default, default);
        return new NothingNode();
    }

    public NothingNode Fail(string what, Token at) =>
        Fail($"{what} at offset {at.Offset} near {ArgumentCursor.Shown(TextOf(at.Kind >= TokenKind.Field ? at : _lastText))}"
            + (Error is null && IsFirstDialect && HasNearestClause(_text) ? ". A KNN query needs DIALECT 2" : ""));

    public NothingNode FailSyntax() => Fail("Syntax error", Current);

    /// <summary>Counts a part of the query against the limit. Returns false after any error.</summary>
    public bool CountNode()
    {
        if (++_nodeCount > SearchLimits.QueryNodes) Fail($"The query has more than {SearchLimits.QueryNodes} terms");
        return Error is null;
    }

    public string NameOf(Token token) => LosslessUtf8.GetString(Unescape(TextOf(token)));

    public byte[] ParameterOf(Token token)
    {
        if (IsFirstDialect) Fail("Syntax error", token);
        if (_options.Parameters.TryGetValue(NameOf(token), out byte[]? value)) return value;
        Fail($"No such parameter `{ArgumentCursor.Shown(TextOf(token))}`");
        return [];
    }

    /// <summary>The text of a token or the value of its parameter, with the escapes still in it.</summary>
    public ReadOnlySpan<byte> RawValueOf(Token token)
    {
        ReadOnlySpan<byte> value = token.Kind == TokenKind.Parameter ? ParameterOf(token) : TextOf(token);
        if ((_valueBytes += value.Length) <= SearchLimits.QueryBytes) return value;
        Fail(Query.TooLong);
        return default;
    }

    public bool IsPlain(Token token) => token.Kind == TokenKind.Parameter && _options.HasPlainParameters;

    public byte[] ValueOf(Token token) => IsPlain(token) ? RawValueOf(token).ToArray() : Unescape(RawValueOf(token));

    public byte[] TakeValue()
    {
        if (!Current.IsValue) FailSyntax();
        return ValueOf(Take());
    }

    public double TakeNumber()
    {
        int sign = 1;
        while (Accept('-')) sign = -sign;
        Token token = Expect(Current.Kind == TokenKind.Parameter ? TokenKind.Parameter : TokenKind.Number);
        ReadOnlySpan<byte> text = RawValueOf(token);
        if (FloatText.TryParse(text, out double value) && !double.IsNaN(value)) return sign * value;
        Fail($"Invalid numeric value ({ArgumentCursor.Shown(text)}) for parameter `{ArgumentCursor.Shown(TextOf(token))}`");
        return 0;
    }

    public static byte[] Unescape(ReadOnlySpan<byte> text)
    {
        byte[] plain = new byte[text.Length];
        int length = 0;
        for (int i = 0; i < text.Length; i++) plain[length++] = text[IsEscape(text, i) ? ++i : i];
        return length == plain.Length ? plain : plain[..length];
    }

    // Judged by the text, since dialect 1 may fail in the filter, before the clause is reached.
    private static bool HasNearestClause(ReadOnlySpan<byte> text)
    {
        for (int arrow = text.IndexOf("=>"u8); arrow >= 0; arrow = text.IndexOf("=>"u8))
        {
            text = text[(arrow + 2)..].TrimStart(" \t\r\n"u8);
            if (text is not [(byte)'[', ..]) continue;
            text = text[1..].TrimStart(" \t\r\n"u8);
            if (text.Length >= 3 && Ascii.EqualsIgnoreCase(text[..3], "KNN"u8)) return true;
        }

        return false;
    }

    private static bool IsEscape(ReadOnlySpan<byte> text, int at) =>
        text[at] == '\\' && at + 1 < text.Length && (text[at + 1] == '_' || !Tokenizer.IsLetter(text[at + 1]));

    private char CharAt(int at) => at < _text.Length ? (char)_text[at] : '\0';

    private Token Scan(Token previous)
    {
        for (; _at < _text.Length; _at++)
        {
            int start = _at;
            char first = CharAt(start), second = CharAt(start + 1);
            if (first == 'w' && !IsFirstDialect && QuoteEnd(start + 1) is > 0 and int end)
            {
                return new(TokenKind.Wildcard, start, start + 2, (_at = end) - 1);
            }

            if (ScanValue(first == '*' ? start + 1 : start) is { } value)
            {
                bool hasStarAfter = CharAt(_at) == '*';
                if (hasStarAfter) _at++;
                return value with { Offset = start, HasStarBefore = first == '*', HasStarAfter = hasStarAfter };
            }

            if (first == '@' && WordEnd(start + 1) > start + 1) return new(TokenKind.Field, start, start + 1, _at = WordEnd(start + 1));
            if (first == '=' && second == '>') return new(TokenKind.Arrow, start, start, _at += 2);
            if (previous.Kind == TokenKind.Field && !IsFirstDialect && (first is '<' or '>' || (first is '=' or '!' && second == '=')))
            {
                return new(TokenKind.Comparison, start, start, _at += second == '=' ? 2 : 1);
            }

            if ("|(){}[]:;-~*%\""u8.Contains((byte)first)) return new(TokenKind.Mark, start, start, ++_at);
        }

        return new(TokenKind.End, previous.Offset, _at, _at);
    }

    private Token? ScanValue(int start)
    {
        if (QuoteEnd(start) is > 0 and int end)
        {
            _at = end;
            return _options.HasPlainParameters && CharAt(start + 1) == '$' && end > start + 3 && WordEnd(start + 2) == end - 1
                ? new(TokenKind.Parameter, start, start + 2, end - 1) { IsPhrase = true }
                : new(TokenKind.Quoted, start, start + 1, end - 1);
        }

        if (CharAt(start) == '$' && WordEnd(start + 1) > start + 1)
            return new(TokenKind.Parameter, start, start + 1, _at = WordEnd(start + 1));
        if ((end = NumberEnd(start)) > start && WordEnd(end) == end) return new(TokenKind.Number, start, start, _at = end);
        return (end = WordEnd(start)) > start ? new(TokenKind.Word, start, start, _at = end) : null;
    }

    // An apostrophe within a word opens nothing.
    private int QuoteEnd(int start)
    {
        char quote = CharAt(start);
        if (quote != '"' && (quote != '\'' || IsFirstDialect)) return 0;
        if (quote == '\'' && start == _at && start > 0 && Tokenizer.IsLetter(_text[start - 1])) return 0;
        for (int at = start + 1; at < _text.Length; at += _text[at] == '\\' ? 2 : 1)
        {
            if (_text[at] == quote) return at + 1;
        }

        return 0;
    }

    private int WordEnd(int at)
    {
        while (at < _text.Length && (Tokenizer.IsLetter(_text[at]) || IsEscape(_text, at))) at += _text[at] == '\\' ? 2 : 1;
        return at;
    }

    private int NumberEnd(int start)
    {
        int first = CharAt(start) is '-' or '+' ? start + 1 : start;
        if (first + 3 <= _text.Length && Ascii.EqualsIgnoreCase(_text.AsSpan(first, 3), "inf"u8)) return first + 3;
        int end = DigitsEnd(first);
        if (CharAt(end) == '.' && char.IsAsciiDigit(CharAt(end + 1))) end = DigitsEnd(end + 1);
        if (end == first) return start;
        int exponent = CharAt(end + 1) is '-' or '+' ? end + 2 : end + 1;
        return CharAt(end) is 'e' or 'E' && char.IsAsciiDigit(CharAt(exponent)) ? DigitsEnd(exponent) : end;
    }

    private int DigitsEnd(int at)
    {
        while (char.IsAsciiDigit(CharAt(at))) at++;
        return at;
    }
}
