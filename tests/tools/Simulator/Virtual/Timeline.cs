using System;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Core;

namespace Hexad.Simulator.Virtual;

/// <summary>
/// Lets one asynchronous method wait in virtual time. It continues between two events, on the thread of the world. Unlike a caller of
/// <see cref="World.RunFor"/>, it can therefore act while a node is in the middle of a long script, which runs the world from within.
/// </summary>
public sealed class Timeline(World world) : IScheduled
{
    private TaskCompletionSource<bool>? _waiter;
    private Func<bool>? _condition;
    private long _deadlineUs;
    private long _everyUs;
    private long _generation;

    /// <summary>Whether a method waits.</summary>
    public bool IsWaiting => _waiter is not null;

    /// <summary>Runs the world until the method has ended.</summary>
    public T Play<T>(Func<Task<T>> method)
    {
        // With a context, such as that of a test runner, continuations would run on other threads.
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            Task<T> task = method();
            while (!task.IsCompleted)
            {
                Invariant.That(IsWaiting);
                world.StepUntil(long.MaxValue);
            }

            return task.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Waits for a duration.</summary>
    public Task Delay(long us) => Wait(null, us, 0);

    /// <summary>
    /// Waits for a condition; false if it did not hold in time. It is checked after every event, or at the given interval.
    /// </summary>
    public Task<bool> Until(Func<bool> condition, long withinUs, long everyUs = 0) =>
        condition() ? Task.FromResult(true) : Wait(condition, withinUs, everyUs);

    void IScheduled.Fire(int kind, long argument)
    {
        if (argument != _generation) return;
        bool holds = _condition?.Invoke() ?? false;
        if (holds || world.NowUs >= _deadlineUs) Continue(holds);
        else ScheduleCheck();
    }

    internal void AfterEvent()
    {
        if (_everyUs == 0 && _condition is { } condition && condition()) Continue(true);
    }

    private Task<bool> Wait(Func<bool>? condition, long withinUs, long everyUs)
    {
        Invariant.That(!IsWaiting);
        (_waiter, _condition, _deadlineUs, _everyUs) = (new TaskCompletionSource<bool>(), condition, world.NowUs + withinUs, everyUs);
        ScheduleCheck();
        return _waiter.Task;
    }

    private void ScheduleCheck() =>
        world.At(_everyUs == 0 ? _deadlineUs : Math.Min(_deadlineUs, world.NowUs + _everyUs), this, 0, _generation);

    private void Continue(bool holds)
    {
        TaskCompletionSource<bool> waiter = _waiter!;
        (_waiter, _condition) = (null, null);
        _generation++;
        waiter.SetResult(holds);
    }
}
