using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>The manager's steps for the moves of a plan. A node refuses each of them once the cluster or the manager has changed.</summary>
internal sealed class FencedSteps(ObservedCluster cluster, StepFence fence, int shardSize, CommandText commands)
{
    // A repair may be waiting for its turn.
    private const int PatienceMs = 3000;

    public Step Of(Move move)
    {
        ObservedNode node = cluster.Find(move.Node!.Id)!;
        if (move.Kind == MoveKind.Promote)
        {
            Step promotion = NodeSteps.Promote(node);
            return promotion with { Orders = [promotion.Orders[0] with { Arguments = fence.Command(node, "FAILOVER") }] };
        }

        Order[] release = [.. AwaitReaders(node), .. Release(node)];
        if (cluster.Find(move.PrimaryId) is not { } primary) return NodeSteps.On(node, new Intent.Release(node.Address), release);
        // A node that has left its shard has no record.
        ObservedNode spare = IsAttached(node) ? new ObservedNode(node.Address, node.Self, [], info: "") : node;
        return NodeSteps.Replicate(node, primary) with { Orders = [.. release, Send(spare, "REPLICATE", primary.Id)] };
    }

    /// <summary>The first half of an exchange without a spare. The shard lacks a copy until a repair makes the second half.</summary>
    public Step Exchange(Move first, Move second)
    {
        Step step = new FencedSteps(cluster, fence, shardSize - 1, commands).Of(first);
        return step with { Orders = [.. AwaitReaders(cluster.Find(second.Node!.Id)!), .. step.Orders] };
    }

    public Step Import(BalancingMove move)
    {
        (ObservedNode source, ObservedNode target) = (cluster.Find(move.SourceId)!, cluster.Find(move.TargetId)!);
        var slots = Layout.SetOf(move.Slots);
        string[] command = fence.Command(target,
            ["IMPORT", .. Layout.Ranges(slots).SelectMany(static range => (string[])[$"{range.First}", $"{range.Last}"])]);
        return new Step(new Intent.MoveSlots(Layout.Text(slots, brackets: false), source.Address, target.Address),
            new Order(target.Address, [source.Id, .. command]) { Kind = OrderKind.FencedImport });
    }

    public Step Remove(ObservedNode spare) => NodeSteps.On(spare, new Intent.Remove(spare.Address),
        [.. AwaitReaders(spare), Send(spare, "RESET"), .. Forget(spare.Id)]);

    public Step Forget(NodeView gone) => new(new Intent.Forget(gone.Id, gone.Name), [.. Forget(gone.Id)]);

    private IEnumerable<Order> Forget(string id) => cluster.Nodes.Where(node => node.Id != id && node.ViewOf(id) is not null)
        .Select(node => Send(node, "FORGET", id) with { IsHarmless = NodeSteps.IsUnknownNode });

    private static bool IsAttached(ObservedNode node) => node.Self.IsSlave || node.HasStopped;

    private Order[] Release(ObservedNode node) => !IsAttached(node) ? []
        : cluster.Find(node.Self.MasterId) is not { Durability.State: "primary" } primary ? [Send(node, "DETACH")] :
        [
            Send(primary, "RELEASE", node.Id, $"{(primary.Serves ? shardSize : 1)}"),
            new Order(node.Address, ["CLUSTER", "MYID"])
            {
                Awaits = now => now.Find(node.Id) is { Self.IsSlave: false, IsMember: false } ? null
                    : new Wait(WaitReason.Disagreement, $"{node.Address} has not left its shard."),
                TimeoutMs = PatienceMs,
            },
        ];

    private IEnumerable<Order> AwaitReaders(ObservedNode node) => new Removal(cluster, commands).AwaitReaders(node)
        .Select(order => order with
        {
            Advice = $"Let that reader catch up. If it is gone for good: {commands.Tool($"readers {cluster.Any} remove ID")}",
            TimeoutMs = PatienceMs,
        });

    private Order Send(ObservedNode node, params string[] action) => new(node.Address, fence.Command(node, action));
}
