using System;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Busy;
using Hexad.Host.Native;
using Hexad.Host.Process;
using Hexad.Host.Sockets;

namespace Hexad.Host.Threads;

/// <summary>What a background thread does after a step.</summary>
internal enum AfterStep
{
    /// <summary>It runs the next step at once.</summary>
    Continue,

    /// <summary>It sleeps until it is woken, or until its period has passed.</summary>
    Sleep,

    /// <summary>It runs the next step, which begins with a wait for its sockets that has no timeout.</summary>
    AwaitSockets,
    End,
}

/// <summary>The code of a background thread, as steps that a simulator can run one at a time.</summary>
/// <param name="Name">The name of the thread.</param>
/// <param name="Step">Does the next piece of work. It must not throw: a failure is a result.</param>
internal sealed record ThreadPlan(string Name, Func<AfterStep> Step)
{
    /// <summary>Called on the thread before its first step.</summary>
    internal Action? Starts { get; init; }

    /// <summary>Returns the longest duration of the next sleep. Null: only a wake-up ends it.</summary>
    internal Func<int>? PeriodMs { get; init; }

    /// <summary>The sockets that its steps wait for.</summary>
    internal SocketLayer? Sockets { get; init; }
}

/// <summary>A background thread, as its owner sees it.</summary>
internal interface IBackgroundThread
{
    /// <summary>Ends its present sleep, or the next one.</summary>
    void Wake();

    /// <summary>Waits until a step has returned <see cref="AfterStep.End"/>.</summary>
    void Join();
}

/// <summary>Runs the background threads of a loop on those of the system. A simulator overrides this.</summary>
/// <param name="crashed">Called on a thread whose step has thrown an exception.</param>
internal class BackgroundThreads(Action<Exception> crashed)
{
    internal virtual IBackgroundThread Start(ThreadPlan plan) => new SystemThread(plan, crashed);

    /// <summary>Blocks the calling thread without using CPU time.</summary>
    internal virtual void Sleep(int durationMs) => Thread.Sleep(durationMs);

    /// <inheritdoc cref="HostFacts.ThreadCpuNs"/>
    internal virtual long CallerCpuNs(SocketLayer sockets) => HostFacts.ThreadCpuNs(sockets);

    /// <summary>Returns <see cref="ThreadActivity.HasWorked"/> for the calling thread.</summary>
    internal virtual Func<int, bool> WatchCaller() => new ThreadActivity().HasWorked;

    // The events of .NET would spin before they sleep, and take that time from the event loop where cores are few.
    private sealed class SystemThread : IBackgroundThread
    {
        private readonly ThreadPlan _plan;
        private readonly Thread _thread;

        // Without it, the thread waits at the monitor.
        private readonly LinuxEvent? _event;
        private readonly object _monitor = new();
        private bool _isWoken;

        public SystemThread(ThreadPlan plan, Action<Exception> crashed)
        {
            _plan = plan;
            _event = Platform.IsNative && plan.PeriodMs is null ? new LinuxEvent() : null;
            _thread = new Thread(() => Run(crashed)) { IsBackground = true, Name = plan.Name };
            _thread.Start();
        }

        public void Wake()
        {
            if (_event is not null)
            {
                _event.Set();
                return;
            }

            lock (_monitor)
            {
                _isWoken = true;
                Monitor.Pulse(_monitor);
            }
        }

        public void Join() => _thread.Join();

        private void Run(Action<Exception> crashed)
        {
            try
            {
                _plan.Starts?.Invoke();
                for (AfterStep next = _plan.Step(); next != AfterStep.End; next = _plan.Step())
                    if (next == AfterStep.Sleep) Sleep();
            }
            catch (Exception e)
            {
                crashed(e);
            }
        }

        private void Sleep()
        {
            if (_event is not null)
            {
                _event.Wait();
                return;
            }

            lock (_monitor)
            {
                if (!_isWoken) Monitor.Wait(_monitor, _plan.PeriodMs?.Invoke() ?? Timeout.Infinite);
                _isWoken = false;
            }
        }
    }
}
