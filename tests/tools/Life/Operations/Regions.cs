using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Operations that exchange the roles of the two sides.</summary>
internal static partial class Regions
{
    public static void Switch(HandRunLife life)
    {
        (Side from, Side to) = (life.Source, life.Standby);
        string[] before = Belongings(life, from);
        IDisposable outage = life.Outages.Allow(Impact.Outage);
        life.Writers.Targets = [from, to];
        life.Operator.Achieve(from, () => $"switch {from} {to}");
        life.ExchangeRoles();
        outage.Dispose();
        DataChecks.RefusesWrites(life, life.Standby);
        life.Operator.Mend();
        string? lost = before.Except(Belongings(life, to)).FirstOrDefault();
        life.Check(() => ClusterLife.Require(lost is null, Rule.NoLoss, $"the switch has lost {lost}"));
    }

    /// <summary>The line breaks, then the source fails. It comes back after the promotion, and becomes the standby.</summary>
    public static void Promote(HandRunLife life)
    {
        (Side old, Side heir, Machine[] machines) = (life.Source, life.Standby, life.Source.Machines);
        Action mendLine = life.World.Cut(machines, heir.Machines);
        Ambient.Sleep(life.Dice.Between(10, 3000));
        life.Outages.Allow(Impact.Outage, old);
        Membership.Lose(life, machines);
        life.Writers.Stop();
        string fence = life.Dice.OneIn(2) ? " --cluster-fence" : "";
        Result promotion = life.Operator.Achieve(heir, () => $"promote {heir}{fence} --cluster-json");
        life.ExchangeRoles();
        life.Episode.AwaitFaults();
        life.Operator.Achieve(heir, () => $"recover {heir.Any}");
        Contents contents = Contents.Of(life, heir.Balancer);
        long stampMs = long.Parse(Stamp().Match(promotion.Output).Groups[1].Value);
        string? fault = life.Ledger.Judge(contents, stampMs);
        ClusterLife.Require(fault is null, Rule.NoFalseOk, $"for the time that promote prints, the new source {fault}");
        Write[] lost = life.Ledger.MissingIn(contents);
        bool hasHistory = life.Settings.SyncsAlways && !life.Episode.MayEndHistory;
        life.ForgiveLoss(Math.Max(life.Episode.BeganMs, stampMs - life.Ledger.ClockErrorMs));
        life.Episode.Note(Events.CopiesLost | Events.HistoryEnded);
        life.Writers.Resume();
        mendLine();
        foreach (Machine machine in machines) machine.Enable();
        Ambient.Sleep(4000);
        life.Operator.Achieve(old, () => $"recover {old.Any}");
        if (fence.Length > 0) life.Check(() => AwaitFence(life));
        if (hasHistory) life.Check(() => ListLost(life, lost));
        FailBack(life);
    }

    private static void AwaitFence(HandRunLife life) => ClusterLife.Eventually(Rule.NoFalseOk, DataChecks.GraceMs,
        () => life.Standby.Info("replication", "role") == "master" ? "the old source is not fenced" : null);

    private static void ListLost(HandRunLife life, Write[] lost)
    {
        string list = life.Operator.Achieve(life.Standby, () => $"lost {life.Source} {life.Standby}").Output;
        string? omitted = lost.Select(static write => write.Name).Except(Key.WritesIn(list)).FirstOrDefault();
        ClusterLife.Require(omitted is null, Rule.NoFalseOk, $"lost does not list {omitted}");
    }

    private static void FailBack(HandRunLife life)
    {
        Side old = life.Standby;
        int count = Contents.Of(life, old.Balancer).Cells.Count;
        if (life.Dice.OneIn(2)) life.Episode.StartFault(ForgottenClient);
        life.Operator.Achieve(old, () => $"standby {old} {life.Source} --cluster-replace", result => life.Check(() =>
            ClusterLife.Require(result.ExitCode != 1 || life.Call(old.Balancer, "DEL", "forgotten").IsError
                || Contents.Of(life, old.Balancer).Cells.Count == count,
                Rule.NoDestruction, $"standby has deleted the keys, has failed, and leaves the side writable: {result.Error}")));

        void ForgottenClient()
        {
            using var caller = new Caller(life, Role.Application);
            for (long endMs = Ambient.NowMs + 1500; Ambient.NowMs < endMs; Ambient.Sleep(5)) caller.Call(old.Balancer, "INCR", "forgotten");
        }
    }

    // What a side has besides its keys.
    private static string[] Belongings(HandRunLife life, Side side) =>
    [
        $"the log's age of {side.Info("changes", "changes_max_age_ms")} ms",
        .. side.MachinesOf(side.Primaries()).SelectMany(machine => life.Call(machine.Endpoint, "FUNCTION", "LIST").Elements)
            .Select(static library => $"the library {library.Find("library_name")!.Text}"),
    ];

    [GeneratedRegex("\"stamp\":(\\d+)", RegexOptions.RightToLeft)]
    private static partial Regex Stamp();
}
