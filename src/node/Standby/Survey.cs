using System;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Standby;

/// <summary>A standby's primary asks all shards again and again how far they have stored, and copies the functions of slot 0.</summary>
internal sealed class Survey(NodeState node, CallsModule calls, ShardStore store, FunctionCopy functions)
{
    private const int UrgentMs = 10, IdleMs = 200;

    private StandbyShard? _rules;
    private StandbySource? _source;
    private PendingRpc? _pending;
    private (SlotStamps? Stored, StandbyRole Role, ChangeStamp Limit) _seen;
    private MonotonicMs _endedAt, _changedAt;
    private int _shardCount;

    /// <summary>The last complete answer of this term, or null.</summary>
    public StandbyView? View { get; private set; }

    /// <summary>Why the last survey has failed, or null.</summary>
    public string? Error { get; private set; }

    public ChangeStamp Promotable { get; private set; }

    /// <summary>Whether a shard has stopped for lack of memory.</summary>
    public bool HasFullShard { get; private set; }

    /// <summary>Then the stamp of the shard that is furthest ahead, and otherwise 0.</summary>
    public ChangeStamp GreatestStored { get; private set; }

    public bool AreAllStandby => View?.Reports.All(report => report.Role.IsStandby() && report.Source!.HasLogOf(_source)) == true;

    public MonotonicMs NextWake => _rules is null || _pending is not null ? new MonotonicMs(long.MaxValue) : _endedAt + PauseMs;

    // Each shard asks each, so a large cluster asks less often. So does a shard that has waited for long.
    private long PauseMs => store.State.WindowBytes == 0 && store.State.Role != StandbyRole.Stopped ? IdleMs
        : Math.Min(IdleMs, UrgentMs + _shardCount + Math.Max(0, _endedAt - _changedAt) / 4);

    /// <summary><paramref name="rules"/> is null unless this node is the primary of a standby's shard.</summary>
    public void Advance(StandbyShard? rules)
    {
        if (rules != _rules || (rules is not null && !store.State.Source!.HasLogOf(_source)))
        {
            Cancel();
            (_rules, _source, View, Promotable, Error, _endedAt) = (rules, store.State.Source, null, default, null, default);
            (HasFullShard, GreatestStored) = (false, default);
        }

        if (rules is null) return;
        (SlotStamps, StandbyRole, ChangeStamp) seen = (store.State.Stored, store.State.Role, rules.Limit);
        if (seen != _seen) (_seen, _changedAt) = (seen, node.Now.Monotonic);
        if (node.Now.Monotonic < NextWake) return;
        _pending = calls.RequestFromAllSlots(new Order(OrderKind.Report) { Functions = functions.Digest }.ToRequest(), Take);
    }

    /// <summary>An answer that is under way could have older functions than this shard has now.</summary>
    public void Cancel()
    {
        _pending?.Cancel();
        _pending = null;
    }

    private void Take(RpcResponses responses)
    {
        (_pending, _endedAt) = (null, node.Now.Monotonic);
        Report[]? reports = responses.Error is null ? Report.AllOf(responses) : null;
        Error = reports is null ? responses.Error ?? Report.Malformed : null;
        if (reports is null || store.Rules is not { } rules || rules != _rules || !store.State.Role.IsStandby()) return;
        var view = new StandbyView([.. reports.Select(static report => report.Shard)], store.Disabled);
        (Promotable, View, _shardCount) = (view.After(View).Promotable, view, reports.Length);
        rules.Learn(View);
        HasFullShard = Array.Exists(reports, static report => report.Progress.Cause == Cause.OutOfMemory);
        GreatestStored = HasFullShard ? reports.Max(static report => report.Shard.Stored) : ChangeStamp.None;
        bool isOfOther = !store.Owned.Has(0) && responses.Parts[0].Node is { IsMyself: false };
        if (reports[0] is { Functions: { } sources, Shard.Stored.IsNone: false } && isOfOther && store.MayWrite)
            functions.Replace(sources);
    }
}
