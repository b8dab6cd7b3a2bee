using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Durability;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// The operator runs the decision of <c>--cluster recover</c> while a member says that its shard has stopped: asks all nodes, and a second
/// later sends the orders for stopped shards. The operator confirms that a node is stopped only if it is.
/// </summary>
public sealed class Recovery(VirtualCluster cluster, DurableOperator durable)
{
    private const long ReplyTimeUs = 1_000_000;
    private Dictionary<NodeSeat, string[]>? _replies;
    private long _askedAtUs, _nextSurveyUs;

    /// <summary>Why the last decision had no orders.</summary>
    public string? Refusal { get; private set; }

    private World World => cluster.World;

    /// <summary>Does what is due.</summary>
    public void Step()
    {
        if (_replies is { } replies)
        {
            if (World.NowUs - _askedAtUs < ReplyTimeUs && replies.Count < cluster.Seats.Count) return;
            (_replies, _nextSurveyUs) = (null, World.NowUs + ReplyTimeUs);

            // Nobody has looked for a while, so the replies are old.
            if (World.NowUs - _askedAtUs < 2 * ReplyTimeUs) Decide(replies);
        }
        else if (!cluster.Seats.Exists(static seat => seat.Shards?.Status.State == MemberState.Stopped) || !durable.HasAllReplies)
        {
            (_nextSurveyUs, Refusal) = (World.NowUs + ReplyTimeUs, null);
        }
        else if (World.NowUs >= _nextSurveyUs)
        {
            (_replies, _askedAtUs) = ([], World.NowUs);
            foreach (NodeSeat seat in cluster.Seats) Ask(seat, _replies);
        }
    }

    private void Ask(NodeSeat seat, Dictionary<NodeSeat, string[]> replies) => cluster.Operator.Send(seat.Address, info =>
    {
        if (info is not { Sign: '$' }) return;
        cluster.Operator.Send(seat.Address, nodes =>
        {
            if (nodes is { Sign: '$' }) replies[seat] = [info.Value.Text, nodes.Value.Text];
        }, "CLUSTER", "NODES");
    }, "INFO", "server", "persistence", "replication", "keyspace", "durability");

    private void Decide(Dictionary<NodeSeat, string[]> replies)
    {
        List<NodeSeat> reached = cluster.Seats.FindAll(replies.ContainsKey);
        var plan = RecoveryPlan.Of(
            [.. reached.Select(seat => ObservedNode.Of($"{seat.Address}", replies[seat][0], replies[seat][1])).OfType<ObservedNode>()]);
        foreach (Incident incident in plan.Incidents.Where(static incident => incident.Kind == IncidentKind.StoppedShard))
        {
            NodeSeat? unreached = incident.MustBeStopped.Count == 0 ? null : cluster.Seats.Except(reached).FirstOrDefault(MayRun);
            Refusal = incident.Refusal ?? (unreached is null ? null : $"{unreached.Name} does not reply, but may run");
            if (Refusal is not null) continue;
            cluster.Inspector.Story.Add($"recover says: {incident.Story.ReplaceLineEndings(" ")}");
            foreach (Order order in incident.Orders) Send(reached.Single(seat => $"{seat.Address}" == order.Address), order, reached);
        }
    }

    private static bool MayRun(NodeSeat seat) => seat.IsAlive || seat.ShouldRun;

    private bool HasKeptAllWrites(ShardRecord record) =>
        record.InSync.Count(member => !cluster.Inspector.Durable!.MayBeLost(member)) >= (record.OmitsOne ? 2 : 1);

    private void Send(NodeSeat heir, Order order, List<NodeSeat> reached)
    {
        if (heir.Shards is not { } shards) return;
        List<NodeSeat> members = reached.FindAll(seat => seat.Shards?.Shard == shards.Shard);
        if (members.TrueForAll(durable.IsHopeless) && durable.HasVoters(shards.Status.Record!)
            && HasKeptAllWrites(shards.Status.Record!))
            cluster.Verdict.Violated($"enough in-sync members have kept their data, but {heir.Name} says: {shards.Status.StopReason}");
        World.Counters.Count(reached.Count == cluster.Seats.Count ? Counter.AcceptedLosses : Counter.RecoveriesWithoutNodes);
        cluster.Inspector.Durable!.Recovers(shards.Shard, members.Select(static seat => seat.Process!));
        durable.Order(heir, null, [.. order.Arguments]);
    }
}
