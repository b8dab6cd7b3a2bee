// Compiles the regular expressions of filters. They have the syntax that Redis has, which has no look-around and no back references:
//
//   x|y   (x)  (?:x)  (?P<name>x)   x*  x+  x?  x{n}  x{n,}  x{n,m}, also lazy     (?ims-ims)  (?i:x)
//   .  [a-z]  [^a-z]  [[:alpha:]]   \d \w \s \D \W \S   \pL \p{Lu} \PL             ^ $ \A \z \b \B     \n \t \x41 \x{1F600} \u0041
//
// Not supported: the flags x, R and -u, Unicode scripts and properties, nested classes and their set operations.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Hexad.Commands;

/// <summary>Writes the program of a <see cref="Pattern"/>. Its jumps are relative, so a repetition is a copy of instructions.</summary>
internal ref struct PatternParser(Pattern into, ReadOnlySpan<byte> source)
{
    private const int MaxNesting = 100, EndOfText = -1, Unbounded = -1, NoCharacter = -1;

    // In the order of UnicodeCategory.
    private const string CategoryNames = "LuLlLtLmLoMnMcMeNdNlNoZsZlZpCcCfCsCoPcPdPsPePiPfPoSmScSkSoCn";

    private static readonly (string Name, string Ranges)[] AsciiClasses =
    [
        ("alnum", "09AZaz"), ("alpha", "AZaz"), ("ascii", "\0\x7F"), ("blank", "\t\t  "), ("cntrl", "\0\x1F\x7F\x7F"), ("digit", "09"),
        ("graph", "!~"), ("lower", "az"), ("print", " ~"), ("punct", "!/:@[`{~"), ("space", "\t\r  "), ("upper", "AZ"),
        ("word", "09AZ__az"), ("xdigit", "09AFaf"),
    ];

    private readonly List<PatternInstruction> _program = into.Program;
    private ReadOnlySpan<byte> _rest = source;
    private PatternState _state;
    private Modes _modes;
    private int _nesting;

    [Flags]
    private enum Modes : byte
    {
        IgnoreCase = 1,
        Lines = 2,
        DotHasNewline = 4,
    }

    /// <summary>The number of instructions that have been written or moved.</summary>
    public long Work { get; private set; }

    private readonly int Current => _rest.IsEmpty ? EndOfText : _rest[0];

    public PatternState Parse() => ReadAlternatives() && !_rest.IsEmpty ? PatternState.Invalid : _state;

    // x|y|z becomes: split, x, jump, split, y, jump, z. Until the end is known, each jump holds the position of the one before.
    private bool ReadAlternatives()
    {
        for (int lastJump = -1; ;)
        {
            int start = _program.Count;
            while (Current is not (EndOfText or '|' or ')'))
                if (!ReadRepetition()) return false;
            if (!Take('|'))
            {
                for (int jump = lastJump; jump >= 0; jump = lastJump)
                {
                    lastJump = _program[jump].A;
                    _program[jump] = new(PatternCode.Split, _program.Count - jump, _program.Count - jump);
                }

                return true;
            }

            if (!Insert(start, new(PatternCode.Split, 1, _program.Count - start + 2))) return false;
            if (!Add(new(PatternCode.Split, lastJump))) return false;
            lastJump = _program.Count - 1;
        }
    }

    private bool ReadRepetition()
    {
        int start = _program.Count;
        if (!ReadAtom()) return false;
        while (Current is '*' or '+' or '?' or '{')
        {
            int kind = TakeCharacter(), min = kind == '+' ? 1 : 0, max = kind == '?' ? 1 : Unbounded;
            if (kind == '{')
            {
                max = min = TakeCount();
                if (Take(',')) max = TakeCount();
                if (min == Unbounded || !Take('}') || (max != Unbounded && max < min)) return Fail(PatternState.Invalid);
            }

            // Whether a repetition is lazy does not change whether the pattern matches.
            Take('?');
            if (!Repeat(start, min, max)) return false;
        }

        return true;
    }

    private int TakeCount()
    {
        int count = Unbounded;
        while (Current is >= '0' and <= '9') count = Math.Min(Math.Max(count, 0) * 10 + TakeCharacter() - '0', Pattern.MaxLength + 1);
        return count;
    }

    private bool Repeat(int start, int min, int max)
    {
        int length = _program.Count - start, copies = max == Unbounded ? Math.Max(min, 1) : max;
        if (copies == 0) CollectionsMarshal.SetCount(_program, start);
        if (copies == 0 || length == 0) return true;
        if (min == 0 && !Insert(start++, new(PatternCode.Split, 1, length + (max == Unbounded ? 2 : 1)))) return false;
        for (int copy = 1; copy < copies; copy++)
        {
            if (copy >= min && !Add(new(PatternCode.Split, 1, (copies - copy) * (length + 1)))) return false;
            for (int i = 0; i < length; i++)
                if (!Add(_program[start + i])) return false;
        }

        return max != Unbounded || Add(new(PatternCode.Split, -length, 1));
    }

    private bool ReadAtom()
    {
        int first = into.Ranges.Count, character = TakeCharacter();
        bool byLines = (_modes & Modes.Lines) != 0;
        switch (character)
        {
            case '(': return ReadGroup();
            case '[': return ReadClass();
            case '^': return Add(new(byLines ? PatternCode.LineStart : PatternCode.TextStart));
            case '$': return Add(new(byLines ? PatternCode.LineEnd : PatternCode.TextEnd));
            case '*' or '+' or '?' or '{': return Fail(PatternState.Invalid);
            case '.':
                if ((_modes & Modes.DotHasNewline) == 0) into.Ranges.Add(new('\n', '\n'));
                return AddClass(PatternCode.NotIn, first);
            case '\\' when Take('A'): return Add(new(PatternCode.TextStart));
            case '\\' when Take('z'): return Add(new(PatternCode.TextEnd));
            case '\\' when Take('b'): return Add(new(PatternCode.WordEdge));
            case '\\' when Take('B'): return Add(new(PatternCode.NoWordEdge));
            case '\\' when !ReadEscape(out character): return false;
        }

        if (character != NoCharacter) into.Ranges.Add(new(character, character));
        return AddClass(PatternCode.In, first);
    }

    private bool ReadGroup()
    {
        Modes outer = _modes;
        if (Take("?P<"u8) || Take("?<"u8))
        {
            int end = _rest.IndexOf((byte)'>');
            if (end <= 0 || !(char.IsAsciiLetter((char)Current) || Current == '_')) return Fail(PatternState.Invalid);
            _rest = _rest[(end + 1)..];
        }
        else if (Take('?'))
        {
            if (!ReadModes()) return false;
            if (TakeCharacter() == ')') return Current is not ('*' or '+' or '?' or '{') || Fail(PatternState.Invalid);
        }

        if (++_nesting > MaxNesting) return Fail(PatternState.Unsupported);
        if (!ReadAlternatives()) return false;
        _nesting--;
        _modes = outer;
        return Take(')') || Fail(PatternState.Invalid);
    }

    private bool ReadModes()
    {
        if (Current == ')') return Fail(PatternState.Invalid);
        for (bool isOn = true; Current is not (':' or ')');)
        {
            int letter = TakeCharacter();
            Modes mode = letter switch { 'i' => Modes.IgnoreCase, 'm' => Modes.Lines, 's' => Modes.DotHasNewline, _ => 0 };
            if (letter is 'x' or 'R' or 'u' && isOn != (letter == 'u')) return Fail(PatternState.Unsupported);
            if (letter == '-' && isOn) isOn = false;
            else if (mode == 0 && letter is not ('x' or 'R' or 'u' or 'U')) return Fail(PatternState.Invalid);
            _modes = isOn ? _modes | mode : _modes & ~mode;
        }

        return true;
    }

    private bool ReadClass()
    {
        int first = into.Ranges.Count;
        PatternCode code = Take('^') ? PatternCode.NotIn : PatternCode.In;
        do
        {
            if (TakeAsciiClass()) continue;
            if (Current == '[' || _rest.StartsWith("&&"u8) || _rest.StartsWith("--"u8) || _rest.StartsWith("~~"u8))
                return Fail(PatternState.Unsupported);
            if (!ReadClassCharacter(out int low)) return false;
            int high = low;
            if (_rest is [(byte)'-', not ((byte)']' or (byte)'-'), ..] && Take('-'))
            {
                if (!ReadClassCharacter(out high)) return false;
                if (low == NoCharacter || high < low) return Fail(PatternState.Invalid);
            }

            if (low != NoCharacter) into.Ranges.Add(new(low, high));
        }
        while (!Take(']'));
        return AddClass(code, first);
    }

    private bool ReadClassCharacter(out int character)
    {
        character = TakeCharacter();
        return character == '\\' ? ReadEscape(out character) : character != EndOfText || Fail(PatternState.Invalid);
    }

    private bool TakeAsciiClass()
    {
        int end = _rest.StartsWith("[:"u8) ? _rest[2..].IndexOf(":]"u8) : -1;
        if (end <= 0) return false;
        bool isNegated = _rest[2] == '^';
        foreach ((string name, string ranges) in AsciiClasses)
        {
            if (!Ascii.Equals(_rest[(isNegated ? 3 : 2)..(2 + end)], name)) continue;
            int gap = 0;
            for (int i = 0; i < ranges.Length; gap = ranges[i + 1] + 1, i += 2)
                into.Ranges.Add(isNegated ? new(gap, ranges[i] - 1) : new(ranges[i], ranges[i + 1]));
            if (isNegated) into.Ranges.Add(new(gap, int.MaxValue));
            _rest = _rest[(end + 4)..];
            return true;
        }

        return false;
    }

    // An escape is one character, or it adds a range and returns none.
    private bool ReadEscape(out int character)
    {
        int letter = TakeCharacter();
        character = NoCharacter;
        uint categories = letter switch
        {
            'd' or 'D' => PatternRange.Digits,
            'w' or 'W' => PatternRange.Word,
            's' or 'S' => PatternRange.Space,
            'p' or 'P' => CategoriesOf(TakeArgument(1)),
            _ => 0,
        };
        if (categories != 0)
        {
            into.Ranges.Add(new(1, 0, categories, IsNegated: letter < 'a'));
            return true;
        }

        if (letter is 'p' or 'P' or '<' or '>') return Fail(PatternState.Unsupported);
        if (letter is 'x' or 'u' or 'U')
        {
            ReadOnlySpan<byte> digits = TakeArgument(letter == 'x' ? 2 : letter == 'u' ? 4 : 8);
            return (int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out character)
                && Rune.IsValid(character)) || Fail(PatternState.Invalid);
        }

        if (letter is EndOfText or > 127) return Fail(PatternState.Invalid);
        int control = "afnrtv"u8.IndexOf((byte)letter);
        character = control >= 0 ? "\a\f\n\r\t\v"u8[control] : letter;
        return control >= 0 || !char.IsAsciiLetterOrDigit((char)letter) || Fail(PatternState.Invalid);
    }

    // What is in braces, or else a fixed number of bytes; nothing if that is not there.
    private ReadOnlySpan<byte> TakeArgument(int length)
    {
        int braces = Current == '{' ? 1 : 0;
        if (braces == 1) length = _rest.IndexOf((byte)'}') - 1;
        if (length < 0 || length > _rest.Length) return default;
        ReadOnlySpan<byte> argument = _rest.Slice(braces, length);
        _rest = _rest[(length + 2 * braces)..];
        return argument;
    }

    private static uint CategoriesOf(ReadOnlySpan<byte> name)
    {
        uint categories = 0;
        for (int i = 0; i < CategoryNames.Length && name.Length is 1 or 2; i += 2)
            if (Ascii.EqualsIgnoreCase(name, CategoryNames.AsSpan(i, name.Length))) categories |= 1u << i / 2;
        return categories;
    }

    private bool AddClass(PatternCode code, int first) =>
        Add(new(code, first, into.Ranges.Count - first, (_modes & Modes.IgnoreCase) != 0));

    private bool Add(PatternInstruction instruction) => Insert(_program.Count, instruction);

    private bool Insert(int at, PatternInstruction instruction)
    {
        const int MaxWork = 100 * Pattern.MaxLength;
        Work += 1 + _program.Count - at;
        if (_program.Count == Pattern.MaxLength || Work > MaxWork) return Fail(PatternState.Unsupported);
        _program.Insert(at, instruction);
        return true;
    }

    private int TakeCharacter()
    {
        if (_rest.IsEmpty) return EndOfText;
        Rune.DecodeFromUtf8(_rest, out Rune rune, out int length);
        _rest = _rest[length..];
        return rune.Value;
    }

    private bool Take(char expected) => Current == expected && TakeCharacter() == expected;

    private bool Take(ReadOnlySpan<byte> expected)
    {
        if (!_rest.StartsWith(expected)) return false;
        _rest = _rest[expected.Length..];
        return true;
    }

    private bool Fail(PatternState state)
    {
        _state = state;
        return false;
    }
}
