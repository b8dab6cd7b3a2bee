using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Simulator.Virtual;

/// <summary>
/// A virtual machine: an address, two clocks, a disk and the processes that run on it. It can be switched off (then
/// nothing of it answers, and what its disk had not synced may be gone) and on again.
/// </summary>
public sealed class Machine
{
    private const long WallStartUs = 1_700_000_000_000_000;
    private readonly World _world;
    private readonly List<ListenerSlot> _listeners = [];
    private long _computesUntilUs;
    private long _baseUs;
    private long _monotonicAtBaseUs;
    private long _wallAtBaseUs;
    private int _nextEphemeralPort = 32768;

    internal Machine(World world, int index, string address)
    {
        _world = world;
        Index = index;
        Name = $"machine-{index}";
        Address = address;
        DriftPpm = world.ChanceOfMachines.Below(401) - 200;
        _baseUs = world.NowUs;
        _wallAtBaseUs = WallStartUs + world.NowUs + world.ChanceOfMachines.Below(40_000) - 20_000;
        Disk = new Disk(world, this);
        SwitchOn();
    }

    /// <summary>Position in <see cref="World.Machines"/>.</summary>
    public int Index { get; }

    /// <summary>The world that it is in.</summary>
    public World World => _world;

    /// <summary>The host name, which leads to the machine wherever it is.</summary>
    public string Name { get; }

    /// <summary>The one IP address, for example 10.0.0.1.</summary>
    public string Address { get; private set; }

    /// <summary>The disk, which outlives crashes.</summary>
    public Disk Disk { get; }

    /// <summary>How fast both clocks run, in millionths more than the world's time.</summary>
    public long DriftPpm { get; private set; }

    /// <summary>Whether it runs.</summary>
    public bool IsOn { get; private set; }

    /// <summary>How often it was switched on: sockets of an earlier boot are unknown to it.</summary>
    public int Boot { get; private set; }

    /// <summary>Everything started on it that has not ended.</summary>
    public List<Process> Processes { get; } = [];

    /// <summary>What it reports to its programs. Nothing enforces it.</summary>
    public long MemoryBytes { get; set; } = 4L << 30;

    /// <summary>How many times longer than usual its computations take: 16 is a machine with about 6 % of a core.</summary>
    public int Slowness { get; set; } = 1;

    /// <summary>The same for the event loops, which share the processor with the work of <see cref="Compute"/>.</summary>
    internal int LoopSlowness => _computesUntilUs > _world.NowUs ? 2 * Slowness : Slowness;

    /// <summary>Raised when the power has failed, before the disk loses anything.</summary>
    public event System.Action? PowerFailed;

    /// <summary>Both clocks, now.</summary>
    public StepTime Clock
    {
        get
        {
            long passedUs = Drifted(_world.NowUs - _baseUs);
            return new StepTime(_wallAtBaseUs + passedUs, _monotonicAtBaseUs + passedUs);
        }
    }

    /// <summary>By how much the wall clock is ahead of the true time.</summary>
    public long WallErrorUs => _wallAtBaseUs + Drifted(_world.NowUs - _baseUs) - WallStartUs - _world.NowUs;

    /// <summary>The world's time at which the monotonic clock will show this many milliseconds.</summary>
    public long WorldTimeUs(MonotonicMs monotonic)
    {
        long aheadUs = monotonic.Value * 1000 - _monotonicAtBaseUs;
        return _baseUs + aheadUs - (long)((System.Int128)aheadUs * DriftPpm / (1_000_000 + DriftPpm)) + 1;
    }

    /// <summary>Steps the wall clock, as an operator or a time daemon does.</summary>
    public void StepWallClock(long byUs) => _wallAtBaseUs += byUs;

    /// <summary>Changes the speed of both clocks, as a time daemon does to correct them.</summary>
    public void SetDrift(long ppm)
    {
        Rebase();
        DriftPpm = ppm;
    }

    /// <summary>Starts the machine; its processes are started by whoever runs the world.</summary>
    public void SwitchOn()
    {
        Invariant.That(!IsOn);
        IsOn = true;
        Boot++;
        Rebase();
        _monotonicAtBaseUs = 1_000_000 + _world.ChanceOfMachines.Below(100_000_000_000);
    }

    /// <summary>Cuts the power: processes vanish without a word to anybody, the disk keeps what was synced and perhaps more.</summary>
    public void PowerFailure()
    {
        Invariant.That(IsOn);
        IsOn = false;
        for (int i = Processes.Count - 1; i >= 0; i--) Processes[i].Vanish();
        Invariant.That(Processes.Count == 0);
        PowerFailed?.Invoke();
        _listeners.Clear();
        _computesUntilUs = 0;
        Disk.PowerFailure();
        _world.Counters.Count(Counter.MachineCrashes);
    }

    /// <summary>Gives the machine another address; nothing may run on it.</summary>
    internal void MoveTo(string address)
    {
        Invariant.That(Processes.Count == 0);
        Address = address;
    }

    internal int TakeEphemeralPort()
    {
        if (++_nextEphemeralPort > 60999) _nextEphemeralPort = 32768;
        return _nextEphemeralPort;
    }

    /// <summary>Queues work for the one processor, and returns the time at which it is done.</summary>
    public long Compute(long us) => _computesUntilUs = System.Math.Max(_computesUntilUs, _world.NowUs) + (us * Slowness);

    /// <summary>Begins to listen; returns the error, or null.</summary>
    public string? Open(IAcceptor owner, Hexad.Serving.Seam.Listener listener)
    {
        if (listener.IsUnix || listener.At.Address == "::*" || listener.At.Address.Contains(':')) return null;
        string address = listener.At.Address;
        if (address is not ("*" or "0.0.0.0" or "127.0.0.1") && address != Address) return "Cannot assign requested address";
        if (ListenersAt(listener.At.Port) is [var other, ..] && !(other.Listener.IsShared && listener.IsShared))
            return "Address already in use";
        _listeners.Add(new ListenerSlot(owner, listener));
        return null;
    }

    public void Close(Hexad.Serving.Seam.Listener listener) => _listeners.RemoveAll(slot => slot.Listener == listener);

    internal bool HasListener(Hexad.Serving.Seam.Listener listener) => _listeners.Exists(slot => slot.Listener == listener);

    internal void CloseAllOf(Process process)
    {
        foreach (Hexad.Serving.Seam.Listener listener in process.Listeners) Close(listener);
    }

    internal bool TryListener(int port, out IAcceptor? owner, out Hexad.Serving.Seam.Listener? listener)
    {
        List<ListenerSlot> found = ListenersAt(port);
        (owner, listener) = found switch
        {
            [] => default,
            [var only] => only,
            _ => found[_world.ChanceOfNetwork.Below(found.Count)],
        };
        return found.Count > 0;
    }

    private List<ListenerSlot> ListenersAt(int port) => _listeners.FindAll(slot => slot.Listener.At.Port == port);

    private void Rebase()
    {
        long passedUs = Drifted(_world.NowUs - _baseUs);
        (_baseUs, _wallAtBaseUs, _monotonicAtBaseUs) = (_world.NowUs, _wallAtBaseUs + passedUs, _monotonicAtBaseUs + passedUs);
    }

    private long Drifted(long us) => us + us * DriftPpm / 1_000_000;

    private readonly record struct ListenerSlot(IAcceptor Owner, Hexad.Serving.Seam.Listener Listener);
}
