// One seeded run of the real host around a real node: its loop, links, TLS, workers, I/O threads and busy watch. Only the kernel's
// sockets, the clocks and the scheduling of threads are simulated.
//
//   HostClient ─▶ Kernel ─▶ SimulatedSockets ─▶ NodeLoop ─▶ CheckedNode ─▶ Node
//
// Each client predicts its replies, and CheckedNode checks each input. Returned buffers and segments are overwritten.
using System;
using System.IO;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Hexad.Engine;
using Hexad.Host.Log;
using Hexad.Host.Loop;
using Hexad.Host.Process;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Tls;
using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Simulator.RealHost;

/// <summary>How a schedule of the real host has ended. It has no violation if it is clean.</summary>
public sealed record HostResult(ulong Seed, string Setting, string? Violation, long[] Counts, ulong Trace);

/// <summary>Plays one schedule. As an actor, it makes the wall clock jump, and stops the node when all connections have ended.</summary>
public sealed class HostSchedule : IActor, ILogSink
{
    private const int Port = 6379, TlsPort = 6378, BusConnections = 2;

#pragma warning disable CA5350 // It is the name of a script.
    private static readonly string EndlessName =
        Convert.ToHexStringLower(SHA1.HashData(Encoding.ASCII.GetBytes(HostRequests.EndlessScript)));
#pragma warning restore CA5350

    private readonly HostWorld _world;
    private readonly Kernel _kernel;
    private readonly TextWriter? _log;
    private readonly bool _isSelect, _hasEndlessScript;
    private readonly int _threadCount;
    private Action? _stop;
    private HostClients? _clients;
    private Node? _node;
    private long _nextLookNs;

    private HostSchedule(ulong seed, TextWriter? log)
    {
        (_world, _log) = (new HostWorld(seed), log);
        _kernel = new Kernel(_world);
        (_isSelect, _hasEndlessScript) = (_world.OneIn(5), _world.OneIn(3));
        _threadCount = _isSelect ? 1 : _world.OneOf(1, 1, 2, 3);
    }

    long IActor.DueNs => _stop is null ? long.MaxValue : _nextLookNs;

    private bool IsInEndlessScript => _node!.Serving.LongScripts.Running?.Name == EndlessName;

    /// <summary>Plays the schedule of a seed. <paramref name="log"/> gets the log of the node.</summary>
    public static HostResult Play(ulong seed, TextWriter? log = null)
    {
        var schedule = new HostSchedule(seed, log);
        DirectoryInfo directory = Directory.CreateTempSubdirectory("hexad-host-");
        string? violation = null;
        try
        {
            schedule.Run(directory.FullName, seed);
        }
        catch (Exception e)
        {
            violation = e is HostViolationException ? e.Message : e.ToString();
        }

        directory.Delete(recursive: true);
        string setting = $"{(schedule._isSelect ? "select" : "epoll")}, io-threads {schedule._threadCount}";
        return new HostResult(seed, setting, violation, schedule._world.Counts, schedule._world.Trace.Value);
    }

    void ILogSink.Write(LogLevel level, LogRole role, string text) => _log?.WriteLine($"{_world.NowNs / HostWorld.Millisecond,8} {text}");

    void IActor.Step()
    {
        _nextLookNs = _world.NowNs + (100 * HostWorld.Millisecond);
        if (_world.OneIn(40))
        {
            _world.Count(HostEvent.WallClockJump);
            _world.WallOffsetUs += _world.Dice.Below(10_000_000) - 5_000_000;
        }

        if (!_clients!.AreDone || _kernel.ConnectionCount > BusConnections) return;
        _stop!();
        _stop = null;
    }

    private static NodeOptions OptionsIn(string directory)
    {
        string pem = HostCertificate.WriteTo(directory);
        string lines = $"""
            bind 127.0.0.1
            port {Port}
            tls-port {TlsPort}
            unixsocket {directory}/socket
            dir {directory}
            save ""
            tls-cert-file {pem}
            tls-key-file {pem}
            tls-ca-cert-file {pem}
            tls-auth-clients no
            tls-session-caching no
            busy-reply-threshold 2000
            enable-debug-command yes
            """;
        ConfigLoader loaded = ConfigLoader.Load(new ConfigSources { StandardInput = lines, Read = static _ => [] });
        return loaded.Error is null ? loaded.Options : throw new InvalidOperationException(loaded.Error);
    }

    // After a violation, the loop is in the middle of a step, and is left to the garbage collector.
    private void Run(string directory, ulong seed)
    {
        var clock = new Clock(this);
        var sockets = new SimulatedSockets(_world, _kernel, _isSelect);
        var loop = new NodeLoop(sockets, this, () => directory, new HostFacts("simulated", "", 10_000), new SteppedThreads(_world))
        {
            Clock = clock,
            WallClock = clock,
            ThreadCount = _threadCount,
        };
        _node = new Node(OptionsIn(directory), loop, seed);
        _node.State.Segments.Buffers.Poisons = true;
        var bus = new BusEcho(_world, loop, _node.State.Segments, usesTls: _world.OneIn(2));
        var node = new CheckedNode(_world, _kernel, _node, bus);
        using TlsContext tls = TlsContext.Create(new TlsContextOptions { VerifiesServer = false });
        Door plain = new(SocketAddress.Tcp(IPAddress.Loopback, Port)), encrypted = new(SocketAddress.Tcp(IPAddress.Loopback, TlsPort), tls);
        _clients = new HostClients(_world, _kernel, [plain, encrypted, encrypted, new(SocketAddress.Unix($"{directory}/socket"))],
            () => node.IsReady);
        _clients.AddOrdinary(mayGetBusy: _hasEndlessScript);
        if (_hasEndlessScript) _clients.AddEndlessScript(() => IsInEndlessScript);
        _world.Unfinished = () => _clients.AreDone ? $"the host keeps {_kernel.ConnectionCount} connections" : _clients.ToString();
        _stop = () => loop.RequestStop(StopReason.Terminate);
        _world.Add(this);

        int code = loop.Run(node, _node.State.Segments);
        _world.Require(code == 0 && _stop is null, () => $"the node exits with {code}, and {_clients}");
        loop.Dispose();
        _node.Dispose();
    }

    /// <summary>The interpreter reads the clock every few thousand instructions, and each such reading takes milliseconds here.</summary>
    private sealed class Clock(HostSchedule schedule) : TimeProvider
    {
        public override long TimestampFrequency => HostClock.Frequency;

        public override long GetTimestamp()
        {
            HostWorld world = schedule._world;
            bool isInterpreting = schedule._node?.Serving.LongScripts is { Running: not null, IsServing: false };
            world.Pass(isInterpreting ? world.Dice.Below(10 * HostWorld.Millisecond) : 100);
            return world.NowNs;
        }

        public override DateTimeOffset GetUtcNow() =>
            DateTimeOffset.UnixEpoch.AddTicks(schedule._world.WallUs * TimeSpan.TicksPerMicrosecond);
    }
}
