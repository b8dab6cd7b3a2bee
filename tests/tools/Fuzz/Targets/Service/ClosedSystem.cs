using System;
using System.Net;
using System.Threading;
using Hexad.Client;

namespace Hexad.Fuzz.Targets;

/// <summary>A machine that a request can measure, but on which it can neither start nor end a process.</summary>
internal sealed class ClosedSystem : IMachineSystem
{
    public int ProcessId => 1;

    public string UserName => "hexad";

    public long MemoryBytes => 4L << 30;

    public long MemoryLimitBytes => MemoryBytes;

    public int CpuCount => 1;

    public DirectiveRules DirectiveRules => DirectiveRules.None;

    public DiskSpace SpaceOf(string folder) => new(8L << 30, 16L << 30);

    public string? DeviceOf(string path) => null;

    public IPAddress[] Resolve(string name) => [];

    public IPAddress[] Addresses() => [IPAddress.Loopback];

    public ToolConsole OpenConsole() => throw new NotSupportedException();

    public int Execute(string program, string[] arguments, string input = "") => throw new NotSupportedException();

    public int RunChild(string[] arguments, CancellationToken inputEnd) => throw new NotSupportedException();

    public int StartDetached(string[] arguments, string outputFile) => throw new NotSupportedException();

    public bool IsAlive(int pid) => false;

    public bool Terminate(int pid) => throw new NotSupportedException();
}
