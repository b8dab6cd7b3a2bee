using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The sizes in an invitation. A new machine must bear that of the settings, which <c>create</c> or <c>scale</c> has chosen. A limit from
/// <c>CONFIG SET</c> is a further line: it admits smaller machines if it is lower, and is a warning if it is higher.
/// </summary>
internal static class CurrentMemory
{
    public const long MinNodeBytes = 32L << 20, MaxNodeBytes = 1L << 50;

    private const string Name = "current-node-memory";

    /// <summary>The text of the settings that a member passes on.</summary>
    public static string Format(MachineSettings settings, MachineDirectory machine)
    {
        using var node = new NodeSession(machine, machine.Nodes);
        long bytes = new InfoFields(node.Call("INFO", "memory").Text).Number("maxmemory") ?? 0;
        bool isScaled = InfoFields.NumberIn(node.Known(Resize.MemoryEntry)) == bytes;
        if (node.KnownGoal()?.Resize is { IsUnderWay: true, ChangesMemory: true } resize && resize.Target.NodeMemoryBytes > bytes)
            (bytes, isScaled) = (resize.Target.NodeMemoryBytes, true);
        return isScaled && bytes is >= MinNodeBytes and <= MaxNodeBytes
            ? (settings with { NodeMemoryBytes = bytes }).Format()
            : $"{settings.Format()}{Name} {bytes}\n";
    }

    /// <summary>Null if the text has no such line, or no size of a node in it.</summary>
    public static long? In(string settings) => InfoFields.NumberIn(new SettingLines(settings, "").Find(Name)?.Value)
        is >= MinNodeBytes and <= MaxNodeBytes and long bytes ? bytes : null;
}
