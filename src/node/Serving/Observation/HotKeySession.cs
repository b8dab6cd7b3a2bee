using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>What HOTKEYS START asks for. <paramref name="Slots"/> has a value for each slot, or is null for all slots.</summary>
public sealed record HotKeyPlan(bool Cpu, bool Net, int Count = 10, long DurationMs = 0, long SampleRatio = 1, bool[]? Slots = null);

/// <summary>Costs of calls.</summary>
public record struct HotKeyCosts(long Nanoseconds, long Bytes)
{
    public void Add(in CallCost cost)
    {
        Nanoseconds += cost.Nanoseconds;
        Bytes += cost.RequestBytes + cost.ReplyBytes;
    }
}

/// <summary>
/// HOTKEYS START as in Redis: finds the keys whose calls take most time, and those that cause most traffic. The cost of a call is divided
/// equally among its keys; calls without keys do not count.
/// </summary>
public sealed class HotKeySession
{
    private readonly NodeState _node;
    private readonly StepTime _start;
    private readonly (double User, double System) _cpuAtStart;
    private readonly TopKeys? _byTime;
    private readonly TopKeys? _byBytes;
    private long _endMs;
    private (double User, double System) _cpuAtEnd;
    private HotKeyCosts _all, _selected, _sampled;
    private long _ownNs;

    public HotKeySession(NodeState node, HotKeyPlan plan)
    {
        _node = node;
        (Plan, _start) = (plan, node.Now);
        _cpuAtStart = CpuSeconds();
        if (plan.Cpu) _byTime = new TopKeys();
        if (plan.Net) _byBytes = new TopKeys();
    }

    public HotKeyPlan Plan { get; }

    /// <summary>Whether calls are counted: not yet stopped, and DURATION is not over.</summary>
    public bool IsActive { get; private set; } = true;

    public UnixMs Start => _start.Wall;

    public long DurationMs => IsActive ? _node.Now.Monotonic - _start.Monotonic : _endMs;

    /// <summary>All calls with keys; of these, the ones in the selected slots; of these, the ones that were sampled.</summary>
    public (HotKeyCosts All, HotKeyCosts Selected, HotKeyCosts Sampled) Costs => (_all, _selected, _sampled);

    /// <summary>Time of the tracking itself.</summary>
    public long OwnMs => _ownNs / 1_000_000;

    /// <summary>CPU time of the node since the start, in milliseconds.</summary>
    public (long User, long System) CpuMs
    {
        get
        {
            (double user, double system) = IsActive ? CpuSeconds() : _cpuAtEnd;
            return ((long)((user - _cpuAtStart.User) * 1000), (long)((system - _cpuAtStart.System) * 1000));
        }
    }

    public TopKey[] ByTime => _byTime?.Top(Plan.Count) ?? [];

    public TopKey[] ByBytes => _byBytes?.Top(Plan.Count) ?? [];

    /// <summary>A call has ended.</summary>
    public void Add(Session session, CommandRow row, in Arguments call, in CallCost cost)
    {
        long began = _node.Host.Ticks();
        int keyCount = 0, slot = 0;
        for (var keys = new CallKeys(row, call); keys.MoveNext(); keyCount++)
            if (keyCount == 0 && Plan.Slots is not null) slot = session.Db.HashOf(call[keys.Position]).Slot;
        if (keyCount == 0) return;
        _all.Add(cost);
        if (Plan.Slots is not null && !Plan.Slots[slot]) return;
        _selected.Add(cost);
        if (Plan.SampleRatio > 1 && _node.SeededRandom.Below(Plan.SampleRatio) != 0) return;
        _sampled.Add(cost);
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            ReadOnlySpan<byte> key = call[keys.Position];
            KeyHash hash = session.Db.HashOf(key);
            _byTime?.Add(key, hash, 0, cost.Nanoseconds / keyCount);
            _byBytes?.Add(key, hash, 0, (cost.RequestBytes + cost.ReplyBytes) / keyCount);
        }

        _ownNs += _node.Host.Ticks() - began;
    }

    /// <summary>Counts no more calls.</summary>
    public void Stop()
    {
        (_endMs, _cpuAtEnd) = (DurationMs, CpuSeconds());
        IsActive = false;
    }

    private (double User, double System) CpuSeconds()
    {
        ProcessFacts facts = _node.Host.Facts();
        return (facts.LoopUserCpuSeconds, facts.LoopSystemCpuSeconds);
    }
}
