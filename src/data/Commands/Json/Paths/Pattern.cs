using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Commands;

internal enum PatternState : byte
{
    Valid,
    Invalid,
    /// <summary>Beyond a limit, or with syntax that Redis has and Hexad does not.</summary>
    Unsupported,
}

/// <summary>A regular expression of a filter, whose work counts towards the budget of its command.</summary>
internal sealed class Pattern : IPatternMeter
{
    /// <summary>The limit of the source's bytes, and of the instructions after repetitions have been written out.</summary>
    public const int MaxLength = 10_000;

    // Compiling is linear as long as no repetition is written out.
    private const int FreeStepsPerByte = 16;
    private const int KnownBytesPerStep = 8;

    // What beginning and ending a search costs, however short the text is.
    private const int StepsPerSearch = 2;

    private readonly List<byte> _source = [];
    private readonly Automaton _automaton = new(readsBytes: false, maxStates: 2048);
    private (PathBudget Budget, bool IsCharged, bool HasStopped) _search;

    public PatternState State { get; private set; }

    public ReadOnlySpan<byte> Source => CollectionsMarshal.AsSpan(_source);

    public List<PatternInstruction> Program => _automaton.Program;

    public List<PatternRange> Ranges => _automaton.Ranges;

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
    }

    /// <summary>Gives up the memory that matching has needed.</summary>
    public void Forget() => _automaton.Forget();

    /// <summary>Whether a part of the text, which is valid UTF-8, matches. Stops when the budget has a fault.</summary>
    public bool IsMatch(ReadOnlySpan<byte> text, PathBudget budget, bool isCharged)
    {
        _search = (budget, isCharged || Program.Count + Ranges.Count > PathBudget.MaxFreeParts, HasStopped: false);
        bool isFound = _automaton.Finds(text, this, out int read);
        if (_search.HasStopped) return false;
        return budget.Take(StepsPerSearch + read / KnownBytesPerStep, isCharged) && isFound;
    }

    bool IPatternMeter.Computed(long steps)
    {
        _search.HasStopped = !_search.Budget.Take(steps, _search.IsCharged);
        return !_search.HasStopped;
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
        // The latest comes first: a pattern from the document is used for all texts before the next one.
        for (int i = _count - 1; i >= 0; i--)
            if (_patterns[i].Source.SequenceEqual(source)) return _patterns[i];
        _count = Math.Min(_count + 1, MaxPatterns);
        if (_patterns.Count < _count) _patterns.Add(new Pattern());
        _patterns[_count - 1].Compile(source, budget, isCharged);
        return _patterns[_count - 1];
    }
}
