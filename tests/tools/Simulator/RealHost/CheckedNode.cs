using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.RealHost;

/// <summary>Passes the inputs of the real host to a real node, and checks what <see cref="INode"/> promises about them.</summary>
internal sealed class CheckedNode(HostWorld world, Kernel kernel, Node node, BusEcho bus) : INode
{
    private const long LongestBatchUs = 101_000;

    private readonly HashSet<Link> _open = [];
    private long _lastUs;

    // Null before the first input of a batch. The clock may move on while a script lets inputs in.
    private long? _batchBeganUs;
    private bool _hasBus;

    /// <summary>Whether clients may connect.</summary>
    public bool IsReady => bus.IsOpen;

    public BusyPlan? BusyPlan { get; } = new(IntervalMs: 100, LimitMs: 60_000, new Dictionary<string, string>());

    public MonotonicMs NextWake => node.NextWake;

    public NodePhase Phase => node.Phase;

    private bool IsInScript => node.Serving.LongScripts.IsServing;

    public void Start(StepTime now) => node.Start(Checked(now));

    public void ListenerOpened(StepTime now, Listener listener, string? error)
    {
        world.Require(error is null, () => $"a listener fails: {error}");
        if (listener == bus.Listener) bus.Connect();
        else node.ListenerOpened(Checked(now), listener, error);
    }

    public void LinkOpened(StepTime now, Link link)
    {
        world.Require(_open.Add(link), static () => "a connection is opened twice");
        if (IsInScript && link.UsesTls) world.Count(HostEvent.HandshakeInScript);
        if (BusEcho.Owns(link)) bus.Opened(link);
        else node.LinkOpened(Checked(now), link);
    }

    public void Received(StepTime now, Link link, ReadOnlySpan<byte> bytes)
    {
        world.Require(_open.Contains(link) && !bytes.IsEmpty, static () => "nothing is delivered, or for a connection that is not open");
        if (IsInScript) world.Count(HostEvent.InputInScript);
        if (link.HeldInput is not null) world.Count(HostEvent.HeldInput);
        if (link.IoThread > 0) world.Count(HostEvent.InputFromThread);
        world.Require(now.MonotonicUs >= kernel[link.Descriptor].ReadAtNs / 1000, static () => "an input is older than its bytes");
        world.Require(!bus.HasSigned, static () => "the node gets bytes before it learns that it was busy");
        int before = HashOf(bytes);
        if (BusEcho.Owns(link)) bus.Received(link, bytes);
        else node.Received(Checked(now), link, bytes);
        world.Require(HashOf(bytes) == before, static () => "the bytes of a connection have changed during their delivery");
    }

    public void Foresee(ReadOnlySpan<Arrival> arrivals)
    {
        world.Count(HostEvent.InputGroup);
        node.Foresee(arrivals);
    }

    public void Drained(StepTime now, Link link) => node.Drained(Checked(now), link);

    public void LinkClosed(StepTime now, Link link, LinkFault fault)
    {
        world.Require(_open.Remove(link) && !BusEcho.Owns(link), () => $"the bus, or a connection that is not open, is closed: {fault}");
        node.LinkClosed(Checked(now), link, fault);
    }

    public void WorkDone(StepTime now, Work work) => node.WorkDone(Checked(now), work);

    public void Tick(StepTime now)
    {
        if (node.Serving.LongScripts.IsBusy) world.LastBusyNs = world.NowNs;
        node.Tick(Checked(now));
        bus.Tick();
    }

    public void EndBatch(StepTime now)
    {
        world.Require(!IsInScript, static () => "a batch ends in the middle of a script");
        node.EndBatch(now);
        _batchBeganUs = null;
        if (_hasBus || node.Phase != NodePhase.Ready) return;
        _hasBus = true;
        node.State.Host.Listen(bus.Listener);
    }

    public void StopRequested(StepTime now, StopReason reason) => node.StopRequested(Checked(now), reason);

    public void WasBusy(StepTime now, long durationMs)
    {
        bus.HasSigned = false;
        node.WasBusy(Checked(now), durationMs);
    }

    private static int HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = default(HashCode);
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    private StepTime Checked(StepTime now)
    {
        world.Require(now.MonotonicUs >= _lastUs, static () => "an input is older than the one before it");
        world.Require(world.WallUs - now.WallUs is >= 0 and < 1000, static () => "an input does not follow the wall clock");
        if (IsInScript) _batchBeganUs = null;
        else _batchBeganUs ??= now.MonotonicUs;
        world.Require(!(now.MonotonicUs - _batchBeganUs > LongestBatchUs), static () => "the clock jumps within a batch");
        _lastUs = now.MonotonicUs;
        return now;
    }
}
