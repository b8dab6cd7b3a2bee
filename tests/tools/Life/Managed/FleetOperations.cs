using System;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>What happens to a managed cluster. Its operator only adds and drains machines.</summary>
internal static class FleetOperations
{
    private const int FewestServers = 3;

    /// <summary>Those that need a managed cluster.</summary>
    public static readonly Operation[] Own =
    [
        new(8, JoinOrDrain),
        new(2, ResizeWithSpares),
        new(3, LongOutage),
        new(2, LoseFiles),
        new(1, LoseTwoServers),
        new(1, ShortOutages),
        new(1, Minority),
        new(2, TwoManagers),
    ];

    /// <summary>With the other operations that leave the layout to the manager.</summary>
    public static readonly Operation[] All =
    [
        .. Own,
        new(1, Upkeep.ChangeLimits),
        new(1, KeyMoves.MoveUsedKeys),
        new(1, Upkeep.RevokeUser),
        new(1, Restores.OrdinaryBackup),
        new(1, Restores.UndoDeletion),
        new(2, Regions.Switch),
    ];

    private static void JoinOrDrain(ClusterLife life)
    {
        Fleet fleet = life.Fleet!;
        if (fleet.Servers.Length > FewestServers) fleet.Drain(life.Dice.Of(fleet.Leader, life.Dice.Of(fleet.Servers)));
        else fleet.Join();
    }

    private static void ResizeWithSpares(ClusterLife life) => life.Fleet!.Resize(grows: life.Fleet.Servers.Length == FewestServers);

    /// <summary>A server returns when its copies have been replaced.</summary>
    private static void LongOutage(ClusterLife life) => Outage(AtRest(life), life.Dice.Of(life.Fleet!.Servers));

    private static void Outage(Fleet fleet, Server server, Action? afterRepair = null)
    {
        fleet.Lose(server);
        fleet.Await(() => fleet.Lack("in_sync", Fleet.Copies));
        afterRepair?.Invoke();
        Array.ForEach(server.Nodes, static node => node.Enable());
        server.Start();
    }

    private static void LoseFiles(ClusterLife life)
    {
        Fleet fleet = AtRest(life);
        Machine[] nodes = fleet.Side.Outsiders = life.Dice.Of(fleet.Servers).Nodes[life.Dice.Below(3)..];
        string[] ids = [.. nodes.Select(node => life.Insist(node.Endpoint, "CLUSTER", "MYID").Text)];
        fleet.Side.Install(nodes);
        fleet.Await(() => fleet.Side.Members() is var members && members.Length == fleet.Side.Machines.Length
            && !members.Any(member => ids.Contains(member.Id)) ? null : "the empty nodes have not replaced the former ones");
    }

    /// <summary>Of four servers, two are lost one after the other. Nobody forgets them until another has joined.</summary>
    private static void LoseTwoServers(ClusterLife life)
    {
        if (life.Fleet!.Servers.Length == FewestServers) life.Fleet.Join();
        Fleet fleet = AtRest(life);
        life.Operator.Achieve(fleet.Side, () => $"shared-settings {fleet.Side.Any} on");
        Ambient.Sleep(3000);
        Server first = fleet.Leader;
        fleet.Lose(first);
        fleet.Await(() => fleet.Lack("in_sync", Fleet.Copies) ?? fleet.Lack("voters", FewestServers));
        Server second = life.Dice.Of(fleet.Servers);
        fleet.Lose(second);
        AwaitService(life, fleet);
        fleet.Join();
        fleet.Await(() => fleet.Lack("voters", FewestServers));
        AwaitService(life, fleet);
        fleet.Drain(first);
        fleet.Drain(second);
    }

    /// <summary>Twenty outages, and then the rolling restart of an upgrade.</summary>
    private static void ShortOutages(ClusterLife life) => WithoutNewCopy(life, fleet =>
    {
        foreach ((Server server, NodeSignal signal) in Enumerable.Range(0, 20)
            .Select(_ => (life.Dice.Of(fleet.Servers), life.Dice.Of(NodeSignal.Kill, NodeSignal.PowerFailure, NodeSignal.Pause)))
            .Concat(fleet.Servers.Select(static server => (server, NodeSignal.Terminate))))
        {
            life.Tell($"{signal} of {server}");
            server.Send(signal);
            Ambient.Sleep(life.Dice.Between(500, Fleet.DelayMs / 3));
            fleet.Await(() => server.Nodes.Any(static node => node.Responds) ? $"{server} does not stop" : null);
            server.Send(NodeSignal.Resume);
            server.Start();
            Ambient.Sleep(2000);
            fleet.Await(() => fleet.Lack("in_sync", Fleet.Copies));
        }
    });

    /// <summary>Each server is cut off from all others, for longer than the delay.</summary>
    private static void Minority(ClusterLife life) => WithoutNewCopy(life, static fleet =>
    {
        Action mend = fleet.Isolate(fleet.Servers);
        Ambient.Sleep(2 * Fleet.DelayMs);
        mend();
    });

    /// <summary>Paused managers repeat each step of a join and a drain later, when a repair has made copies of the spares.</summary>
    private static void TwoManagers(ClusterLife life)
    {
        LateSteps late = life.Fleet!.LateSteps;
        late.IsHolding = true;
        JoinOrDrain(life);
        Fleet fleet = AtRest(life);
        late.IsHolding = true;
        KeepingAllCopies(life, "a step", () =>
        {
            // The drain of the new server would only undo the join.
            if (fleet.Servers.Length > FewestServers) fleet.Drain(fleet.Servers[1]);
            else fleet.Join();
            fleet.Settle();
        });
        late.IsHolding = false;
        (Endpoint Node, string[] Action)[] steps = late.Steps;
        ClusterLife.Require(steps.Length > 0 || life.World is RealWorld, Rule.NoFalseOk, "no manager was paused");
        Outage(fleet, fleet.Servers[^1], afterRepair: () =>
        {
            KeepingAllCopies(life, "a late step", late.WakeAll);
            if (life.IsUnfenced) KeepingAllCopies(life, "an unfenced step", () => Array.ForEach(steps, late.TakeUnfenced));
        });
    }

    private static void KeepingAllCopies(ClusterLife life, string suspect, Action steps)
    {
        bool isOver = false;
        Task<string?> watch = Ambient.Start(() =>
        {
            string? slots = null;
            for (; !isOver && slots is null; Ambient.Sleep(100)) slots = SlotsWithTooFewCopies(life.Fleet!);
            return slots;
        });
        steps();
        isOver = true;
        string? found = Ambient.ResultOf(watch);
        life.Check(() => ClusterLife.Require(found is null, Rule.NoDestruction, $"{suspect} has left slots {found} with too few copies"));
    }

    // A former primary enters the set again a moment after a failover. Until then it is a member, and has its data.
    private static string? SlotsWithTooFewCopies(Fleet fleet) => fleet.Side.Machines.Select(fleet.Durability).ToArray() is var nodes
        && Array.Find(nodes, primary => primary("state") == "primary" && primary("slots").Length > 0 && primary("copies") == "1"
            && nodes.Count(node => node("shard") == primary("shard") && node("data_term") != "0") < Fleet.Copies) is { } alone
            ? alone("slots") : null;

    private static void AwaitService(ClusterLife life, Fleet fleet)
    {
        // On each node's primary-port, a transaction of all shards.
        string[] keys = [.. Enumerable.Range(0, 40).Select(static number => $"probe:{number}")];
        foreach (Endpoint port in fleet.Side.Machines.Select(static node => new Endpoint(node.Host, Machine.PrimaryPort)))
        {
            if (fleet.Side == life.Source) life.Insist(port, ["MSET", .. keys.SelectMany(static key => (string[])[key, "1"])]);
            life.Insist(port, [fleet.Side == life.Source ? "DEL" : "EXISTS", .. keys]);
        }

        life.Insist(fleet.Side.Balancer, "ACL", "SETUSER", "guest");
        life.Insist(fleet.Side.Balancer, "ACL", "DELUSER", "guest");
    }

    private static void WithoutNewCopy(ClusterLife life, Action<Fleet> trouble)
    {
        Fleet fleet = AtRest(life);
        int before = fleet.NewCopies;
        trouble(fleet);
        Ambient.Sleep(Fleet.DelayMs);
        fleet.Settle();
        ClusterLife.Require(fleet.NewCopies == before, Rule.NoDestruction, "the manager has made a copy that no shard needs");
    }

    private static Fleet AtRest(ClusterLife life)
    {
        life.Episode.AwaitFaults();
        life.Operator.Mend();
        life.Fleet!.Settle();
        return life.Fleet;
    }
}
