// A query at the node that the client has called.
//
//   one shard       parse ─▶ run here ───────────────────────────────────────▶ finish ─▶ reply
//   several shards  parse ─▶ [all shards count terms] ─▶ all shards run ─────▶ finish ─▶ reply
//                     ▲──── level the catalogs ◀──── a shard has another definition, or this node has none that fits
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>One query. <paramref name="done"/> gets the finished query; an error goes to the caller.</summary>
internal sealed class Coordination(SearchModule module, Caller caller, SearchCall call, Action<IndexQuery> done)
{
    private const int MaxLevellings = 5;

    private readonly NodeState _node = module.Node;
    private readonly long _term = module.Serving.Commit.Gate.EndedTerms;
    private readonly SearchSettings _settings = module.Settings.Current;
    private readonly ShardQueries? _shards = caller.MayWait ? module.Shards : null;
    private readonly MonotonicMs _began = module.Node.Now.Monotonic;
    private IndexQuery? _query;
    private TimeLimit? _limit;
    private long _fingerprint;
    private int _levellings;
    private KeyMoveWait? _moveWait;

    private IndexQuery Query => _query!;

    private bool MayLackSlots => Query.MayBePartial && _node.Options.SearchPartialResults;

    public void Begin(Catalog catalog)
    {
        _query?.Dispose();
        _query = QueryKinds.Create(call.Row.Name);
        CatalogEntry? index = catalog.Resolve(call.Name);
        string? error = index is null
            ? Query.NoIndex(call.Name)
            : Query.Parse(new QueryContext(module, catalog, index.Definition!, [.. call.Arguments.Skip(2)])
            {
                Settings = _settings,
                User = caller.Session?.User,
                Resp3 = caller.Session is { Resp3: true },
            });
        if (error is not null)
        {
            if (_shards is null || _levellings++ > 0) Fail(error);
            else if (MayLackSlots) module.Cluster!.Gather(Begin, Fail);
            else module.Cluster!.Level(Begin, Fail);
            return;
        }

        (_limit, _fingerprint) = (_limit ?? TimeLimit.Of(_node, Query), index!.Fingerprint);
        if (_shards is null) RunHere(module.Indexes[index.Name]);
        else if (Query.Scored is null) Ask(countsTerms: false, null, AddParts);
        else Ask(countsTerms: true, null, AddStatistics);
    }

    private void RunHere(LiveIndex live)
    {
        var job = new ShardJob(module, live, Query, new ReadableKeys(caller.Session?.User, call), _limit!) { MayWait = caller.MayWait };
        module.Jobs.Run((ref budget) =>
        {
            if (!caller.IsGone && job.Step(ref budget) is not JobState.Done and var state) return state;
            Query.Warnings.AddRange(job.Warnings);
            string? error = caller.IsGone ? SearchErrors.Abandoned : job.Error;
            if (error is null) Query.Add(job.Run!);
            job.Dispose();
            Conclude(error);
            return JobState.Done;
        }, caller.MayWait);
    }

    private void Level()
    {
        if (++_levellings > MaxLevellings) Fail(SearchErrors.KeepsChanging);
        else module.Cluster!.Level(Begin, Fail);
    }

    private void Ask(bool countsTerms, TextStatistics? statistics, Action<List<byte[]>> then)
    {
        int endedMoveCount = _node.KeySlots.EndedMoveCount;
        if (MayMissMovedKeys(endedMoveCount))
        {
            BeginAfterKeyMove();
            return;
        }

        var request = new ShardRequest(call, _fingerprint, _settings, _limit!, countsTerms, statistics);
        _shards!.Ask(caller.Session, request, MayLackSlots, results =>
        {
            Query.Warnings.AddRange([.. results.Warnings.Except(Query.Warnings)]);
            if (results.Error is { } error) Fail(error);
            else if (results.DefinitionsDiffer) Level();
            else if (MayMissMovedKeys(endedMoveCount)) BeginAfterKeyMove();
            else then(results.Parts);
        });
    }

    // A hash tag can put a key with any prefix into a group, so a move concerns every index.
    private bool MayMissMovedKeys(int endedMoveCount) =>
        Query is not InfoQuery && (_node.KeySlots.Move is not null || _node.KeySlots.EndedMoveCount != endedMoveCount);

    // The query gets its whole time again, since it may return a part when that is over.
    private void BeginAfterKeyMove()
    {
        _limit = null;
        _moveWait ??= _shards!.NewMoveWait();
        bool isWaiting = _moveWait.TryWait(() =>
        {
            if (caller.IsGone) Fail(SearchErrors.Abandoned);
            else Begin(module.Definitions.Current);
        });
        if (!isWaiting) Fail(KeyMoveWait.Incomplete);
    }

    private void AddStatistics(List<byte[]> parts)
    {
        List<TextStatistics> all = [.. parts.Select(static part => TextStatistics.FromBytes(part)).OfType<TextStatistics>()];
        foreach (TextStatistics other in all.Skip(1)) all[0].Add(other);
        if (all.Count < parts.Count) Fail(SearchErrors.BadMessage);
        else Ask(countsTerms: false, all[0], AddParts);
    }

    private void AddParts(List<byte[]> parts) => Conclude(parts.TrueForAll(Query.Add) ? null : SearchErrors.BadMessage);

    private void Conclude(string? error)
    {
        if (error is not null) Fail(error);
        else module.Jobs.Run(Finish, caller.MayWait);
    }

    private JobState Finish(ref SliceBudget budget)
    {
        string? error = caller.IsGone ? SearchErrors.Abandoned : Query.Error;
        if (error is null && !Query.Finish(ref budget) && Query.Error is null)
        {
            if (_limit!.AllowsPart || !_limit.IsOver()) return JobState.HasMore;
            error = SearchErrors.Timeout;
        }

        // What this node has read in a term that has ended may never be committed.
        if (_shards is null && module.Serving.Commit.Gate.EndedTerms != _term) error ??= SearchErrors.RoleChanged;
        if ((error ?? Query.Error) is { } failure)
        {
            Fail(failure);
            return JobState.Done;
        }

        Count(null, Query.Warnings);
        done(Query);
        Query.Dispose();
        return JobState.Done;
    }

    // The dispatcher has measured the first slice only. The slow log gets the time that the client has waited.
    private void Count(string? error, List<string> warnings)
    {
        if (Query.ReadsDocuments) module.Figures.Count(call, error, warnings);
        long us = (_node.Now.Monotonic - _began) * 1000, slowUs = _node.Options.SlowlogLogSlowerThanUs;
        if (slowUs <= 0 || us < slowUs || caller.Session is not { IsClosing: false } session) return;
        var ranges = new ArgumentRange[call.Arguments.Count];
        List<byte> bytes = [];
        for (int i = 0; i < ranges.Length; bytes.AddRange(call.Arguments[i++])) ranges[i] = new(bytes.Count, call.Arguments[i].Length);
        module.Serving.Observer.LogIfSlow(session, new Arguments(bytes.ToArray(), ranges), hidden: 0, us);
    }

    private void Fail(string error)
    {
        Count(error, []);
        Query.Dispose();
        caller.Fail(error);
    }
}
