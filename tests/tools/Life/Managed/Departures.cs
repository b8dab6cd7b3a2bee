using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>Machines go at a time at which the cluster may not be able to spare them.</summary>
internal static class Departures
{
    /// <summary>Writes 400 kB to one slot.</summary>
    private const string FillScript = "for i = 1, 20 do redis.call('SET', KEYS[1] .. i, string.rep('x', 20000)) end";

    /// <summary>A stop while another server is down has to warn, unless all shards go on.</summary>
    public static void StopSecondServer(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        Server down = life.Dice.Of(region.Members);
        Server stopped = life.Dice.Of(Array.FindAll(region.Members, server => server != down));
        using var allowance = life.Outages.Allow(Impact.Outage);
        life.Tell($"{down} goes down");
        using (life.Dice.Of(down.Kill, down.CutPower, down.Hang)())
        {
            Ambient.Sleep(life.Dice.Between(100, 2 * ManagedLife.DelayMs));
            Result stop = life.Operator.Type(stopped, "service stop --yes");
            ClusterLife.Require(stop.IsOk && stopped.Service is null, Rule.NoDeadEnd, $"{stopped} does not stop");
            if (!stop.Output.Contains("Warning", StringComparison.Ordinal))
            {
                ClusterLife.Eventually(Rule.NoFalseOk, 2 * ManagedLife.DelayMs,
                    () => life.Call(region.Balancer, "DBSIZE").IsError ? $"a shard has stopped with {stopped}, without a word" : null);
            }
        }

        stopped.Supervise();
        life.Mend();
    }

    /// <summary>One of two stops at nearly the same time has to warn, unless all shards go on.</summary>
    public static void StopTwoServers(ManagedLife life)
    {
        life.ComeToRest();
        Server[] pair = [.. life.Source.Members.OrderBy(_ => life.Dice.Below(100)).Take(2)];
        using var allowance = life.Outages.Allow(Impact.Outage);
        var first = life.Operator.Begin(pair[0], ["service", "stop", "--yes"]);
        Ambient.Sleep(life.Dice.Between(1, 50));
        Result[] stops = [life.Operator.Type(pair[1], "service stop --yes"), life.Operator.Await(first)];
        ClusterLife.Require(stops.All(static stop => stop.IsOk), Rule.NoDeadEnd, $"{pair[0]} or {pair[1]} does not stop");
        if (!stops.Any(static stop => stop.Output.Contains("Warning", StringComparison.Ordinal)))
        {
            ClusterLife.Eventually(Rule.NoFalseOk, 2 * ManagedLife.DelayMs,
                () => life.Call(life.Source.Balancer, "DBSIZE").IsError ? "two stops have stopped a shard, without a word" : null);
        }

        foreach (Server server in pair) server.Supervise();
        life.Mend();
    }

    /// <summary>The life's own clients must lose no key, so the cache is a further cluster, which exists for this operation.</summary>
    public static void ReplaceInFullCache(ManagedLife life)
    {
        var cache = new Region(life, 100 + life.Simulator.World.Balancers.Count);
        Server[] servers = [.. Enumerable.Range(0, ClusterGoal.FewestMachines + 1).Select(_ => cache.Add())];
        Server first = servers[0], old = life.Dice.Of(servers[1], servers[2]);
        string Succeed(Server server, params string[] arguments)
        {
            Result result = life.Operator.Await(life.Operator.Begin(server, arguments));
            ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"{arguments[0]} fails on a cache: {result.Output}");
            return result.Output.Trim();
        }

        Succeed(first, "create", "--sharded", "--replicas", "1", "--cache", "--lost-after", $"{ManagedLife.DelayMs / 1000}s");
        foreach (Server server in servers[1..]) Succeed(server, "join", Succeed(first, "token"));
        Succeed(first, "status", "--wait");
        Fill(arguments => Succeed(first, arguments));
        Result refusal = life.Operator.Type(first, $"drain {old}");
        ClusterLife.Require(!refusal.IsOk && refusal.Output.Contains("add --allow-eviction", StringComparison.Ordinal), Rule.NoDestruction,
            $"the drain of a full cache does not ask for the eviction: {refusal.Output}");

        // The permission has to outlast the command, and the manager.
        life.Operator.Type(first, $"drain {old} --allow-eviction", killAfterMs: life.Dice.Between(1000, 2000));
        if (life.Dice.OneIn(2))
        {
            using (first.CutPower()) Ambient.Sleep(life.Dice.Between(100, 8000));
        }

        ManagedLife.AwaitRepair(() => old.Service is null ? null : $"{old} has not left the cache");
        Succeed(first, "status", "--wait");
        Succeed(first, "cli", "-e", "set", "page", "new");
        foreach (Server server in servers) server.CutPower();
    }

    private static void Fill(Func<string[], string> hexad)
    {
        hexad(["cli", "-e", "config", "set", "maxmemory", "4mb"]);
        for (int tag = 0; tag < 60; tag++) hexad(["cli", "-e", "eval", FillScript, "1", $"{{{tag}}}"]);
    }
}
