using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Tools.Tests;

/// <summary>Containers of one deployment, by their ordinals. Each volume is the disk of one of the simulated machines.</summary>
internal sealed class SimulatedContainers
{
    private const int PatienceMs = 120_000;

    private readonly Dictionary<int, int> _volumes = [];
    private readonly Dictionary<Hardware, StringBuilder> _logs = [];
    private int _volumeCount, _addressCount;

    public SimulatedContainers(SimulatedMachines machines, int size, string prefix = "hexad", int firstVolume = 1)
    {
        (Machines, Deployment, _volumeCount) = (machines, new Deployment(machines.World, prefix, size), firstVolume - 1);
        machines.World.Journal += (machine, text) => LogOf(machine).Append(text);
    }

    public SimulatedMachines Machines { get; }

    public Deployment Deployment { get; }

    public string AllLogs => string.Concat(_logs.Values);

    public Hardware this[int ordinal] => Machines[VolumeOf(ordinal)];

    public string Log(int ordinal) => $"{LogOf(this[ordinal])}";

    public string Type(int ordinal, string command, int exitCode = 0) => Machines.Type(VolumeOf(ordinal), command, exitCode);

    public int Probe(int ordinal, string name = "synced") => Deployment.Probe(this[ordinal].Address, name);

    public VirtualTool Start(int ordinal) => Deployment.Start(this[ordinal], ordinal);

    public void StartAll()
    {
        int[] all = [.. Enumerable.Range(0, Deployment.Size)];
        foreach (int ordinal in all)
        {
            if (Deployment.ProcessOn(this[ordinal]) is null) Start(ordinal);
            else Deployment.Mount(this[ordinal]);
        }

        AwaitReady(all);
    }

    public void Stop(int ordinal)
    {
        VirtualTool first = Deployment.ProcessOn(this[ordinal])!;
        first.Terminate();
        SimulatedMachines.AssertExit(0, first);
    }

    /// <summary>Kills the container. Its next start has an empty volume, and another address.</summary>
    public Hardware LoseVolume(int ordinal)
    {
        Hardware old = this[ordinal];
        if (old.IsOn) old.PowerFailure();
        _volumes.Remove(ordinal);
        return old;
    }

    public void GiveNewAddress(int ordinal) => Machines.World.World.Move([(this[ordinal], $"10.2.0.{++_addressCount}")]);

    public void AwaitReady(params int[] ordinals)
    {
        foreach (int ordinal in ordinals) Assert.True(Polling.Until(() => Probe(ordinal) == 200, PatienceMs, 250), Log(ordinal));
    }

    public void AwaitLog(int ordinal, string text) =>
        Assert.True(Polling.Until(() => Log(ordinal).Contains(text), PatienceMs, 250), Log(ordinal));

    private int VolumeOf(int ordinal) => _volumes.TryGetValue(ordinal, out int number) ? number : _volumes[ordinal] = ++_volumeCount;

    private StringBuilder LogOf(Hardware machine) => _logs.TryGetValue(machine, out StringBuilder? log) ? log : _logs[machine] = new();
}
