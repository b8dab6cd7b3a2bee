using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>
/// A process with blocking code in the simulator. When it is killed, its sockets close, and its threads end by an exception. So it sends
/// and writes nothing more.
/// </summary>
internal sealed class VirtualTool : TimeProvider, ITool, IToolHost
{
    private const int KilledCode = 137;

    private readonly VirtualWorld _world;
    private readonly MemoryStream _output = new();
    private readonly Dictionary<PosixSignal, Action> _handlers = [];
    private int _threads;
    private int? _exitCode;
    private bool _isPaused;

    public VirtualTool(VirtualWorld world, Func<Stream, int> main)
    {
        (_world, Machine) = (world, world.Desk);
        Start(() =>
        {
            try
            {
                End(main(_output));
            }
            catch (Exception thrown) when (!HasEnded)
            {
                world.Scheduler.Crash = thrown;
            }

            return true;
        });
    }

    /// <summary>What the kernel frees at the end.</summary>
    public List<IDisposable> Resources { get; } = [];

    /// <summary>Where its connections begin.</summary>
    public Simulator.Virtual.Machine Machine { get; set; }

    /// <summary>Runs on the thread that is about to send these bytes.</summary>
    public Action<Endpoint, byte[]>? BeforeSend { get; set; }

    /// <summary>Runs on the thread that is about to sync this path.</summary>
    public Action<string>? BeforeSync { get; set; }

    public int? ExitCode => _threads == 0 ? _exitCode ?? KilledCode : null;

    public string Output => Encoding.UTF8.GetString(_output.GetBuffer(), 0, (int)_output.Length);

    public TimeProvider Time => this;

    public Scheduler Scheduler => _world.Scheduler;

    public IFileSystem Files => field ??= new VirtualFiles(this);

    public string HostName => Machine.Address;

    /// <summary>Its environment, which begins as a copy of that of the tool that has started it.</summary>
    public Dictionary<string, string?> Variables { get; } = new((Ambient.Host as VirtualTool)?.Variables ?? []);

    public override long TimestampFrequency => 1_000_000;

    public bool HasEnded => _exitCode is not null || _world.Scheduler.Crash is not null;

    public override long GetTimestamp() => _world.World.NowUs + TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(_world.Desk.Clock.WallUs * 10);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(_world.World, () =>
        {
            callback(state);
            _world.Scheduler.Notify();
        });
        timer.Change(dueTime, period);
        return timer;
    }

    public bool WaitForExit(int timeoutMs) => Ambient.Host!.Wait(() => _threads == 0, timeoutMs);

    public void Terminate() => _handlers.GetValueOrDefault(PosixSignal.SIGTERM, Kill)();

    public void SetPaused(bool isPaused) => _isPaused = isPaused;

    public void Kill()
    {
        End(KilledCode);
        while (_threads > 0) _world.Scheduler.Wait(() => _threads == 0, Timeout.Infinite);
    }

    /// <summary>Ends the calling thread if the tool has ended.</summary>
    public void ThrowIfEnded()
    {
        if (HasEnded) throw new KilledException();
    }

    public bool Wait(Func<bool>? condition, int timeoutMs)
    {
        if (!HasEnded && condition?.Invoke() != true) _world.Scheduler.Wait(() => HasEnded || condition?.Invoke() == true, timeoutMs);
        if (_isPaused) _world.Scheduler.Wait(() => HasEnded || !_isPaused, Timeout.Infinite);
        return HasEnded ? throw new KilledException() : condition?.Invoke() == true;
    }

    public Task<T> Start<T>(Func<T> work)
    {
        var result = new TaskCompletionSource<T>();
        _threads++;
        _world.Scheduler.Start(() =>
        {
            Ambient.Host = this;
            try
            {
                result.SetResult(HasEnded ? throw new KilledException() : work());
            }
            catch (Exception thrown)
            {
                result.SetException(thrown);
            }

            _threads--;
        });
        return result.Task;
    }

    public IDisposable OnSignal(PosixSignal signal, Action handler)
    {
        _handlers[signal] = handler;
        return new Registration(() => _handlers.Remove(signal));
    }

    public byte[] RandomBytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)_world.World.ChanceOfClients.Next())];

    public IByteTransport Connect(Endpoint endpoint, ConnectOptions options)
    {
        ThrowIfEnded();
        if (endpoint.SocketPath is { } path)
            endpoint = Resources.OfType<VirtualScratchFolder>().First(folder => folder.SocketPath == path).Endpoint;
        return new VirtualTransport(this, Machine, endpoint, options);
    }

    public string? Variable(string name) => Variables.GetValueOrDefault(name);

    public void SetVariable(string name, string? value) => Variables[name] = value;

    public IObjectStore OpenBucket(string address, Func<string, string?> variables) => _world.Buckets.Open(this, address, variables);

    public IScratchFolder CreateScratchFolder() => new VirtualScratchFolder(this, _world);

    private void End(int exitCode)
    {
        _exitCode ??= exitCode;
        foreach (IDisposable resource in Resources.ToArray()) resource.Dispose();
    }

    private sealed class KilledException : Exception;

    private sealed class Registration(Action end) : IDisposable
    {
        public void Dispose() => end();
    }

    private sealed class VirtualTimer(Simulator.Virtual.World world, Action callback) : ITimer, Simulator.Virtual.IScheduled
    {
        private long _generation;
        private TimeSpan _period;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            (_generation, _period) = (_generation + 1, period);
            if (dueTime >= TimeSpan.Zero) world.At(world.NowUs + (long)dueTime.TotalMicroseconds, this, 0, _generation);
            return true;
        }

        public void Fire(int kind, long argument)
        {
            if (argument != _generation) return;
            if (_period > TimeSpan.Zero) Change(_period, _period);
            callback();
        }

        public void Dispose() => _generation++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
