using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary><c>hexad create --from-backup</c> beside the living cluster.</summary>
internal static class Rebuilds
{
    private const int FirstNetwork = 100, JoinMs = 600_000;
    private const string KeyFile = "/var/lib/hexad/backup.key";

    /// <summary>The new cluster loses power on its way, and then has the same data, for the login that the application has now.</summary>
    public static void RehearseTotalLoss(ManagedLife life)
    {
        if (!life.Source.Backup!.IsBucket) life.Backups.Assign(life.Source, life.Backups.NewBucket());
        life.ComeToRest();
        AwaitUpload(life);
        life.Writers.Stop();
        Contents expected = Contents.Of(life, life.Source.Balancer);
        Ambient.Sleep(2 * (int)life.Ledger.ClockErrorMs);
        long untilMs = Ambient.UnixMs - life.Ledger.ClockErrorMs;
        AwaitUpload(life);
        life.Writers.Stop();

        int network = FirstNetwork + life.Simulator.World.Balancers.Count;
        var region = new Region(life, network);
        Server[] servers = [.. Enumerable.Range(0, ClusterGoal.FewestMachines).Select(_ => region.Add())];
        Build(life, servers, untilMs);
        string? difference = Contents.Of(life, region.Balancer).DifferenceFrom(expected);
        ClusterLife.Require(difference is null, Rule.NoFalseOk, $"the cluster from the backup {difference}");
        foreach (Server server in servers) server.Hardware.PowerFailure();
    }

    // An idle backup reports its progress only once a minute.
    private static void AwaitUpload(ManagedLife life)
    {
        life.Writers.Resume();
        long nowMs = Ambient.UnixMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(nowMs));
    }

    private static void Build(ManagedLife life, Server[] servers, long untilMs)
    {
        servers[0].Hardware.Disk.Place(KeyFile, life.Source.Any.Hardware.Disk.Peek($"{Server.Root}/secrets/backup.key"));
        string create = $"create --from-backup {life.Source.Backup!.Target} --key-file {KeyFile} --until {untilMs}";
        if (life.Plan.Verb != SetupVerb.Run && life.Source.IsSingleShard) InterruptRestore(life, servers[0], create);
        Require(life, servers[0], create);
        string join = $"join {Require(life, servers[0], "token").Trim()}";
        Require(life, servers[1], join);
        VirtualTool last = life.Operator.Begin(servers[2], join.Split(' '));
        ClusterLife.Eventually(Rule.NoDeadEnd, JoinMs, () => servers[0].Read("founding") == "" ? "the cluster is not formed" : null);
        bool hasEnded = last.WaitForExit(life.Dice.Between(1, 8000));
        Server[] struck = life.Dice.OneIn(3) ? servers : [life.Dice.Of(servers)];
        life.Tell($"the power fails on {string.Join(' ', struck.AsEnumerable())}; the last join has said: {last.Output}");
        List<IDisposable> outages = [.. struck.Select(static server => server.CutPower())];
        Ambient.Sleep(life.Dice.Between(100, 8000));
        outages.ForEach(static outage => outage.Dispose());
        // A cluster of "create" is formed before its joins, so the last one may have lost its machine, or that of its token, before it
        // has stored anything.
        bool hasFailed = !hasEnded && (struck.Contains(servers[2]) || last.WaitForExit(JoinMs));
        if (hasFailed && servers[2].Read("machine.conf") is null)
            ClusterLife.Eventually(Rule.NoDeadEnd, JoinMs, () => life.Operator.Type(servers[2], join).IsOk ? null : "the join fails");
        Array.ForEach(servers, static server => server.Standing = Standing.Member);
        ClusterLife.Eventually(Rule.NoDeadEnd, JoinMs,
            () => Array.TrueForAll(servers, static server => server.TakesClients) ? null : "the cluster from the backup does not serve");
        Require(life, life.Dice.Of(servers), "status --wait");
    }

    // A single shard is restored on its first machine, before any other joins.
    private static void InterruptRestore(ManagedLife life, Server server, string create)
    {
        life.Operator.Begin(server, create.Split(' ')).WaitForExit(life.Dice.Between(1, 8000));
        server.CutPower().Dispose();
    }

    private static string Require(ManagedLife life, Server server, string command)
    {
        Result result = life.Operator.Type(server, command);
        ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"{result.Arguments[0]} fails for the cluster from the backup: {result.Output}");
        return result.Output;
    }
}
