using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>What the manager must mend without a command, and what it must leave alone.</summary>
internal static class Repairs
{
    /// <summary>A server returns when its copies have been replaced.</summary>
    public static void LongOutage(ManagedLife life)
    {
        if (DrawReplaceable(life) is not { } server) return;
        using (life.Dice.OneIn(2) ? server.CutPower() : server.Isolate()) AwaitCopies(life, server.Region);
    }

    /// <summary>The nodes of a server answer after each start, and die while they load their data, as for lack of memory.</summary>
    public static void CrashLoop(ManagedLife life)
    {
        if (DrawReplaceable(life) is not { } server) return;
        using IDisposable stall = server.StallLoading();
        ManagedLife.AwaitRepair(() =>
        {
            using (server.Kill()) Ambient.Sleep(life.Dice.Between(100, 2000));
            Ambient.Sleep(life.Dice.Between(3000, 6000));
            return server.Region.LackOfCopies() is { } lack ? $"{server} is in a crash loop, and {lack}" : null;
        });
        life.Count(ManagedEvent.Repaired);
    }

    /// <summary>Some nodes of a server start without their directories.</summary>
    public static void LoseFiles(ManagedLife life)
    {
        Server server = DrawAtRest(life);
        int first = life.Dice.Below(server.NodeCount);
        string[] ids = [.. server.Nodes[first..].Select(node => life.Insist(node, "CLUSTER", "MYID").Text)];
        using (server.Kill())
        {
            for (int index = first; index < server.NodeCount; index++) server.Hardware.Disk.DeleteFolder($"{Server.Root}/node-{index + 1}");
        }

        ManagedLife.AwaitRepair(() => server.Region.Views().Any(view => ids.Contains(view.Id)) ? "the former nodes are still known" : null);
    }

    public static void ShortOutages(ManagedLife life) => WithoutNewCopy(life, region =>
    {
        for (int left = 6; left > 0; left--)
        {
            Server server = life.Dice.Of(region.Members);
            Func<IDisposable> fault = life.Dice.Of(server.Kill, server.CutPower, server.Hang);
            life.Tell($"A short outage of {server}");
            using (life.Outages.Allow(Impact.Failover, region))
            using (fault()) Ambient.Sleep(life.Dice.Between(500, ManagedLife.DelayMs / 3));
            Ambient.Sleep(2000);
            ManagedLife.AwaitRepair(region.LackOfCopies);
        }
    });

    /// <summary>Each server is cut off from all others, for longer than the delay.</summary>
    public static void Minority(ManagedLife life) => WithoutNewCopy(life, region =>
    {
        using var allowance = life.Outages.Allow(Impact.Outage, region);
        using (Undo.All(region.Members.Select(static server => server.Isolate()))) Ambient.Sleep(2 * ManagedLife.DelayMs);

        // All members may stand at once. If a loser has the later term, the winner stands again when that one has recovered.
        Ambient.Sleep(Outages.RecoveryMs);
    });

    /// <summary>
    /// Managers are paused before each step of a join and a drain. They send it much later, when a repair has made copies of the spares.
    /// </summary>
    public static void TwoManagers(ManagedLife life)
    {
        Region region = life.Source;
        using (life.Steps.Hold(region))
        {
            MachineChanges.JoinOrDrainIn(life, region);
            life.Mend();
            // The drain of the new server would only undo the join.
            if (region.Members.Length > ClusterGoal.FewestMachines) MachineChanges.Drain(life, region.Members[1]);
            else MachineChanges.Enter(life, region.Add());
            life.Mend();
        }

        life.Outages.Allow(Impact.Failover, region);
        using IDisposable? outage = HasSpares(region) ? region.Members[^1].CutPower() : null;
        AwaitCopies(life, region);
        life.Steps.SendHeld(region);
    }

    // A cluster that has lost a server for good keeps its shards, and may have used up its spares.
    public static bool HasSpares(Region region) =>
        region.Views().Count(static view => view.Slots.Count > 0) * region.Copies <= (region.Members.Length - 1) * region.NodesPerServer;

    // Without spares, the operator lets a server join instead, as status advises.
    private static Server? DrawReplaceable(ManagedLife life)
    {
        Server server = DrawAtRest(life);
        if (server.Region.Members.Length <= server.Region.Copies)
        {
            MachineChanges.Enter(life, server.Region.Add());
            life.Mend();
            life.Outages.Allow(Impact.Failover, server.Region);
        }

        if (HasSpares(server.Region)) return server;
        MachineChanges.Enter(life, server.Region.Add());
        return null;
    }

    private static Server DrawAtRest(ManagedLife life)
    {
        life.ComeToRest();
        Server server = life.Dice.Of(life.AnyRegion.Members);
        life.Tell($"It strikes {server}");
        life.Outages.Allow(Impact.Failover, server.Region);
        return server;
    }

    private static void AwaitCopies(ManagedLife life, Region region)
    {
        ManagedLife.AwaitRepair(region.LackOfCopies);
        life.Count(ManagedEvent.Repaired);
    }

    private static void WithoutNewCopy(ManagedLife life, Action<Region> trouble)
    {
        Region region = life.AnyRegion;
        // A server that has not returned from a fault yet would be absent for longer than the delay.
        life.ComeToRest();
        // After an earlier outage, the manager moves copies back when the delay has passed.
        ManagedLife.AwaitRepair(() => region.IsManagerIdle ? null : "the manager does not come to rest");
        int before = life.Steps.CopiesBegun(region);
        trouble(region);
        life.Mend();
        ClusterLife.Require(life.Steps.CopiesBegun(region) == before, Rule.NoDestruction, "the manager has made a needless copy");
    }
}
