using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Backups, restores and imports fail if slots move meanwhile. So they hold up all moves. Repairs go on. A rebalance moves slots itself,
/// so its hold is exclusive: it begins only if there is no other, and later ones wait for its end.
/// </summary>
internal sealed class SlotHold(Endpoint member, ClusterRequest request, ClusterLog log)
{
    private const int StepMs = 60_000, PollEveryMs = 200, ShortPatienceMs = 2000, LongPatienceMs = 15_000, SignalMs = 500;
    private const string NotHeld = "*** The slots could not be held in place. Let no machine join or leave meanwhile.";

    private const int FirstExclusiveId = SlotLease.FirstRebalanceId, ExclusiveIdCount = SlotLease.PeriodMs - FirstExclusiveId;

    private readonly long _id = request.Command == "rebalance" ? FirstExclusiveId + Draw(ExclusiveIdCount) : Draw(FirstExclusiveId);
    private volatile SlotLease[] _earlierHolds = [];
    private volatile Stage _stage;

    // Whether the command runs without its hold, so that each renewal asks for it again.
    private volatile bool _isMissing;
    private long _renewUntilMs = long.MaxValue;

    // A hold that is only requested may still be committed.
    private enum Stage { None, Requested, Taken }

    private bool IsAnswerOverdue => Ambient.NowMs > Volatile.Read(ref _renewUntilMs);

    private bool IsExclusive => _id >= FirstExclusiveId;

    private bool IsRefused => _earlierHolds.Any(hold => Conflicts.Between(hold.Kind, new SlotLease(_id, 0).Kind) == Conflict.Refuse);

    /// <summary>Unless its hold is exclusive, the command runs in any case, as for a user who may not change the goal.</summary>
    public int Run(Func<int> command)
    {
        using IDisposable? interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, ReleaseAtSignal);
        using IDisposable? terminate = Ambient.BeforeSignal(PosixSignal.SIGTERM, ReleaseAtSignal);
        using var ended = new CancellationTokenSource();
        Task<bool> renewal = Ambient.Start(() => Renew(ended.Token));
        log.Hold = this;
        try
        {
            Take();
            if (IsRefused)
            {
                return log.Fail("Another command, such as a restore, holds the slots in place. Try again when it has ended, or three "
                    + "minutes after it was killed.");
            }

            return IsExclusive && _stage != Stage.Taken ? log.Fail("No slot was moved. Run the command again.") : command();
        }
        finally
        {
            log.Hold = null;
            ended.Cancel();
            if (!Ambient.ResultOf(renewal)) log.Warn("*** The last request to keep the slots in place has failed.");
            if (!TryRelease()) log.Warn("*** The hold on the slots could not be released. It expires within three minutes.");
        }
    }

    /// <summary>Lets the hold expire while nobody answers. A late consent counts only if the command's plan still fits.</summary>
    public bool AwaitConsent(Func<bool> ask)
    {
        HashSet<string>? before = Roles();
        Volatile.Write(ref _renewUntilMs, Ambient.NowMs + SlotLease.PeriodMs);
        bool isAccepted = ask();
        bool isLate = IsAnswerOverdue;
        Volatile.Write(ref _renewUntilMs, long.MaxValue);
        if (!isAccepted || !isLate) return isAccepted;
        Take();
        if (before is not null && Roles()?.IsSupersetOf(before) == true) return true;
        log.Fail("The cluster has changed, or has not responded, while the question was open. Run the command again.");
        return false;
    }

    private static long Draw(int count) => BitConverter.ToUInt32(Ambient.RandomBytes(sizeof(uint))) % count;

    // The manager looks at a new goal when its step is over.
    private static bool AwaitManager(GoalStore cluster) =>
        Polling.Until(() => cluster.Read(out _) is { Status.Reason: not WaitReason.NewGoal }, StepMs, PollEveryMs);

    private GoalStore Cluster(int patienceMs) => new(member, request.Credentials, log.Commands) { PatienceMs = patienceMs };

    private void Take()
    {
        GoalStore cluster = Cluster(ShortPatienceMs);
        if (cluster.Read(out ClusterError? error, readsCopy: true) is not var (copy, _))
        {
            if (error is not null) log.Warn($"{NotHeld} {error.Message}");
            return;
        }

        bool isMoveDue = copy.IsMoveDue;
        // While no move is due, the manager has none under way, and it sees the hold before it begins one.
        bool isHeld = !isMoveDue && cluster.AmendHolds((goal, unixMs) =>
        {
            isMoveDue = goal.IsMoveDue;
            return isMoveDue ? goal.SlotHolds : Request(goal, unixMs).SlotHolds;
        }) is null;
        if (isMoveDue) TakeBetweenMoves();
        else if (!isHeld) log.Warn(NotHeld);
        else if (_stage == Stage.Requested) _stage = Stage.Taken;
        if (IsExclusive) return;
        _isMissing = _stage != Stage.Taken;
        AwaitRebalance();
    }

    private void AwaitRebalance()
    {
        static bool HasExclusive(IEnumerable<SlotLease> holds) =>
            holds.Any(static hold => Conflicts.Between(hold.Kind, OperationKind.SlotHold) == Conflict.Wait);
        if (!HasExclusive(_earlierHolds)) return;
        log.Step(">>> Waiting until a rebalance has ended or is interrupted. If it was killed, that takes up to three minutes...");
        GoalStore cluster = Cluster(LongPatienceMs);
        long readAtMs = Ambient.NowMs;
        for (bool isRunning = true; isRunning; Ambient.Sleep(PollEveryMs))
        {
            // This changes nothing. It reads the committed holds with the cluster's time.
            bool isRead = cluster.Read(out _, readsCopy: true) is not null && cluster.AmendHolds((goal, unixMs) =>
            {
                isRunning = HasExclusive(goal.WithoutExpiredHolds(unixMs).SlotHolds);
                return goal.SlotHolds;
            }) is null;
            if (isRead) readAtMs = Ambient.NowMs;
            if (Ambient.NowMs - readAtMs < StepMs) continue;
            log.Warn("*** The cluster has not confirmed the end of the rebalance.");
            break;
        }

        AwaitMoves();
    }

    private void TakeBetweenMoves()
    {
        log.Step(">>> Asking the manager to move no slots until this command has ended...");
        GoalStore cluster = Cluster(LongPatienceMs);
        if (cluster.Amend(Request) is null)
        {
            if (_stage == Stage.None) return;
            _stage = Stage.Taken;
            AwaitMoves();
            if (AwaitManager(cluster)) return;
        }

        log.Warn("*** No manager has confirmed that.");
    }

    private ClusterGoal Request(ClusterGoal goal, long unixMs)
    {
        // Before the first request, a hold with the same id is another command's.
        _earlierHolds = [.. goal.WithoutExpiredHolds(unixMs).SlotHolds.Where(hold => hold.Id != _id || _stage == Stage.None)];
        if (IsRefused) return goal;
        _stage = Stage.Requested;
        return (goal with { SlotHolds = [.. OtherHolds(goal), SlotLease.Beginning(_id, unixMs)] }).WithoutExpiredHolds(unixMs);
    }

    private IEnumerable<SlotLease> OtherHolds(ClusterGoal goal) => goal.SlotHolds.Where(hold => hold.Id != _id);

    /// <summary>Returns whether the last renewal has succeeded. A hold that <c>resume</c> has ended does not return.</summary>
    private bool Renew(CancellationToken ended)
    {
        GoalStore cluster = Cluster(ShortPatienceMs);
        bool isRenewed = true;
        while (!ended.IsCancellationRequested)
        {
            // A read learns the other nodes, and chooses one that responds.
            bool hasGoal = cluster.Read(out _, readsCopy: true) is not null;
            if (_stage == Stage.Taken && !IsAnswerOverdue)
            {
                isRenewed = hasGoal && cluster.AmendHolds((goal, unixMs) =>
                    goal.SlotHolds.Select(hold => hold.Id == _id ? SlotLease.Beginning(_id, unixMs) : hold)) is null;
            }
            else if (_isMissing && hasGoal && !IsAnswerOverdue
                && cluster.AmendHolds((goal, unixMs) => Request(goal, unixMs).SlotHolds) is null)
            {
                (_stage, _isMissing) = (Stage.Taken, false);
            }

            Ambient.SleepUnlessCanceled(SlotLease.PeriodMs, ended);
        }

        return isRenewed;
    }

    private bool TryRelease() => _stage == Stage.None || Cluster(patienceMs: 0).AmendHolds((goal, _) => OtherHolds(goal)) is null;

    // The command works on until this returns. A hold that is not released by then expires.
    private void ReleaseAtSignal() => Ambient.Wait(Ambient.Start(TryRelease), SignalMs);

    private void AwaitMoves()
    {
        using ClusterMap? map = ClusterMap.Load(member, request.Credentials, out _);
        if (map is not null) _ = new SlotImport(map, log, request).AwaitOthers();
    }

    /// <summary>Each node with its primary and its slots; null if the cluster does not respond.</summary>
    private HashSet<string>? Roles()
    {
        using ClusterMap? map = ClusterMap.Load(member, request.Credentials, out _);
        return map?.Nodes.Select(static node => $"{node.Id} {node.View.MasterId} {Layout.Text(node.Slots, brackets: false)}").ToHashSet();
    }
}
