using System;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>What has gone wrong in the attempts of a <see cref="MachineSetup"/>. Only its advancing thread uses it.</summary>
internal sealed class SetupFailures
{
    private const int LastingCount = 2, ManagerPollMs = 5000;

    private SetupState? _step;
    private Series? _series;
    private string? _managerError;
    private long _nextManagerPollMs;

    /// <summary>Returns the state to show during a step. One that keeps failing shows its error until an attempt makes progress.</summary>
    public SetupState Begin(SetupState step)
    {
        _step = step;
        return _series is { Count: >= LastingCount } lasting && lasting.Step == step ? lasting.Shown : step;
    }

    public void Succeed() => _series = null;

    /// <summary>Returns the state to show until the next attempt.</summary>
    public SetupState Fail(string error)
    {
        int earlierCount = _series is { } last && last.Step == _step ? last.Count : 0;
        _series = new Series(_step, earlierCount + 1, new SetupState(SetupPhase.Failing, error));
        return _series.Shown;
    }

    /// <summary>What keeps the cluster's manager from adding the nodes, or null. It asks only every few seconds.</summary>
    public string? OfManager(Func<string?> ask)
    {
        if (Ambient.NowMs >= _nextManagerPollMs) (_managerError, _nextManagerPollMs) = (ask(), Ambient.NowMs + ManagerPollMs);
        return _managerError;
    }

    /// <summary>The attempts in a row that have failed in the same step.</summary>
    private sealed record Series(SetupState? Step, int Count, SetupState Shown);
}
