// Compiles the regular expressions of ARGREP: extended POSIX syntax over bytes, with the additions that Redis accepts.
//
//   choice    := sequence { "|" sequence }
//   sequence  := { [atom] { ("*" | "+" | "?" | "{" [n] ["," [m]] "}") ["?"] } }
//   atom      := "(" choice ")" | "(?" flags ":" choice ")" | "(?" flags ")" choice | "(?#" comment ")" | "[" set "]" | "." | "^" | "$"
//              | \d \D \s \S \w \W | \b \B \< \> | \xHH | \x{H…} | \t \n \r \f \a \e | \Q text \E | "\" byte | byte
//   flags     := { "i" | "n" | "r" | "U" | "-" }           i ignores case; with n, "." and "[^…]" do not match a line feed
//
// The result is a list of steps with relative jumps, so that a repetition is a number of copies of its atom.
using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Commands;

/// <summary>Turns a pattern into an <see cref="Automaton"/>.</summary>
public sealed class ExpressionCompiler
{
    /// <summary>The most steps that the expressions of one call may have together. A repetition counts as often as it repeats.</summary>
    public const int MaxSteps = 100_000;

    private const int MaxStates = 512, MaxDepth = 250, MaxRepeats = 255, Unlimited = -1, End = -1;
    private const string Invalid = "invalid regular expression: ", BadBound = "Invalid contents of {}", OpenBound = "Missing '}'";

    private readonly byte[] _pattern;
    private readonly int _maxSteps;
    private readonly List<ByteSet> _sets = [];
    private int _at;
    private int _groups;
    private int _droppedSteps;
    private int _greatestReference = -1;
    private bool _isQuoted;
    private string? _fault;

    private ExpressionCompiler(ReadOnlySpan<byte> pattern, int maxSteps) => (_pattern, _maxSteps) = (pattern.ToArray(), maxSteps);

    private readonly record struct Scope(int Depth, bool IsInGroup, bool IgnoresCase, bool SparesLineFeed);

    /// <summary>The next byte; after a fault, the pattern is at its end.</summary>
    private int Next => _fault is null && _at < _pattern.Length ? _pattern[_at] : End;

    /// <summary>Compiles a pattern, and subtracts its steps. Returns what is wrong with it, or null.</summary>
    public static string? Compile(ReadOnlySpan<byte> pattern, bool ignoresCase, ref int stepsLeft, out Automaton? matcher)
    {
        var compiler = new ExpressionCompiler(pattern, stepsLeft);
        List<PatternInstruction> steps = compiler.Choice(new Scope(0, IsInGroup: false, ignoresCase, SparesLineFeed: false));
        if (compiler._greatestReference > compiler._groups) compiler.Fail("Invalid back reference");
        string? fault = compiler._fault is not null ? Invalid + compiler._fault
            : compiler._greatestReference >= 0 ? "regular expression backreferences are not supported"
            : null;
        matcher = fault is null ? new Automaton(readsBytes: true, MaxStates) : null;
        matcher?.Program.AddRange(steps);
        matcher?.ByteSets.AddRange(compiler._sets);
        stepsLeft -= steps.Count + compiler._droppedSteps;
        return fault;
    }

    private List<PatternInstruction> Choice(Scope scope)
    {
        if (scope.Depth > MaxDepth) return Fail("Parentheses are nested more than 250 deep");
        List<PatternInstruction> steps = Sequence(scope);
        while (Take('|'))
        {
            List<PatternInstruction> other = Sequence(scope);
            steps.Insert(0, Fork(steps.Count + 2));
            steps.Add(Jump(other.Count + 1));
            Append(steps, other);
        }

        return steps;
    }

    private List<PatternInstruction> Sequence(Scope scope)
    {
        List<PatternInstruction> steps = [];
        while (Next != End && (_isQuoted || (Next != '|' && (Next != ')' || !scope.IsInGroup))))
        {
            List<PatternInstruction> atom = _isQuoted || !IsRepetition(Next) ? Atom(scope) : [];
            if (_isQuoted && Take("\\E"u8)) _isQuoted = false;
            while (!_isQuoted && IsRepetition(Next)) atom = Repetition(atom);
            Append(steps, atom);
        }

        return steps;
    }

    private List<PatternInstruction> Repetition(List<PatternInstruction> atom)
    {
        (int least, int most) = _pattern[_at++] switch
        {
            (byte)'*' => (0, Unlimited),
            (byte)'+' => (1, Unlimited),
            (byte)'?' => (0, 1),
            _ => Bound(),
        };
        if (!Take('?') && Next is '*' or '+') return Fail("Invalid use of repetition operators");
        // What {0} drops has been written out, and counts: otherwise the limit would not bound the work.
        if (most == 0) _droppedSteps += atom.Count;
        List<PatternInstruction> steps = [];
        for (int i = 0; i < least; i++) Append(steps, atom);
        if (most == Unlimited && least > 0) steps.Add(Fork(-atom.Count));
        else if (most == Unlimited) Append(steps, [Fork(atom.Count + 2), .. atom, Jump(-atom.Count - 1)]);
        for (int i = least; i < most && _fault is null; i++) Append(steps, [Fork((most - i) * (atom.Count + 1)), .. atom]);
        return steps;
    }

    private (int Least, int Most) Bound()
    {
        int? least = Number();
        bool hasComma = Take(',');
        int? most = hasComma ? Number() : least;
        if (least > most) Fail(BadBound);
        else if (least > MaxRepeats || most > MaxRepeats) Fail("Maximum repetition in {} larger than 255");
        else if (Next == End) Fail(OpenBound);
        else if (!Take('}') || (least is null && !hasComma)) Fail(BadBound);
        return _fault is null ? (least ?? 0, most ?? Unlimited) : (0, 0);
    }

    private int? Number()
    {
        int? number = null;
        while (Next is >= '0' and <= '9') number = Math.Min((number ?? 0) * 10 + _pattern[_at++] - '0', 1_000_000);
        return number;
    }

    private List<PatternInstruction> Atom(Scope scope)
    {
        if (_isQuoted) return _pattern.AsSpan(_at).StartsWith("\\E"u8) ? [] : One(ByteSet.Of(_pattern[_at++]), scope);
        return _pattern[_at++] switch
        {
            (byte)'(' => Group(scope with { Depth = scope.Depth + 1 }),
            (byte)'[' => Bracket(scope),
            (byte)'\\' => Escape(scope),
            (byte)'.' => One(default, scope, isNegated: true),
            (byte)'^' => [new(PatternCode.TextStart)],
            (byte)'$' => [new(PatternCode.TextEnd)],
            var other => One(ByteSet.Of(other), scope),
        };
    }

    private List<PatternInstruction> Group(Scope scope)
    {
        if (Take("?#"u8))
        {
            while (Next is not (')' or End)) _at++;
            return Take(')') ? [] : Fail("Invalid regexp");
        }

        if (!Take('?')) _groups++;
        else
        {
            for (bool isOn = true; !Take(':');)
            {
                if (Take(')')) return Choice(scope);
                if (Take('i')) scope = scope with { IgnoresCase = isOn };
                else if (Take('n')) scope = scope with { SparesLineFeed = isOn };
                else if (Take('-')) isOn = false;
                else if (!Take('r') && !Take('U')) return Fail("Invalid regexp");
            }
        }

        List<PatternInstruction> steps = Choice(scope with { IsInGroup = true });
        return Take(')') ? steps : Fail("Missing ')'");
    }

    private List<PatternInstruction> Escape(Scope scope)
    {
        if (Next == End) return Fail("Trailing backslash");
        char letter = (char)_pattern[_at++];
        switch (letter)
        {
            case 'd' or 'D': return One(ByteSet.Named("digit")!.Value, scope, letter == 'D');
            case 's' or 'S': return One(ByteSet.Named("space")!.Value, scope, letter == 'S');
            case 'w' or 'W': return One(ByteSet.Word, scope, letter == 'W');
            // As Redis: both ends of a text are boundaries, whatever is next to them.
            case 'b' or 'B': return [new(letter == 'b' ? PatternCode.WordOrTextEdge : PatternCode.NoWordOrTextEdge)];
            case '<' or '>': return [new(letter == '<' ? PatternCode.WordStart : PatternCode.WordEnd)];
            case 'x': return Hexadecimal() is var code and <= byte.MaxValue ? One(ByteSet.Of(code), scope) : One(default, scope);
            case 'Q':
                _isQuoted = true;
                return [];
            case >= '0' and <= '9':
                _greatestReference = Math.Max(_greatestReference, letter - '0');
                return [];
            default:
                int control = "tnrfae".IndexOf(letter, StringComparison.Ordinal);
                return One(ByteSet.Of(control < 0 ? letter : "\t\n\r\f\a\e"[control]), scope);
        }
    }

    private int Hexadecimal()
    {
        bool hasBraces = Take('{');
        int code = 0;
        for (int digits = 0; (hasBraces || digits < 2) && Next != End && char.IsAsciiHexDigit((char)Next); digits++)
            code = Math.Min(code * 16 + "0123456789abcdef".IndexOf((char)(_pattern[_at++] | 0x20), StringComparison.Ordinal), 1 << 20);
        if (hasBraces && !Take('}')) Fail(OpenBound);
        return code;
    }

    // Within brackets, a backslash is a byte like any other; so are "]" at the start and "-" at either end.
    private List<PatternInstruction> Bracket(Scope scope)
    {
        const string BadRange = "Invalid character range";
        bool isNegated = Take('^');
        ByteSet set = default;
        for (int first = _at; _at == first || !Take(']');)
        {
            if (Next == End) return Fail("Missing ']'");
            if (_at + 2 < _pattern.Length && _pattern[_at + 1] == '-' && _pattern[_at + 2] != ']')
            {
                if (_pattern[_at] > _pattern[_at + 2]) return Fail(BadRange);
                set |= ByteSet.Of(_pattern[_at], _pattern[_at + 2]);
                _at += 3;
            }
            else if (Take("[."u8) || Take("[="u8)) return Fail("Unknown collating element");
            else if (Take("[:"u8))
            {
                int length = _pattern.AsSpan(_at).IndexOf(":]"u8);
                if (length < 0 || ByteSet.Named(Encoding.Latin1.GetString(_pattern, _at, length)) is not { } named)
                    return Fail("Unknown character class name");
                set |= named;
                _at += length + 2;
            }
            else if (Next == '-' && _at != first && _at + 1 < _pattern.Length && _pattern[_at + 1] != ']') return Fail(BadRange);
            else set |= ByteSet.Of(_pattern[_at++]);
        }

        return One(set, scope, isNegated);
    }

    private List<PatternInstruction> One(ByteSet set, Scope scope, bool isNegated = false)
    {
        if (scope.IgnoresCase) set = set.InBothCases;
        _sets.Add(!isNegated ? set : (scope.SparesLineFeed ? set | ByteSet.Of('\n') : set).Complement);
        return [new(PatternCode.InByteSet, _sets.Count - 1)];
    }

    private void Append(List<PatternInstruction> steps, List<PatternInstruction> more)
    {
        if (_droppedSteps + steps.Count + more.Count > _maxSteps) Fail("Repetitions expand to more than 100000 steps");
        if (_fault is null) steps.AddRange(more);
    }

    private static PatternInstruction Fork(int distance) => new(PatternCode.Split, 1, distance);

    private static PatternInstruction Jump(int distance) => new(PatternCode.Split, distance, distance);

    private static bool IsRepetition(int b) => b is '*' or '+' or '?' or '{';

    private bool Take(char expected)
    {
        if (Next != expected) return false;
        _at++;
        return true;
    }

    private bool Take(ReadOnlySpan<byte> expected)
    {
        if (Next == End || !_pattern.AsSpan(_at).StartsWith(expected)) return false;
        _at += expected.Length;
        return true;
    }

    private List<PatternInstruction> Fail(string fault)
    {
        _fault ??= fault;
        return [];
    }
}
