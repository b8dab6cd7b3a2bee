using System;
using System.IO;
using System.Linq;
using Hexad.Control;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>A simulated cluster with known keys, whose single nodes a test gets into trouble.</summary>
internal sealed class TroubleScene
{
    private readonly SimulatedMachines _machines;

    public TroubleScene(SimulatedMachines machines, string init = "create --sharded --replicas 1")
    {
        _machines = machines;
        machines.Type(1, init);
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        Keys = new KnownKeys(machines[1]);
        Keys.Write(KnownKeys.PortOf(machines[1]), 100);
    }

    public KnownKeys Keys { get; }

    /// <summary>The primary of a slot, and its replica.</summary>
    public NodeView[] ShardOf(int slot)
    {
        NodeView primary = Views().Single(view => view.Slots.Has(slot));
        return [primary, Views().Single(view => view.MasterId == primary.Id)];
    }

    public NodeView[] Views(int number = 1)
    {
        Assert.True(NodeView.TryParse(Keys.Call(KnownKeys.NodeOf(_machines[number], 0), "CLUSTER", "NODES").Text, out var views));
        return [.. views];
    }

    public static int MachineOf(NodeView node) => node.Host[^1] - '0';

    public VirtualTool ServiceOn(int number) =>
        _machines.World.ToolsOn(_machines[number]).Single(static tool => tool.Arguments is ["service", "run", ..]);

    public Process[] NodesOn(int number) => [.. _machines[number].Processes.OrderBy(static node => node.Folder, StringComparer.Ordinal)];

    /// <summary>The node's largest file with this ending.</summary>
    public StoredFile FileOf(NodeView node, string ending) => StoredFile.AllOn(_machines[MachineOf(node)].Disk)
        .Where(file => file.NodeIndex == node.Port - 6380 && file.Path.EndsWith(ending, StringComparison.Ordinal))
        .MaxBy(static file => file.Bytes!.Length)!;

    public PrintedFinding[] Findings(FindingCode code, int number = 1)
    {
        VirtualTool status = _machines.Begin(number, "status --json");
        status.WaitForExit(-1);
        return Array.FindAll(PrintedFinding.AllIn(status.Output), found => found.Code == code);
    }

    /// <summary>Types a command that <c>status</c> has printed on a machine, and answers its question with yes.</summary>
    public string Follow(PrintedCommand command, int number = 1, Func<Placeholder, string?>? value = null)
    {
        if (command.Machine is { } address) number = address[^1] - '0';
        string[] arguments = command.Fill(name => value?.Invoke(name))!;
        return AssertExit(0, _machines.World.StartHexad(_machines[number], arguments, new MemoryStream("yes\n"u8.ToArray())));
    }

    public void AssertWhole(int number = 1)
    {
        _machines.Type(number, "status --wait 60");
        Keys.RequireAll(KnownKeys.PortOf(_machines[number]));
    }
}
