using System;
using System.Linq;

using Hexad.Client;

namespace Hexad.Life;

/// <summary>A single shard remembers the calls that speak against its division. Other clusters get a join or a drain instead.</summary>
internal static class DivisionPlans
{
    private const int StoredWithinMs = 8000;
    private const string Plan = "scale --shards 2 --dry-run", Refusal = "which calls KEYS";

    public static void ObserveCalls(ManagedLife life)
    {
        if (!life.Source.IsSingleShard)
        {
            MachineChanges.JoinOrDrain(life);
            return;
        }

        life.ComeToRest();
        Run(life, "cli -e eval \"return #redis.call('keys', '*')\" 0");
        Ambient.Sleep(StoredWithinMs);
        CutPower(life);
        ClusterLife.Require(NamesScript(life), Rule.NoFalseOk, "the plan of a division lacks a script that would fail");
        Run(life, "cli -e cluster single-shard forget");
        CutPower(life);
        ClusterLife.Require(!NamesScript(life), Rule.NoDeadEnd, "the plan of a division has a script that was forgotten");
    }

    private static void Run(ManagedLife life, string command) => ManagedLife.AwaitRepair(() =>
        life.Operator.Type(life.Source.Any, command) is { IsOk: false } result ? result.Output : null);

    private static bool NamesScript(ManagedLife life)
    {
        string output = life.Operator.Type(life.Source.Any, Plan).Output;
        ClusterLife.Require(output.Contains("has watched", StringComparison.Ordinal), Rule.NoDeadEnd, $"there is no plan: {output}");
        return output.Contains(Refusal, StringComparison.Ordinal);
    }

    private static void CutPower(ManagedLife life)
    {
        Server[] struck = life.Dice.OneIn(3) ? life.Source.Members : [life.Source.Leader];
        life.Tell($"! The power fails on {string.Join(' ', struck.AsEnumerable())}");
        using (life.Outages.Allow(Impact.Outage, life.Source))
        using (Undo.All(struck.Select(static server => server.CutPower())))
            Ambient.Sleep(life.Dice.Of(500, 8000));
        life.Mend();
    }
}
