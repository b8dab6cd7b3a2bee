using System;

namespace Hexad.Serving;

/// <summary>What keeps a primary from a write that no client's command asks for.</summary>
[Flags]
public enum WriteObstacles
{
    None = 0,

    /// <summary>A command is running, whose unit of the stream the write would join.</summary>
    Command = 1 << 0,

    /// <summary>The same for a script or a transaction, whose writes are not in the stream yet.</summary>
    AtomicRun = 1 << 1,

    Shutdown = 1 << 2,
    DiskFault = 1 << 3,

    /// <summary>The shard belongs to a standby, or is sealed.</summary>
    Standby = 1 << 4,

    /// <summary>For work that has been admitted, and that others wait for.</summary>
    All = Command | AtomicRun | Shutdown | DiskFault | Standby,
}

/// <summary>The one rule for such writes. Each writer names the obstacles that it passes; none passes a pause.</summary>
public static class OwnWrites
{
    public static bool MayWriteDespite(this ServingModule serving, WriteObstacles passed)
    {
        NodeState node = serving.State;
        bool hasDiskFailed = (node.Conditions & (uint)(NodeConditions.DiskFailed | NodeConditions.AofFailed)) != 0;
        WriteObstacles present = (serving.Dispatcher.Depth > 0 ? WriteObstacles.Command : 0)
            | (serving.Atomic.IsRunning ? WriteObstacles.AtomicRun : 0) | (node.IsStopping ? WriteObstacles.Shutdown : 0)
            | (hasDiskFailed ? WriteObstacles.DiskFault : 0) | (node.IsStandby ? WriteObstacles.Standby : 0);
        return serving.Pause.Scope == PauseScope.None && (present & ~passed) == 0;
    }
}
