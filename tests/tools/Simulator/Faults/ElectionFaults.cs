using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>Sequences of faults around an election that chance alone would hardly bring about.</summary>
public sealed class ElectionFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    private readonly NetworkFaults _network = new(cluster, random);

    /// <summary>
    /// Two replicas that do not hear of each other stand in one epoch. The one voter that both reach is killed when its vote leaves, and
    /// starts again at once: if it has forgotten its vote, it votes twice.
    /// </summary>
    public async Task<Mend?> ContestedElection()
    {
        NodeSeat? one = AnySeat(IsReplica), two = AnySeat(seat => IsReplica(seat) && seat.Machine != one?.Machine);
        if (one is null || two is null) return null;
        NodeSeat? first = PrimaryOf(one), second = PrimaryOf(two);
        NodeSeat? voter = AnySeat(seat => seat != first && seat != second && seat.Machine != two.Machine && IsPrimary(seat));
        if (voter is not { Process: { } voting }) return null;
        Tell($"{two} reaches only {voter}; the primaries of {one.Name} and {two.Name} are killed");
        List<Machine> rest = [.. Cluster.Machines.Where(each => each != two.Machine && each != voter.Machine)];
        Mend Separate(Machine machine) => _network.Cut([.. rest.SelectMany(other => new[] { (other, machine), (machine, other) })]);
        Mend mendCandidate = Separate(two.Machine), mendVoter = Nothing;
        first?.Process!.Kill();
        second?.Process!.Kill();
        bool hasVoted = false;
        Cluster.Inspector.Wire.VoteLeaves = from => hasVoted |= from == voting;
        await Until(() => hasVoted, Cluster.FailoverBoundUs);
        Cluster.Inspector.Wire.VoteLeaves = null;
        if (hasVoted)
        {
            // When it is back it reaches only the other candidate, so that nobody tells it of the epoch in which it voted.
            Tell($"{voter.Name} is killed as its vote leaves, and starts again with only {two.Name} in reach");
            voting.Kill();
            mendVoter = Separate(voter.Machine);
            await Delay(1000 + Random.Below(200_000));
            if (!voter.IsAlive && voter.ShouldRun && voter.Machine.IsOn) Cluster.Start(voter);
            await Delay(Cluster.FailoverBoundUs / 2);
        }

        return () => Task.WhenAll(mendVoter(), mendCandidate(), MendBy(Cluster.StartMissing)());
    }

    /// <summary>One of a primary's replicas hears nothing of its stream for a while; then the primary is lost.</summary>
    public async Task<Mend?> LaggingReplica()
    {
        NodeSeat? lagging = AnySeat(static seat => seat.View is { Myself: { IsReplica: true, Primary.Replicas.Count: > 1 } });
        if (lagging is null || PrimaryOf(lagging) is not { Process: { } process } primary) return null;
        Tell($"the stream to {lagging} stalls");
        foreach (Link link in lagging.Process!.Links)
            if (link is { Kind: LinkKind.Primary, HostState: Socket { Peer: { } sender } }) Cluster.Stall(sender, World.NowUs + 5 * Second);

        // Soon enough: a replica that has missed acknowledgements for three seconds makes a new connection.
        await Delay(Second / 2 + Random.Below(2 * Second));
        Tell($"{primary} is killed");
        process.Kill();
        await World.Timeline.Until(Cluster.IsServed, Cluster.FailoverBoundUs, VirtualCluster.LookEveryUs);
        return Cluster.StartWhenReplaced;
    }

    /// <summary>
    /// A replica is cut off and comes back, and seconds later its primary is cut off. TCP alone would resume the old replication connection
    /// late, and what was written since the cut would be lost.
    /// </summary>
    public async Task<Mend?> LatePrimaryLoss()
    {
        NodeSeat? replica = AnySeat(static seat => seat.IsRunning && IsReplica(seat) && seat.Replication.PrimaryLinkUp);
        if (replica is null || PrimaryOf(replica) is not { IsRunning: true } primary || primary.Machine == replica.Machine) return null;
        (Process follower, Process followed) = (replica.Process!, primary.Process!);
        long fullResyncs = ((ClusterOccupant)followed.Occupant).FullResyncs;
        Mend heal = _network.Isolate(replica.Machine, CutDirection.Both);
        await Delay(4 * Second + Random.Below(12 * Second));
        Tell($"{replica.Name} is back");
        await heal();
        long healedAtUs = World.NowUs;
        await Delay(4 * Second);
        DataState written = primary.IsRunning ? ((ClusterOccupant)followed.Occupant).State : default;
        await Delay(Second);
        bool isUndisturbed = Cluster.IsUndisturbed(healedAtUs) && follower.StalledAtUs < healedAtUs && followed.StalledAtUs < healedAtUs
            && PrimaryOf(replica) == primary && primary.Replication.History == written.History
            && ((ClusterOccupant)followed.Occupant).FullResyncs == fullResyncs;
        if (isUndisturbed && replica.Replication.Offset < written.Offset)
            Cluster.Verdict.Violated($"{replica.Name} is at {replica.Replication.Offset} five seconds after a partition, " +
                $"{primary.Name} was at {written.Offset} a second ago");
        return _network.Isolate(primary.Machine, CutDirection.Both);
    }

    /// <summary>
    /// A machine is cut off until the others have replaced its voters, and comes back to some of them, which are cut off from the rest.
    /// </summary>
    public async Task<Mend?> ChangeVoters()
    {
        Mend back = _network.Isolate(AnyMachine(), CutDirection.Both);
        await Delay(30 * Second + Random.Below(15 * Second));
        Mend together = _network.Split();
        Tell("the machine is back");
        await back();
        await Delay(Random.Below(5 * NodeTimeoutUs));
        return together;
    }
}
