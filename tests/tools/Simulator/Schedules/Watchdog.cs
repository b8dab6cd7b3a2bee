using System;
using System.IO;
using System.Threading;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// Ends the program when a world stands still: a node that loops within one step, perhaps filling the memory, can be found from
/// outside only. It goes by the program's CPU time, since a machine can be busy or suspended for any length of time. Nodes that keep each
/// other busy while hardly any virtual time passes are found by the number of events, and threads that block each other by the
/// number of looks.
/// </summary>
public sealed class Watchdog : IDisposable
{
    private const int MaxIdleLooks = 6;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);
    private readonly World _world;
    private readonly string _command;
    private readonly TextWriter _output;
    private readonly Timer _timer;
    private readonly long _maxEvents;
    private int _idleLooks;
    private long _events = -1;
    private TimeSpan _cpuAtProgress;

    public Watchdog(World world, TextWriter output, string command, long maxEvents)
    {
        (_world, _output, _command, _maxEvents) = (world, output, command, maxEvents);
        _timer = new Timer(_ => Look(), null, Period, Period);
    }

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        long events = _world.EventCount;
        TimeSpan cpu = Environment.CpuUsage.TotalTime;
        if (events != _events) (_events, _cpuAtProgress, _idleLooks) = (events, cpu, 0);
        if (events < _maxEvents && cpu - _cpuAtProgress < Period && _idleLooks++ < MaxIdleLooks) return;
        _output.WriteLine(events < _maxEvents ? "VIOLATION one step of a node or a tool does not end"
            : $"VIOLATION the run has not ended after {events} events, at {_world.NowUs / 1000} ms");
        _output.WriteLine($"again: {_command}");
        _output.Flush();
        Environment.Exit(1);
    }
}
