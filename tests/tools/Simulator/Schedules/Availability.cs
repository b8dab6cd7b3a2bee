using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Durability;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// Waits in the middle of faults: a durable shard must acknowledge writes if one of its in-sync members works, and has working paths to a
/// majority of the voters. Where a majority commits, it takes two such members that reach each other. With a floor, it takes a
/// second member that works and is in reach, even one that has to copy all data first.
/// Whatever has been troubled since the beginning of the wait does not count.
/// </summary>
public sealed class Availability(VirtualCluster cluster)
{
    // TCP retries after up to eight seconds, and a candidate that has failed waits longer each time.
    private const long MarginUs = 12_000_000;
    private readonly long _sinceUs = cluster.World.NowUs + 1;
    private readonly long _timeoutUs = 1000L * cluster.Plan.SilenceMs;
    private readonly HashSet<ShardId> _served = [];
    private readonly HashSet<NodeSeat> _probed = [];

    // Until then, a primary that is cut off need not have noticed it.
    public Task Check() => Check(_timeoutUs * 5 / 4);

    /// <summary>The same after the time for which a primary may run one script.</summary>
    public Task CheckAfterScript() => Check(1000L * ClusterPlan.ScriptTimeoutMs);

    private async Task Check(long delayUs)
    {
        Timeline timeline = cluster.World.Timeline;
        await timeline.Delay(delayUs);
        long boundUs = (8 * _timeoutUs) + MarginUs;
        if (await timeline.Until(() => Waiting() is null, boundUs, VirtualCluster.LookEveryUs)) return;
        NodeSeat seat = Waiting()!;
        cluster.Verdict.Violated($"{seat.Name} is in sync and has reached a majority of the voters for {boundUs / 1000} ms, but its " +
            $"shard does not serve: {seat.Shards!.WhyNotServing}", nameof(Availability));
    }

    private NodeSeat? Waiting()
    {
        if (!cluster.Verdict.IsClean || !cluster.FlowsSince(_sinceUs) || cluster.Inspector.Durable!.Excuses.IsSwitching) return null;
        foreach (NodeSeat seat in cluster.Seats)
        {
            if (!seat.IsRunning || seat.Shards is not { Leading: not null } shards) continue;

            // A primary reads no confirmations during a script, and clients can keep it busy with one after the other.
            if (seat.Process is { IsInLongScript: true, IsInEndlessScript: false }) _served.Add(shards.Shard);
            if (shards.Status is { CommitOffset: > 0 } status && status.CommitLagMs * 2000 < _timeoutUs) Probe(seat, shards.Shard);
        }

        return cluster.Seats.Find(seat =>
            Works(seat) && !_served.Contains(seat.Shards!.Shard) && CanLead(seat) && HasSecond(seat) && CanMeetFloor(seat));
    }

    // FUNCTION FLUSH is a write that needs no slot. If the operator does not reach the primary, its committed stream has to do.
    private void Probe(NodeSeat primary, ShardId shard)
    {
        if (_served.Contains(shard) || !_probed.Add(primary)) return;
        cluster.Operator.Send(primary.Address, reply =>
        {
            _probed.Remove(primary);
            bool isCutOff = !cluster.World.Network.IsCalm(cluster.Operator.Machine, primary.Machine, _sinceUs);
            if ((isCutOff || reply is { Sign: '+' }) && _served.Add(shard)) cluster.World.Counters.Count(Counter.AvailableInFaults);
        }, "FUNCTION", "FLUSH");
    }

    private bool Works(NodeSeat seat) =>
        seat is { IsRunning: true, ShouldRun: true, Shards: not null, Process.IsDiskWell: true } && seat.Process!.StalledAtUs < _sinceUs;

    private bool CanLead(NodeSeat seat) =>
        seat.Shards!.Status.Record is { Mode: ShardMode.On } record && seat.Occupant.Member.IsLoaded
        && record.IsInSync(new Member(seat.View!.Myself.Id, seat.Occupant.Member.Life))
        && record.HasMajority(id => cluster.Find(id) is { } voter && Works(voter) && (voter == seat || CanFind(seat, voter))
            && cluster.World.Network.IsCalm(seat.Machine, voter.Machine, _sinceUs)
            && !cluster.World.Network.Rejects.Any(rule => rule.From == seat.Machine || rule.To == seat.Machine));

    private bool HasSecond(NodeSeat seat) => seat.Shards!.Status.Record is not { OmitsOne: true } record || cluster.Seats.Exists(other =>
        other != seat && Works(other) && CanLead(other) && record.IsInSync(new Member(other.View!.Myself.Id, other.Occupant.Member.Life))
        && CanFind(seat, other) && cluster.World.Network.IsCalm(seat.Machine, other.Machine, _sinceUs));

    private bool CanMeetFloor(NodeSeat seat) => seat.Shards!.Record is not { HasFloor: true } || cluster.Seats.Exists(other =>
        other != seat && Works(other) && other.Shards!.Shard == seat.Shards.Shard && other.Occupant.Member.IsLoaded
        && CanFind(seat, other) && cluster.World.Network.IsCalm(seat.Machine, other.Machine, _sinceUs)
        && !cluster.World.Network.Rejects.Any(rule => rule.From == other.Machine || rule.To == other.Machine));

    // Nodes that have all changed their addresses find each other only through one that has kept its own, and that they reach.
    private bool CanFind(NodeSeat from, NodeSeat to)
    {
        List<NodeSeat> found = [from];
        for (int i = 0; i < found.Count; i++)
        {
            NodeSeat one = found[i];
            found.AddRange(cluster.Seats.FindAll(other => Works(other) && !found.Contains(other)
                && cluster.World.Network.IsCalm(one.Machine, other.Machine, _sinceUs) && (Knows(one, other) || Knows(other, one))));
        }

        return found.Contains(to);
    }

    private static bool Knows(NodeSeat one, NodeSeat other) =>
        other.View is { } view && one.View?.Nodes.Find(view.Myself.Id) is { } known
        && (known.Address, known.Port) == (other.Address.Address, other.Address.Port);
}
