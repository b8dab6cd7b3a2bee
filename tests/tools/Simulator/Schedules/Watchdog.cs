using System;
using System.IO;
using System.Threading;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// Ends the program when a schedule stands still: a node that loops within one step, perhaps filling the memory, can be found from
/// outside only. It goes by the program's CPU time, since a machine can be busy or suspended for any length of time. Nodes that keep each
/// other busy while hardly any virtual time passes are found by the number of events.
/// </summary>
internal sealed class Watchdog : IDisposable
{
    // A schedule has about 100,000.
    private const long MaxEvents = 50_000_000;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);
    private readonly World _world;
    private readonly string _command;
    private readonly TextWriter _output;
    private readonly Timer _timer;
    private long _events = -1;
    private TimeSpan _cpuAtProgress;

    public Watchdog(World world, TextWriter output, string command)
    {
        (_world, _output, _command) = (world, output, command);
        _timer = new Timer(_ => Look(), null, Period, Period);
    }

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        long events = _world.EventCount;
        TimeSpan cpu = Environment.CpuUsage.TotalTime;
        if (events != _events) (_events, _cpuAtProgress) = (events, cpu);
        if (events < MaxEvents && cpu - _cpuAtProgress < Period) return;
        _output.WriteLine(events < MaxEvents ? "VIOLATION one step of a node does not end"
            : $"VIOLATION the schedule has not ended after {events} events, at {_world.NowUs / 1000} ms");
        _output.WriteLine($"again: {_command}");
        _output.Flush();
        Environment.Exit(1);
    }
}
