// A single shard watches its calls for what a division would do to them:
//
//   each script, some commands and transactions ─▶ KeyTrace ─▶ several slots? ─▶ listed already? ─▶ ObservedCalls
//
// Only the last step allocates. It and the samples have budgets, so their cost does not grow with the load.
using System;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Finds the calls of a single shard that several shards would refuse, or run more slowly.</summary>
public sealed class ShardObserver(NodeState node, ServingModule serving)
{
    private const string Multi = "MULTI";

    private readonly KeyTrace _keys = new(node.KeySlots);
    private readonly FrequentKeys _frequent = new();
    private readonly CallBudget _samples = new(burst: 4096, perSecond: 32_000), _advice = new(burst: 4, perSecond: 1);
    private readonly CallBudget[] _listings = Array.ConvertAll(ObservedCalls.Needs, static _ => new CallBudget(burst: 64, perSecond: 1));

    public ObservedCalls Calls { get; } = new();

    /// <summary>What a call could move between slots. On a small machine, it is less than the option.</summary>
    public long MaxBytes => Math.Min(node.Options.ClusterTransactionMaxBytes, serving.Services.Propagation.AssuredBytes / 3);

    /// <summary>Whether a call with this number of arguments may be looked at closely. A rare one always may.</summary>
    public bool MaySample(string name, int argumentCount) => _samples.TryTake(name, argumentCount, node.Now.Monotonic);

    /// <summary>Counts and lists a call that several shards would refuse, and for which no group is proposed.</summary>
    public void CountFailing(string kind, string name)
    {
        node.Statistics.CountUnshardable(kind, name);
        Calls.Add(new FailingCall(kind, name));
    }

    /// <summary>Counts a script that would fail with the present key groups.</summary>
    public void CountScript(string kind, string name, KeyTrace? mendable)
    {
        if (mendable is null) node.Statistics.CountUnshardable(kind, name);
        else if (node.Statistics.UnshardableCalls > 0 && !_advice.TryTake(name, 1, node.Now.Monotonic)) node.Statistics.UnshardableCalls++;
        else node.Statistics.CountUnshardable(kind, name + GroupedCalls.Advice(node.KeySlots.Groups.Suggest(mendable.ToArrays()), node));
    }

    internal static bool Watches(CommandRow row) => row.AcrossSlots != AcrossSlots.None || row.Has(Traits.SwapsDatabases);

    /// <summary>A client's command that can span slots is about to run.</summary>
    internal void NoteCommand(Session session, CommandRow row, in Arguments call)
    {
        if (row.Has(Traits.SwapsDatabases) && serving.ChangeLog is not null) Calls.Add(new FailingCall("the command", row.FullName));
        if (call.Count < 3) return;
        long bytes = serving.Dispatcher.RunningBytes;
        bool computes = row.AcrossSlots == AcrossSlots.Compute, isSample = _frequent.DrawSample();
        if (!IsLarge(bytes) && !((computes || isSample) && MaySample(row.FullName, call.Count))) return;
        _keys.Clear();
        // Pipelines are not observed. Sidekiq sends SADD queues with each job, which would cost a second commit in another slot.
        if (row.Has(Traits.TakesLastJob) && call.Count > 3 && call[1].StartsWith("queue:"u8) && !call[1].Contains((byte)'{'))
            _keys.Add("queues"u8, measured: null);
        _keys.Add(row, call, computes ? session.Db : null);
        if (computes || isSample) NoteCost(row.FullName, _keys, session, computes ? 1 : FrequentKeys.SampleOneIn);
        NoteTrace(row.FullName, bytes + _keys.ValueBytes, isCounted: isSample && row.MayWrite);
    }

    /// <summary>EXEC is about to run these calls.</summary>
    public void NoteTransaction(Session session, Transaction transaction, bool isWatching)
    {
        bool isCounted = (transaction.Any & (Flags.Write | Flags.MayReplicate)) != 0 && _frequent.DrawSample();
        if (!IsLarge(transaction.MemoryBytes) && !(isCounted && MaySample(Multi, 2 * transaction.Calls.Count))) return;
        _keys.Clear();
        long bytes = 0;
        foreach ((CommandRow row, SavedCall call) in CollectionsMarshal.AsSpan(transaction.Calls))
        {
            _keys.Add(row, call.Words, row.AcrossSlots == AcrossSlots.Compute ? session.Db : null);
            bytes += call.Size;
        }

        if (isCounted) NoteCost(Multi, _keys, session, FrequentKeys.SampleOneIn);
        // After WATCH, the limit holds also within one slot.
        if (isWatching && bytes > MaxBytes) Calls.Add(new FailingCall("a large transaction after", "watch"));
        else NoteTrace(Multi, bytes, isCounted);
    }

    /// <summary>Lists a call whose keys have several slots.</summary>
    public void List(GroupNeed need, string name, KeyTrace keys, Strain strain)
    {
        RelatedKeys list = Calls[need];
        if (keys.IsIncomplete) list.NoteUnlisted(name);
        if (list.Has(name, keys, strain)) return;
        if (_listings[(int)need].TryTake(name, 1, node.Now.Monotonic))
            list.Add(new StrainedCall(name, keys.ToArrays(), strain), node.KeySlots.Groups, node.Now.Monotonic);
        else if (!list.HasWithoutPrefixes(name))
            list.NoteUnlisted(name);
    }

    /// <summary>Counts a call whose values have been measured, or a sample that stands for several.</summary>
    public void NoteCost(string name, KeyTrace keys, Session session, int weight)
    {
        if (keys.SpansSlots && Calls.Costs.Count(name, weight, keys.ValueBytes, session.Db.Index, keys.LargestKey, node.Now.Monotonic))
            List(GroupNeed.Useful, name, keys, Strain.Copying);
    }

    public bool IsLarge(long bytes) => bytes >= MaxBytes / 4;

    private void NoteTrace(string name, long bytes, bool isCounted)
    {
        if (!_keys.SpansSlots) return;
        MonotonicMs now = node.Now.Monotonic;
        if (IsLarge(bytes)) List(bytes > MaxBytes ? GroupNeed.Required : GroupNeed.Useful, name, _keys, Strain.Size);
        else if (isCounted && _frequent.Count(_keys.Hashes.All, now)) List(GroupNeed.Useful, name, _keys, Strain.Contention);
        else if (isCounted && _frequent.Count([CallBudget.HashOf(name)], now)) List(GroupNeed.None, name, _keys, Strain.Apart);
    }
}
