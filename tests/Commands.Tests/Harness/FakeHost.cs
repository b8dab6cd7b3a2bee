using System;
using System.Collections.Generic;
using Hexad.Serving.Seam;

namespace Hexad.Commands.Tests;

/// <summary>A host that carries out nothing: it records the requests of a node, so that a test can inspect and answer them.</summary>
public sealed class FakeHost : IHost
{
    private long _ticks, _sleptUs;

    public List<string> Lines { get; } = [];

    public List<Listener> Listeners { get; } = [];

    public List<Work> Submitted { get; } = [];

    public List<(Link Link, CloseMode Mode)> Closed { get; } = [];

    public bool InterruptsAtEachChance { get; set; }

    public List<Link> Connecting { get; } = [];

    /// <summary>The links that the node has stopped reading.</summary>
    public HashSet<Link> Paused { get; } = [];

    /// <summary>The memory of the machine.</summary>
    public long MachineBytes { get; set; } = 8L << 30;

    /// <summary>The memory that a container allows; 0 without one.</summary>
    public long CapBytes { get; set; }

    /// <summary>What the machine has left.</summary>
    public long Spare { get; set; } = long.MaxValue;

    public long SpareBytes() => Spare;

    public int? ExitCode { get; private set; }

    /// <summary>The nanoseconds between two readings of the clock.</summary>
    public long TickNs { get; set; } = 1000;

    public long Ticks() => _ticks += TickNs;

    /// <summary>Simulates work that takes this long.</summary>
    public void Spend(long nanoseconds) => _ticks += nanoseconds;

    public void Sleep(int durationMs) => _sleptUs += durationMs * 1000L;

    /// <summary>Within a step, only sleeping moves the wall clock.</summary>
    public long ReadWallUs(long lastUs)
    {
        (lastUs, _sleptUs) = (lastUs + _sleptUs, 0);
        return lastUs;
    }

    public void Pump()
    {
    }

    public void Log(LogLevel level, string text) => Lines.Add($"{level} {text}");

    public void Listen(Listener listener) => Listeners.Add(listener);

    public void StopListening(Listener listener) => Listeners.Remove(listener);

    public void Connect(Link link) => Connecting.Add(link);

    /// <summary>The number of bytes that a socket takes before the end of the batch.</summary>
    public int SocketRoom { get; set; }

    /// <summary>What it has taken last.</summary>
    public byte[] SentNow { get; private set; } = [];

    public int SendNow(Link link, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail)
    {
        byte[] all = [.. head, .. body, .. tail];
        SentNow = all[..Math.Min(SocketRoom, all.Length)];
        return SentNow.Length;
    }

    public void Flush(Link link)
    {
    }

    public void Close(Link link, CloseMode mode)
    {
        Closed.Add((link, mode));
        if (mode == CloseMode.Now) link.Output.Close();
    }

    public void SetReading(Link link, bool reading)
    {
        if (reading) Paused.Remove(link);
        else Paused.Add(link);
    }

    public void SetAckTimeout(Link link, int timeoutMs)
    {
    }

    public void Submit(Work work) => Submitted.Add(work);

    public void Exit(int code) => ExitCode = code;

    /// <summary>The next byte of a secret: they count up.</summary>
    public byte NextSecret { get; private set; }

    public void FillSecret(Span<byte> secret)
    {
        foreach (ref byte b in secret) b = NextSecret++;
    }

    public ProcessFacts Facts() => new(
        ProcessId: 4242, System: "Linux 6.1 x86_64", Multiplexing: "epoll", Executable: "/bin/hexad", ConfigFile: "",
        ResidentBytes: 4 << 20, PeakResidentBytes: 5 << 20, TotalSystemBytes: MachineBytes, UserCpuSeconds: 0.5, SystemCpuSeconds: 0.25,
        LoopUserCpuSeconds: 0.5, LoopSystemCpuSeconds: 0.25, MaxClients: 10_000) { CapBytes = CapBytes };
}
