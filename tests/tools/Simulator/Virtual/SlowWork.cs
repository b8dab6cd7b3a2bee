using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>
/// The CPU time of a process's slow commands. A cost stands for the data that a real command would need.
/// <para>The node runs its batch at once, and sees the cost on its clock. Then that time passes for the world: the batch's effects and
/// output are held, inputs gather, and signs of life leave as on the real host. A paused process does no work, and sends none.</para>
/// </summary>
public sealed class SlowWork : IScheduled
{
    private readonly Dictionary<string, long> _costsUs = new(StringComparer.OrdinalIgnoreCase);
    private readonly Process _process;
    private readonly ProcessLinks _links;
    private long _chargedCall;
    private long _leftUs;
    private int _looks;
    private MonotonicMs _beganAt;
    private BusyPlan? _plan;
    private Action? _endBatch;

    internal SlowWork(Process process, ProcessLinks links) => (_process, _links) = (process, links);

    /// <summary>Whether the time of a slow batch is passing.</summary>
    public bool IsRunning => _endBatch is not null;

    // The real host needs two looks at the same iteration.
    private bool IsNoticed => _looks >= 2;

    /// <summary>Each later call of a command outside scripts takes this long, also on a replica. 0 ends that.</summary>
    public void SetCost(string command, long costUs)
    {
        _chargedCall = _process.Occupant.LatestCall.Number;
        if (costUs == 0) _costsUs.Remove(command);
        else _costsUs[command] = costUs;
    }

    void IScheduled.Fire(int kind, long argument)
    {
        if (_process.State == ProcessState.Running) _leftUs -= argument;
        if (_leftUs == 0 || _process.State == ProcessState.Ended)
        {
            (Action endBatch, _endBatch) = (_endBatch!, null);
            _process.StalledAtUs = _process.Machine.World.NowUs;
            endBatch();
            return;
        }

        _looks++;
        bool isInTime = _process.Machine.Clock.Monotonic - _beganAt <= _plan?.LimitMs;
        if (IsNoticed && isInTime && _process.State == ProcessState.Running) _links.SendSignsOfLife();
        ScheduleLook();
    }

    /// <summary>The node reads its clock. Returns the cost of the call that has begun since the last reading, in ns.</summary>
    internal long Charge()
    {
        if (_costsUs.Count == 0) return 0;
        (long number, string command) = _process.Occupant.LatestCall;
        long costUs = number == _chargedCall || _process.Occupant.RunningScript is not null ? 0 : _costsUs.GetValueOrDefault(command);
        (_chargedCall, _leftUs) = (number, _leftUs + costUs);
        return costUs * 1000;
    }

    /// <summary>Notifies the node if its last batch was slow.</summary>
    internal void BeginBatch()
    {
        if (IsNoticed) _process.Occupant.Node.WasBusy(_process.Machine.Clock, _process.Machine.Clock.Monotonic - _beganAt);
        _looks = 0;
    }

    /// <summary>A long script has let the time of the batch so far pass, while the node served others.</summary>
    internal void Forget() => _leftUs = 0;

    /// <summary>Calls <paramref name="endBatch"/> when the cost of the batch has passed: at once if it has none.</summary>
    internal void Spend(Action endBatch)
    {
        Invariant.That(!IsRunning);
        if (_leftUs == 0)
        {
            endBatch();
            return;
        }

        (_endBatch, _plan, _beganAt) = (endBatch, _process.Occupant.Node.BusyPlan, _process.Machine.Clock.Monotonic);
        ScheduleLook();
    }

    private void ScheduleLook()
    {
        long sliceUs = _plan is null ? _leftUs : Math.Min(_leftUs, _plan.IntervalMs * 1000L);
        World world = _process.Machine.World;
        world.At(world.NowUs + sliceUs, this, 0, sliceUs);
    }
}
