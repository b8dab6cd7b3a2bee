using System;
using System.Linq;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>What a platform does to the containers of <c>hexad run</c>. It knows nothing but their readiness.</summary>
internal static class ContainerOperations
{
    private const int ReadyMs = 240_000, StopMs = 60_000;

    // Those of other managed lives that neither add a machine nor stop a service.
    private static readonly string[] Ordinary =
    [
        nameof(Rotations.RotateSecrets), nameof(Rotations.RotateAuthority), nameof(Repairs.ShortOutages), nameof(Repairs.Minority),
        nameof(NodeFailures.FlipBit), nameof(NodeFailures.DeleteFile), "RestartServers", "DeleteUser", nameof(BusyNodes.RunSlowCommand),
        nameof(ManagedRestores.RestoreAfterFlush), nameof(ManagedOperations.SwitchRegions),
    ];

    public static readonly Operation<ManagedLife>[] All =
    [
        new(UpdateContainers), new(DeleteAllContainers), new(LoseEachVolume), new(ReturnOldVolume), new(GrowAndShrink),
        .. ManagedOperations.All.Where(static operation => Ordinary.Contains(operation.Name)),
    ];

    /// <summary>With one container first, or with three at once.</summary>
    public static void Deploy(ManagedLife life, Region region)
    {
        Deployment deployment = region.Deployment!;
        if (life.Dice.OneIn(2))
        {
            deployment.Size = 1;
            AwaitReady(life, Start(region, 0));
        }

        deployment.Size = ClusterGoal.FewestMachines;
        Server[] servers = [.. region.All, .. Enumerable.Range(0, deployment.Size).Skip(region.All.Length).Select(it => Start(region, it))];
        foreach (Server server in servers) deployment.Mount(server.Hardware);
        if (life.Dice.OneIn(2)) life.StrikeSoon(life.Dice.Of(servers), withinMs: 8000);
        foreach (Server server in servers) AwaitReady(life, server);
    }

    /// <summary>Each stops in order, and returns at another address.</summary>
    private static void UpdateContainers(ManagedLife life)
    {
        Region region = WithStaleNames(life);
        using var allowance = life.Outages.Allow(Impact.Failover, region);
        foreach (Server server in region.Members.OrderByDescending(static it => it.Ordinal))
        {
            using (server.StopContainer(StopMs)) Move(life, [server], [region.NewAddress()]);
            AwaitReady(life, server);
        }
    }

    private static void DeleteAllContainers(ManagedLife life)
    {
        life.ComeToRest();
        Region region = WithStaleNames(life);
        Server[] servers = [.. region.Members.OrderBy(_ => life.Dice.Below(100))];
        using var allowance = life.Outages.Allow(Impact.Outage, region);
        using (Undo.All(servers.Select(static server => server.CutPower())))
        {
            Move(life, servers, [.. servers.Skip(1).Select(static server => server.Address),
                life.Dice.OneIn(2) ? servers[0].Address : region.NewAddress()]);
        }

        foreach (Server server in servers) AwaitReady(life, server);
    }

    private static void LoseEachVolume(ManagedLife life)
    {
        life.ComeToRest();
        Region region = WithStaleNames(life);
        using var allowance = life.Outages.Allow(Impact.Failover, region);
        foreach (Server server in region.Members.OrderBy(_ => life.Dice.Below(100))) AwaitReady(life, Replace(life, server).Successor);
    }

    private static void ReturnOldVolume(ManagedLife life)
    {
        life.ComeToRest();
        Region region = WithStaleNames(life);
        using var allowance = life.Outages.Allow(Impact.Failover, region);
        Server old = life.Dice.Of(region.Members);
        (Server successor, IDisposable outage) = Replace(life, old);
        AwaitReady(life, successor);
        life.Tell($"{old} returns");
        old.Ordinal = successor.Ordinal;
        outage.Dispose();
        life.Simulator.World.Names.Set(region.Deployment!.NameOf(successor.Ordinal!.Value), successor.Address);
        ManagedLife.AwaitRepair(() => old.Read("retired") is null ? $"{old} is not told of its removal" : null);
        MachineChanges.AwaitRetirement(life, old);
    }

    private static void GrowAndShrink(ManagedLife life)
    {
        Region region = WithStaleNames(life);
        Resize(life, region, ClusterGoal.FewestMachines + 2);
        Server[] added = [Start(region, ClusterGoal.FewestMachines), Start(region, ClusterGoal.FewestMachines + 1)];
        foreach (Server server in added) AwaitReady(life, server);
        life.Mend();
        foreach (Server server in added) MachineChanges.BeginLeaving(life, server);
        Resize(life, region, ClusterGoal.FewestMachines);
        foreach (Server server in added)
        {
            server.Standing = Standing.Gone;
            MachineChanges.AwaitRetirement(life, server);
        }
    }

    private static void Resize(ManagedLife life, Region region, int size)
    {
        Deployment deployment = region.Deployment!;
        int formerSize = deployment.Size;
        life.Tell($"{region} is to have {size} containers");
        // The containers get the new list only after the hook.
        deployment.Size = size;
        VirtualTool hook = deployment.StartHook("--before-update");
        deployment.Size = formerSize;
        Result result = life.Operator.Await(hook);
        ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"the hook fails: {result.Output}");
        if (result.Output.Contains("No member answers"))
        {
            life.ComeToRest();
            Resize(life, region, size);
        }

        deployment.Size = size;
        foreach (Server server in region.Members) deployment.Mount(server.Hardware);
    }

    private static Region WithStaleNames(ManagedLife life)
    {
        Region region = life.AnyRegion;
        region.Deployment!.StaleMs = life.Dice.Of(0, 3000, 30_000);
        return region;
    }

    private static Server Start(Region region, int ordinal, string? address = null)
    {
        Server server = region.Add(address);
        server.Ordinal = ordinal;
        server.Supervise();
        return server;
    }

    private static (Server Successor, IDisposable Outage) Replace(ManagedLife life, Server old)
    {
        (int ordinal, string address) = (old.Ordinal!.Value, old.Address);
        IDisposable outage = MachineChanges.Lose(life, old);
        bool reusesAddress = life.Dice.OneIn(2);
        if (reusesAddress) Move(life, [old], [old.Region.NewAddress()]);
        return (Start(old.Region, ordinal, reusesAddress ? address : null), outage);
    }

    private static void Move(ManagedLife life, Server[] servers, string[] addresses)
    {
        life.Tell($"{string.Join(' ', servers.AsEnumerable())} return as {string.Join(' ', addresses)}");
        life.Simulator.World.Move([.. servers.Select(static server => server.Hardware).Zip(addresses)]);
        foreach (Server server in servers) server.Address = server.Hardware.Address;
    }

    private static void AwaitReady(ManagedLife life, Server server)
    {
        ClusterLife.Eventually(Rule.NoDeadEnd, ReadyMs, () =>
        {
            // The platform starts a container again that has ended.
            server.Supervise();
            return Deployment.Probe(server.Address, "synced") == 200 ? null : $"{server} does not become ready";
        });
        life.Tell($"{server} is ready");
        server.Standing = Standing.Member;
    }
}
