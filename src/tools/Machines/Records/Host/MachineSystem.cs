using System;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using Hexad.Up;

namespace Hexad.Machines;

#pragma warning disable RS0030 // This is what the simulator replaces.

/// <summary>The operating system. A program that cannot be started is a <see cref="MachineException"/>.</summary>
internal sealed class MachineSystem : IMachineSystem
{
    // A console on a pipe that is left to the garbage collector keeps the process from ending.
    private readonly Lazy<ToolConsole> _console = new(static () => ToolConsole.OfProcess());

    public static readonly MachineSystem Real = new();

    /// <summary>This one, unless the simulator has set <see cref="Ambient.Host"/>.</summary>
    public static IMachineSystem Current => Ambient.Host?.MachineSystem ?? Real;

    public DirectiveRules DirectiveRules { get; set; } = DirectiveRules.None;

    public int ProcessId => Environment.ProcessId;

    public string UserName => Environment.UserName;

    public int CpuCount => Environment.ProcessorCount;

    public long MemoryBytes => Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, MemoryLimitBytes);

    public long MemoryLimitBytes => MemoryLimit(static file => File.Exists(file) ? File.ReadAllText(file) : "")
        ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Null on a system without the files of Linux.</summary>
    /// <param name="read">Returns the text of a file; an empty one if there is no such file.</param>
    public static long? MemoryLimit(Func<string, string> read) =>
        MemoryRoom.Read(read).TotalBytes is < long.MaxValue and var bytes ? bytes : null;

    public DiskSpace SpaceOf(string folder) => DiskSpace.Of(folder);

    public string? DeviceOf(string path) =>
        File.Exists(MountTable.File) ? MountTable.DeviceOf(RealPathOf(path), File.ReadAllText(MountTable.File)) : null;

    public IPAddress[] Resolve(string name)
    {
        try
        {
            return Dns.GetHostAddresses(name);
        }
        catch (SocketException)
        {
            // Callers report the machine as silent, and ask again.
            return [];
        }
    }

    public IPAddress[] Addresses() =>
    [
        .. NetworkInterface.GetAllNetworkInterfaces().Where(static card => card.OperationalStatus != OperationalStatus.Down)
            .SelectMany(static card => card.GetIPProperties().UnicastAddresses, static (_, unicast) => unicast.Address),
    ];

    public ToolConsole OpenConsole() => _console.Value;

    public int Execute(string program, string[] arguments, string input = "")
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardInput = input.Length > 0 };
        using Process process = Start(start);
        if (start.RedirectStandardInput)
        {
            using StreamWriter writer = process.StandardInput;
            writer.Write(input);
        }

        _ = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode;
    }

    public int RunChild(string[] arguments, CancellationToken inputEnd)
    {
        (string program, string[] all) = CommandFor(arguments);
        using Process process = Start(new ProcessStartInfo(program, all) { RedirectStandardInput = true });
        using StreamWriter input = process.StandardInput;
        using (inputEnd.Register(input.Close)) process.WaitForExit();
        return process.ExitCode;
    }

    public int StartDetached(string[] arguments, string outputFile)
    {
        (string program, string[] all) = CommandFor(arguments);
        return ServerProcess.Start(program, all, outputFile, out string fault)
            ?? throw new MachineException($"Cannot start the service: {fault}");
    }

    public bool IsAlive(int pid) => ServerProcess.IsAlive(pid);

    public bool Terminate(int pid) => Platform.IsNative && LinuxSignals.Terminate(pid);

    private static string RealPathOf(string path) => Path.GetDirectoryName(path) is not { } parent ? path
        : Path.Join(RealPathOf(parent), Path.GetFileName(path)) is var joined && Directory.Exists(joined)
            && Directory.ResolveLinkTarget(joined, returnFinalTarget: true) is { } target ? RealPathOf(target.FullName) : joined;

    // It names the program by the path that an upgrade replaces.
    private static (string Program, string[] Arguments) CommandFor(string[] arguments) =>
        (Invocation.Server.Program, [.. Invocation.Server.Leading[..^1], .. arguments]);

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new MachineException(e.Message);
        }
    }
}
