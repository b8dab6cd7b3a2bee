using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Simulator.Virtual;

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
    private readonly Dictionary<ClientTls, TlsIdentity> _identities = [];
    private int _threads;
    private int? _exitCode;

    public VirtualTool(VirtualWorld world, Func<Stream, int> main)
    {
        (_world, Machine, Id) = (world, world.Desk, world.Register(this));
        Spawn(() => End(main(_output)));
    }

    /// <summary>What the kernel frees at the end.</summary>
    public List<IDisposable> Resources { get; } = [];

    /// <summary>Its process id.</summary>
    public int Id { get; }

    /// <summary>Those after <c>hexad</c>.</summary>
    public string[] Arguments { get; init; } = [];

    /// <summary>The nodes that run in it, and so are paused and killed with it.</summary>
    public List<Process> Nodes { get; } = [];

    /// <summary>Whether systemd would know that it has started.</summary>
    public bool HasReportedReady { get; set; }

    public bool IsPaused { get; private set; }

    /// <summary>Whose address, disk and clocks it has.</summary>
    public Simulator.Virtual.Machine Machine { get; set; }

    /// <summary>Runs on the thread that is about to send these bytes.</summary>
    public Action<Endpoint, byte[]>? BeforeSend { get; set; }

    public Action<Endpoint>? BeforeConnect { get; set; }

    /// <summary>Runs on the thread that is about to sync this path.</summary>
    public Action<string>? BeforeSync { get; set; }

    /// <summary>For a planted fault: changes what it sends.</summary>
    public Func<byte[], byte[]>? AlterSent { get; set; }

    /// <summary>Changes what it receives from a server. The length must stay.</summary>
    public Func<Endpoint, byte[], byte[]>? AlterReceived { get; set; }

    /// <summary>For a planted fault: the files whose content it does not sync.</summary>
    public Func<string, bool>? SkipsSync { get; set; }

    public int? ExitCode => _threads == 0 ? _exitCode ?? KilledCode : null;

    public string Output => Encoding.UTF8.GetString(_output.GetBuffer(), 0, (int)_output.Length);

    public TimeProvider Time => this;

    public Scheduler Scheduler => _world.Scheduler;

    public IFileSystem Files => field ??= new VirtualFiles(this);

    public IMachineSystem MachineSystem => new VirtualSystem(_world, this);

    public IKeySource Keys => new VirtualKeys(this);

    public string ProgramName => "hexad";

    public string HostName => Machine.Address;

    /// <summary>Its environment, which begins as a copy of that of the tool that has started it.</summary>
    public Dictionary<string, string?> Variables { get; } = new((Ambient.Host as VirtualTool)?.Variables ?? []);

    public override long TimestampFrequency => 1_000_000;

    public bool HasEnded => _exitCode is not null || _world.Scheduler.Crash is not null;

    public override long GetTimestamp() => Machine.Clock.MonotonicUs;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(Machine.Clock.WallUs * 10);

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

    /// <summary>Sends SIGTERM. Its handler runs at once, with this process's clocks.</summary>
    public void Terminate()
    {
        IToolHost? sender = Ambient.Host;
        Ambient.Host = this;
        try
        {
            _handlers.GetValueOrDefault(PosixSignal.SIGTERM, Abort)();
        }
        finally
        {
            Ambient.Host = sender;
        }
    }

    public void SetPaused(bool isPaused)
    {
        IsPaused = isPaused;
        Nodes.ForEach(isPaused ? static node => node.Pause() : static node => node.Resume());
    }

    /// <summary>Sends SIGKILL. Its threads end when they run next.</summary>
    public void Abort() => End(KilledCode);

    public void Kill()
    {
        Abort();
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
        if (IsPaused) _world.Scheduler.Wait(() => HasEnded || !IsPaused, Timeout.Infinite);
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

    public void Spawn(Action work) => Start(() =>
    {
        try
        {
            work();
        }
        catch (Exception thrown) when (!HasEnded)
        {
            _world.Scheduler.Crash = thrown;
        }

        return true;
    });

    public IDisposable OnSignal(PosixSignal signal, Action handler)
    {
        _handlers[signal] = handler;
        return new Undo(() => _handlers.Remove(signal));
    }

    public byte[] RandomBytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)_world.World.ChanceOfClients.Next())];

    public IByteTransport Connect(Endpoint endpoint, ConnectOptions options)
    {
        ThrowIfEnded();
        if (endpoint.SocketPath is { } path)
            endpoint = Resources.OfType<VirtualScratchFolder>().First(folder => folder.SocketPath == path).Endpoint;
        TlsRequest? tls = options.Tls is null ? null : new TlsRequest(IdentityOf(options.Tls), options.ReplyTimeoutMs);
        BeforeConnect?.Invoke(endpoint);
        return new VirtualTransport(this, endpoint, options, tls);
    }

    public IListener Listen(Endpoint place, TlsFiles? tls)
    {
        ThrowIfEnded();
        return new VirtualListener(this, place, tls);
    }

    public IEnumerable<string> VariableNames => Variables.Keys;

    public string? Variable(string name) => Variables.GetValueOrDefault(name);

    public void SetVariable(string name, string? value) => Variables[name] = value;

    public IObjectStore OpenBucket(string address, Func<string, string?> variables) => _world.Buckets.Open(this, address, variables);

    public IScratchFolder CreateScratchFolder() => new VirtualScratchFolder(this, _world);

    // As the real one, it keeps the last certificates that it could read.
    private TlsIdentity IdentityOf(ClientTls tls)
    {
        TlsIdentity? current = _world.World.Certificates.Load(Machine.Disk, tls.Options.CertificateFile, tls.Options.AuthorityFile);
        if (current is not null)
            _identities[tls] = current with { Authorities = tls.Options.VerifiesServer ? current.Authorities ?? [] : null };
        return _identities.GetValueOrDefault(tls) ?? throw new ConnectionException(ConnectionFault.Refused, "Invalid CA Certificate File");
    }

    private void End(int exitCode)
    {
        _exitCode ??= exitCode;
        Nodes.ForEach(static node => node.Kill());
        foreach (IDisposable resource in Resources.ToArray()) resource.Dispose();
    }

    private sealed class KilledException : ThreadInterruptedException;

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
