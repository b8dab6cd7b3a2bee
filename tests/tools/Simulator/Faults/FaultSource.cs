using System;
using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>Ends a fault.</summary>
public delegate Task Mend();

/// <summary>
/// Brings one fault about. Each fault has a random generator of its own, so that it makes the same choices when others are left out of a
/// scenario. Its method returns what mends it, or null if the cluster is not in a state for it.
/// </summary>
public abstract class FaultSource(VirtualCluster cluster, SeededRandom random)
{
    protected const long Second = 1_000_000;

    /// <summary>The end of a fault that needs no mending.</summary>
    protected static readonly Mend Nothing = static () => Task.CompletedTask;

    protected VirtualCluster Cluster { get; } = cluster;

    protected SeededRandom Random { get; } = random;

    protected World World => Cluster.World;

    /// <summary>The time after which a silent primary is replaced.</summary>
    protected long NodeTimeoutUs => 1000L * Cluster.Plan.SilenceMs;

    protected static Mend MendBy(Action action) => () =>
    {
        action();
        return Task.CompletedTask;
    };

    protected static bool IsPrimary(NodeSeat seat) => seat.View is { Myself.ServesSlots: true };

    protected static bool IsReplica(NodeSeat seat) => seat.View is { Myself: { IsReplica: true, Primary: not null } };

    protected bool OneIn(int count) => Random.Below(count) == 0;

    protected Task Delay(long us) => World.Timeline.Delay(us);

    protected Task<bool> Until(Func<bool> condition, long withinUs) => World.Timeline.Until(condition, withinUs);

    protected Task<bool> UntilCalm() => World.Timeline.Until(IsCalm, Cluster.AuditBoundUs, VirtualCluster.LookEveryUs);

    protected void Tell(string line) => Cluster.Inspector.Story.Add(line);

    /// <summary>A living node at random; null when none fits.</summary>
    protected NodeSeat? AnySeat(Predicate<NodeSeat>? fits = null)
    {
        List<NodeSeat> found = Cluster.Seats.FindAll(seat => seat.IsAlive && (fits?.Invoke(seat) ?? true));
        return found.Count == 0 ? null : found[(int)(Random.Fraction() * found.Count)];
    }

    protected Machine AnyMachine() => Cluster.Machines[Random.Below(Cluster.Plan.Machines)];

    protected NodeSeat? PrimaryOf(NodeSeat replica) => replica.View?.Myself.Primary is { } primary ? Cluster.Find(primary.Id) : null;

    /// <summary>A primary and its living replicas.</summary>
    protected List<NodeSeat> ShardOf(NodeSeat primary) => Cluster.Seats.FindAll(seat => seat == primary || PrimaryOf(seat) == primary);

    protected string NameOf(Machine machine) =>
        !Cluster.Machines.Contains(machine) ? $"the clients at {machine.Address}"
            : $"the machine of {string.Join(" and ", Cluster.Seats.FindAll(seat => seat.Machine == machine))}";

    // No node has run a long script, and no connection was stalled, for some seconds. And all have recovered from errors of disks.
    private bool IsCalm() => Cluster.FlowsSince(World.NowUs - (4 * Second)) && Cluster.IsConverged() && Cluster.AllInSync()
        && Cluster.AgreesOnVoters() && Cluster.Seats.TrueForAll(
            seat => seat.IsRunning && seat.Process!.StalledAtUs < World.NowUs - Second && !seat.Occupant.HasDiskError);
}
