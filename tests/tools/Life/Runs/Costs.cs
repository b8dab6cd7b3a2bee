using System;

namespace Hexad.Life;

internal enum Phase
{
    Creation,
    Operation,
    Mending,
    Checks,
    Restores,
}

internal readonly record struct Cost(long Events, long VirtualMs, TimeSpan Cpu)
{
    public static Cost operator +(Cost a, Cost b) => new(a.Events + b.Events, a.VirtualMs + b.VirtualMs, a.Cpu + b.Cpu);

    public static Cost operator -(Cost a, Cost b) => new(a.Events - b.Events, a.VirtualMs - b.VirtualMs, a.Cpu - b.Cpu);
}

/// <summary>What each phase of a life has cost. A phase within another counts only for the inner one.</summary>
/// <param name="meter">Reads the total so far.</param>
internal sealed class Costs(Func<Cost> meter)
{
    private readonly Cost[] _ofPhases = new Cost[Enum.GetValues<Phase>().Length];
    private Cost _lastReading = meter();
    private Phase _phase;

    public Cost this[Phase phase] => _ofPhases[(int)phase];

    public IDisposable Enter(Phase phase)
    {
        var scope = new Scope(this, _phase);
        SwitchTo(phase);
        return scope;
    }

    private void SwitchTo(Phase phase)
    {
        Cost reading = meter();
        _ofPhases[(int)_phase] += reading - _lastReading;
        (_lastReading, _phase) = (reading, phase);
    }

    private sealed class Scope(Costs costs, Phase outer) : IDisposable
    {
        public void Dispose() => costs.SwitchTo(outer);
    }
}
