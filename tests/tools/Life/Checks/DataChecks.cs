using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>What the clients must see when the tools find nothing wrong.</summary>
internal static class DataChecks
{
    /// <summary>How long a fault may go unnoticed, and how long readers have to catch up.</summary>
    public const int GraceMs = 45_000;

    /// <summary>Stops the writers, and checks the source, the standby if there is one, and the reader of changes.</summary>
    public static void Run(ClusterLife life, ICluster? standby)
    {
        Eventually(life, () => life.Writers.WriteLast(5) is { } error ? $"the source refuses writes: {error}" : null);
        Contents source = Contents.Of(life, life.Source.Balancer);
        string? loss = life.Ledger.Judge(source);
        ClusterLife.Require(loss is null, Rule.NoLoss, $"the source {loss}");
        if (life.Ledger.Confirm(source)) life.Count(LifeEvent.WriteInDoubtFound);
        if (InfoText.Field(life.Call(life.Source.Balancer, "INFO", "transactions").Text, "txn_combined") is not (null or "0"))
            life.Count(LifeEvent.TransactionsCombined);
        Eventually(life, () => FaultOfIndex(life, life.Source));
        ClusterLife.Eventually(Rule.NoLoss, GraceMs, life.Reader.Lack);
        if (standby is not null) CheckStandby(life, standby, source);
        if (life.Reader.TakeLoss() is { } lost && !life.Episode.Has(Events.HistoryEnded | Events.ReadersLeftBehind))
            life.Check(() => throw new ViolationException(Rule.NoLoss, $"nothing explains that the reader of changes got {lost}"));
    }

    /// <summary>A check has to pass soon, or after the operator has done what the tools advise by then.</summary>
    public static void Eventually(ClusterLife life, Func<string?> check)
    {
        long mendAtMs = Ambient.NowMs + (GraceMs / 3);
        ClusterLife.Eventually(Rule.NoFalseOk, GraceMs, () =>
        {
            if (Ambient.NowMs > mendAtMs) life.Mend();
            return check();
        });
    }

    public static void RefusesWrites(ClusterLife life, ICluster standby)
    {
        using var caller = new Caller(life, Role.Application);
        for (int number = 0; number < 8; number++)
        {
            Reply reply = caller.Call(standby.Balancer, "SET", $"stray:{number}", "x");
            ClusterLife.Require(reply.IsError, Rule.NoFalseOk, "the standby accepts a write");
        }
    }

    private static void CheckStandby(ClusterLife life, ICluster standby, Contents source)
    {
        Eventually(life, () =>
        {
            if (Contents.Of(life, standby.Balancer).DifferenceFrom(source) is not { } difference) return null;

            // A write in doubt may have arrived since.
            source = Contents.Of(life, life.Source.Balancer);
            return $"the standby {difference}";
        });
        Eventually(life, () => FaultOfIndex(life, standby));
        RefusesWrites(life, standby);
        life.Count(LifeEvent.StandbyCompared);
    }

    private static string? FaultOfIndex(ClusterLife life, ICluster cluster)
    {
        string total = Caller.Words(life.Call(cluster.Balancer, "FT.SEARCH", Contents.Index, "*", "LIMIT", "0", "0")).First();
        int count = life.Insist(cluster.Balancer, "KEYS", $"{Key.Indexed}:*").Elements.Count;
        return total == $"{count}" ? null : $"a search of {count} keys on {cluster.Balancer} gives {total}";
    }
}
