using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>Operations that add machines to a managed cluster, and take them out.</summary>
internal static class MachineChanges
{
    private const int PollMs = 20;

    public static void JoinOrDrain(ManagedLife life) => JoinOrDrainIn(life, life.AnyRegion);

    public static void JoinOrDrainIn(ManagedLife life, Region region)
    {
        if (region.Members.Length > ClusterGoal.FewestMachines) Drain(life, life.Dice.Of(region.Leader, life.Dice.Of(region.Members)));
        else Enter(life, region.Add());
    }

    public static void Enter(ManagedLife life, Server server)
    {
        life.Operator.Achieve(() => server, () => $"join {life.Operator.Token(server.Region)}");
        server.Standing = Standing.Member;
        life.Count(ManagedEvent.Joined);
    }

    /// <summary>The operator interrupts a drain, and takes it back unless it is too late.</summary>
    public static void CancelDrain(ManagedLife life)
    {
        Region region = WithSpareServer(life, life.AnyRegion);
        Server server = life.Dice.Of(region.Members);
        BeginLeaving(life, server);
        life.Operator.Type(region.Any, $"drain {server}", killAfterMs: life.Dice.Between(200, 5000));
        CancelOrFinishDrain(life, server);
    }

    /// <summary>The same in a standby, just when a shard has given up its last slot. That shard refuses writes of the manager.</summary>
    public static void CancelStandbyDrain(ManagedLife life)
    {
        life.ComeToRest();
        Region region = WithSpareServer(life, life.Standby!);
        string[] Owners() => [.. region.Views().Where(static view => view.Slots.Count > 0).Select(static view => view.Id)];
        Server server = region.Members[^1];
        BeginLeaving(life, server);
        string[] before = Owners();
        VirtualTool drain = life.Operator.Begin(region.Any, ["drain", server.Address]);
        while (!drain.HasEnded && Owners().Length >= before.Length) Ambient.Sleep(PollMs);
        string[] emptied = [.. before.Except(Owners())];
        life.Operator.Await(drain, killAfterMs: 1);
        CancelOrFinishDrain(life, server);
        life.Mend();
        if (emptied.Intersect(Owners()).Any()) life.Count(ManagedEvent.EmptiedShardRefilled);
    }

    /// <summary>A dead server is replaced. Sometimes it returns afterwards, and must retire.</summary>
    public static void ReplaceServer(ManagedLife life)
    {
        life.ComeToRest();
        Server lost = life.Dice.Of(life.AnyRegion.Members);
        IDisposable outage = Lose(life, lost);
        Replenish(life, lost.Region);
        DeclareLost(life, lost);
        if (life.Dice.OneIn(2)) return;
        life.Tell($"{lost} returns");
        outage.Dispose();
        AwaitRetirement(life, lost);
    }

    /// <summary>Of four servers, two are lost one after the other. Nobody declares that until another has joined.</summary>
    public static void LoseTwoServers(ManagedLife life)
    {
        Region region = WithSpareServer(life, life.AnyRegion);
        life.ComeToRest();
        Server first = region.Leader;
        Lose(life, first);
        ManagedLife.AwaitRepair(() => region.LackOfCopies() ?? region.LackOfVoters());
        Server second = life.Dice.Of(region.Members);
        Lose(life, second);
        life.Insist(region.Balancer, "DBSIZE");
        Enter(life, region.Add());
        ManagedLife.AwaitRepair(region.LackOfVoters);
        DeclareLost(life, first);
        Replenish(life, region);
        DeclareLost(life, second);
    }

    public static void Drain(ManagedLife life, Server server)
    {
        BeginLeaving(life, server);
        TakeOut(life, server, $"drain {server}");
        server.Standing = Standing.Gone;
        AwaitRetirement(life, server);
        life.Count(ManagedEvent.Drained);
    }

    public static Region WithSpareServer(ManagedLife life, Region region)
    {
        if (region.Members.Length > ClusterGoal.FewestMachines) return region;
        Enter(life, region.Add());
        life.Mend();
        return region;
    }

    /// <summary>After a loss, lets servers join until there is one for each copy. A division has left one node on each.</summary>
    public static void Replenish(ManagedLife life, Region region)
    {
        int fewest = life.IsSingleShard && !region.IsSingleShard ? Divisions.Shards * region.Copies : ClusterGoal.FewestMachines;
        while (region.Members.Length < fewest) Enter(life, region.Add());
    }

    public static void BeginLeaving(ManagedLife life, Server server)
    {
        server.Standing = Standing.Leaving;
        life.Backups.MoveOff(server);
    }

    public static IDisposable Lose(ManagedLife life, Server server)
    {
        life.Tell($"{server} is lost");
        life.Outages.Allow(Impact.Failover, server.Region).Dispose();
        server.Standing = Standing.Gone;
        return server.CutPower();
    }

    public static void DeclareLost(ManagedLife life, Server server)
    {
        TakeOut(life, server, $"drain {server} --lost");
        life.Backups.MoveOff(server);
    }

    private static void CancelOrFinishDrain(ManagedLife life, Server server)
    {
        if (!life.Operator.Type(server.Region.Any, $"drain {server} --cancel").IsOk)
        {
            Drain(life, server);
            return;
        }

        server.Standing = Standing.Member;
        life.Count(ManagedEvent.DrainCanceled);
    }

    // The manager finishes a drain whose command was killed.
    private static void TakeOut(ManagedLife life, Server server, string command)
    {
        Region region = server.Region;
        if (region.IsInGoal(server)) life.Operator.Achieve(() => region.Any, () => command, isDone: () => !region.IsInGoal(server));
        ClusterLife.Require(!region.IsInGoal(server), Rule.NoFalseOk, $"{server} is drained, and still in the goal");
    }

    /// <summary>Switches the server off when it has retired, until the result is disposed.</summary>
    public static IDisposable AwaitRetirement(ManagedLife life, Server server)
    {
        life.Episode.AwaitFaults();
        ManagedLife.AwaitRepair(() => server.Service is not null ? $"{server} is out of the cluster, and still runs" : null);
        IDisposable outage = server.CutPower();
        string? secret = server.Hardware.Disk.List($"{Server.Root}/secrets").FirstOrDefault();
        ClusterLife.Require(secret is null, Rule.NoFalseOk, $"{server} has retired, and still has the secret {secret}");
        life.Count(ManagedEvent.Retired);
        return outage;
    }
}
