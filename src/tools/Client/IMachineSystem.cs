using System.IO;
using System.Net;
using System.Threading;

namespace Hexad.Client;

/// <summary>The size of a file system, and how much of it this user can still fill.</summary>
public readonly record struct DiskSpace(long FreeBytes, long TotalBytes)
{
    /// <summary>Measures the file system of a directory, or lets the simulator do that.</summary>
    public static DiskSpace Of(string folder)
    {
        if (Ambient.Host?.MachineSystem is { } simulated) return simulated.SpaceOf(folder);
#pragma warning disable RS0030 // The simulator has answered above.
        var drive = new DriveInfo(folder);
        return new DiskSpace(drive.AvailableFreeSpace, drive.TotalSize);
#pragma warning restore RS0030
    }
}

/// <summary>The processes and the hardware of a machine, as its service and the commands for that need them.</summary>
public interface IMachineSystem
{
    int ProcessId { get; }

    string UserName { get; }

    /// <summary>The limit of .NET's heap. In a container, it is less than <see cref="MemoryLimitBytes"/>.</summary>
    long MemoryBytes { get; }

    /// <summary>The physical memory, or the limit of this process's control group or of one above it, if that is lower.</summary>
    long MemoryLimitBytes { get; }

    /// <summary>The CPUs that this process may use.</summary>
    int CpuCount { get; }

    /// <summary>Measures the file system that has this directory.</summary>
    DiskSpace SpaceOf(string folder);

    /// <summary>Names the device of the file system that has this path; null if it is unknown.</summary>
    string? DeviceOf(string path);

    /// <summary>The addresses that a host name has now; none if it is unknown, or no name server answers.</summary>
    IPAddress[] Resolve(string name);

    /// <summary>Those of the server that this machine runs.</summary>
    DirectiveRules DirectiveRules { get; }

    /// <summary>The addresses of the network interfaces that are up.</summary>
    IPAddress[] Addresses();

    /// <summary>A further console on the standard streams of this process, for another thread.</summary>
    ToolConsole OpenConsole();

    /// <summary>Runs another program with a short input, drops its output, and returns its exit code.</summary>
    int Execute(string program, string[] arguments, string input = "");

    /// <summary>Runs <c>hexad</c>, and returns its exit code. Its input ends with this process, or when the token is canceled.</summary>
    int RunChild(string[] arguments, CancellationToken inputEnd);

    /// <summary>Starts <c>hexad</c> so that it outlives this process, and returns its process id.</summary>
    int StartDetached(string[] arguments, string outputFile);

    bool IsAlive(int pid);

    /// <summary>Sends SIGTERM; false if that is not possible.</summary>
    bool Terminate(int pid);
}
