using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;
using Hexad.Options;

namespace Hexad.Life;

/// <summary>The options of <c>hexad create</c>, and what is promised with them. No loss is forgiven, whichever copies commit.</summary>
internal static class CommitChanges
{
    // Far above the other disks, and far below the timeout that would remove the member.
    private const int LaggingSyncMs = 200;

    /// <summary>For a new cluster, whose standby then inherits the rule.</summary>
    public static void CommitOnAll(ManagedLife life)
    {
        life.Operator.Achieve(life.Source, $"cli -e config set {CommitFindings.Option} all");
        ManagedLife.AwaitRepair(() => OmitsOne(life.Source) ? $"{life.Source} does not commit on all" : null);
    }

    /// <summary>Each option gets that value or the server's default, several times, in all regions.</summary>
    public static void SwitchDefaults(ManagedLife life)
    {
        life.MayCommitByMajority = true;
        for (int left = 3; left > 0; left--)
        {
            string[] values = [.. Preset.Options
                .Select(option => $"{option.Name} {life.Dice.Of(option.Value, NodeOptions.Find(option.Name)!.DefaultText)}")];
            foreach (Region region in life.Regions) life.Operator.Achieve(region, $"cli -e config set {string.Join(' ', values)}");
            Ambient.Sleep(life.Dice.Between(10, 5000));
        }

        life.ComeToRest();
        foreach (Region region in life.Regions) ManagedLife.AwaitRepair(() => WhyNotAsSet(life, region));
    }

    /// <summary>One member lags. Right after a write, all lose power, and any one loses its nodes' files.</summary>
    public static void LoseDiskInBlackout(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        (Server lagging, Server destroyed) = (life.Dice.Of(region.Members), life.Dice.Of(region.Members));
        (string key, string last) = ($"{Contents.Sessions}last", "");
        if (OmitsOne(region)) life.Count(ManagedEvent.DiskLostUnderMajority);
        life.Tell($"{lagging} lags, and {destroyed} will lose its files");
        life.Outages.Allow(Impact.Outage, region);
        if (life.Episode.Faults.Any(static fault => fault.Harm == Harm.History)) life.Episode.Note(Events.HistoryEnded);
        using (lagging.DelaySyncs(LaggingSyncMs))
        {
            for (int left = life.Dice.Between(2, 20); left > 0; left--) life.Insist(region.Balancer, "SET", key, last = $"{left}");
        }

        using (Undo.All(region.Members.Select(static server => server.CutPower())))
        {
            for (int number = 1; number <= destroyed.NodeCount; number++)
                destroyed.Hardware.Disk.DeleteFolder($"{Server.Root}/node-{number}");
        }

        ManagedLife.AwaitRepair(() => life.Call(region.Balancer, "GET", key) is { IsError: true } error ? error.Text : null);
        string found = life.Insist(region.Balancer, "GET", key).Text;
        ClusterLife.Require(found == last, Rule.NoLoss, $"{key} is '{found}', but '{last}' was acknowledged");
        life.Insist(region.Balancer, "DEL", key);
    }

    /// <summary>A second loss is covered only once the shards have dropped the first, and both members that are left have all.</summary>
    public static void AwaitCommitsOnAll(ManagedLife life, Region region)
    {
        if (!life.MayCommitByMajority) return;
        ManagedLife.AwaitRepair(() => RecordsOf(region).All(static record => record("state") == "primary" && !OmitsOne(record))
            ? null : "a shard still counts the lost member");
    }

    private static string? WhyNotAsSet(ManagedLife life, Region region)
    {
        string wanted = life.Insist(region.Balancer, "CONFIG", "GET", CommitFindings.Option).Find(CommitFindings.Option)!.Text;
        bool omitsOne = wanted == "majority" && region.Copies >= DurabilityStatus.FewestForMajority;
        return RecordsOf(region).All(record => OmitsOne(record) == omitsOne) ? null : $"{region} does not commit on {wanted}";
    }

    private static bool OmitsOne(Region region) => RecordsOf(region).Any(OmitsOne);

    private static bool OmitsOne(Func<string, string> record) =>
        record("commit") == "majority" && record("in_sync").Split(',').Length >= DurabilityStatus.FewestForMajority;

    private static Func<string, string>[] RecordsOf(Region region) =>
        [.. region.Views().Where(static view => view.Slots.Count > 0).Select(view => region.DurabilityOf(new(view.Host, view.Port)))];
}
