using System;
using System.Runtime.ExceptionServices;
using Hexad.Host.Sockets;
using Hexad.Host.Threads;

namespace Hexad.Simulator.RealHost;

/// <summary>
/// The background threads of the host as actors. One that sleeps runs only when a real one would wake, so a lost wake-up leaves a client
/// waiting. DEBUG SLEEP stands for a slow command: the node counts as working meanwhile.
/// </summary>
internal sealed class SteppedThreads(HostWorld world) : BackgroundThreads(ExceptionDispatchInfo.Throw)
{
    private bool _isInSlowCommand;

    internal override IBackgroundThread Start(ThreadPlan plan)
    {
        var thread = new SteppedThread(world, plan);
        world.Add(thread);
        return thread;
    }

    internal override void Sleep(int durationMs)
    {
        world.Count(HostEvent.SlowCommand);
        _isInSlowCommand = true;
        world.Run(durationMs * HostWorld.Millisecond, static () => false);
        _isInSlowCommand = false;
    }

    internal override long CallerCpuNs(SocketLayer sockets) => world.NowNs;

    internal override Func<int, bool> WatchCaller() => _ => _isInSlowCommand;

    // Its plan's Starts is left out, which would change the priority of the simulator's thread.
    private sealed class SteppedThread(HostWorld world, ThreadPlan plan) : IBackgroundThread, IActor
    {
        private AfterStep _next = AfterStep.Continue;
        private long _sleepsUntilNs, _descheduledUntilNs;
        private bool _isWoken;

        public bool IsThread => true;

        public long DueNs => Math.Max(_descheduledUntilNs, _next switch
        {
            AfterStep.Continue => 0,
            AfterStep.Sleep => _isWoken ? 0 : _sleepsUntilNs,
            AfterStep.AwaitSockets when ((SimulatedSockets)plan.Sockets!).HasEvents => 0,
            _ => long.MaxValue,
        });

        public void Step()
        {
            if (_next == AfterStep.Sleep) _isWoken = false;
            _next = plan.Step();
            _sleepsUntilNs = plan.PeriodMs is { } period ? world.NowNs + (period() * HostWorld.Millisecond) : long.MaxValue;
            if (world.OneIn(20)) _descheduledUntilNs = world.NowNs + world.Dice.Below(20 * HostWorld.Millisecond);
        }

        public void Wake() => _isWoken = true;

        public void Join() => world.Run(long.MaxValue, () => _next == AfterStep.End);
    }
}
