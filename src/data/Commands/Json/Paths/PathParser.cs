// Reads JSONPath as Redis 8.8 has it. Spaces may come between any two parts.
//
//   path       :=  '$' steps                      a legacy path lacks the '$', and may lack the first '.'
//   steps      :=  { '.' name | '.' '*' | ['.'] bracket | '..' (name | '*' | bracket) }
//   bracket    :=  '[' ( '*' | string {',' string} | index {',' index} | [index] ':' [index] [':' [step]] | '?' or ) ']'
//   or         :=  and { '||' and }
//   and        :=  condition { '&&' condition }
//   condition  :=  '(' or ')' | operand [ ('==' | '!=' | '<' | '<=' | '>' | '>=' | '=~') operand ]
//   operand    :=  ('@' | '$') [name | '*'] steps | number | string | 'true' | 'false' | 'null'
//   string     :=  in single or double quotes; a backslash escapes that quote or a backslash
using System;
using System.Buffers;
using System.Globalization;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Parses one path into a <see cref="JsonPath"/>, in linear time.</summary>
internal ref struct PathParser(JsonPath into, ReadOnlySpan<byte> text)
{
    private const int None = JsonPath.None, EndOfText = -1;

    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_`~+#%$^/:"u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private int _at;
    private int _nesting;

    /// <summary>After a failure: what is wrong at <see cref="Position"/>.</summary>
    public string? Fault { get; private set; }

    public readonly int Position => _at;

    private readonly int Current => (uint)_at < (uint)_text.Length ? _text[_at] : EndOfText;

    public bool TryParse()
    {
        into.Clear();
        if (JsonPath.IsRoot(_text)) return true;
        if (_text.Length > JsonPath.MaxBytes) return Fail("the path is longer than 1 MB");
        if (!JsonPath.IsLegacy(_text)) _at++;
        if (!ReadSteps(mayLackDot: _at == 0, out (int First, int Last) steps)) return false;
        into.Steps = steps;
        return (steps.First != None && Peek() == EndOfText) || Fail("expected a name, '.', '..' or '['");
    }

    private bool ReadSteps(bool mayLackDot, out (int First, int Last) steps)
    {
        steps = (None, None);
        while (true)
        {
            bool hasDot = Take('.');
            if (hasDot && Current == '.')
            {
                _at++;
                Chain(ref steps, Add(new(PathPart.Descent)));
            }

            int step = None;
            bool isBare = hasDot || (mayLackDot && steps.First == None);
            if (Take('[') && !ReadBracket(out step)) return false;
            if (step == None && isBare) step = Take('*') ? Add(new(PathPart.All)) : ReadName();
            if (step == None) return !hasDot || Fail("expected a name, '*' or '['");
            Chain(ref steps, step);
        }
    }

    private int ReadName()
    {
        int length = _text[_at..].IndexOfAnyExcept(NameBytes), start = into.Bytes.Length;
        if (length < 0) length = _text.Length - _at;
        if (length == 0) return None;
        into.Bytes.Append(_text.Slice(_at, length));
        into.Literals.Add(new(JsonKind.Text, Start: start, Length: length));
        _at += length;
        return Add(new(PathPart.Names, into.Literals.Count - 1, 1));
    }

    private bool ReadBracket(out int step)
    {
        step = None;
        int first = into.Literals.Count;
        if (Take('*'))
        {
            step = Add(new(PathPart.All));
        }
        else if (Take('?'))
        {
            if (!ReadNested(out int condition)) return false;
            step = Add(new(PathPart.Filter, condition));
        }
        else if (Current is '"' or '\'')
        {
            do if (!ReadString()) return false; while (Take(','));
            step = Add(new(PathPart.Names, first, into.Literals.Count - first));
        }
        else if (!ReadIndexes(out step))
        {
            return false;
        }

        return Take(']') || Fail("expected ']'");
    }

    private bool ReadIndexes(out int step)
    {
        step = None;
        int first = into.Literals.Count;
        bool hasStart = TakeIndex(orElse: 0);
        if (Take(':'))
        {
            TakeIndex(orElse: long.MaxValue);
            if (Take(':')) TakeIndex(orElse: 1);
            else into.Literals.Add(new(JsonKind.Whole, 1));
            step = Add(new(PathPart.Slice, first));
            return into.Literals[^1].Whole > 0 || Fail("the step of a slice must be positive");
        }

        if (!hasStart) return Fail("expected an index, a slice, a quoted name, '*' or '?'");
        while (Take(','))
            if (!TakeIndex(orElse: 0)) return Fail("expected an index");
        step = Add(new(PathPart.Indexes, first, into.Literals.Count - first));
        return true;
    }

    // An index beyond 64 bits is as good as the largest one.
    private bool TakeIndex(long orElse)
    {
        ReadOnlySpan<byte> digits = TakeInteger();
        long index = orElse;
        if (!digits.IsEmpty && !long.TryParse(digits, CultureInfo.InvariantCulture, out index))
            index = digits[0] == '-' ? long.MinValue : long.MaxValue;
        into.Literals.Add(new(JsonKind.Whole, index));
        return !digits.IsEmpty;
    }

    private ReadOnlySpan<byte> TakeInteger()
    {
        int sign = Peek() == '-' ? 1 : 0, count = DigitsAt(_at + sign);
        if (count == 0) return default;
        if (_text[_at + sign] == '0') count = 1;
        _at += sign + count;
        return _text[(_at - sign - count).._at];
    }

    private readonly int DigitsAt(int at) =>
        _text[at..].IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var count ? count : _text.Length - at;

    private bool ReadString()
    {
        int quote = Peek(), start = into.Bytes.Length;
        if (quote is not ('"' or '\'')) return Fail("expected a quoted name");
        for (_at++; Current != quote; _at++)
        {
            if (Current == '\\')
            {
                _at++;
                if (Current != quote && Current != '\\') return Fail("a backslash escapes only the quote or a backslash");
            }

            if (Current == EndOfText) return Fail("expected the closing quote");
            into.Bytes.Append((byte)Current);
        }

        _at++;
        into.Literals.Add(new(JsonKind.Text, Start: start, Length: into.Bytes.Length - start));
        return System.Text.Unicode.Utf8.IsValid(into.Bytes.Written[start..]) || Fail("the string is not UTF-8");
    }

    private bool ReadNested(out int condition)
    {
        condition = None;
        if (++_nesting > JsonPath.MaxNesting) return Fail("filters and parentheses are nested more than 32 deep");
        bool isRead = ReadJunction(PathPart.Or, out condition);
        _nesting--;
        return isRead;
    }

    private bool ReadJunction(PathPart part, out int junction)
    {
        (int First, int Last) parts = (None, None);
        do
        {
            if (!(part == PathPart.Or ? ReadJunction(PathPart.And, out junction) : ReadCondition(out junction))) return false;
            Chain(ref parts, junction);
        }
        while (Take(part == PathPart.Or ? "||"u8 : "&&"u8));
        if (parts.First != parts.Last) junction = Add(new(part, parts.First));
        return true;
    }

    private bool ReadCondition(out int condition)
    {
        if (Take('(')) return ReadNested(out condition) && (Take(')') || Fail("expected ')'"));
        condition = None;
        if (!ReadOperand(out int left)) return false;
        PathPart part = Take("=="u8) ? PathPart.Equal : Take("!="u8) ? PathPart.Unequal : Take("=~"u8) ? PathPart.Matches
            : Take("<="u8) ? PathPart.LessOrEqual : Take(">="u8) ? PathPart.GreaterOrEqual
            : Take('<') ? PathPart.Less : Take('>') ? PathPart.Greater : PathPart.Exists;
        int right = None;
        if (part != PathPart.Exists && !ReadOperand(out right)) return false;
        condition = Add(new(part, left, right));
        return true;
    }

    private bool ReadOperand(out int operand)
    {
        operand = None;
        int first = Peek();
        if (Take('@') || Take('$'))
        {
            if (!ReadSteps(mayLackDot: true, out (int First, int Last) steps)) return false;
            operand = Add(new(first == '@' ? PathPart.Current : PathPart.Root, steps.First));
            return true;
        }

        if (Take("true"u8) || Take("false"u8)) into.Literals.Add(new(JsonKind.Bool, first == 't' ? 1 : 0));
        else if (Take("null"u8)) into.Literals.Add(new(JsonKind.Null));
        else if (!(first is '"' or '\'' ? ReadString() : ReadNumber())) return false;
        operand = Add(new(PathPart.Literal, into.Literals.Count - 1));
        return true;
    }

    private bool ReadNumber()
    {
        int start = _at;
        if (TakeInteger().IsEmpty) return Fail("expected '@', '$', a number, a string, true, false or null");
        if (Current == '.' && DigitsAt(_at + 1) is > 0 and var decimals) _at += 1 + decimals;
        ReadOnlySpan<byte> number = _text[start.._at];
        into.Literals.Add(long.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long whole)
            ? new(JsonKind.Whole, whole, whole)
            : new(JsonKind.Real, Real: double.Parse(number, CultureInfo.InvariantCulture)));
        return true;
    }

    private readonly int Add(PathNode node)
    {
        into.Nodes.Add(node);
        return into.Nodes.Count - 1;
    }

    private readonly void Chain(ref (int First, int Last) chain, int node)
    {
        if (chain.Last != None) into[chain.Last].Next = node;
        chain = (chain.First == None ? node : chain.First, node);
    }

    private int Peek()
    {
        while (Current == ' ') _at++;
        return Current;
    }

    private bool Take(char expected)
    {
        if (Peek() != expected) return false;
        _at++;
        return true;
    }

    private bool Take(ReadOnlySpan<byte> expected)
    {
        if (Peek() != expected[0] || !_text[_at..].StartsWith(expected)) return false;
        _at += expected.Length;
        return true;
    }

    private bool Fail(string fault)
    {
        Fault = fault;
        return false;
    }
}
