using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>Operations in which servers get new addresses, or return after their removal.</summary>
internal static class IdentityChanges
{
    private const int NoticeMs = 15_000;

    public static void ChangeAddress(ManagedLife life)
    {
        life.ComeToRest();
        Server server = life.Dice.Of(life.AnyRegion.Members);
        life.Outages.Allow(Impact.Failover, server.Region);
        Move(life, [server], [server.Region.NewAddress()]);
    }

    /// <summary>All servers of a region get new addresses, or those of each other.</summary>
    public static void ChangeAllAddresses(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.AnyRegion;
        Server[] servers = [.. region.Members.OrderBy(_ => life.Dice.Below(100))];
        life.Outages.Allow(Impact.Outage, region);
        Move(life, servers, life.Dice.OneIn(2) ? [.. servers.Select(_ => region.NewAddress())]
            : [.. servers.Skip(1).Append(servers[0]).Select(static server => server.Address)]);
    }

    /// <summary>Two lost servers are replaced. Then they return, and at first see only each other.</summary>
    public static void ReturnLostPair(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        Server[] pair = [.. region.Members.OrderBy(_ => life.Dice.Below(100)).Take(2)];
        // A recovery begins a new era, which a standby and a backup would not follow without the operator.
        bool mayRecover = region.Members.Length == ClusterGoal.FewestMachines && (life.IsSingleShard || Repairs.HasSpares(region))
            && !life.Has(Features.Standby) && !life.Has(Features.Backup);
        IDisposable outage = mayRecover ? LoseMajority(life, pair) : Undo.All([.. pair.Select(server => Replace(life, server))]);
        if (life.Dice.OneIn(2)) life.Operator.Achieve(region, "rotate secrets");

        life.Tell($"{pair[0]} and {pair[1]} return");
        using (Undo.All(pair.SelectMany(server => life.Members.Select(server.CutOffFrom))))
        {
            outage.Dispose();
            if (mayRecover) ManagedLife.AwaitRepair(() => TakesWrite(life, pair[1]) ? null : "the old cluster does not form");
            else Ambient.Sleep(life.Dice.Between(1000, 10_000));
        }

        ClusterLife.Eventually(Rule.NoFalseOk, NoticeMs, () =>
            Array.Find(pair, static server => server.Read("retired") is null) is { } stale ? $"{stale} is not told of its removal" : null);
        ClusterLife.Require(!TakesWrite(life, pair[1]), Rule.NoFalseOk, $"{pair[1]} takes a write after its removal");
        foreach (Server server in pair) MachineChanges.AwaitRetirement(life, server);
    }

    /// <summary>A lost server returns, retires, and joins again with its old data on its disk.</summary>
    public static void JoinOverOldData(ManagedLife life)
    {
        life.ComeToRest();
        Server server = life.Dice.Of(life.AnyRegion.Members);
        Replace(life, server).Dispose();
        MachineChanges.AwaitRetirement(life, server).Dispose();
        (string Name, string? Content)[] files =
        [
            .. from folder in Enumerable.Range(1, server.NodeCount).Select(static number => $"node-{number}/appendonlydir")
               from name in server.Hardware.Disk.List($"{Server.Root}/{folder}")
               select ($"{folder}/{name}", server.Read($"{folder}/{name}")),
        ];
        server.Standing = Standing.Joining;
        if (life.Dice.OneIn(2)) life.StrikeSoon(server, withinMs: 500);
        MachineChanges.Enter(life, server);

        string[] places = server.Hardware.Disk.ListFolders($"{Server.Root}/{SetAside.FolderName}");
        bool areKept = places.Any(place => files.All(file => server.Read($"{SetAside.FolderName}/{place}/{file.Name}") == file.Content));
        ClusterLife.Require(files.Length > 0 && areKept, Rule.NoDestruction, $"the join has deleted old data of {server}");
    }

    private static void Move(ManagedLife life, Server[] servers, string[] addresses)
    {
        life.Tell($"{string.Join(' ', servers.AsEnumerable())} reboot as {string.Join(' ', addresses)}");
        using (Undo.All(servers.Select(static server => server.CutPower())))
        {
            life.Simulator.World.Move([.. servers.Select(static server => server.Hardware).Zip(addresses)]);
            foreach (Server server in servers) server.Address = server.Hardware.Address;
        }

        Result start = life.Operator.Type(servers[0], "service start");
        ClusterLife.Require(!start.IsOk && start.Output.Contains(" address IP'"), Rule.NoDeadEnd, "service start does not say what to do");
        if (life.Dice.OneIn(2)) life.StrikeSoon(life.Dice.Of(servers), withinMs: 5000);
        foreach (Server server in servers) life.Operator.Achieve(() => server, () => $"address {server} --peer {servers[0]}");
    }

    // The second is lost when the third has a copy of each shard. So no write is lost, and the two are a majority with all data.
    private static Undo LoseMajority(ManagedLife life, Server[] pair)
    {
        Region region = pair[0].Region;
        IDisposable first = MachineChanges.Lose(life, pair[0]);
        if (life.IsSingleShard) life.Insist(region.Balancer, "DBSIZE");
        else ManagedLife.AwaitRepair(region.LackOfCopies);
        CommitChanges.AwaitCommitsOnAll(life, region);
        life.Outages.Allow(Impact.Outage, region);
        life.Episode.Note(Events.HistoryEnded);
        IDisposable second = MachineChanges.Lose(life, pair[1]);
        Ambient.Sleep(10_000);
        life.Operator.Achieve(region, "recover --yes");
        while (region.Members.Length < ClusterGoal.FewestMachines) MachineChanges.Enter(life, region.Add());
        foreach (Server server in pair) MachineChanges.DeclareLost(life, server);
        return Undo.All([first, second]);
    }

    private static IDisposable Replace(ManagedLife life, Server server)
    {
        IDisposable outage = MachineChanges.Lose(life, server);
        MachineChanges.Replenish(life, server.Region);
        MachineChanges.DeclareLost(life, server);
        life.ComeToRest();
        return outage;
    }

    private static bool TakesWrite(ManagedLife life, Server server) => life.Call(server.ClientPort, "SET", "stale", "1").Text == "OK";
}
