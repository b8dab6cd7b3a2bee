using System;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

using Hexad.Core;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;

namespace Hexad.Host.Process;

/// <summary>The memory of a process, and its CPU time and that of one thread, in seconds.</summary>
internal readonly record struct ProcessUsage(
    long ResidentBytes, long PeakBytes, double User, double System, double ThreadUser, double ThreadSystem);

/// <summary>Reads what INFO says of the process and its machine. Called on the node's thread: its own CPU time is among it.</summary>
public sealed class HostFacts(
    string multiplexing, string configFile, long maxClients, string supervisor = "no", Build build = default)
{
    private readonly string _system = Platform.IsNative ? LinuxProcess.SystemName() : RuntimeInformation.OSDescription;
    private readonly string _executable = Environment.ProcessPath ?? "";
    private readonly long _totalBytes = Platform.IsNative ? LinuxProcess.TotalBytes : PortableProcess.TotalBytes;
    private readonly long _capBytes = Platform.IsNative ? LinuxProcess.CapBytes : 0;

    /// <summary>The facts as they are now.</summary>
    public ProcessFacts Read()
    {
        ProcessUsage usage = Platform.IsNative ? LinuxProcess.Usage() : PortableProcess.Usage();
        return new ProcessFacts(
            Environment.ProcessId,
            _system,
            multiplexing,
            _executable,
            configFile,
            usage.ResidentBytes,
            usage.PeakBytes,
            _totalBytes,
            usage.User,
            usage.System,
            usage.ThreadUser,
            usage.ThreadSystem,
            (int)maxClients,
            supervisor,
            build) { CapBytes = _capBytes, CpuCount = Environment.ProcessorCount };
    }

    /// <summary>The resident memory of the process.</summary>
    public static long ResidentBytes() => Platform.IsNative ? LinuxProcess.ResidentBytes() : PortableProcess.Usage().ResidentBytes;

    /// <inheritdoc cref="IHost.SpareBytes"/>
    public static long SpareBytes() => Platform.IsNative ? LinuxProcess.SpareBytes : long.MaxValue;

    /// <summary>The CPU time of this thread in nanoseconds. The portable host counts all time but its waits for sockets.</summary>
    public static long ThreadCpuNs(SocketLayer sockets) =>
        Platform.IsNative ? LinuxProcess.ThreadCpuNs() : HostClock.Monotonic.GetTimestamp() - sockets.WaitedNs;

    /// <summary>Raises the limit of open files as far as the system allows; the limit that holds after it.</summary>
    public static long RaiseFileLimit(long wanted) => Platform.IsNative ? LinuxProcess.RaiseFileLimit(wanted) : PortableProcess.FileLimit;

    /// <summary>A seed from the system's entropy.</summary>
    public static ulong Entropy()
    {
        Span<byte> seed = stackalloc byte[sizeof(ulong)];
        FillSecret(seed);
        return BitConverter.ToUInt64(seed);
    }

    /// <summary>Fills a buffer with random bytes of the system.</summary>
    public static void FillSecret(Span<byte> secret)
    {
        if (Platform.IsNative) LinuxProcess.FillSecret(secret);
        else RandomNumberGenerator.Fill(secret);
    }
}
