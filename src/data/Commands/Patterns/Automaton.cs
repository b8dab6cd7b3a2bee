using System;
using System.Collections.Generic;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Hexad.Commands;

internal enum PatternCode : byte
{
    /// <summary>Reads a character that is in one of the ranges from A on, of which there are B.</summary>
    In,
    /// <summary>Reads a character that is in none of them.</summary>
    NotIn,
    /// <summary>Reads a byte of the set with the index A.</summary>
    InByteSet,
    /// <summary>Continues both A and B instructions further.</summary>
    Split,
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordEdge,
    NoWordEdge,
    WordOrTextEdge,
    NoWordOrTextEdge,
    WordStart,
    WordEnd,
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

/// <summary>Counts the work of a search, and may end it.</summary>
internal interface IPatternMeter
{
    /// <summary>A transition has been computed in this many steps. Returns whether the search may go on.</summary>
    bool Computed(long steps);
}

/// <summary>
/// A regular expression as a Thompson automaton, whatever its syntax. All of its states advance together, so a search reads each character
/// once and takes at most the length of the text times the length of the program: there is no backtracking.
/// <see cref="PatternStates"/> remembers each advance, so that most characters take one look-up.
/// </summary>
public sealed class Automaton
{
    private const int Outside = -1;

    private readonly Stack<int> _pending = new();
    private readonly List<int> _reading = [];
    private readonly PatternStates _states;
    private readonly bool _readsBytes;
    private long[] _visitedAt = [];
    private long _position;
    private long _steps;

    /// <param name="readsBytes">Whether each byte is a character, and only ASCII has words. If not, texts are valid UTF-8.</param>
    /// <param name="maxStates">The number of states that are remembered, which take about 640 bytes each.</param>
    internal Automaton(bool readsBytes, int maxStates) => (_readsBytes, _states) = (readsBytes, new PatternStates(maxStates));

    /// <summary>The automaton has matched when it runs past the last instruction. After a change, call <see cref="Forget"/>.</summary>
    internal List<PatternInstruction> Program { get; } = [];

    internal List<PatternRange> Ranges { get; } = [];

    internal List<ByteSet> ByteSets { get; } = [];

    /// <summary>Whether a part of the text matches.</summary>
    public bool Finds(ReadOnlySpan<byte> text) => Finds(text, meter: null, out _);

    /// <summary>Gives up the memory that matching has needed.</summary>
    internal void Forget() => _states.Reset();

    /// <summary>The same, or false if the meter ends the search. <paramref name="read"/> is the number of bytes that it took.</summary>
    internal bool Finds(ReadOnlySpan<byte> text, IPatternMeter? meter, out int read)
    {
        if (_visitedAt.Length < Program.Count) _visitedAt = new long[2 * Program.Count];
        int state = _states.StateOf([], Outside);
        for (read = 0; state >= 0;)
        {
            read += _states.Skip(ref state, text[read..]);
            int character = FirstOf(text[read..], out int length);
            int column = character == Outside ? PatternStates.EndOfText : character < PatternStates.EndOfText ? character : character + 1;
            int next = _states.After(state, column);
            if (next == PatternStates.Unknown)
            {
                next = Advance(state, column, character);
                if (meter?.Computed(_steps) == false) return false;
            }

            (state, read) = (next, read + length);
        }

        return state == PatternStates.Matched;
    }

    private int FirstOf(ReadOnlySpan<byte> text, out int length)
    {
        length = Math.Min(text.Length, 1);
        if (length == 0 || _readsBytes) return length == 0 ? Outside : text[0];
        Rune.DecodeFromUtf8(text, out Rune rune, out length);
        return rune.Value;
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
            if (instruction.Code is PatternCode.In or PatternCode.NotIn or PatternCode.InByteSet)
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

    private bool HoldsBetween(PatternCode code, int before, int after) => code switch
    {
        PatternCode.TextStart => before == Outside,
        PatternCode.TextEnd => after == Outside,
        PatternCode.LineStart => before is Outside or '\n',
        PatternCode.LineEnd => after is Outside or '\n',
        PatternCode.WordStart => !IsWord(before) && IsWord(after),
        PatternCode.WordEnd => IsWord(before) && !IsWord(after),
        PatternCode.WordOrTextEdge or PatternCode.NoWordOrTextEdge =>
            (before == Outside || after == Outside || IsWord(before) != IsWord(after)) == (code == PatternCode.WordOrTextEdge),
        _ => IsWord(before) != IsWord(after) == (code == PatternCode.WordEdge),
    };

    private bool IsWord(int character) =>
        character != Outside && (_readsBytes ? ByteSet.Word.Has(character) : PatternRange.IsIn(PatternRange.Word, new Rune(character)));

    private bool Reads(in PatternInstruction instruction, Rune rune)
    {
        if (instruction.Code == PatternCode.InByteSet) return ByteSets[instruction.A].Has(rune.Value);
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
