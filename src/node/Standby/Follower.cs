using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Standby;

/// <summary>A standby's primary: asks the source for copies and changes, stores them, and applies those that are due.</summary>
internal sealed class Follower(
    NodeState node, ServingModule serving, CallsModule calls, ShardStore store, SourceWrites writes, FirstCopy copy, Survey survey,
    BarrierWait barrier, GroupAdoption adoption)
{
    private const int RetryMs = 5_000, UsualLagMs = 1_000, CountLifetimeMs = 2_000, LeadsPerTimeout = 20;

    private readonly SourceWatch _watch = new(node, serving, store);
    private SourceLink? _link;
    private (StandbyShard? Rules, StandbySource? Source) _linkedFor;
    private (Pull Pull, PulledPage Page)? _arrived;
    private (long SourceStamp, long BytesBehind, MonotonicMs At)? _heard;
    private (string Text, MonotonicMs Until)? _refusal;
    private SourceFault? _logged;
    private bool _isCopyUncommitted;
    private MonotonicMs? _uncommittedSince;
    private SlicedJob? _job;

    public MonotonicMs NextWake => _link?.NextWake is { } next && next < _watch.NextWake ? next : _watch.NextWake;

    public bool IsLinkUp => _link is { IsConnected: true, Problem: null };

    /// <summary>The time since the last changes or progress have come; -1 if none have.</summary>
    public long LastHeardMs => _heard is { } heard ? node.Now.Monotonic - heard.At : -1;

    public Progress Progress
    {
        get
        {
            if (!store.State.Role.IsStandby()) return Progress.None;
            bool isKnown = _heard is not null && _link is { Problem: null or { Fault: SourceFault.Unavailable } } && survey.Promotable > 0;
            long lagMs = isKnown ? LagBehind(survey.Promotable) : -1;
            (Cause cause, string detail) = Halt() ?? Delay(lagMs);
            // Only a page brings the number of bytes. A node without memory asks for none, and a stalled source does not count all.
            bool isCounted = !IsShortOfMemory && cause != Cause.SourceStalled && LastHeardMs <= CountLifetimeMs;
            long lagBytes = isKnown && isCounted ? _heard!.Value.BytesBehind + store.State.WindowBytes : -1;
            return new Progress(copy.Copied.Bytes, lagMs, lagBytes, cause,
                string.Concat(detail.Select(static c => char.IsControl(c) ? ' ' : c)));
        }
    }

    private bool IsShortOfMemory => _watch.Room == Room.Lacking;

    // The limits of the source's log are no reason for a new link.
    private StandbySource? Followed => store.State is { Role: StandbyRole.Copying or StandbyRole.Following, Source: { } source }
        ? source with { MaxAgeMs = 0, MaxBytes = 0 }
        : null;

    // While a shard lacks memory, all stop at one stamp. Their windows then become empty, so that slots can move to a new shard.
    private ChangeStamp Ceiling => _watch.Room != Room.Enough || survey.HasFullShard ? survey.GreatestStored : ChangeStamp.End;

    // No client waits for these writes. A replica that fell behind by the timeout would leave the in-sync set, after which nothing would
    // wait for it, and it would soon need a full copy.
    private bool IsTooFarAhead =>
        _uncommittedSince is { } since && node.Now.Monotonic - since > node.Options.ClusterDurableTimeoutMs / LeadsPerTimeout;

    public void Tick()
    {
        _link?.Tick();
        _watch.Tick();
    }

    /// <summary>Forgets all that has come from the source and is not stored.</summary>
    public void Restart()
    {
        Unlink();
        _watch.End();
        (_heard, _refusal) = (null, null);
    }

    /// <summary>Does what is possible now. <paramref name="rules"/> is null unless this node is the primary of a standby's shard.</summary>
    public void Advance(StandbyShard? rules)
    {
        StandbySource? source = rules is null ? null : Followed;
        if (_linkedFor != (rules, source)) Restart();
        _linkedFor = (rules, source);
        if (rules is null || !store.MayWrite) return;
        rules.EndCopy(store.Owned);
        if (source is not null) _watch.Advance(rules, source);
        else if (store.State.Role == StandbyRole.Stopped) _watch.NoteShape(rules);
        if (IsTooFarAhead) return;
        // While no shard stores, all come to rest at the least stored stamp, where a backup finds each transaction whole.
        bool isHeld = serving.OpenTransactions!.IsHeldForBackup;
        if (!isHeld && _arrived is var (pull, page)) Store(rules, pull, page);
        if (rules.HasDue || copy.HasPieces) serving.Background.SlotMoves.Wake(_job ??= Apply);
        bool mayAsk = _link is not { IsBusy: true } && !copy.HasPieces && !_isCopyUncommitted && !(node.Now.Monotonic < _refusal?.Until);
        if (source is not null && mayAsk && !isHeld) Ask(rules, source);
    }

    private void Ask(StandbyShard rules, StandbySource source)
    {
        SlotRanges served = store.Served, missing = served.Without(store.State.Stored.Slots);
        if (!missing.IsEmpty)
        {
            // Until then, a shard could still spread the definitions of search that it had before.
            if (!survey.AreAllStandby || _watch.Room != Room.Enough) return;
            if (adoption.MayCopy) LinkTo(source).Copy(missing, copy.Add);
            else adoption.Advance(LinkTo(source));
        }
        else if (rules.NextPull(served, node.Options.StandbyWindowBytes) is { } pull && pull.Stored < Ceiling && barrier.MayPull)
        {
            LinkTo(source).Pull(pull.Slots, pull.After, page =>
                (_arrived, _heard, _logged) = ((pull, page), (page.SourceStamp, page.BytesBehind, node.Now.Monotonic), null));
        }
    }

    private SourceLink LinkTo(StandbySource source) => _link ??= new SourceLink(node, serving, new Endpoint(source.Host, source.Port), Log)
    {
        Pin = new SourcePin(source.Identity, source.Era),
        Name = SourceLink.NameOf(source),
    };

    private void Log(SourceProblem problem)
    {
        if (_logged != problem.Fault) node.Host.Log(LogLevel.Warning, $"The standby cannot follow its source: {problem.Text}");
        _logged = problem.Fault;
    }

    private void Unlink()
    {
        if (_link is null) return;
        _link.Dispose();
        (_link, _arrived) = (null, null);
        copy.Abandon();
        adoption.Restart();
    }

    private void Store(StandbyShard rules, Pull pull, PulledPage page)
    {
        _arrived = null;
        List<StoredChange> changes = barrier.Admit(
            page.Changes.Select(static it => new StoredChange(new(it.Position.Stamp), it.Position.Slot, it.Database, it.Command)));
        foreach (StoredChange change in changes)
        {
            if (writes.WhyUnfit(change) is not { } reason) continue;
            Refuse(reason);
            return;
        }

        _refusal = null;
        var ceiling = ChangeStamp.Min(Ceiling, barrier.Ceiling);
        if (page.End.Stamp <= ceiling) rules.Receive(pull, changes, page.End, store.Served);
        else if (pull.Stored < ceiling)
            rules.Receive(pull, changes.Where(change => change.Stamp <= ceiling), ChangePosition.EndOf(ceiling), store.Served);
        if (changes.Count > 0) WatchCommit();
    }

    private void Refuse(string reason)
    {
        if (_refusal?.Text != reason) node.Host.Log(LogLevel.Warning, $"The standby cannot follow its source: {reason}");
        _refusal = (reason, node.Now.Monotonic + RetryMs);
        Unlink();
    }

    // A step has whole stamps, so no read of one shard sees half of a transaction.
    private JobState Apply(ref SliceBudget budget)
    {
        if (store.Rules is not { } rules || rules != _linkedFor.Rules || !store.MayWrite || IsTooFarAhead) return JobState.Done;
        // The pieces may be those of a source that an order has just replaced.
        if (copy.HasPieces && Followed != _linkedFor.Source) return JobState.Done;
        if (copy.HasPieces || store.State.WindowBytes > node.Options.StandbyWindowBytes / 8) serving.Background.SlotMoves.Hurry();
        (SliceBudget left, string? copyFault, bool hadPieces) = (budget, null, copy.HasPieces);
        writes.InLongUnit(() =>
        {
            while (rules.HasDue && !left.IsSpent) ApplyStamp(rules, ref left);
            while (copy.HasPieces && !left.IsSpent && copyFault is null) copyFault = copy.Continue(rules, ref left);
        });
        budget = left;
        WatchCommit();
        if (copyFault is not null) Refuse(copyFault);
        else if (hadPieces && !copy.HasPieces) AwaitCommit();
        return rules.HasDue || copy.HasPieces ? JobState.HasMore : JobState.Done;
    }

    private void ApplyStamp(StandbyShard rules, ref SliceBudget budget)
    {
        budget.Spend(store.State.FirstChanges.Count);
        string? fault = writes.Apply(store.State.FirstChanges);
        if (fault is not null && store.State.Fault is null)
            node.Host.Log(LogLevel.Warning, $"The standby stops following, since its data differs from that of its source: {fault}");
        rules.EndStamp(fault);
    }

    private void WatchCommit()
    {
        if (_uncommittedSince is not null) return;
        _uncommittedSince = node.Now.Monotonic;
        calls.WhenCommitted(_ => _uncommittedSince = null);
    }

    // The copy must not outrun the replicas.
    private void AwaitCommit()
    {
        (_isCopyUncommitted, _refusal) = (true, null);
        calls.WhenCommitted(_ => _isCopyUncommitted = false);
    }

    // By this node's clock, since stamps need not tell the time.
    private long LagBehind(ChangeStamp stamp) => Math.Max(0, _heard!.Value.SourceStamp + LastHeardMs - stamp);

    private (Cause, string)? Halt() =>
        store.State.Fault is { } fault ? (Cause.Diverged, $"{fault}. To copy again, send CLUSTER STANDBY RESET and make it a standby anew")
        : store.State.Role == StandbyRole.Stopped ? (Cause.Stopped, "It has been stopped for a promotion")
        : adoption.NeedsNewCopy ? (Cause.ChangesLost, "A shard lacks its copy, and the source has changed its key groups meanwhile")
        : _refusal is { } refusal ? (Cause.Unsupported, refusal.Text)
        : IsShortOfMemory ? (Cause.OutOfMemory, "The source has more data than fits. Raise maxmemory, or move slots to another shard")
        : store.HasDiskFailed ? (Cause.Disk, "This node cannot write to its disk")
        : (_link?.Problem ?? (_watch.Room == Room.Unknown ? _watch.Problem : null)) is { } problem ? (CauseOf(problem.Fault), problem.Text)
        : store.IsPaused ? (Cause.Paused, "Writes are paused")
        : null;

    private static Cause CauseOf(SourceFault fault) => fault switch
    {
        SourceFault.OtherEra => Cause.NewEra,
        SourceFault.ChangesLost => Cause.ChangesLost,
        SourceFault.OtherIdentity or SourceFault.NoLog => Cause.OtherSource,
        SourceFault.Version or SourceFault.Malformed => Cause.Unsupported,
        SourceFault.Unavailable => Cause.SourceStalled,
        _ => Cause.SourceUnreachable,
    };

    private (Cause, string) Delay(long lagMs)
    {
        ChangeStamp stored = store.State.StoredOf(store.Owned);
        if (stored == 0) return (Cause.Copying, survey.AreAllStandby ? adoption.Detail : "Another shard has yet to become a standby");
        if (lagMs is >= 0 and <= UsualLagMs) return (Cause.None, "");
        if (barrier.Detail is { } detail) return (Cause.OtherShard, detail);
        if (survey.Error is { } error) return (Cause.OtherShard, error);
        bool waitsForOthers = store.Rules is { HasDue: false } rules && rules.Limit < stored - UsualLagMs / 2;
        if (waitsForOthers || survey.HasFullShard) return (Cause.OtherShard, "Another shard of the standby is further behind");
        return _heard is null or { BytesBehind: > 0 } || store.State.WindowBytes > 0 || lagMs < 0 ? (Cause.CatchingUp, "")
            : (Cause.SourceStalled, "");
    }
}
