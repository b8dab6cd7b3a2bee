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
/// <see cref="PatternStates"/> remembers each advance, so that most characters take one look-up.
/// </summary>
internal sealed class Pattern
{
    /// <summary>The limit of the source's bytes, and of the instructions after repetitions have been written out.</summary>
    public const int MaxLength = 10_000;

    private const int Outside = -1;

    // Compiling is linear as long as no repetition is written out.
    private const int FreeStepsPerByte = 16;
    private const int KnownBytesPerStep = 8;

    private readonly List<byte> _source = [];
    private readonly Stack<int> _pending = new();
    private readonly List<int> _reading = [];
    private readonly PatternStates _states = new();
    private long[] _visitedAt = [];
    private long _position;
    private long _steps;
    private long _mostSteps;

    public PatternState State { get; private set; }

    public ReadOnlySpan<byte> Source => CollectionsMarshal.AsSpan(_source);

    /// <summary>The automaton has matched when it runs past the last instruction.</summary>
    public List<PatternInstruction> Program { get; } = [];

    public List<PatternRange> Ranges { get; } = [];

    /// <summary>Becomes the pattern with this source, which is valid UTF-8.</summary>
    public void Compile(ReadOnlySpan<byte> source, PathBudget budget, bool isCharged)
    {
        Forget();
        _source.Clear();
        Program.Clear();
        Ranges.Clear();
        _source.AddRange(source[..Math.Min(source.Length, MaxLength + 1)]);
        var parser = new PatternParser(this, source);
        State = source.Length > MaxLength ? PatternState.Unsupported : parser.Parse();
        long steps = _source.Count + parser.Work, linear = Math.Min(steps, FreeStepsPerByte * _source.Count);
        budget.Take(linear, isCharged);
        budget.Take(steps - linear, isCharged: true);
        if (_visitedAt.Length < Program.Count) _visitedAt = new long[2 * Program.Count];
    }

    /// <summary>Gives up the memory that matching has needed.</summary>
    public void Forget()
    {
        _states.Reset();
        _mostSteps = 0;
    }

    /// <summary>Whether a part of the text, which is valid UTF-8, matches. Stops when the budget has a fault.</summary>
    public bool IsMatch(ReadOnlySpan<byte> text, PathBudget budget, bool isCharged)
    {
        bool isLarge = Program.Count + Ranges.Count > PathBudget.MaxFreeParts;
        int state = _states.StateOf([], Outside), at = 0;
        while (state >= 0)
        {
            at += _states.Skip(ref state, text[at..]);
            Rune.DecodeFromUtf8(text[at..], out Rune rune, out int length);
            int column = length == 0 ? PatternStates.EndOfText : rune.IsAscii ? rune.Value : rune.Value + 1;
            int next = _states.After(state, column);
            if (next == PatternStates.Unknown)
            {
                next = Advance(state, column, length == 0 ? Outside : rune.Value);
                if (!budget.Take(_steps, isCharged || isLarge)) return false;
            }

            (state, at) = (next, at + length);
        }

        budget.Spare((at + 1.0) * _mostSteps);
        return budget.Take(at / KnownBytesPerStep, isCharged) && state == PatternStates.Matched;
    }

    // Finds the state after a character, or after the end of the text.
    private int Advance(int state, int column, int character)
    {
        ReadOnlySpan<PatternInstruction> program = CollectionsMarshal.AsSpan(Program);
        bool isAnchored = program is [{ Code: PatternCode.TextStart }, ..], isFull = _states.IsFull;
        int before = _states.BeforeOf(state);
        _pending.Clear();
        foreach (int at in _states.InstructionsOf(state)) _pending.Push(at);
        if (before == Outside || !isAnchored) _pending.Push(0);
        if (isFull) _states.Clear();
        _steps = 1;
        int next = Close(program, before, character) ? PatternStates.Matched
            : character == Outside || (isAnchored && _reading.Count == 0) ? PatternStates.Failed : Read(program, character);
        if (!isFull) _states.Connect(state, column, next);
        _mostSteps = Math.Max(_mostSteps, _steps);
        return next;
    }

    private int Read(ReadOnlySpan<PatternInstruction> program, int character)
    {
        Span<int> next = CollectionsMarshal.AsSpan(_reading);
        int count = 0;
        for (int i = 0; i < next.Length; i++)
        {
            int at = next[i];
            _steps += program[at].B;
            if (Reads(program[at], new Rune(character))) next[count++] = at + 1;
        }

        next[..count].Sort();
        return _states.StateOf(next[..count], before: character == '\n' ? '\n' : IsWord(character) ? 'a' : ' ');
    }

    // Follows the pending states up to the instructions that read a character. Returns whether one has reached the end.
    private bool Close(ReadOnlySpan<PatternInstruction> program, int before, int after)
    {
        _position++;
        _reading.Clear();
        while (_pending.TryPop(out int at))
        {
            if (at == program.Length) return true;
            if (_visitedAt[at] == _position) continue;
            _visitedAt[at] = _position;
            _steps++;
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

    public void Clear()
    {
        while (_count > 0) _patterns[--_count].Forget();
    }

    public Pattern Get(ReadOnlySpan<byte> source, PathBudget budget, bool isCharged)
    {
        budget.Take(source.Length / PathBudget.BytesPerStep, isCharged);
        for (int i = 0; i < _count; i++)
            if (_patterns[i].Source.SequenceEqual(source)) return _patterns[i];
        _count = Math.Min(_count + 1, MaxPatterns);
        if (_patterns.Count < _count) _patterns.Add(new Pattern());
        _patterns[_count - 1].Compile(source, budget, isCharged);
        return _patterns[_count - 1];
    }
}
