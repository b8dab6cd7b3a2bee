using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Histories;

namespace Hexad.Chaos;

internal enum FaultKind
{
    /// <summary>A primary is killed.</summary>
    Kill,

    /// <summary>The machine of a primary is cut off from the other machines.</summary>
    Isolate,

    /// <summary>A primary is stopped by a signal.</summary>
    Pause,

    /// <summary>The machine of a primary hears the other machines, but they do not hear it.</summary>
    OneWayCut,

    /// <summary>All nodes of a shard are killed, and start again at once.</summary>
    KillShard,
}

/// <summary>A fault that has been mended.</summary>
/// <param name="Kind">What was done.</param>
/// <param name="Victims">The primaries that it hit.</param>
/// <param name="FromUs">A timestamp before it began.</param>
/// <param name="ServedUntilUs">The latest time at which a victim may have served, if it was replaced.</param>
internal sealed record Incident(FaultKind Kind, Server[] Victims, long FromUs, long ServedUntilUs)
{
    /// <summary>Whether a durable shard has stopped, and TAKEOVER has made it go on.</summary>
    public bool IsOverruled { get; init; }
}

/// <summary>
/// Causes faults, and says what they excuse. Nothing here sees what a replica has received, so an excuse covers what the replaced primary
/// served from shortly before the fault until it had to stop: until its death, or for one node timeout.
/// </summary>
internal sealed class Faults(Cluster cluster, Network network, Settings settings)
{
    /// <summary>The allowance for the replication lag, and for a busy machine.</summary>
    public const long MarginUs = 1_000_000;

    /// <summary>Causes a fault, and mends it when the other nodes have had the time to replace the victim.</summary>
    public Incident Cause(FaultKind kind, Server victim)
    {
        long fromUs = SocketLoad.NowUs;
        Server[] members = cluster.MembersOf(victim.Shard);
        bool isCut = kind is FaultKind.Isolate or FaultKind.OneWayCut;
        Server[] killed = kind == FaultKind.KillShard ? members : kind == FaultKind.Kill ? [victim] : [];
        foreach (Server server in killed) server.Kill();
        if (isCut) network.Cut(victim.Machine, isOneWay: kind == FaultKind.OneWayCut);
        if (kind == FaultKind.Pause) victim.Signal("STOP");
        long servedUntilUs = SocketLoad.NowUs + (killed.Length > 0 ? 0 : (settings.NodeTimeoutMs * 1000L) + MarginUs);

        if (kind != FaultKind.KillShard) Thread.Sleep((2 * settings.NodeTimeoutMs) + 1500);
        foreach (Server server in killed) server.Start();
        if (isCut) network.Heal();
        if (kind == FaultKind.Pause) victim.Signal("CONT");
        Server[] victims = isCut ? [.. cluster.Heads.Where(head => head.Machine == victim.Machine)] : [victim];
        bool stops = cluster.IsDurable && kind == FaultKind.KillShard
            && Promise.Durable(settings.Mode.Promise).LossIn(Fault.ProcessRestart) == Loss.Stop;
        if (stops) cluster.AcceptLoss(victim.Shard);
        return new Incident(kind, victims, fromUs, servedUntilUs) { IsOverruled = stops };
    }

    /// <summary>Returns the excuses of an incident, given the primaries that were replaced between the rests before and after it.</summary>
    public IEnumerable<Excuse> Excuses(Incident incident, Server[] replaced, long restUs)
    {
        string story = $"{incident.Kind} at {incident.FromUs / 1000} ms";
        bool IsEverywhere(Operation operation) => incident.Kind != FaultKind.KillShard && operation.ConfirmedReplicas >= settings.Replicas;
        foreach (Server primary in replaced)
        {
            // A busy machine can cause a failover by itself, at any time.
            bool isVictim = incident.Victims.Contains(primary);
            (long fromUs, long toUs) = isVictim ? (incident.FromUs, incident.ServedUntilUs) : (restUs, SocketLoad.NowUs);
            yield return new Excuse(Fault.Failover, $"{story}: {primary.Address} was replaced{(isVictim ? "" : " without being hit")}",
                operation => operation.Server == primary.Address && operation.CompletedUs >= fromUs - MarginUs
                    && operation.InvokedUs <= toUs && !IsEverywhere(operation));
        }

        Server victim = incident.Victims[0];
        if (incident.Kind != FaultKind.KillShard && (incident.Kind != FaultKind.Kill || replaced.Contains(victim))) yield break;

        // The last snapshot can be of any age.
        string[] shard = [.. cluster.MembersOf(victim.Shard).Select(static member => member.Address)];
        bool IsBefore(Operation operation) => shard.Contains(operation.Server) && operation.InvokedUs <= incident.ServedUntilUs;
        yield return new Excuse(Fault.ProcessRestart, $"{story}: shard {victim.Shard} started from its files", IsBefore);

        // An append-only file keeps everything through a kill, although the member cannot know that.
        if (incident.IsOverruled && settings.Mode.Promise.Allows(Fault.ProcessRestart))
            yield return new Excuse(Fault.Operator, $"{story}: shard {victim.Shard} went on by TAKEOVER", IsBefore);
    }
}
