using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Commands;

/// <summary>
/// The sets of instructions at which an <see cref="Automaton"/> has been between two characters, and where each character has led from
/// there: a deterministic automaton, built as far as the texts need it. A known transition takes one look-up, whatever the pattern.
/// </summary>
internal sealed class PatternStates(int maxStates)
{
    /// <summary>In place of a state: the transition has not been taken yet, the pattern has matched, or it cannot match any more.</summary>
    public const int Unknown = -1, Matched = -2, Failed = -3;

    /// <summary>In place of a character.</summary>
    public const int EndOfText = 128;

    private const int Columns = EndOfText + 1;
    private const int EntriesPerState = 32, KeptStates = 64;

    private readonly List<(int Start, int Length, int Before)> _states = [];
    private readonly List<int> _instructions = [];
    private readonly Dictionary<int, int> _byHash = [];
    private readonly List<int> _afterAscii = [];
    private readonly Dictionary<long, int> _afterOthers = [];

    public int Count => _states.Count;

    public bool IsFull => _states.Count >= maxStates || _instructions.Count + _afterOthers.Count >= EntriesPerState * maxStates;

    /// <summary>Forgets all states, and gives up the memory of many.</summary>
    public void Reset()
    {
        Clear();
        if (_states.Capacity > KeptStates) _states.Capacity = _afterAscii.Capacity = _instructions.Capacity = 0;
        if (_byHash.Capacity > 2 * KeptStates) _byHash.TrimExcess();
        if (_afterOthers.Capacity > 2 * KeptStates) _afterOthers.TrimExcess();
    }

    public void Clear()
    {
        _states.Clear();
        _instructions.Clear();
        _byHash.Clear();
        _afterAscii.Clear();
        _afterOthers.Clear();
    }

    public ReadOnlySpan<int> InstructionsOf(int state) =>
        CollectionsMarshal.AsSpan(_instructions).Slice(_states[state].Start, _states[state].Length);

    /// <summary>A character of the kind that has led to a state.</summary>
    public int BeforeOf(int state) => _states[state].Before;

    /// <summary>Follows the known transitions for ASCII characters at the start of a text. Returns how many there were.</summary>
    public int Skip(ref int state, ReadOnlySpan<byte> text)
    {
        ReadOnlySpan<int> table = CollectionsMarshal.AsSpan(_afterAscii);
        int at = 0, current = state;
        for (; at < text.Length && text[at] < EndOfText && table[current * Columns + text[at]] is >= 0 and var next; at++) current = next;
        state = current;
        return at;
    }

    /// <summary>Where a column leads: an ASCII character, <see cref="EndOfText"/>, or any other character plus one.</summary>
    public int After(int state, int column) =>
        column < Columns ? _afterAscii[state * Columns + column] : _afterOthers.GetValueOrDefault(KeyOf(state, column), Unknown);

    public void Connect(int state, int column, int next)
    {
        if (column < Columns) _afterAscii[state * Columns + column] = next;
        else _afterOthers[KeyOf(state, column)] = next;
    }

    /// <summary>Finds or adds the state with these instructions, which ascend. One whose hash is taken is added each time.</summary>
    public int StateOf(ReadOnlySpan<int> instructions, int before)
    {
        int hash = before;
        foreach (int instruction in instructions) hash = hash * 1_000_003 + instruction;
        if (_byHash.TryGetValue(hash, out int known) && BeforeOf(known) == before && InstructionsOf(known).SequenceEqual(instructions))
            return known;
        _byHash.TryAdd(hash, Count);
        _states.Add((_instructions.Count, instructions.Length, before));
        _instructions.AddRange(instructions);
        CollectionsMarshal.SetCount(_afterAscii, Count * Columns);
        CollectionsMarshal.AsSpan(_afterAscii)[^Columns..].Fill(Unknown);
        return Count - 1;
    }

    private long KeyOf(int state, int column) => (long)column * 2 * maxStates + state;
}
