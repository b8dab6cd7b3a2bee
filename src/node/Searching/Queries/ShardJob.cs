using System;
using System.Collections.Generic;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Bus;

namespace Hexad.Searching;

/// <summary>The part of a query on one node: waits until the index has the writes to its slots, and then runs in slices.</summary>
internal sealed class ShardJob(SearchModule module, LiveIndex live, IndexQuery query, ReadableKeys rights, TimeLimit limit) : IDisposable
{
    private int _generation;
    private long? _ticket;
    private long _chargedBytes;
    private bool _hasStepped;
    private bool _isLate;

    /// <summary>The slots to answer for; null outside a sharded cluster.</summary>
    public SlotSet? Slots { get; init; }

    public TextStatistics? Statistics { get; init; }

    /// <summary>Whether it only counts the terms of the query, for the statistics.</summary>
    public bool CountsTerms { get; init; }

    /// <summary>False within EXEC and scripts.</summary>
    public bool MayWait { get; init; } = true;

    public ShardRun? Run { get; private set; }

    public string? Error { get; private set; }

    public List<string> Warnings { get; } = [];

    public JobState Step(ref SliceBudget budget)
    {
        if (!rights.AllowsCommand) return Fail(SearchErrors.CommandDenied);
        if (module.Indexes.IsLoading) return Fail(SearchErrors.RoleChanged);
        if (live.IsDropped)
            return Fail(module.Indexes.Find(live.Entry.Name) is null ? query.NoIndex(live.Entry.Name) : SearchErrors.RoleChanged);
        module.Indexes.Follow().Refresh();
        if (live.Generation != _generation) Dispose();
        if (_hasStepped && !_isLate && limit.IsOver())
        {
            string[] reasons = Run is null ? [SearchErrors.Building(live.Progress)] : [];
            if (!limit.AllowsPart) return Fail(string.Join(". ", [SearchErrors.Timeout, .. reasons]));
            Warnings.AddRange([SearchErrors.TimeoutWarning, .. reasons]);
            _isLate = true;
        }

        _hasStepped = true;
        if (Run is null && query.WaitsForBuild && !_isLate && !live.Covers(Slots))
        {
            _ticket = null;
            if (module.Indexes.Advance(live, ref budget) == JobState.Waits) return Fail(SearchErrors.OutOfMemory(live.Progress));
            if (budget.IsSpent || !live.Covers(Slots)) return JobState.HasMore;
        }

        if (Run is null && query.WaitsForBuild && !_isLate && !live.Index.CatchUpForQuery(_ticket ??= live.Index.Ticket, ref budget))
            return JobState.HasMore;

        Run ??= Begin();
        if (MayWait && Run.ResultBytes is not null && !module.Results.Admits(this)) return JobState.Waits;
        bool isDone = Run.Step(ref budget);
        module.Results.Charge((Run.ResultBytes ?? 0) - _chargedBytes);
        _chargedBytes = Run.ResultBytes ?? 0;
        if (_isLate && !isDone) Run.Stop();
        Error = Run.Error;
        return isDone || Error is not null ? JobState.Done : Run.IsWaiting ? JobState.Waits : JobState.HasMore;
    }

    public void Dispose()
    {
        Run?.Dispose();
        module.Results.Release(this, _chargedBytes);
        (Run, _chargedBytes) = (null, 0);
    }

    private ShardRun Begin()
    {
        (_generation, _ticket) = (live.Generation, null);
        live.WasUsed |= query.ReadsDocuments;
        if (query.ReadsDocuments && !CountsTerms) live.QueryCount++;
        KeyFilter? mayRead = rights.Filter;
        var scope = new SearchScope(Slots, live.HasLeftovers ? key => live.HasKey(key) && mayRead?.Invoke(key) != false : mayRead);
        return CountsTerms
            ? new TermCount(new StatisticsRun(live.Index, query.Scored!, scope))
            : query.Begin(new Shard(live.Index, scope, Statistics) { Live = live, Rights = rights });
    }

    private JobState Fail(string error)
    {
        Error = error;
        return JobState.Done;
    }

    private sealed class TermCount(StatisticsRun run) : ShardRun
    {
        public override string? Error => run.Error;

        public override bool Step(ref SliceBudget budget) => run.Step(ref budget);

        public override byte[] ToBytes() => run.Result.ToBytes();

        public override void Dispose()
        {
            run.Dispose();
            base.Dispose();
        }
    }
}
