using System;
using System.Collections.Generic;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Hexad.Commands;

internal enum PatternState : byte
{
    Valid,
    Invalid,
    /// <summary>Beyond a limit, or with syntax that Redis has and Hexad does not.</summary>
    Unsupported,
}

internal enum PatternCode : byte
{
    /// <summary>Reads a character that is in one of the ranges from A on, of which there are B.</summary>
    In,
    /// <summary>Reads a character that is in none of them.</summary>
    NotIn,
    /// <summary>Continues both A and B instructions further.</summary>
    Split,
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordEdge,
    NoWordEdge,
}

internal readonly record struct PatternInstruction(PatternCode Code, int A = 0, int B = 0, bool IgnoresCase = false);

/// <summary>Characters: those from Low to High, and those of some Unicode categories (a bit for each); or all others.</summary>
internal readonly record struct PatternRange(int Low, int High, uint Categories = 0, bool IsNegated = false)
{
    /// <summary>A bit beyond the categories, for white space.</summary>
    public const uint Space = 1u << 31;

    public const uint Letters = 0b11111, Marks = 0b111 << 5, Digits = 1 << (int)UnicodeCategory.DecimalDigitNumber;

    public const uint Word =
        Letters | Marks | Digits | 1 << (int)UnicodeCategory.LetterNumber | 1 << (int)UnicodeCategory.ConnectorPunctuation;

    public bool Has(Rune rune) => IsNegated != ((rune.Value >= Low && rune.Value <= High) || (Categories != 0 && IsIn(Categories, rune)));

    public static bool IsIn(uint categories, Rune rune) =>
        categories == Space ? Rune.IsWhiteSpace(rune) : (categories >> (int)Rune.GetUnicodeCategory(rune) & 1) != 0;
}

/// <summary>
/// A regular expression of a filter, as a Thompson automaton. All of its states advance together, so a search reads each character once
/// and takes at most the length of the text times the length of the program: there is no backtracking.
/// </summary>
internal sealed class Pattern
{
    /// <summary>The limit of the source's bytes, and of the instructions after repetitions have been written out.</summary>
    public const int MaxLength = 10_000;

    private const int Outside = -1;

    private readonly List<byte> _source = [];
    private readonly Stack<int> _pending = new();
    private readonly List<int> _reading = [];
    private long[] _visitedAt = [];
    private long _position;

    public PatternState State { get; private set; }

    public ReadOnlySpan<byte> Source => CollectionsMarshal.AsSpan(_source);

    /// <summary>The automaton has matched when it runs past the last instruction.</summary>
    public List<PatternInstruction> Program { get; } = [];

    public List<PatternRange> Ranges { get; } = [];

    /// <summary>Becomes the pattern with this source, which is valid UTF-8.</summary>
    public void Compile(ReadOnlySpan<byte> source, ref long stepsLeft)
    {
        _source.Clear();
        Program.Clear();
        Ranges.Clear();
        _source.AddRange(source[..Math.Min(source.Length, MaxLength + 1)]);
        var parser = new PatternParser(this, source);
        State = source.Length > MaxLength ? PatternState.Unsupported : parser.Parse();
        stepsLeft -= _source.Count + parser.Work;
        if (_visitedAt.Length < Program.Count) _visitedAt = new long[2 * Program.Count];
    }

    /// <summary>Whether a part of the text, which is valid UTF-8, matches. Stops when no steps are left.</summary>
    public bool IsMatch(ReadOnlySpan<byte> text, ref long stepsLeft)
    {
        ReadOnlySpan<PatternInstruction> program = CollectionsMarshal.AsSpan(Program);
        bool isAnchored = program is [{ Code: PatternCode.TextStart }, ..];
        _pending.Clear();
        for (int before = Outside; stepsLeft >= 0;)
        {
            Rune.DecodeFromUtf8(text, out Rune rune, out int length);
            if (before == Outside || !isAnchored) _pending.Push(0);
            if (Close(program, before, text.IsEmpty ? Outside : rune.Value, ref stepsLeft)) return true;
            if (text.IsEmpty || (isAnchored && _reading.Count == 0)) break;
            foreach (int at in _reading)
            {
                stepsLeft -= program[at].B;
                if (Reads(program[at], rune)) _pending.Push(at + 1);
            }

            text = text[length..];
            before = rune.Value;
        }

        return false;
    }

    // Follows the pending states up to the instructions that read a character. Returns whether one has reached the end.
    private bool Close(ReadOnlySpan<PatternInstruction> program, int before, int after, ref long stepsLeft)
    {
        _position++;
        _reading.Clear();
        while (_pending.TryPop(out int at))
        {
            if (at == program.Length) return true;
            if (_visitedAt[at] == _position) continue;
            _visitedAt[at] = _position;
            stepsLeft--;
            PatternInstruction instruction = program[at];
            if (instruction.Code is PatternCode.In or PatternCode.NotIn)
            {
                _reading.Add(at);
            }
            else if (instruction.Code == PatternCode.Split)
            {
                _pending.Push(at + instruction.A);
                _pending.Push(at + instruction.B);
            }
            else if (HoldsBetween(instruction.Code, before, after))
            {
                _pending.Push(at + 1);
            }
        }

        return false;
    }

    private static bool HoldsBetween(PatternCode code, int before, int after) => code switch
    {
        PatternCode.TextStart => before == Outside,
        PatternCode.TextEnd => after == Outside,
        PatternCode.LineStart => before is Outside or '\n',
        PatternCode.LineEnd => after is Outside or '\n',
        _ => IsWord(before) != IsWord(after) == (code == PatternCode.WordEdge),
    };

    private static bool IsWord(int character) => character != Outside && PatternRange.IsIn(PatternRange.Word, new Rune(character));

    private bool Reads(in PatternInstruction instruction, Rune rune)
    {
        foreach (PatternRange range in CollectionsMarshal.AsSpan(Ranges).Slice(instruction.A, instruction.B))
        {
            bool isIn = range.Has(rune);
            if (instruction.IgnoresCase && isIn == range.IsNegated)
            {
                Rune upper = Rune.ToUpperInvariant(rune);
                if (range.Has(upper) != isIn || range.Has(Rune.ToLowerInvariant(upper)) != isIn) isIn = !isIn;
            }

            if (isIn) return instruction.Code == PatternCode.In;
        }

        return instruction.Code == PatternCode.NotIn;
    }
}

/// <summary>The patterns that one command has compiled. With more than fit, the last place is used again and again.</summary>
internal sealed class PatternCache
{
    private const int MaxPatterns = 16;

    private readonly List<Pattern> _patterns = [];
    private int _count;

    public void Clear() => _count = 0;

    public Pattern Get(ReadOnlySpan<byte> source, ref long stepsLeft)
    {
        stepsLeft -= source.Length / 16;
        for (int i = 0; i < _count; i++)
            if (_patterns[i].Source.SequenceEqual(source)) return _patterns[i];
        _count = Math.Min(_count + 1, MaxPatterns);
        if (_patterns.Count < _count) _patterns.Add(new Pattern());
        _patterns[_count - 1].Compile(source, ref stepsLeft);
        return _patterns[_count - 1];
    }
}
