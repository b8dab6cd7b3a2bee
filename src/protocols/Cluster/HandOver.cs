using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>How the hand-over of a node that is to stop stands.</summary>
public enum HandOverState
{
    /// <summary>There is nothing to hand over, or nobody to take it: stop now.</summary>
    NotNeeded,

    /// <summary>A replica is taking over: wait.</summary>
    Running,

    /// <summary>A replica has the slots: stop now.</summary>
    Done,

    /// <summary>Nobody took over in time: stop all the same.</summary>
    Failed,
}

/// <summary>
/// A primary that is told to stop hands its slots over to a replica first (auto-failover-on-shutdown): to the one in sync with the most
/// data, and only while a majority can be reached, since without one the replica could not win.
/// </summary>
internal sealed class HandOver(ClusterState state)
{
    private bool _running;

    /// <summary>The node was told to stop.</summary>
    public HandOverState Begin()
    {
        state.Stopping = true;
        if (!state.Myself.ServesSlots || !state.Healthy || state.Role.IsBound
            || state.ManualFailover.BestSuccessor(static replica => replica.Is(HexadFlags.InSync) && !replica.Is(HexadFlags.DiskFails),
                canCatchUp: true) is not { } successor)
            return HandOverState.NotNeeded;
        _running = true;
        state.Notice($"Handing over to replica {ClusterState.Name(successor)} before shutting down.", EventKind.Change);
        state.ManualFailover.Begin(successor, handOver: true);
        state.ManualFailover.PingSuccessor();
        return HandOverState.Running;
    }

    /// <summary>Looks again.</summary>
    public HandOverState Look()
    {
        if (!_running) return HandOverState.NotNeeded;
        if (state.Myself.Slots.Count == 0) return HandOverState.Done;
        return state.ManualFailover.IsRunning ? HandOverState.Running : HandOverState.Failed;
    }

    /// <summary>The stop was called off (SHUTDOWN ABORT).</summary>
    public void Abort()
    {
        state.Stopping = false;
        if (_running) state.ManualFailover.Reset();
        _running = false;
    }
}
