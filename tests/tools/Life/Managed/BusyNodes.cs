using System;
using System.Linq;
using Hexad.Client;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>An application sends a command that takes seconds, as on much data.</summary>
internal static class BusyNodes
{
    private const int ShortestMs = 1500, LongestMs = 12_000, PatienceMs = 90_000;
    private const string Key = "slow-command";

    /// <summary>A read blocks a primary, and a write then blocks its replicas too. No shard gets a new term.</summary>
    public static void RunSlowCommand(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        // After a fault, the manager may still hand a shard back, which also begins a term.
        ManagedLife.AwaitRepair(() => region.IsManagerIdle ? null : "the manager does not come to rest");
        // No other client sends these commands.
        string[] command = life.Dice.OneIn(2) ? ["BITCOUNT", Key] : ["SETBIT", Key, "0", "1"];
        long costUs = 1000L * life.Dice.Between(ShortestMs, LongestMs);
        Process[] nodes = [.. region.Members.SelectMany(static server => server.Hardware.Processes)];
        string terms = TermsOf(region);

        using IDisposable allowance = life.Outages.Allow(Impact.Outage, region);
        long deadlineMs = Ambient.NowMs + PatienceMs;
        using var caller = new Caller(life, Role.Operator) { KeepsWaiting = () => Ambient.NowMs < deadlineMs };
        foreach (Process node in nodes) node.SlowWork.SetCost(command[0], costUs);
        Reply reply = caller.Call(region.Any.ClientPort, command);
        foreach (Process node in nodes) node.SlowWork.SetCost(command[0], 0);
        ManagedLife.AwaitRepair(() => nodes.Any(static node => node.SlowWork.IsRunning) ? "a node stays busy" : null);
        life.Operator.Achieve(region, $"cli -e DEL {Key}");

        string later = TermsOf(region), status = life.Operator.Type(region.Any, "status").Output;
        ClusterLife.Require(!reply.IsError, Rule.NoOutage, $"a slow {command[0]} gets {reply.Text}");
        ClusterLife.Require(later == terms, Rule.NoOutage, $"a slow {command[0]} has changed the terms from {terms} to {later}");
        ClusterLife.Require(status.Contains($"{command[0]} blocked"), Rule.NoFalseOk, $"after a slow command, status says: {status}");
    }

    private static string TermsOf(Region region) =>
        string.Join(' ', region.Members.SelectMany(static server => server.Nodes).Select(node => region.DurabilityOf(node)("term")));
}
