// Searches texts for a regular expression without backtracking, so that no pattern can take more than (steps × bytes) time.
//
// All steps at which a match could be are followed together. Such a set, with the kind of the byte before it, is a state; the state that
// a byte leads to is computed once and remembered, so that most bytes cost one look-up. When the states take too much memory, all are
// forgotten.
using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Commands;

internal enum StepKind : byte
{
    /// <summary>Takes a byte of the set that the argument numbers.</summary>
    Byte,

    /// <summary>Goes on at the next step, and also at the distance of the argument.</summary>
    Fork,

    /// <summary>Goes on at the distance of the argument.</summary>
    Jump,
    AtStart,
    AtEnd,
    AtBoundary,
    AtNoBoundary,
    AtWordStart,
    AtWordEnd,
}

internal readonly record struct ExpressionStep(StepKind Kind, int Argument = 0);

/// <summary>A compiled expression: see <see cref="ExpressionCompiler"/>. It has matched when it gets past its last step.</summary>
public sealed class ExpressionMatcher
{
    private const int EndOfText = 256, MaxRememberedWords = 64 * 1024;
    private const short Unknown = 0, Matched = -1;

    // What is beside a position.
    private const int Edge = 0, WordByte = 1, OtherByte = 2;

    private readonly ExpressionStep[] _steps;
    private readonly ByteSet[] _sets;
    private readonly long[] _visited;
    private readonly Stack<int> _open = new();
    private readonly List<int> _reached = [];

    // A state is the kind of the byte before it, then its steps in order. Its number is its index plus 1.
    private readonly List<(int[] State, short[] Next)> _states = [];
    private readonly Dictionary<int[], short> _numbers = new(new StateComparer());
    private int _rememberedWords;
    private long _round;

    internal ExpressionMatcher(ExpressionStep[] steps, ByteSet[] sets, int droppedSteps)
    {
        (_steps, _sets, _visited) = (steps, sets, new long[steps.Length]);
        StepCount = steps.Length + droppedSteps;
        Forget();
    }

    /// <summary>The steps that compiling it has taken from <see cref="ExpressionCompiler.MaxSteps"/>.</summary>
    public int StepCount { get; }

    /// <summary>Whether any part of a text matches.</summary>
    public bool Finds(ReadOnlySpan<byte> text)
    {
        short state = 1;
        foreach (byte b in text)
            if ((state = After(state, b)) == Matched) return true;
        return After(state, EndOfText) == Matched;
    }

    private short After(short state, int b)
    {
        (int[] steps, short[] next) = _states[state - 1];
        return next[b] != Unknown ? next[b] : next[b] = Follow(steps, b);
    }

    private short Follow(int[] state, int b)
    {
        int before = state[0], after = b == EndOfText ? Edge : ByteSet.Word.Has(b) ? WordByte : OtherByte;
        _round++;
        _open.Clear();
        _reached.Clear();
        _open.Push(0);
        foreach (int at in state.AsSpan(1)) _open.Push(at);
        while (_open.TryPop(out int at))
        {
            if (at == _steps.Length) return Matched;
            if (_visited[at] == _round) continue;
            _visited[at] = _round;
            (StepKind kind, int argument) = _steps[at];
            if (kind is StepKind.Fork or StepKind.Jump) _open.Push(at + argument);
            if (kind == StepKind.Byte && b != EndOfText && _sets[argument].Has(b)) _reached.Add(at + 1);
            if (GoesOn(kind, before, after)) _open.Push(at + 1);
        }

        _reached.Sort();
        return Remember([after, .. _reached]);
    }

    // As Redis: both ends of a text are boundaries, whatever is next to them.
    private static bool GoesOn(StepKind kind, int before, int after) => kind switch
    {
        StepKind.Fork => true,
        StepKind.AtStart => before == Edge,
        StepKind.AtEnd => after == Edge,
        StepKind.AtBoundary => before == Edge || before != after,
        StepKind.AtNoBoundary => before != Edge && before == after,
        StepKind.AtWordStart => before != WordByte && after == WordByte,
        StepKind.AtWordEnd => before == WordByte && after != WordByte,
        _ => false,
    };

    private short Remember(int[] state)
    {
        if (_numbers.TryGetValue(state, out short number)) return number;
        if (_rememberedWords > MaxRememberedWords) Forget();
        _rememberedWords += state.Length + EndOfText / 2;
        _states.Add((state, new short[EndOfText + 1]));
        return _numbers[state] = (short)_states.Count;
    }

    private void Forget()
    {
        _states.Clear();
        _numbers.Clear();
        _rememberedWords = 0;
        Remember([Edge]);
    }

    private sealed class StateComparer : IEqualityComparer<int[]>
    {
        public bool Equals(int[]? x, int[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(int[] state) => (int)System.IO.Hashing.XxHash3.HashToUInt64(MemoryMarshal.AsBytes(state.AsSpan()));
    }
}
