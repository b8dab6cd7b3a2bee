using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Life;

/// <summary>Tries what an OK of <c>status</c> promises: each shard takes writes, also without any one machine.</summary>
internal static class OkChecks
{
    /// <summary>While nothing else happens, the first attempt must succeed.</summary>
    public static void WriteAtRest(ManagedLife life, Region region, string status)
    {
        if (!IsWritable(status)) return;
        string? refusal = WriteToEachShard(life, region);
        ClusterLife.Require(refusal is null, Rule.NoFalseOk, $"status says OK, but {refusal}");
    }

    /// <summary>A fault may have begun since the OK, so a failure is judged like that of any writer.</summary>
    public static void WriteDuringOperation(ManagedLife life, Region region, string status)
    {
        if (!IsWritable(status)) return;
        long fromMs = Ambient.NowMs;
        if (WriteToEachShard(life, region) is { } refusal)
            life.Outages.Add(new Wait(region, fromMs, Ambient.NowMs, $"status has said OK, but {refusal}"));
    }

    /// <summary>The lost server returns as the one that has to catch up, so the checks of the data that follow judge the others.</summary>
    public static void LoseAnyServer(ManagedLife life)
    {
        Region region = life.Source;
        Server server = life.Dice.Of(region.Members);
        life.Tell($"After the OK, {server} is lost");
        if (life.Episode.Faults.Any(static fault => fault.Harm == Harm.History)) life.Episode.Note(Events.HistoryEnded);
        using IDisposable allowance = life.Outages.Allow(Impact.Failover, region);
        using (server.CutPower())
        {
            ClusterLife.Eventually(Rule.NoFalseOk, life.FailoverMs,
                () => WriteToEachShard(life, region) is { } refusal ? $"status has said OK, but without {server}, {refusal}" : null);
        }

        life.Count(ManagedEvent.ServerLostAfterOk);
        life.Mend();
    }

    private static bool IsWritable(string status) => !status.Contains("Writes:   refused");

    // Each write is stored and replicated, and leaves no key that a restore or a comparison would meet.
    private static string? WriteToEachShard(ManagedLife life, Region region)
    {
        // As a writer, it gives up when the load balancer has dropped its server.
        (object? route, long untilMs) = (region.Route, Ambient.NowMs + life.FailoverMs);
        bool KeepsWaiting() => Equals(region.Route, route) && Ambient.NowMs < untilMs;
        using var caller = new Caller(life, Role.Application) { KeepsWaiting = KeepsWaiting };
        Reply nodes = caller.Pipeline(region.Balancer, [["CLIENT", "CAPA", "cluster"], ["CLUSTER", "NODES"]]);
        if (nodes.IsError || !NodeView.TryParse(nodes.Elements[1].Text, out List<NodeView> views)) return $"a client gets: {nodes.Text}";
        using var writer = new Caller(life, Role.Application) { KeepsWaiting = KeepsWaiting };
        foreach (NodeView primary in views.Where(static view => view.Slots.Count > 0))
        {
            string key = Enumerable.Range(0, int.MaxValue).Select(static number => $"{Contents.Sessions}probe{number}")
                .First(name => primary.Slots.Has(SlotIndex.Of(Encoding.ASCII.GetBytes(name)).Value));
            Reply reply = writer.Pipeline(region.Balancer, [["MULTI"], ["SET", key, "x"], ["DEL", key], ["EXEC"]]);
            if (reply.IsError) return $"a write to the shard of {primary.Address} gets: {reply.Text}";
        }

        life.Count(ManagedEvent.WrittenAfterOk);
        return null;
    }
}
