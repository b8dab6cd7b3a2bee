using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad rebalance</c></summary>
internal static class RebalanceVerb
{
    private static readonly Flag By = new("--by", "keys|memory|slots", "What to distribute evenly (default: keys)");

    public static readonly MachineCommand Command = new(MachineVerbs.Rebalance, "",
        "Moves slots until all shards have about the same load. Clients and repairs go on meanwhile.",
        [By, .. ToolCall.Flags], Run)
    { Example = "--by memory --dry-run" };

    private static int Run(CommandLine line)
    {
        if ((line.Value(By.Name) ?? "keys") is not (("keys" or "memory" or "slots") and var measure))
            throw MachineException.Usage($"{By.Name} needs keys, memory or slots.");
        if (line.Machine.IsSingleShard)
            throw new MachineException($"A single shard has all slots. To see how it can grow: {line.Typed("scale")}");
        (ClusterRequest request, ClusterLog log) = ToolCall.Of(line, []);
        using var member = new NodeSession(line.Machine, [ToolCall.AnyMember(line)]);
        request = request with { Command = "rebalance", Arguments = [$"{member.Node}"], By = measure };
        var gate = new OperationGate(line, member, OperationKind.Rebalance)
        {
            Refusal = "The cluster is changing its machines or shards.",
            // The hold itself is refused if there is another.
            Others = static seen => seen.Unfinished.Where(static it => it.Kind is not (OperationKind.SlotHold or OperationKind.Rebalance)),
        };
        gate.RequireNoRefusal();
        if (!request.DryRun) gate.Pass();
        // The hold makes the manager and commands such as restore wait, and expires if this command is killed.
        return ManagerGuard.HoldSlots(member.Node, request, log, () =>
        {
            gate.RequireNoRefusal();
            return new ReshardCommands(request, log).Rebalance(member.Node);
        });
    }
}
