// Runs blocking code in virtual time. Each virtual thread is a real one, but only one runs at a time, so a seed decides everything.
//
// A thread that waits runs the events of the world itself, until some thread can go on. Mostly that is the same one, as after a call to a
// node, and then the operating system need not switch threads.
//
// Most events concern no thread. So conditions are evaluated only after a thread has run, at a deadline, and after a call of Notify.
// Any thread may evaluate them, so they must not use Ambient or Files.
using System;
using System.Collections.Generic;
using System.Threading;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

internal sealed class Scheduler(World world)
{
    // Nodes run on every thread, and their parsers are recursive.
    private const int StackBytes = 8 << 20;

    private readonly List<Waiter> _waiters = [];
    private bool _isNotified;

    /// <summary>What a node or a tool has thrown. From then on no time passes, and each wait ends at once.</summary>
    public Exception? Crash { get; set; }

    /// <summary>The present event may have made the condition of a wait true.</summary>
    public void Notify() => _isNotified = true;

    /// <summary>Adds a thread, which begins when the present one waits.</summary>
    public void Start(Action work)
    {
        var waiter = new Waiter(null, world.NowUs);
        _waiters.Add(waiter);
        new Thread(() =>
        {
            waiter.Block();
            work();
            TakeNext().Release();
        }, StackBytes)
        { IsBackground = true }.Start();
    }

    /// <summary>Lets the world and the other threads run until a condition holds, or for a time, of which -1 means no limit.</summary>
    public void Wait(Func<bool>? condition, int timeoutMs)
    {
        var waiter = new Waiter(condition, timeoutMs < 0 ? long.MaxValue : world.NowUs + (timeoutMs * 1000L));
        _waiters.Add(waiter);
        Waiter next = TakeNext();
        if (next == waiter) return;
        next.Release();
        waiter.Block();
    }

    private Waiter TakeNext()
    {
        while (true)
        {
            long untilUs = long.MaxValue;
            foreach (Waiter waiter in _waiters)
            {
                untilUs = Math.Min(untilUs, waiter.DeadlineUs);
                if (Crash is null && waiter.DeadlineUs > world.NowUs && waiter.Condition?.Invoke() != true) continue;
                _waiters.Remove(waiter);
                return waiter;
            }

            try
            {
                _isNotified = false;
                while (!_isNotified && Crash is null && world.NowUs < untilUs)
                    if (!world.StepUntil(untilUs)) world.RunFor(untilUs - world.NowUs);
            }
            catch (Exception thrown)
            {
                Crash = thrown;
            }
        }
    }

    // A semaphore would spin before it blocks.
    private sealed class Waiter(Func<bool>? condition, long deadlineUs)
    {
        private readonly ManualResetEventSlim _turn = new(false, spinCount: 0);

        public Func<bool>? Condition => condition;

        public long DeadlineUs => deadlineUs;

        public void Block() => _turn.Wait();

        public void Release() => _turn.Set();
    }
}
