using System.Collections.Generic;

namespace Hexad.Calls;

/// <summary>
/// The tasks that have a timer, as a binary heap. Each RPC adds one and removes it, so a task knows its index and nothing is allocated.
/// </summary>
internal sealed class TimerHeap
{
    private readonly List<ScheduledTask> _tasks = [];

    /// <summary>The task whose timer ends first, or null.</summary>
    public ScheduledTask? First => _tasks.Count == 0 ? null : _tasks[0];

    public void Add(ScheduledTask task)
    {
        _tasks.Add(task);
        Place(task, _tasks.Count - 1);
    }

    public void Remove(ScheduledTask task)
    {
        ScheduledTask last = _tasks[^1];
        _tasks.RemoveAt(_tasks.Count - 1);
        if (last != task) Place(last, task.TimerIndex);
    }

    private static bool IsBefore(ScheduledTask one, ScheduledTask other) =>
        one.Timer.At == other.Timer.At ? one.Timer.Number < other.Timer.Number : one.Timer.At < other.Timer.At;

    // Fills the gap at an index: moves it up or down to where the task belongs.
    private void Place(ScheduledTask task, int index)
    {
        for (; index > 0 && IsBefore(task, _tasks[(index - 1) / 2]); index = (index - 1) / 2) Set(index, _tasks[(index - 1) / 2]);
        for (int child = 2 * index + 1; child < _tasks.Count; index = child, child = 2 * index + 1)
        {
            if (child + 1 < _tasks.Count && IsBefore(_tasks[child + 1], _tasks[child])) child++;
            if (!IsBefore(_tasks[child], task)) break;
            Set(index, _tasks[child]);
        }

        Set(index, task);
    }

    private void Set(int index, ScheduledTask task) => (_tasks[index], task.TimerIndex) = (task, index);
}
