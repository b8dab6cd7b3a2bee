// A script with keys in several slots, or a whole MULTI, on copies of its keys.
//
//   lock, DUMP-SOURCE ─▶ DUMP of the large values ─▶ a CopyRun ─▶ RESTORE-RESULT for each key that it has changed ─▶ its messages
//                 ▲                                      │
//                 └── it has reached another database ───┘   locks hold in all databases
//
// A transaction that is tried again begins with new copies, so a run has no effect before the commit.
//
// Each copy has the time at which its shard runs the transaction. That is the same for all, unless their clocks are far apart. Then the
// keys are read once more, since each shard has chosen its time only when it has learned that of the latest lock.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.OneServer;

/// <summary>The time of a transaction, and that of each of its slots if some shards may have kept their own.</summary>
internal readonly record struct CopyTimes(UnixMs Latest, Dictionary<int, long>? BySlot);

/// <summary>The plan of calls that run on copies.</summary>
internal sealed class CopyPlan
{
    // Larger values are read in a step of their own, whose timeout follows from their size.
    private const long MaxFirstReadBytes = 512 << 10;

    private readonly ScriptsOnCopies _module;
    private readonly ScratchKeyspace _scratch;
    private readonly Func<byte[][], byte[][]> _reply;

    public CopyPlan(ScriptsOnCopies module, Session client, ClientCall[] calls, Func<byte[][], byte[][]> reply)
    {
        (_module, _scratch, Client, Calls, _reply) = (module, module.Scratch, client, calls, reply);
        foreach (ClientCall call in calls)
        {
            bool scriptWrites = call.IsScript && module.MayWrite(call);
            foreach (CallKey key in call.Keys)
            {
                string name = key.Identity.Name;
                bool writes = call.IsScript ? scriptWrites : call.MayWrite(key);
                Declared[name] = (key, writes || Declared.GetValueOrDefault(name).IsWritable);
            }
        }
    }

    public Session Client { get; }

    public ClientCall[] Calls { get; }

    /// <summary>The keys that are locked, by their names. Those that are writable have an exclusive lock.</summary>
    public Dictionary<string, (CallKey Key, bool IsWritable)> Declared { get; } = [];

    private long MaxBytes => _scratch.Options.ClusterTransactionMaxBytes;

    /// <summary>The first phase. Only an attempt finds out about an older node that is a replica, or has not been heard yet.</summary>
    public Plan Begin(bool hasOlderNodes)
    {
        CallKey[] keys = [.. Calls.SelectMany(static call => call.Keys).DistinctBy(static key => key.Identity)];
        KeyLock[] locks = [.. Declared.Values.Select(each => _module.LockOf(each.Key, each.IsWritable))];
        return Plan.Read(locks, ReadsOf(keys, hasOlderNodes), seen => Measured(new Progress(hasOlderNodes), keys, seen),
            forOlderNodes: hasOlderNodes ? null : () => Begin(hasOlderNodes: true));
    }

    /// <summary>The declared key that has least in common with another. An empty key is skipped: it means "none".</summary>
    public ReadOnlySpan<byte> FarthestFrom(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> farthest = key;
        int least = key.Length;
        foreach ((CallKey declared, _) in Declared.Values)
        {
            int common = key.CommonPrefixLength(declared.Name);
            if (declared.Name.Length == 0 || common >= least) continue;
            farthest = declared.Name;
            least = common;
        }

        return farthest;
    }

    /// <summary>A sentence that names the group which would keep a key and all declared ones in one slot; empty if there is none.</summary>
    public string AdviceFor(ReadOnlySpan<byte> key) => GroupedCalls.Advice(key, FarthestFrom(key), Client.Db.KeySlots);

    /// <summary>The longest declared key.</summary>
    public byte[] LongestKey() => Declared.Values.MaxBy(static each => each.Key.Name.Length).Key.Name;

    private TransactionCall[] ReadsOf(CallKey[] keys, bool hasOlderNodes)
    {
        if (hasOlderNodes) return Array.ConvertAll(keys, static key => key.Call("MEMORY USAGE"));
        byte[] share = ClientCall.Word(Math.Min(MaxFirstReadBytes, MaxBytes) / keys.Length);
        return Array.ConvertAll(keys, key => key.Call("DUMP-SOURCE", share));
    }

    private Plan Measured(Progress progress, CallKey[] keys, byte[][] seen)
    {
        if (RawReply.FirstError(seen) is { } error) return Refusal(error);
        List<KeyCopy> large = [];
        (long earliest, bool isFirst) = (long.MaxValue, progress is { Known.Count: 0, TimeBySlot: null });
        for (int i = 0; i < keys.Length; i++)
        {
            KeyCopy copy = SourceCommand.Read(keys[i], seen[i], out long time);
            (progress.Time, progress.Bytes) = (Math.Max(progress.Time, time), progress.Bytes + copy.Bytes);
            earliest = Math.Min(earliest, time);
            progress.TimeBySlot?.TryAdd(keys[i].Slot, time);
            progress.Known.Add(keys[i].Identity);
            if (copy.Bytes > 0) (copy.Payload.IsEmpty ? large : progress.Copies).Add(copy);
        }

        if (progress.Bytes > MaxBytes) return Plan.Refusal(CopyErrors.TooLarge(progress.Bytes, MaxBytes) + AdviceFor(LongestKey()));
        if (isFirst && progress.Time - earliest > Plan.MaxClockSkewMs)
        {
            var anew = new Progress(progress.HasOlderNodes) { TimeBySlot = [] };
            return Plan.ReadMore(ReadsOf(keys, progress.HasOlderNodes), again => Measured(anew, keys, again));
        }

        return large.Count == 0 ? Run(progress) : Plan.ReadMore(
            [.. large.SelectMany(static copy => new[] { copy.Key.Call("DUMP"), copy.Key.Call("PEXPIRETIME") })],
            values => Fetched(progress, large, values), replyBytes: large.Sum(static copy => copy.Bytes));
    }

    private Plan Fetched(Progress progress, List<KeyCopy> large, byte[][] values)
    {
        if (RawReply.FirstError(values) is { } error) return Refusal(error);
        for (int i = 0; i < large.Count; i++)
        {
            if (RawReply.IsNull(values[2 * i])) continue;
            ReadOnlyMemory<byte> payload = SourceCommand.PayloadAtEnd(values[2 * i], RawReply.TextOf(values[2 * i]).Length);
            progress.Copies.Add(large[i] with { Payload = payload, Expiry = RawReply.NumberOf(values[2 * i + 1]) });
        }

        return Run(progress);
    }

    private static Plan Refusal(byte[] error) => Plan.Refusal(LosslessUtf8.GetString(RawReply.TextOf(error)));

    private Plan Run(Progress progress)
    {
        Plan next = Load(progress.Copies) is { } refusal ? Plan.Refusal(refusal) : RunOnLoaded(progress);
        _scratch.Clear(progress.Known);
        return next;
    }

    private string? Load(List<KeyCopy> copies)
    {
        foreach (KeyCopy copy in copies)
        {
            Database database = _scratch.DatabaseAt(copy.Key.Database);
            using IncomingValue value = ResultCommand.Read(_scratch, database, copy.Payload.Span);
            if (!value.IsComplete || value.Fault is not null) return PortErrors.Unreadable(value.Fault);
            EntryRef entry = value.Store(database, copy.Key.Name, ResultCommand.LifetimeOf(copy.Expiry));
            if (entry.Found && DataType.Of(entry.Type).HasLinks(entry)) return CopyErrors.Unavailable("a time series with rules");
        }

        return null;
    }

    private Plan RunOnLoaded(Progress progress)
    {
        CopyRun run = _module.Run(this, progress.Known, new CopyTimes(TimeOf(progress), progress.TimeBySlot), progress.CpuNs);
        if (run.MissingDatabase is { } database)
        {
            progress.CpuNs = run.CpuNs;
            CallKey[] more = [.. Declared.Values.Select(each => each.Key with { Database = database })
                .Where(key => !progress.Known.Contains(key.Identity))];
            return Plan.ReadMore(ReadsOf(more, progress.HasOlderNodes), seen => Measured(progress, more, seen));
        }

        if (run.Refusal is { } refusal) return Plan.Refusal(refusal);
        List<TransactionCall> stores = [];
        foreach (((int index, string name), KeyChanges changes) in _scratch.Changed)
        {
            // A new time series can bring others. A read can remove expired fields, which is left to the owner.
            if (!progress.Known.Contains((index, name))) return Plan.Refusal(CopyErrors.Unavailable("a time series with rules"));
            if (Declared[name] is (var key, true))
                stores.Add(_module.StoreOf(key with { Database = index }, changes, run.NeedsMemory, progress.HasOlderNodes));
        }

        return Plan.Of(stores, stored =>
        {
            _module.Committed(this, run, progress.Bytes);
            return _reply(RawReply.FirstError(stored) is { } error ? Array.ConvertAll(Calls, _ => error) : run.Replies);
        });
    }

    // Version 0.4.0 reports no time, but it has decided that its keys exist.
    private UnixMs TimeOf(Progress progress)
    {
        if (!progress.HasOlderNodes) return new UnixMs(progress.Time);
        long time = _module.Now.Value;
        foreach (KeyCopy copy in progress.Copies)
            if (copy.Expiry > 0) time = Math.Min(time, copy.Expiry);
        return new UnixMs(time);
    }

    /// <summary>What one attempt has read and spent so far.</summary>
    private sealed class Progress(bool hasOlderNodes)
    {
        /// <summary>Whether a node has 0.4.0, which lacks DUMP-SOURCE, RESTORE-ALLOW-OOM and the options of RESTORE-RESULT.</summary>
        public bool HasOlderNodes => hasOlderNodes;

        /// <summary>The keys that exist.</summary>
        public List<KeyCopy> Copies { get; } = [];

        /// <summary>These, and the keys that do not.</summary>
        public HashSet<(int Database, string Name)> Known { get; } = [];

        public long Time { get; set; }

        public Dictionary<int, long>? TimeBySlot { get; init; }

        public long Bytes { get; set; }

        public long CpuNs { get; set; }
    }
}
