using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Tools.Tests;

/// <summary>Machines in the simulator, numbered from 1, on which a test types the commands of <c>hexad</c>.</summary>
internal sealed class SimulatedMachines(VirtualWorld world)
{
    public const string Root = MachineDirectory.PackagePath;

    private readonly List<Hardware> _machines = [.. Enumerable.Range(1, 6).Select(number => world.AddHardware($"10.1.0.{number}"))];

    public VirtualWorld World => world;

    public Hardware this[int number]
    {
        get
        {
            while (_machines.Count < number) _machines.Add(world.AddHardware($"10.1.0.{_machines.Count + 1}"));
            return _machines[number - 1];
        }
    }

    public static void Play(Action<SimulatedMachines> story, ulong seed = 1)
    {
        using var world = new VirtualWorld(StorySeed.Of(seed), null);
        world.Run(() => story(new SimulatedMachines(world)));
    }

    /// <summary>The command for a new cluster. Several shards get two copies, which cost less than three.</summary>
    public static string Create(string options) =>
        options.Contains("--single-shard") ? $"create {options}" : $"create --sharded --replicas 1 {options}";

    public static string AssertExit(int code, VirtualTool tool)
    {
        Assert.True(tool.WaitForExit(900_000) && tool.ExitCode == code, $"exit code {tool.ExitCode}: {tool.Output}");
        return tool.Output.Trim();
    }

    public VirtualTool Begin(int number, string command) => world.StartHexad(this[number], command.Split(' '), Stream.Null);

    public string Type(int number, string command, int exitCode = 0) => AssertExit(exitCode, Begin(number, command));

    public string Join(int number, int exitCode = 0) => Type(number, $"join {Type(1, "token")}", exitCode);

    /// <summary>Makes a cluster of the first three.</summary>
    public void Form()
    {
        Type(1, "create --sharded --replicas 1");
        Join(2);
        Join(3);
        Type(1, "status --wait");
    }

    /// <summary>Cuts the power, and switches the machine on again. It starts nothing.</summary>
    public void Reboot(int number)
    {
        this[number].PowerFailure();
        this[number].SwitchOn();
    }
}
