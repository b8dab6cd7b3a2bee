using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>What the operator takes a server for.</summary>
internal enum Standing
{
    Joining,
    Member,
    Leaving,

    /// <summary>Drained, or lost for good.</summary>
    Gone,
}

/// <summary>A machine of <c>hexad create</c> or <c>join</c>. A fault lasts until its result is disposed; faults may overlap.</summary>
internal sealed class Server(VirtualWorld world, Region region, string address)
{
    public const string Root = MachineDirectory.PackagePath;

    private int _stoppages, _hangs, _fullDisks, _slowDisks, _slowdowns, _failedHealthChecks, _lateAddresses;

    public string Address { get; set; } = address;

    public Region Region => region;

    public Simulator.Virtual.Machine Hardware { get; } = world.AddHardware(address);

    public Standing Standing { get; set; }

    /// <summary>Its place in the <see cref="Region.Deployment"/>; null unless it is a container.</summary>
    public int? Ordinal { get; set; }

    public Endpoint ClientPort => new(Address, MachineSettings.DefaultPort);

    public Endpoint ServicePort => new(Address, MachineSettings.DefaultPort + MachineSettings.BusOffset);

    public int NodeCount => Region.NodesPerServer;

    public Endpoint[] Nodes => [.. Enumerable.Range(ClientPort.Port + 1, NodeCount).Select(port => new Endpoint(Address, port))];

    /// <summary>The process of the nodes; null if it does not run.</summary>
    public VirtualTool? Service => Process("run");

    /// <summary>The process of the manager and the backup.</summary>
    public VirtualTool? Duties => Process("duties");

    /// <summary>Whether the operator can log in.</summary>
    public bool IsUp => _stoppages == 0 && _hangs == 0 && _lateAddresses == 0;

    /// <summary>Whether a load balancer sends clients here.</summary>
    public bool TakesClients => Standing == Standing.Member && IsUp && _failedHealthChecks == 0
        && Service?.Nodes.Exists(static node => node.State != ProcessState.Ended
            && node.Listeners.Exists(static listener => listener.LeadsToPrimary)) == true;

    /// <summary>The text of a file in its directory; null if there is none.</summary>
    public string? Read(string name) => Hardware.Disk.Peek($"{Root}/{name}") is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Starts the service unless it runs, as the package's unit does after a boot or a failure.</summary>
    public void Supervise()
    {
        if (_stoppages > 0 || _hangs > 0) return;
        if (!Hardware.IsOn) Hardware.SwitchOn();
        if (Ordinal is { } ordinal && region.Deployment!.ProcessOn(Hardware) is null) region.Deployment.Start(Hardware, ordinal);
        if (Ordinal is not null || Service is not null || Read("machine.conf") is null) return;
        // The unit has none of the operator's variables.
        world.StartHexad(Hardware, ["service", "run"], Stream.Null, new JournalStream(world, Hardware)).Variables.Clear();
    }

    /// <summary>A container ends with its last node, and its platform starts it again.</summary>
    public void RestartContainerOnceEnded()
    {
        region.Deployment!.ProcessOn(Hardware)?.WaitForExit(5000);
        Supervise();
    }

    public IDisposable CutPower()
    {
        if (Hardware.IsOn) Hardware.PowerFailure();
        return Kill();
    }

    /// <summary>Sends SIGTERM to its container, and kills that after a time.</summary>
    public IDisposable StopContainer(int graceMs)
    {
        IDisposable unready = Lasting(change => _failedHealthChecks += change);
        VirtualTool? first = region.Deployment!.ProcessOn(Hardware);
        first?.Terminate();
        first?.WaitForExit(graceMs);
        return Undo.All([Kill(), unready]);
    }

    /// <summary>Kills all its processes.</summary>
    public IDisposable Kill()
    {
        foreach (VirtualTool tool in world.ToolsOn(Hardware)) tool.Abort();
        return Lasting(change => _stoppages += change);
    }

    /// <summary>It reboots, and has only a link-local address for a while.</summary>
    public IDisposable DelayAddress()
    {
        using IDisposable reboot = CutPower();
        return Lasting(change =>
        {
            _lateAddresses += change;
            world.World.Move([(Hardware, _lateAddresses > 0 ? $"169.254.0.{Hardware.Index}" : Address)]);
        });
    }

    public IDisposable Hang() => Lasting(change =>
    {
        _hangs += change;
        foreach (VirtualTool tool in world.ToolsOn(Hardware)) tool.SetPaused(_hangs > 0);
    });

    /// <summary>Cuts it off from the other servers of its region.</summary>
    public IDisposable Isolate()
    {
        Server[] others = region.All;
        return Lasting(change =>
        {
            _failedHealthChecks += change;
            foreach (Server other in others) Cut(other, change);
        });
    }

    public IDisposable CutOffFrom(Server other) => Lasting(change => Cut(other, change));

    public IDisposable FillDisk() => Lasting(change =>
    {
        _fullDisks += change;
        Hardware.Disk.CapacityBytes = _fullDisks > 0 ? Hardware.Disk.UsedBytes : long.MaxValue;
    });

    public IDisposable DelaySyncs(int syncMs) => Lasting(change =>
    {
        _slowDisks += change;
        Hardware.Disk.FixedSyncUs = _slowDisks > 0 ? syncMs * 1000L : null;
    });

    /// <summary>Leaves it about 6 % of a core.</summary>
    public IDisposable Throttle() => Lasting(change =>
    {
        _slowdowns += change;
        Hardware.Slowness = _slowdowns > 0 ? 16 : 1;
    });

    /// <summary>Its nodes answer after a start, but never finish loading their data.</summary>
    public IDisposable StallLoading() => Lasting(change =>
    {
        foreach (string folder in Enumerable.Range(1, NodeCount).Select(static number => $"{Root}/node-{number}/appendonlydir/"))
        {
            if (change > 0) Hardware.Disk.Ailments[folder] = Ailment.Stalled;
            else Hardware.Disk.Ailments.Remove(folder);
        }
    });

    public override string ToString() => Address;

    private VirtualTool? Process(string verb) =>
        Array.FindLast(world.ToolsOn(Hardware), tool => tool.Arguments is ["service", var found, ..] && found == verb);

    private void Cut(Server other, int change)
    {
        world.World.Network.Cut(Hardware, other.Hardware, change);
        world.World.Network.Cut(other.Hardware, Hardware, change);
    }

    private Undo Lasting(Action<int> count)
    {
        region.IsDisturbed = true;
        count(1);
        return new Undo(() =>
        {
            count(-1);
            Supervise();
        });
    }
}
