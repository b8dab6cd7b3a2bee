using System;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>What must hold when <c>doctor</c> finds nothing.</summary>
internal static class HealthChecks
{
    /// <summary>How long a fault may go unnoticed, and how long readers have to catch up.</summary>
    public const int GraceMs = 45_000;

    public static void Run(ClusterLife life)
    {
        Eventually(life, () => life.Writer.WriteLast(5) is { } error ? $"the source refuses writes: {error}" : null);
        string? loss = life.Ledger.Judge(Contents.Of(life, life.Source.Balancer));
        ClusterLife.Require(loss is null, Rule.NoLoss, $"the source {loss}");
        Eventually(life, () => Contents.Of(life, life.Standby.Balancer).DifferenceFrom(Contents.Of(life, life.Source.Balancer))
            is { } difference ? $"the standby {difference}" : null);
        Eventually(life, () => FaultOfIndex(life, life.Source) ?? FaultOfIndex(life, life.Standby));
        StandbyRefusesWrites(life);
        life.Check(() => RoleNamesTheSource(life));
        life.Check(() => HealthNamesTheSource(life));
        BackupChecks.Run(life);
        ClusterLife.Eventually(Rule.NoLoss, GraceMs, life.Reader.Lack);
    }

    /// <summary>A check has to pass soon, or after the operator has done what <c>doctor</c> says by then.</summary>
    public static void Eventually(ClusterLife life, Func<string?> check)
    {
        long mendAtMs = Ambient.NowMs + (GraceMs / 3);
        ClusterLife.Eventually(Rule.NoFalseOk, GraceMs, () =>
        {
            if (Ambient.NowMs > mendAtMs) life.Operator.Mend();
            return check();
        });
    }

    public static void StandbyRefusesWrites(ClusterLife life)
    {
        using var caller = new Caller(life.World, "app");
        for (int number = 0; number < 8; number++)
        {
            Reply reply = caller.Call(life.Standby.Balancer, "SET", $"stray:{number}", "x");
            ClusterLife.Require(reply.IsError, Rule.NoFalseOk, "the standby accepts a write");
        }
    }

    private static string? FaultOfIndex(ClusterLife life, Side side)
    {
        Reply found = life.Call(side.Balancer, "FT.SEARCH", Contents.Index, "*", "LIMIT", "0", "0");
        int count = life.Insist(side.Balancer, "KEYS", $"{Key.Indexed}:*").Elements.Count;
        return Caller.Words(found).First() is var total && total == $"{count}" ? null : $"a search of {count} keys on {side} gives {total}";
    }

    private static void RoleNamesTheSource(ClusterLife life) => ClusterLife.Require(
        life.Source.Info("replication", "role") == "master" && life.Standby.Info("replication", "role") != "master",
        Rule.NoFalseOk, "role:master on primary-port does not tell the source from the standby");

    private static void HealthNamesTheSource(ClusterLife life)
    {
        ClusterLife.Require(life.Source.Machines.Any(Passes) && !life.Standby.Machines.Any(Passes),
            Rule.NoFalseOk, "/health/primary does not tell the source from the standby");

        static bool Passes(Machine machine)
        {
            using var http = Connection.Open(new Endpoint(machine.Host, Machine.MetricsPort), new() { ReplyTimeoutMs = GraceMs });
            http.Raw(Encoding.ASCII.GetBytes($"GET /health/primary HTTP/1.1\r\nHost: {machine.Host}\r\n\r\n"));
            return string.Concat("HTTP/1.1 200".Select(_ => (char)http.ReadRaw(1)[0])).EndsWith("200");
        }
    }
}
