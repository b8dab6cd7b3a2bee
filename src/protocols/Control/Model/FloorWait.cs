using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Why a shard is below its floor of two copies, in the same words for <c>status</c> and for <c>recover</c>.</summary>
/// <param name="cluster">The nodes that respond.</param>
/// <param name="primary">The primary that reports it.</param>
internal sealed class FloorWait(ObservedCluster cluster, ObservedNode primary)
{
    /// <summary>The addresses of the replicas that will end the wait by themselves; empty if none is seen to.</summary>
    public string CatchingUp => cluster.Names(Replicas.Where(id => cluster.Find(id) is { } node && IsCatchingUp(node)));

    /// <summary>A sentence about each replica.</summary>
    public IEnumerable<string> Causes => Replicas.Select(id => $"{cluster.Name(id)} {StandingOf(cluster.Find(id))}.");

    private IEnumerable<string> Replicas => primary.Durability!.WaitsFor;

    private static bool IsCatchingUp(ObservedNode replica) => replica is { IsDamaged: false, Storage.CannotStore: false }
        && (replica.IsLoading || replica.Info["master_sync_in_progress"] == "1"
            || replica is { IsLinkUp: true, Durability.State: "syncing" });

    private string StandingOf(ObservedNode? replica) => replica switch
    {
        null => "does not respond",
        { IsDamaged: true } => "has damaged files",
        { Storage.Fault: { } fault } => $"cannot store: {fault}",
        _ when IsCatchingUp(replica) => "is catching up",
        { IsLinkUp: false } => $"runs, but gets no data from {primary.Address}, as when a firewall blocks that port",
        _ => "confirms no writes",
    };
}
