using System;
using System.IO;
using System.Net;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>A simulated machine as one of its tools sees it. It has no systemd, and no program but <c>hexad</c>.</summary>
internal sealed class VirtualSystem(VirtualWorld world, VirtualTool tool) : IMachineSystem
{
    public int ProcessId => tool.Id;

    public string UserName => "root";

    public long MemoryBytes => tool.Machine.MemoryBytes;

    public long MemoryLimitBytes => MemoryBytes;

    public int CpuCount => 1;

    public DirectiveRules DirectiveRules => new(Engine.CommandTable.IsCommand, null, Engine.CommandTable.FaultOfUser);

    public DiskSpace SpaceOf(string folder) =>
        new(Math.Max(0, tool.Machine.Disk.CapacityBytes - tool.Machine.Disk.UsedBytes), tool.Machine.Disk.CapacityBytes);

    // Each directory below /mnt stands for other storage, although it is lost with the disk too.
    public string DeviceOf(string path) => path.Split('/') is ["", "mnt", var name, ..] ? name : "disk";

    public IPAddress[] Resolve(string name) => world.World.Names.Resolve(name) is { } address ? [IPAddress.Parse(address)] : [];

    public IPAddress[] Addresses() => [IPAddress.Loopback, IPAddress.Parse(tool.Machine.Address)];

    public ToolConsole OpenConsole() => new(Stream.Null, Journal(), Journal());

    public int Execute(string program, string[] arguments, string input = "") =>
        world.OtherPrograms?.Invoke([program, .. arguments], input) ?? throw new MachineException($"{program}: No such file or directory");

    public int RunChild(string[] arguments, CancellationToken inputEnd)
    {
        tool.ThrowIfEnded();
        var input = new SilentPipe(() => tool.HasEnded || inputEnd.IsCancellationRequested);
        VirtualTool child = world.StartHexad(tool.Machine, arguments, input, Journal());
        child.WaitForExit(Timeout.Infinite);
        return child.ExitCode!.Value;
    }

    public int StartDetached(string[] arguments, string outputFile)
    {
        Files.WriteAllText(outputFile, "");
        return world.StartHexad(tool.Machine, arguments, Stream.Null, Journal()).Id;
    }

    public bool IsAlive(int pid) => Find(pid) is not null;

    public bool Terminate(int pid)
    {
        tool.ThrowIfEnded();
        VirtualTool? found = Find(pid);
        found?.Terminate();
        return found is not null;
    }

    private VirtualTool? Find(int pid) => Array.Find(world.ToolsOn(tool.Machine), other => other.Id == pid);

    private JournalStream Journal() => new(world, tool.Machine);

    /// <summary>An input that has no bytes, and ends when its writer has closed it.</summary>
    private sealed class SilentPipe(Func<bool> isClosed) : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            Ambient.Host!.Wait(isClosed, Timeout.Infinite);
            return 0;
        }
    }
}

/// <summary>The output of a process in the background, which goes to <see cref="VirtualWorld.Journal"/>.</summary>
internal sealed class JournalStream(VirtualWorld world, Simulator.Virtual.Machine machine) : MemoryStream
{
    public override void Flush()
    {
        // The threads of a killed tool unwind, but must print nothing more.
        if (Length > 0 && Ambient.Host is VirtualTool { HasEnded: false })
            world.WriteJournal(machine, Encoding.UTF8.GetString(ToArray()));
        SetLength(0);
    }
}
