using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.RealHost;

/// <summary>A peer or a background thread.</summary>
internal interface IActor
{
    /// <summary>When it can take its next step; long.MaxValue while it waits for another actor.</summary>
    long DueNs { get; }

    /// <summary>Whether it is a thread of the host, whose steps make system calls themselves.</summary>
    bool IsThread => false;

    void Step();
}

/// <summary>What the schedules of the real host count. A campaign that never reaches one of these fails.</summary>
public enum HostEvent
{
    Reply,
    InputInScript,
    HandshakeInScript,
    InputGroup,
    HeldInput,
    InputFromThread,
    FullSocket,
    NoDescriptor,
    BusyReply,
    KilledScript,
    SlowCommand,
    SignOfLife,
    HalfClose,
    LeftWithRequests,
    DroppedHandshake,
    WallClockJump,
}

/// <summary>A rule of the host has been broken.</summary>
public sealed class HostViolationException(string message) : Exception(message);

/// <summary>
/// The time and the actors around one real event loop. All run on the thread of the loop: actors take their steps within its waits, and
/// at random within the other system calls of the host.
/// </summary>
internal sealed class HostWorld(ulong seed)
{
    internal const long Millisecond = 1_000_000;
    private const long LimitNs = 180_000 * Millisecond;

    private readonly List<IActor> _actors = [], _due = [];
    private bool _isInThread;

    public SeededRandom Dice { get; } = new(seed);

    public TraceHash Trace { get; } = new();

    public long[] Counts { get; } = new long[Enum.GetValues<HostEvent>().Length];

    public long NowNs { get; private set; } = Millisecond;

    /// <summary>By how much the wall clock is ahead of <see cref="NowNs"/>.</summary>
    public long WallOffsetUs { get; set; } = 1_700_000_000_000_000;

    public long WallUs => WallOffsetUs + (NowNs / 1000);

    /// <summary>When the node has last ticked while a script was over its time.</summary>
    public long LastBusyNs { get; set; }

    /// <summary>Names those that still wait, for the report of a schedule that does not end.</summary>
    public Func<string> Unfinished { get; set; } = static () => "";

    public void Add(IActor actor) => _actors.Add(actor);

    public void Count(HostEvent what) => Counts[(int)what]++;

    public bool OneIn(int count) => Dice.Below(count) == 0;

    public T OneOf<T>(params T[] choices) => choices[Dice.Below(choices.Length)];

    public void Require(bool rule, Func<string> violation)
    {
        if (!rule) throw new HostViolationException($"at {NowNs / Millisecond} ms: {violation()}");
    }

    public void Pass(long durationNs)
    {
        NowNs += durationNs;
        Require(NowNs < LimitNs, () => $"the schedule does not end: {Unfinished()}");
    }

    /// <summary>Lets a few actors get in between two system calls.</summary>
    public void Interleave(int oneIn)
    {
        while (OneIn(oneIn) && TryStep()) oneIn = 2;
    }

    /// <summary>Runs the actors until a condition holds, or until the time has passed.</summary>
    public void Run(long durationNs, Func<bool> isOver)
    {
        long endNs = NowNs + Math.Min(durationNs, LimitNs);
        while (NowNs < endNs && !isOver())
        {
            if (TryStep()) continue;
            long nextNs = endNs;
            foreach (IActor actor in _actors) nextNs = Math.Min(nextNs, actor.DueNs);
            Pass(nextNs - NowNs);
        }
    }

    private bool TryStep()
    {
        _due.Clear();
        foreach (IActor each in _actors)
            if (!(_isInThread && each.IsThread) && each.DueNs <= NowNs) _due.Add(each);
        if (_due.Count == 0) return false;
        IActor actor = _due[Dice.Below(_due.Count)];
        bool wasInThread = _isInThread;
        _isInThread |= actor.IsThread;
        actor.Step();
        _isInThread = wasInThread;
        Pass(1000);
        return true;
    }
}
