using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>
/// Brings the cluster to the last write of a closed source, for one set of primaries and one run of the follower. If either changes, it
/// throws an <see cref="ImportException"/> with <see cref="ImportFault.Stale"/>.
/// </summary>
internal sealed class CutOverAttempt(
    ImportTarget target, SourceServer source, FenceConsent consent, ImportAdvice advice, ClusterRequest request, ClusterLog log)
    : IDisposable
{
    // The rest of the three seconds is for opening one side.
    private const int PauseLimitMs = 2_400, ComparesUntilMs = 1_900, PauseTimeoutMs = 700;
    private const int KeepsUpMs = 300, MaxCatchUps = 10, DrainedMs = 6_000, PollMs = 10, ObserveMs = 500;

    // Meanwhile the follower finds out whether a primary has restarted with its data.
    private const int LossPolls = 12;

    private readonly List<string> _risks = [];
    private SourceView _view = new(SourceKind.Server, []);
    private Comparison? _comparison;
    private bool _isSourceLost;
    private long _run, _caughtUpInMs, _answeredAtMs = Ambient.NowMs, _callOffAtMs = long.MaxValue;
    private volatile bool _isInterrupted;

    public long ClosedAtMs { get; private set; }

    public bool IsInterrupted => _isInterrupted;

    public bool HasSeenClusterOpen => !target.Shards[0].IsImporting;

    // The flags of cli --cluster pause for as long as it takes.
    private bool LimitsPause => request.Import.ChoosesWay && !_isSourceLost;

    private int TimeoutMs => LimitsPause ? PauseTimeoutMs : SourceFence.TimeoutMs;

    private long PatienceMs => request.PatienceSeconds * 1000L;

    private IEnumerable<FenceGap> GapsOutOfReach =>
        _view.Shards.SelectMany(static shard => shard.OutOfReach).Select(member => GapOf(member.Address, member.Problem))
            .Concat(_view.Shards.Where(static shard => shard.HasHiddenReplica).Select(static shard => GapOfHidden(shard.Primary!)));

    // An idle follower writes marks too, so batches count only during a copy.
    private long Progress => target.Copy is { HasAllSlots: true } copy ? copy.Progress : target.Shards.Sum(static it => it.Mark.Batches);

    /// <summary>All that have answered and could ever take writes, also the nodes of a cluster that have no slots.</summary>
    public static Endpoint[] MembersOf(SourceView view) =>
    [
        .. view.Primaries.Concat(view.Shards.SelectMany(static shard => shard.Replicas.Concat(shard.Rivals)))
            .Concat(view.Servers.Where(server => view.Primaries.Any(it => it.Nodes.Any(node => node.Id == server.Myself?.Id))))
            .DistinctBy(static member => member.RunId).Select(static member => member.Address),
    ];

    public void Interrupt() => _isInterrupted = true;

    /// <summary>Does all that can be done while the source serves.</summary>
    public SourceView Prepare()
    {
        log.Step(">>> Waiting until the cluster has caught up");
        AwaitSettledSource();
        if (_isSourceLost)
        {
            AwaitFollowedShards(_view);
            RequireCopies();
            return _view;
        }

        _run = target.Shards[0].Mark.Run;
        CheckFence();
        if (request.Import.Compares != false) Compare();
        request.Import.Progress.Step = "waiting until the cluster has caught up";
        CatchUp();
        consent.Require(GapsOutOfReach);
        RequireCopies();
        // This comes last: an observation waits for silent members, and all later changes are left for the pause.
        _comparison?.Narrow(LimitsPause ? ComparesUntilMs : long.MaxValue);
        return _view;
    }

    /// <summary>Follows <see cref="Prepare"/> in a dry run. Returns how long the pause would be, by the last catch-up and round.</summary>
    public long EndRehearsal()
    {
        _comparison?.ReportRehearsal();
        // The pause waits for the last writes, and again for their count.
        long pauseMs = _isSourceLost ? DrainedMs : (2 * _caughtUpInMs) + (_comparison?.ExpectedPauseMs ?? 0);
        bool isTooLong = pauseMs > PauseLimitMs || _caughtUpInMs + _comparison?.ExpectedPauseMs >= ComparesUntilMs;
        if (LimitsPause && isTooLong) _risks.Add("At this load, the pause would be too long, and be called off.");
        _risks.ForEach(risk => log.Warn($"*** {risk}"));
        return pauseMs;
    }

    /// <summary>Returns the run that has the last write.</summary>
    public long CloseSource(SourceFence fence)
    {
        // Another cut-over may have ended before this one took the record.
        target.Observe();
        if (HasSeenClusterOpen) throw CutOverLease.EndedByAnother();
        MemberFence[] primaries = [.. _view.Primaries.Select(primary => fence.At(primary.Address)!)];
        RequireConnected(primaries);
        _answeredAtMs = ClosedAtMs = Ambient.NowMs;
        if (LimitsPause) _callOffAtMs = ClosedAtMs + PauseLimitMs;
        target.Waiting = CheckPause;
        SourceFence.Try(fence.Members, static member => member.Close(), TimeoutMs);
        RequireConnected(primaries);
        foreach (MemberFence open in fence.Members.Where(fence.StaysOpen)) AcceptInPause(open);
        if (_isSourceLost) return Drain(ReadClosed(primaries));
        AwaitOffsets(ReadClosed(primaries));
        _comparison?.Repair(() => ReadClosed(primaries), LimitsPause ? ClosedAtMs + ComparesUntilMs : long.MaxValue);
        // A replica may have taken over, and taken writes, before it was closed.
        if (Array.Find(MembersOf(Observe(TimeoutMs)), member => fence.At(member) is not { IsConnected: true }) is { } unclosed)
            throw Changed($"{unclosed} has joined it, or is back");
        ReadClosed(primaries);
        CheckPause(problem: null);
        return _run;
    }

    public void Report()
    {
        _risks.ForEach(risk => log.Warn($"*** {risk}"));
        _comparison?.Report();
    }

    public void Dispose() => _comparison?.Dispose();

    private static ImportException Changed(string how) => new($"The source has changed: {how}.", ImportFault.Stale);

    private static void RequireConnected(MemberFence[] primaries)
    {
        if (Array.Find(primaries, static primary => !primary.IsConnected) is { } lost)
            throw new ImportException($"The primary {lost.Address} does not answer: {lost.Failure!.Message}.", ImportFault.Stale);
    }

    private static FenceGap GapOfHidden(SourceInfo primary) => new(primary.Address with { Port = 0 },
        $"{primary.Address} or a replica of it lists more replicas than answer at their addresses. The others could accept writes "
        + "after a failover. Stop them, and cut over when ROLE no longer lists them.");

    private FenceGap GapOf(MemberFence open) => GapOf(open.Address, open.Failure!.Message);

    private FenceGap GapOf(Endpoint server, string reason) => new(server, $"{server} cannot be made to refuse writes ({reason}). "
        + (_view.Primaries.Any(primary => primary.Address == server) ? "Stop its writers, since later writes are lost."
            : "It would accept them after a failover. Stop that replica, and cut over when its primary no longer lists it in ROLE."));

    // Otherwise a refusal would come only after the comparison, and after the other members were closed.
    private void CheckFence()
    {
        using var fence = new SourceFence(source, MembersOf(_view));
        fence.Check();
        MemberFence[] primaries = [.. _view.Primaries.Select(primary => fence.At(primary.Address)!)];
        RequireConnected(primaries);
        FenceGap[] open = [.. fence.Members.Where(fence.StaysOpen).Select(GapOf), .. GapsOutOfReach];
        // The service of a machine closes a server again after its restart.
        consent.Require([.. open, .. log.Commands.IsOnMachine ? [] : fence.GapsAfterRestart(log)]);
        if (!request.DryRun) return;
        _risks.AddRange(fence.Members.Where(static member => member is { Failure: null, IsExclusive: false })
            .Select(static member => MemberFence.WithoutRights(member.Address)));
        if (log.Commands.IsOnMachine) _risks.AddRange(fence.GapsAfterRestart(log).Select(static gap => gap.Text));
    }

    private void Compare()
    {
        log.Step(">>> Comparing all data");
        _comparison = new Comparison(source, _view, target, AwaitOffsets, request, log);
        try
        {
            _comparison.Mark();
        }
        catch (ImportException e) when (e is { IsReplyOfSource: true, Fault: ImportFault.Fatal })
        {
            throw new ImportException($"{e.Message} To cut over without comparing the data, add {log.Option("no-compare")}.");
        }
    }

    private void RequireCopies()
    {
        if (target.Floors.WhyNoWrites("The cluster") is { } reason) throw new ImportException(reason);
    }

    private void CatchUp()
    {
        for (int count = 0; count < MaxCatchUps; count++)
        {
            _view = Observe(SourceFence.TimeoutMs);
            long beganMs = Ambient.NowMs;
            AwaitOffsets(_view);
            _caughtUpInMs = Ambient.NowMs - beganMs;
            if (_caughtUpInMs < KeepsUpMs) return;
        }

        log.Warn("*** The cluster stays behind, so writes will pause for longer.");
    }

    // Waits for the first copy, and for the end of a failover or a slot move.
    private void AwaitSettledSource()
    {
        int losses = 0;
        for ((string? Text, long SinceMs) problem = (null, Ambient.NowMs); ; Ambient.Sleep(ObserveMs))
        {
            long beganMs = Ambient.NowMs;
            if (problem.Text is null) request.Import.Progress.Step = "waiting until the cluster follows the source";
            Await(() => target.Copy.HasAllSlots);
            if (Ambient.NowMs - beganMs > ObserveMs) problem.SinceMs = Ambient.NowMs;
            _view = source.Observe(target.Copy);
            string? loss = target.Copy.LossIn(_view);
            if (target.Copy.Matches(_view)) break;
            if ((loss ?? _view.Problem) is { } text && text != problem.Text)
            {
                log.Note($"*** Waiting for the source: {text}.");
                request.Import.Progress.Step = $"waiting for the source: {text}";
            }

            problem.Text = loss ?? _view.Problem;
            bool isLate = Ambient.NowMs - problem.SinceMs > PatienceMs;
            bool isGone = !_view.Primaries.Any() && (request.AcceptLoss || _view.Servers.Count == 0);
            losses = loss is null ? 0 : losses + 1;
            if (losses < LossPolls && !isGone && !isLate) continue;
            if (problem.Text is not { } reason) throw NoProgress();
            bool mayHaveData = loss is not null && !isGone && !request.AcceptLoss;
            AcceptLostSource($"The source {(isGone ? "does not answer" : "cannot be followed")} ({reason.TrimEnd('.')}). "
                + "If it is lost, the cluster may lack its last writes, or parts of them."
                + (mayHaveData ? $"\nIf the source has all data, copy it again instead of cutting over: {advice.DropCopy}" : ""));
            _isSourceLost = true;
            break;
        }

        source.CheckTyped(_view, log);
    }

    private void AcceptLostSource(string risk)
    {
        if (TransferLosses.RefusalOf(request, log, log.Loss(LossCode.SourceLost, risk, "accept-loss", request.AcceptLoss)) is { } refusal)
            throw new ImportException(refusal);
    }

    // Nobody can be asked while the source is closed. A replica that has not answered may do so in the next attempt.
    private void AcceptInPause(MemberFence open)
    {
        FenceGap gap = GapOf(open);
        if (consent.HasNamed(gap)) return;
        string option = log.Option("accept-loss");
        if (request.AcceptLoss) _risks.Add(gap.Text);
        else if (open.IsConnected) throw new ImportException(LossCheck.Decline(log, LossCode.SourceStaysOpen, gap.Text, option));
        else throw new ImportException($"{gap.Text} To go on, add {option}.", ImportFault.Stale);
    }

    // Asks all members.
    private SourceView Observe(int timeoutMs)
    {
        SourceView view = source.Observe(target.Copy, timeoutMs);
        return target.Copy.Matches(view) ? view : throw Changed(view.Problem ?? "it has had a failover or a restart, or slots have moved");
    }

    // The offsets of primaries that have refused writes all the time. They still grow, since keys expire.
    private SourceView ReadClosed(MemberFence[] primaries)
    {
        IReadOnlyDictionary<Endpoint, SourceInfo?> answers = SourceFence.Ask(primaries,
            static member => member.FormerCount is null || member.IsClosed() ? member.Describe() : null, TimeoutMs);
        RequireConnected(primaries);
        return _view with { Shards = [.. _view.Shards.Select(it => it.Primary is null ? it : it with { Primary = Now(it.Primary) })] };

        SourceInfo Now(SourceInfo before) =>
            answers.GetValueOrDefault(before.Address) is { IsPrimary: true } now && now.ReplicationId == before.ReplicationId ? now
            : throw Changed($"{before.Address} is no longer a primary that refuses writes");
    }

    private void AwaitOffsets(SourceView view) => Await(() =>
    {
        _comparison?.NoteChanges();
        if (target.Shards[0].Mark.Run != _run || !target.Copy.Matches(view)) throw Changed("the follower has had to connect anew");
        return target.Copy.HasReached(view);
    });

    // The accepted loss does not cover the primaries that are healthy.
    private void AwaitFollowedShards(SourceView view)
    {
        foreach (SourceShard shard in view.Shards.Where(target.Copy.CanCatchUpWith).ToArray())
            Await(() => target.Copy.PositionIn(shard)?.Offset >= shard.Primary!.Offset, shard);
    }

    // The follower may still have writes of lost primaries in its files.
    private long Drain(SourceView view)
    {
        AwaitFollowedShards(view);
        for ((long Offsets, long AtMs) last = (-1, Ambient.NowMs); Ambient.NowMs - last.AtMs < DrainedMs; Ambient.Sleep(ObserveMs))
        {
            Await(() => target.Copy.HasAllSlots);
            // What a closed primary sends after its last write does not count.
            long offsets = target.Copy.Progress
                - view.Shards.Sum(shard => target.Copy.PositionIn(shard) is { } it ? Math.Max(0, it.Offset - shard.Primary!.Offset) : 0);
            if (offsets != last.Offsets) last = (offsets, Ambient.NowMs);
        }

        return target.Shards[0].Mark.Run;
    }

    private void Await(Func<bool> isDone, SourceShard? awaited = null)
    {
        (long Progress, long AtMs) last = (-1, Ambient.NowMs);
        for (long beganMs = Ambient.NowMs; ; Ambient.Sleep(Ambient.NowMs - beganMs < PauseLimitMs ? PollMs : 10 * PollMs))
        {
            target.Observe();
            _answeredAtMs = Ambient.NowMs;
            if (HasSeenClusterOpen && target.Shards.Any(static shard => !shard.IsImporting && shard.KeyCount > 0))
                throw CutOverLease.EndedByAnother();
            if (isDone()) return;
            long progress = awaited is not null && target.Copy.HasAllSlots ? target.Copy.PositionIn(awaited)?.Offset ?? 0 : Progress;
            if (progress != last.Progress) last = (progress, Ambient.NowMs);
            if (Ambient.NowMs - last.AtMs > PatienceMs) throw awaited is null ? NoProgress() : StaysBehind(awaited.Primary!);
        }
    }

    private ImportException NoProgress() =>
        new($"The cluster does not catch up. This must be running, and shows the reason: {advice.Follow}");

    private ImportException StaysBehind(SourceInfo primary) =>
        new($"The cluster lacks writes of {primary.Address}, which still answers. To go on without them, stop that server. "
            + $"To get them, this must be running, and not waiting for an answer: {advice.Follow}");

    // Runs with each request to the cluster in the pause, and while one waits.
    private void CheckPause(string? problem)
    {
        if (_isInterrupted) throw new ImportException("Interrupted.");
        if (problem is not null && Ambient.NowMs - _answeredAtMs > PatienceMs) throw new ImportException($"{problem}.");
        if (Ambient.NowMs < _callOffAtMs) return;
        throw new ImportException($"Writes would pause for more than 3 seconds. {problem ?? "Cut over when the source has fewer writes"}.",
            ImportFault.Stale);
    }
}
