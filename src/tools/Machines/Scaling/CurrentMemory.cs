using System;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The size that a new machine has to bear. The settings have only that of the set-up, so an invitation adds a line.</summary>
internal static class CurrentMemory
{
    private const string Name = "current-node-memory";

    /// <summary>Empty without a limit, and for one that this machine cannot bear either: <c>status</c> asks to change those.</summary>
    public static string LineOf(MachineDirectory machine)
    {
        using var node = new NodeSession(machine, machine.Nodes);
        long bytes = new InfoFields(node.Call("INFO", "memory").Text).Number("maxmemory") ?? 0;
        if (node.KnownGoal()?.Resize is { IsUnderWay: true } resize) bytes = Math.Max(bytes, resize.Target.NodeMemoryBytes);
        bool isBorne = bytes is >= InitCommand.MinNodeBytes and <= InitCommand.MaxNodeBytes
            && NewMachine.HasMemoryFor(machine.Settings with { NodeMemoryBytes = bytes });
        return isBorne ? $"{Name} {bytes}\n" : "";
    }

    /// <summary>Null if the text has no such line.</summary>
    public static long? In(string settings) => InfoFields.NumberIn(new SettingLines(settings, "").Find(Name)?.Value)
        is >= InitCommand.MinNodeBytes and <= InitCommand.MaxNodeBytes and long bytes ? bytes : null;
}
