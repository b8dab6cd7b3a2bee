using System;
using System.Linq;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>States in which all nodes run and all copies are in sync, and which <c>status</c> has to name all the same.</summary>
internal static class BrokenPromises
{
    // Less than the rewrite of a file needs.
    private const int FreeBytesPerNode = 700_000;
    private const int NoticeMs = 10_000;

    public static void NearlyFullDisks(ManagedLife life)
    {
        Region region = DrawAtRest(life);
        Server[] servers = life.Dice.OneIn(2) ? region.Members : [region.Any];
        int freeBytes = FreeBytesPerNode * region.NodesPerServer;
        foreach (Server server in servers) server.Hardware.Disk.CapacityBytes = server.Hardware.Disk.UsedBytes + freeBytes;
        Expect(life, region, FindingCode.DiskFull);
        foreach (Server server in servers) server.Hardware.Disk.CapacityBytes = long.MaxValue;
    }

    /// <summary>The operator gives the nodes all of a machine's memory, or more.</summary>
    public static void TooMuchMaxmemory(ManagedLife life)
    {
        Region region = life.AnyRegion;
        SetAndMend(life, region, $"maxmemory {life.Dice.Of(4200, 9216) / region.NodesPerServer}mb", FindingCode.MemoryOvercommitted);
    }

    /// <summary>No fault strikes meanwhile, since it could cost what <c>status</c> says.</summary>
    public static void WeakerSetting(ManagedLife life)
    {
        string setting = life.Dice.Of("appendfsync everysec", "appendfsync no", "maxmemory 0", "maxmemory-policy allkeys-lru",
            "auto-aof-rewrite-percentage 0", "cluster-require-full-coverage yes", $"min-replicas-to-write {life.Source.Copies - 1}");
        SetAndMend(life, DrawAtRest(life), setting, FindingCode.WeakSetting, " --strict");
    }

    public static void UnreachableQuorum(ManagedLife life)
    {
        life.ComeToRest();
        using IDisposable allowance = life.Outages.Allow(Impact.Outage, life.Source);
        SetAndMend(life, life.Source, "min-replicas-to-write 3", FindingCode.WritesRefused);
    }

    private static Region DrawAtRest(ManagedLife life)
    {
        life.ComeToRest();
        return life.AnyRegion;
    }

    private static void SetAndMend(ManagedLife life, Region region, string setting, FindingCode code, string options = "")
    {
        life.Tell($"CONFIG SET {setting}");
        life.Insist(region.Balancer, ["CONFIG", "SET", .. setting.Split(' ')]);
        life.Episode.AwaitFaults();
        ManagedLife.AwaitRepair(region.LackOfCopies);
        foreach (PrintedCommand command in Expect(life, region, code, options).Commands)
        {
            string[] arguments = command.Fill(static _ => null)!;
            ManagedLife.AwaitRepair(() => life.Operator.Await(life.Operator.Begin(region.Any, arguments)).Output.Trim()
                is not "OK" and var reply ? $"the remedy of {code} fails: {reply}" : null);
        }

        ClusterLife.Eventually(Rule.NoDeadEnd, NoticeMs, () => Find(life.Operator.Type(region.Any, $"status --json{options}"), code)
            is { } left ? $"after its remedy, status still finds: {left.Problem}" : null);
    }

    // While an earlier fault still shows, status may be unable to look. It must never say OK.
    private static PrintedFinding Expect(ManagedLife life, Region region, FindingCode code, string options = "")
    {
        PrintedFinding? found = null;
        ClusterLife.Eventually(Rule.NoFalseOk, NoticeMs, () =>
        {
            Result status = life.Operator.Type(region.Any, $"status --json{options}");
            ClusterLife.Require(!status.IsOk, Rule.NoFalseOk, $"status says OK in spite of {code}");
            return (found = Find(status, code)) is null ? $"status does not find {code}" : null;
        });
        return found!;
    }

    private static PrintedFinding? Find(Result status, FindingCode code) =>
        PrintedFinding.AllIn(status.Output).FirstOrDefault(found => found.Code == code && found.Severity > Severity.Note);
}
