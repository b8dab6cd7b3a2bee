using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Bench.Harness;
using Hexad.Processes;

namespace Hexad.Bench.Background;

/// <summary>The figures of one server in one round. The steps are NaN if it does not report them.</summary>
internal sealed record Round(double RateKept, double Percentile99Us, double IdleSeconds, double LoadedSeconds, double[] LongestStepsUs);

/// <summary>The clients that call GET and SET in turn while background work runs.</summary>
internal sealed class Callers
{
    public const int FixedRate = 5000;

    private const int DrawCount = 400_000, LoadConnections = 20, PairsInPipeline = 64, UsualMs = 400;

    private readonly Requests[] _single;
    private readonly Requests _pipelined;
    private int _next;

    public Callers(DataSize size, Func<Draw, bool> mayUse)
    {
        Draw[] draws = [.. Enumerable.Range(0, int.MaxValue).Select(i => Draw.Numbered(size, i)).Where(mayUse).Take(DrawCount)];
        _single = [new Requests().Encode(new("GET $k"), draws, 1), new Requests().Encode(new("SET $k $v"), draws, 1)];
        _pipelined = new Requests().Encode(new("GET $k ; SET $k $v"), draws, PairsInPipeline);
    }

    /// <summary>Does the work four times: without clients, and with each kind of them.</summary>
    public Round Measure(BackgroundWork work)
    {
        using var connection = new LoadConnection(work.Server);
        var idle = During(work, static running => running.Wait());
        double usualRate = Rate(connection, Task.Delay(UsualMs)), rate = 0, percentileUs = 0;
        During(work, running => rate = Rate(connection, running));
        var steady = During(work, running => percentileUs = Percentile99Us(connection, running));
        var loaded = During(work, running => Saturate(work.Server, running));
        return new Round(rate / usualRate, percentileUs, idle.Seconds, loaded.Seconds, [steady.StepUs, idle.StepUs, loaded.StepUs]);
    }

    private static (double Seconds, double StepUs) During(BackgroundWork work, Action<Task> callUntilOver)
    {
        GC.Collect();
        work.Server.Call("CONFIG", "RESETSTAT");
        Task<(double, double)> running = Task.Factory.StartNew(() => Watch(work), TaskCreationOptions.LongRunning);
        callUntilOver(running);
        (double, double) result = running.GetAwaiter().GetResult();
        work.Undo();
        return result;
    }

    private static (double Seconds, double StepUs) Watch(BackgroundWork work)
    {
        long began = Stopwatch.GetTimestamp();
        work.Begin();
        do
        {
            if (Stopwatch.GetElapsedTime(began).TotalMilliseconds > BackgroundWork.LimitMs)
                throw new TimeoutException($"the work of {work.Server.Command.Name} does not end");
            Thread.Sleep(work.PollMs);
        }
        while (!work.IsOver());
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        string step = ServerProcess.FieldOf(work.Server.Call("INFO", "debug").Text, "background_step_max_cpu_usec");
        return (seconds, step.Length > 0 ? double.Parse(step) : double.NaN);
    }

    private void Call(LoadConnection connection)
    {
        _next = (_next + 1) % DrawCount;
        connection.Send(_single[_next % 2], _next);
        connection.Receive();
    }

    private double Rate(LoadConnection connection, Task running)
    {
        long began = Stopwatch.GetTimestamp(), calls = 0;
        for (; !running.IsCompleted; calls++) Call(connection);
        return calls / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    // A call counts from the time at which it was due. The client sleeps until then: it shares its core with the work.
    private double Percentile99Us(LoadConnection connection, Task running)
    {
        const int MonotonicClock = 1, AbsoluteTime = 1;
        const long NsInSecond = 1_000_000_000;
        var us = new List<double>(60 * FixedRate);
        for (long dueNs = Stopwatch.GetTimestamp(); !running.IsCompleted; dueNs += NsInSecond / FixedRate)
        {
            while (Stopwatch.GetTimestamp() < dueNs)
                _ = SleepUntil(MonotonicClock, AbsoluteTime, new Timespec(dueNs / NsInSecond, dueNs % NsInSecond), 0);
            Call(connection);
            us.Add(Stopwatch.GetElapsedTime(dueNs).TotalMicroseconds);
        }

        us.Sort();
        return us[us.Count * 99 / 100];
    }

    private void Saturate(ServerUnderTest server, Task running)
    {
        LoadConnection[] connections = [.. Enumerable.Range(0, LoadConnections).Select(_ => new LoadConnection(server))];
        for (int i = 0; !running.IsCompleted; i++)
        {
            connections[i % LoadConnections].Receive();
            connections[i % LoadConnections].Send(_pipelined, i % _pipelined.Pipelines.Count);
        }

        foreach (LoadConnection connection in connections)
        {
            connection.Receive();
            connection.Dispose();
        }
    }

    [DllImport("libc", EntryPoint = "clock_nanosleep")]
    private static extern int SleepUntil(int clock, int flags, in Timespec time, nint remaining);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
