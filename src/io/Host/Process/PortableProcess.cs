using System;
using Hexad.Options;

namespace Hexad.Host.Process;

/// <summary>The process as .NET knows it on every system.</summary>
internal static class PortableProcess
{
    /// <summary>.NET cannot read the limit of open files. It raises that limit to the most that the system allows when it starts.</summary>
    internal const long FileLimit = 1 << 20;

    private static long _residentBytes, _peakBytes;

    /// <summary>The memory of the machine.</summary>
    internal static long TotalBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>
    /// What the process uses. .NET does not know the CPU time of the calling thread, so that of the process is given. The peak is the
    /// highest value that has been read.
    /// </summary>
    internal static ProcessUsage Usage()
    {
        Environment.ProcessCpuUsage cpu = Environment.CpuUsage;
        (double user, double system) = (cpu.UserTime.TotalSeconds, cpu.PrivilegedTime.TotalSeconds);
        // Without a free descriptor this is 0, where the class Process throws.
        if (Environment.WorkingSet is > 0 and long resident) (_residentBytes, _peakBytes) = (resident, Math.Max(resident, _peakBytes));
        return new ProcessUsage(_residentBytes, _peakBytes, user, system, user, system);
    }

    /// <summary>Why a node with these options cannot run on the portable host; null if it can.</summary>
    internal static string? Refusal(NodeOptions options)
    {
        string? option = options switch
        {
            { Daemonize: true } => "daemonize",
            { SyslogEnabled: true } => "syslog-enabled",
            { ServerCpuList.Length: > 0 } => "server-cpulist",
            { BackgroundCpuList.Length: > 0 } => "bio-cpulist",
            _ => null,
        };
        return option is null ? null : Lacks(option);
    }

    /// <summary>The error for an option that needs the native host.</summary>
    internal static string Lacks(string option) => $"The option {option} needs Linux: the portable host has no such feature.";
}
