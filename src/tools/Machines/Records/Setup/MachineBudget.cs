using System;

namespace Hexad.Machines;

/// <summary>Divides the memory of a machine or a container between its nodes and the rest: service, buffers, backup and restore.</summary>
internal static class MachineBudget
{
    // What the service needs with its backup alone, and with a restore and some buffers.
    private const long LeastRestBytes = 192 << 20, AmpleRestBytes = 400 << 20;

    /// <summary>The <c>maxmemory</c> of all its nodes: three quarters, and less where a quarter is too little for the rest.</summary>
    public static long NodesBytes(long machineBytes) => Math.Min(machineBytes / 4 * 3, BytesBesideRest(machineBytes));

    /// <summary>Nodes that have more than this, with their backlogs, leave too little.</summary>
    public static long BytesBesideRest(long machineBytes) =>
        Math.Max(0, machineBytes - Math.Clamp(machineBytes / 5 * 2, LeastRestBytes, AmpleRestBytes));

    /// <summary>The most that they keep of it if their data needs that: all but what the service and its backup need.</summary>
    public static long MostNodesBytes(long machineBytes) => Math.Min(machineBytes / 4 * 3, machineBytes - LeastRestBytes);

    /// <summary>The least memory of a machine whose nodes have this much, in whole megabytes.</summary>
    public static long MachineBytes(long nodesBytes)
    {
        long bytes = nodesBytes + Math.Max(nodesBytes / 3, Math.Clamp(nodesBytes / 3 * 2, LeastRestBytes, AmpleRestBytes));
        return (bytes + (1 << 20) - 1) >> 20 << 20;
    }
}
