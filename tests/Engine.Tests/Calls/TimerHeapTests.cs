using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Xunit;

namespace Hexad.Engine.Tests.Calls;

public sealed class TimerHeapTests
{
    [Fact]
    public void The_first_timer_is_the_earliest_and_of_equal_ones_the_oldest()
    {
        var random = new Random(1);
        var heap = new TimerHeap();
        List<ScheduledTask> tasks = [];
        for (int number = 1; number <= 2000; number++)
        {
            if (tasks.Count == 0 || random.Next(100) >= tasks.Count)
            {
                tasks.Add(new Idle { Timer = (new MonotonicMs(random.Next(20)), number) });
                heap.Add(tasks[^1]);
            }
            else
            {
                ScheduledTask removed = random.Next(2) == 0 ? heap.First! : tasks[random.Next(tasks.Count)];
                heap.Remove(removed);
                tasks.Remove(removed);
            }

            Assert.Same(tasks.MinBy(static task => (task.Timer.At.Value, task.Timer.Number)), heap.First);
        }
    }

    private sealed class Idle : ScheduledTask
    {
        internal override void Continue() => Assert.Fail("A heap runs no task");
    }
}
