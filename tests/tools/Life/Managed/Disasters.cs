using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Life;

/// <summary>
/// Losses that need <c>recover</c> or <c>promote</c>, while the application keeps writing. The ledger forgives only the writes that no
/// surviving source was known to have: neither a copy, nor the bucket, nor the other region.
/// </summary>
internal static class Disasters
{
    // How far a copy in sync may be behind a majority commit.
    private const int CopyLagMs = 500;
    private const int NoticeMs = 10_000;
    private const string RevokedUser = "contractor", KeyFile = "/var/lib/hexad/source.key";

    /// <summary>Two of three servers are lost at once. The last copy of a single shard has been cut off before, and is behind.</summary>
    public static void RecoverLastServer(ManagedLife life)
    {
        Region region = life.Source;
        while (region.Members.Length > ClusterGoal.FewestMachines) MachineChanges.Drain(life, region.Any);
        Prepare(life);
        Server leader = region.Leader;
        // A machine without any copy cannot go on alone. That is the loss of all copies, which needs a new cluster.
        (Server survivor, SlotSet uncopied) = region.Members
            .OrderBy(server => server.Address == region.Backup!.Machine).ThenBy(server => server == leader)
            .Select(static server => (Server: server, Uncopied: SlotsWithoutCopyOn(server)))
            .First(static candidate => candidate.Uncopied.Count < Layout.SlotCount);
        Server[] lost = [.. region.Members.Except([survivor])];
        bool isBehind = region.IsSingleShard;
        long savedMs, copiedMs;
        using (isBehind ? survivor.Isolate() : null)
        {
            savedMs = RevokeAndSave(life);
            copiedMs = isBehind ? savedMs : Ambient.UnixMs - CopyLagMs;
            life.Writers.TakeNewKeys();
            foreach (Server server in lost) MachineChanges.Lose(life, server);
        }

        Ambient.Sleep(NoticeMs);
        long standbyMs = StampOfStandby(life);
        life.ForgiveLoss(Math.Max(copiedMs, standbyMs));
        life.ForgiveLoss(Math.Max(savedMs, standbyMs), uncopied, () => survivor.Nodes[0]);
        RequireWritable(life, life.Operator.Achieve(region, "recover --yes"));
        while (region.Members.Length < ClusterGoal.FewestMachines) MachineChanges.Enter(life, region.Add());
        foreach (Server server in lost) MachineChanges.DeclareLost(life, server);
        RenewStandby(life);
        life.RequireRefused(region.Members, RevokedUser, RevokedUser);
        ManagedRestores.DeleteConflicts(life);
    }

    /// <summary>The line breaks, and the source goes on for a while before it fails. It returns, and becomes the standby.</summary>
    public static void PromoteAfterDisaster(ManagedLife life)
    {
        (Region source, Region standby) = (life.Source, life.Standby!);
        Prepare(life);
        byte[]? key = source.Any.Hardware.Disk.Peek($"{Server.Root}/secrets/backup.key");
        IDisposable outage;
        long savedMs;
        using (Undo.All(source.Members.SelectMany(server => standby.Members.Select(server.CutOffFrom))))
        {
            Ambient.Sleep(life.Dice.Between(10, 3000));
            savedMs = life.Has(Features.Backup) ? RevokeAndSave(life) : life.Episode.BeganMs;
            outage = Undo.All(source.Members.Select(static server => server.CutPower()));
        }

        life.ForgiveLoss(Math.Max(savedMs, StampOfStandby(life)));
        life.ExchangeRoles();
        Server terminal = standby.Any;
        if (key is not null) terminal.Hardware.Disk.Place(KeyFile, key);
        string command = $"promote --yes{(key is null ? "" : $" --key-file {KeyFile}")}";
        RequireWritable(life, life.Operator.Achieve(() => terminal, () => command));
        outage.Dispose();
        ManagedLife.AwaitRepair(() => life.Call(source.Balancer, "CLUSTER", "STANDBY", "STATUS").Find("state")?.Text == "sealed" ? null
            : "the fence does not reach the former source");
        RenewStandby(life);
        if (life.Has(Features.Backup)) life.RequireRefused(standby.Members, RevokedUser, RevokedUser);
        else foreach (Region region in life.Regions) life.Insist(region.Balancer, "ACL", "DELUSER", RevokedUser);
    }

    /// <summary>After the source has begun a new history, readers start anew, and a standby needs a new copy.</summary>
    public static void RenewStandby(ManagedLife life)
    {
        life.Episode.Note(Events.HistoryEnded);
        if (life.Standby is { } standby) life.Operator.Achieve(() => standby.Any, () => $"standby {standby.Any} --replace --no-keep --yes");
    }

    private static void Prepare(ManagedLife life)
    {
        if (life.Has(Features.Backup) && !life.Source.Backup!.IsBucket) life.Backups.Assign(life.Source, life.Backups.NewBucket());
        foreach (Region region in life.Regions) life.Insist(region.Balancer, "ACL", "SETUSER", RevokedUser, "on", $">{RevokedUser}");
        life.ComeToRest();
        Ambient.Sleep(NoticeMs);
        life.Mend();
        life.Outages.Allow(Impact.Outage);
    }

    // Returns a time until which the bucket has all writes. Users are saved on a schedule of their own.
    private static long RevokeAndSave(ManagedLife life)
    {
        life.Insist(life.Source.Balancer, "ACL", "DELUSER", RevokedUser);
        long laterMs = Ambient.UnixMs + NoticeMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(laterMs));
        return life.Source.RestorableUntilMs - life.Ledger.ClockErrorMs;
    }

    private static long StampOfStandby(ManagedLife life) => life.Standby is not { } standby ? 0
        : life.Insist(standby.Balancer, "CLUSTER", "STANDBY", "STATUS").Find("stamp")!.Integer - life.Ledger.ClockErrorMs;

    private static SlotSet SlotsWithoutCopyOn(Server server)
    {
        NodeView[] views = server.Region.Views();
        string[] copied = [.. views.Where(view => view.Host == server.Address).Select(static view => view.MasterId ?? view.Id)];
        var slots = new SlotSet();
        foreach (NodeView view in views.Where(view => !copied.Contains(view.Id)))
            foreach (int slot in Enumerable.Range(0, Layout.SlotCount).Where(view.Slots.Has)) slots.Add(slot);
        return slots;
    }

    private static void RequireWritable(ManagedLife life, Result recovery)
    {
        ClusterLife.Require(recovery.Output.Contains("Writes: accepted."), Rule.NoDeadEnd, $"writes stay refused: {recovery.Output}");
        OkChecks.WriteAtRest(life, life.Source, recovery.Output);
    }
}
