using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The changes that <see cref="ScaleCommand"/> makes, each as a step of a plan.</summary>
internal sealed class ScaleSteps(ScaleRound round, ClusterRequest request, ClusterLog log)
{
    private const int PatienceMs = 10_000;
    private const int ThresholdPercent = 1;

    private ClusterNode Source => round.Members.First(static node => node.Slots.Count > 0);

    // The cluster itself shows what is left to do, so the other commands keep no plans.
    private ClusterRequest For(string command) => request with { Command = command, Yes = true, StateFolder = null };

    public PlanStep Create(int replicas) => new("create", $"Create a cluster of {round.Listed.Count} nodes",
        () => new CreateCommand(For("create") with { Replicas = replicas }, log).Run() == 0);

    /// <summary>A node gets a new id: the cluster ignores the id of a node that it has removed, and may hold records about it.</summary>
    public PlanStep Join(IReadOnlyList<ClusterNode> nodes) =>
        new("join", $"Join {string.Join(", ", nodes.Select(static node => node.Address))} to the cluster", () =>
        {
            ClusterNode member = round.Reference;
            return member.ResolveHost() is { } host
                && nodes.All(node => node.Do("CLUSTER", "RESET", "HARD") && node.LoadView() && node.Meet(member, host))
                && (Polling.Until(() => member.RequestViews() is { } views && nodes.All(node => views.Any(view => view.Id == node.Id)),
                    PatienceMs) || Fail($"The new nodes do not reach {member.Address} on the cluster bus, or have another secret."));
        });

    public PlanStep Remove(string id, string name) =>
        new("forget", $"Remove {name} from the cluster",
            () => new NodeCommands(For("del-node"), log).Remove(round.Reference.Endpoint, id) == 0)
        {
            Facts = [("id", id)],
        };

    public PlanStep SwitchOn(ClusterNode primary) => new DurabilityCommand(request, log).Step(primary, isOn: true);

    /// <summary>Ends moves of single slots that were interrupted, as <c>fix</c> does.</summary>
    public PlanStep Close(int[] slots) => new("close-slots", $"Close the open slots {string.Join(',', slots)}", () =>
    {
        using ClusterMap? map = ClusterMap.Load(round.Reference.Endpoint, log, request.Credentials);
        return map is not null && slots.All(new SlotFixer(map, log, For("fix")).CloseSlot);
    });

    /// <summary>The moves that <see cref="MoveKind.Balance"/> makes. <c>rebalance</c> takes the primaries in the same order.</summary>
    public RebalancePlan Moves(ScalePlan plan) => RebalancePlan.Make(
        [.. Source.Others.Prepend(Source.View).Where(static view => !view.IsSlave && !view.InHandshake)
            .Select(view => new SlotHolder(view.Id, view.Slots, plan.Primaries.Any(kept => kept.Id == view.Id) ? 1 : 0))],
        ThresholdPercent);

    public PlanStep Of(Move step, ScalePlan plan)
    {
        if (step.Node is null)
        {
            return new PlanStep("move-slots", $"Spread the slots over {plan.Primaries.Count} shards",
                () => Balance([.. plan.Primaries.Select(primary => round.To(primary.Id))]));
        }

        ClusterNode node = round.To(step.Node.Id);
        PlanStep change = step.Kind switch
        {
            MoveKind.Remove => Remove(node.Id, node.Address),
            MoveKind.Detach => new("detach", $"Begin a shard with {node.Address}", () => node.Do("CLUSTER", "REPLICATE", "NO", "ONE")),
            MoveKind.Promote => new("failover", $"Make {node.Address} the primary of its shard", () => Promote(node)),
            _ => new("replicate", $"Make {node.Address} a replica of {round.To(step.PrimaryId!).Address}",
                () => node.Replicate(step.PrimaryId!)),
        };
        return change with { Facts = [("node", node.Address), ("id", node.Id)] };
    }

    private bool Promote(ClusterNode node) => node.Do("CLUSTER", "FAILOVER")
        && (Polling.Until(() => node.RequestViews()?.Any(static view => view is { IsMyself: true, IsSlave: false }) == true, PatienceMs)
            || Fail($"{node.Address} has not taken over. Its log names the reason."));

    private bool Balance(ClusterNode[] kept)
    {
        ClusterRequest rebalance = For("rebalance") with
        {
            UseEmptyMasters = true,
            ThresholdPercent = ThresholdPercent,
            By = "slots",
            // The plan is done when the shards have equal numbers of slots.
            CountsSlotsAlike = true,
            Weights = [.. round.Members.Where(static node => !node.IsReplica).Except(kept).Select(static node => $"{node.Id}=0")],
        };
        return kept.Where(static node => node.Slots.Count == 0).All(node => CopyFunctions(Source, node))
            && new ReshardCommands(rebalance, log).Rebalance(Source.Endpoint) == 0;
    }

    private static bool CopyFunctions(ClusterNode from, ClusterNode to) => !from.Knows("function")
        || (from.Ask(out Reply dump, "FUNCTION", "DUMP")
            && to.CallAll([["FUNCTION"u8.ToArray(), "RESTORE"u8.ToArray(), dump.Bytes, "FLUSH"u8.ToArray()]]) is not null);

    private bool Fail(string reason)
    {
        log.Bad($"[ERR] {reason}");
        return false;
    }
}
