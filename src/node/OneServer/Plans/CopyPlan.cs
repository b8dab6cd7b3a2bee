// A script with keys in several slots, or a whole MULTI, on copies of its keys.
//
//   lock, DUMP-SOURCE ─▶ DUMP of the large values ─▶ a CopyRun ─▶ RESTORE-RESULT for each key that it has changed ─▶ its messages
//                 ▲                                      │
//                 └── it has reached another database ───┘   locks hold in all databases
//
// A run that lacks a key ends its attempt. The plan then begins again with that key, or leaves the script to the slot of its keys.
// If the next attempt takes over the locks, it asks for the sizes and times of all keys, but only for the values that it lacks.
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
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The time of a transaction, and that of each of its slots if some shards may have kept their own.</summary>
internal readonly record struct CopyTimes(UnixMs Latest, Dictionary<int, long>? BySlot);

/// <summary>Why calls run on copies.</summary>
internal enum CopyPurpose
{
    /// <summary>They are a MULTI, and stay on copies.</summary>
    Transaction,

    /// <summary>A script has declared keys in several slots. It may still start again in one slot.</summary>
    DeclaredKeys,

    /// <summary>A script has been redirected to copies, and stays there.</summary>
    AnyKeys,

    /// <summary>The same for a script that could wait for its slot instead, and so copies only small values.</summary>
    AroundLock,
}

/// <summary>The plan of calls that run on copies.</summary>
internal sealed class CopyPlan
{
    // Larger values are read in a step of their own, whose timeout follows from their size.
    private const long MaxFirstReadBytes = 512 << 10;

    private readonly ScriptsOnCopies _module;
    private readonly ScratchKeyspace _scratch;
    private readonly Func<byte[][], byte[][]> _reply;
    private readonly RestartBudget _budget = new();
    private readonly ulong _seed;

    // Whether its calls have met a limit of copies, as opposed to a fault of a shard, and might work in place.
    private bool _mayWorkInPlace;

    // The copies on which a predicted script has first needed another slot.
    private Progress? _confirming;

    public CopyPlan(ScriptsOnCopies module, Session client, ClientCall[] calls, Func<byte[][], byte[][]> reply)
    {
        (_module, _scratch, Client, Calls, _reply) = (module, module.Scratch, client, calls, reply);
        _seed = module.Node.SeededRandom.Next();
        Keys = new CopiedKeys(Slots);
        foreach (ClientCall call in calls)
        {
            bool scriptWrites = call.IsScript && module.MayWrite(call);
            foreach (CallKey key in call.Keys) Keys.Declare(key, call.IsScript ? scriptWrites : call.MayWrite(key));
        }
    }

    public Session Client { get; }

    public ClientCall[] Calls { get; }

    public CopiedKeys Keys { get; }

    public RecordedRandom Random { get; init; } = new([]);

    public CopyPurpose Purpose { get; init; }

    /// <summary>Null unless its calls could run in place, and are on copies only since an earlier one has failed there.</summary>
    public Prediction? Prediction { get; init; }

    /// <summary>The slot to which a script was redirected, and in which it runs if copies cannot serve it.</summary>
    public int? FallbackSlot { get; init; }

    public bool HasLeftFallbackSlot => Keys.Locked.Values.Any(each => each.Key.Slot != FallbackSlot && (each.IsUsed || each.Addition > 0));

    /// <summary>If the transaction has ended without running its script: the slot in which that starts again.</summary>
    public int? NextSlot { get; private set; }

    /// <summary>Whether an operator or a shutdown has ended its last run.</summary>
    public bool WasKilled { get; private set; }

    private KeySlots Slots => Client.Db.KeySlots;

    /// <summary>Whether a group can save its copies. In MULTI, a script runs in place only by its declared keys.</summary>
    public bool CanReachGroup =>
        Purpose != CopyPurpose.Transaction || !Array.Exists(Calls, static call => call is { IsScript: true, Keys: [] });

    private long MaxBytes =>
        Math.Min(_scratch.Options.ClusterTransactionMaxBytes, Purpose == CopyPurpose.AroundLock ? MaxFirstReadBytes : long.MaxValue);

    /// <summary>The first phase.</summary>
    public Plan Begin() => Begin(HeldCopies.None);

    /// <summary>Whether predicted calls run in place after all. An outage is no reason: they might fail halfway after it.</summary>
    public bool FallsBackAfter(Outcome outcome)
    {
        if (WasKilled || Client.IsClosing || Prediction is null) return false;
        // The time may have gone into finding keys within its own slot.
        if (outcome.Kind == OutcomeKind.TimedOut) return _confirming is null && Keys.AdditionCount > 0;
        return outcome.Kind == OutcomeKind.Refused && (_confirming is null || _mayWorkInPlace);
    }

    /// <summary>The group with which its calls would copy nothing, or null.</summary>
    public KeyGroup? SuggestGroup() => !CanReachGroup ? null
        : Slots.Groups.Suggest(Keys.ForGroup(isRedirected: Purpose != CopyPurpose.Transaction && Keys.AdditionCount > 0));

    /// <summary>The keys that have to share a slot. A single script may also declare plain numbers, which no prefix can have.</summary>
    public byte[][] KeysForGroup()
    {
        if (Purpose == CopyPurpose.Transaction) return Keys.ForGroup(isRedirected: false);
        if (Keys.UsedAdditionCount > 0) return Keys.ForGroup(isRedirected: true);
        byte[][] all = Keys.ForGroup(isRedirected: false), named = Array.FindAll(all, static key => key is [] || !IsNumber(key));
        return named.Length > 1 ? named : all;
    }

    /// <summary>A sentence that names the group in which a script could make this call; empty if there is none.</summary>
    public string AdviceFor(CommandRow row, in Arguments call) => !CanReachGroup ? ""
        : GroupedCalls.Advice(Keys.ForGroup(isRedirected: Purpose != CopyPurpose.Transaction), row, call, _module.Node);

    private static bool IsNumber(byte[] name) => !name.AsSpan().ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private Plan Begin(HeldCopies held)
    {
        CallKey[] keys = Keys.ToRead();
        _module.TrackUndeclared(Client, Keys);
        KeyLock[] locks = [.. Keys.Locked.Values.Select(each => _module.LockOf(each.Key, each.IsWritable))];
        return Plan.Read(locks, ReadsOf(keys, held), seen => Measured(new Progress(), keys, seen, held));
    }

    private TransactionCall[] ReadsOf(CallKey[] keys, HeldCopies? held = null)
    {
        byte[] share = ClientCall.Word(Math.Min(MaxFirstReadBytes, MaxBytes) / keys.Length);
        return Array.ConvertAll(keys, key => key.Call("DUMP-SOURCE", held?.Has(key) == true ? ClientCall.Word(0) : share));
    }

    private Plan Measured(Progress progress, CallKey[] keys, byte[][] seen, HeldCopies? held = null)
    {
        if (RawReply.FirstError(seen) is { } error) return Refusal(error);
        List<KeyCopy> large = [];
        (long earliest, bool isFirst) = (long.MaxValue, progress is { Known.Count: 0, TimeBySlot: null });
        for (int i = 0; i < keys.Length; i++)
        {
            KeyCopy copy = SourceCommand.Read(keys[i], seen[i], out long time);
            copy = held?.Find(copy) ?? copy;
            (progress.Time, progress.Bytes) = (Math.Max(progress.Time, time), progress.Bytes + copy.Bytes);
            earliest = Math.Min(earliest, time);
            progress.TimeBySlot?.TryAdd(keys[i].Slot, time);
            progress.Known.Add(keys[i].Identity);
            if (copy.Bytes > 0) (copy.Payload.IsEmpty ? large : progress.Copies).Add(copy);
        }

        if (large.Count > 0 && PredictSlot(progress, large) is { } slot) return LeaveTo(slot);
        if (progress.Bytes > MaxBytes) return TooLarge(progress.Bytes);
        if (isFirst && progress.Time - earliest > Plan.MaxClockSkewMs)
        {
            var anew = new Progress { TimeBySlot = [] };
            return Plan.ReadMore(ReadsOf(keys), again => Measured(anew, keys, again));
        }

        return large.Count == 0 ? Run(progress) : Plan.ReadMore(
            [.. large.SelectMany(static copy => new[] { copy.Key.Call("DUMP"), copy.Key.Call("PEXPIRETIME") })],
            values => Fetched(progress, large, values), replyBytes: large.Sum(static copy => copy.Bytes));
    }

    // A script with a queue and plain numbers in KEYS would copy the backlog in each call, only to start again in the queue's slot. It goes
    // there at once if it has done so before, or if it cannot run on copies.
    private int? PredictSlot(Progress progress, List<KeyCopy> large)
    {
        CallKey first = large[0].Key;
        if (Purpose != CopyPurpose.DeclaredKeys || Keys.AdditionCount > 0 || !ScriptSlots.HasGroupOrTag(first.Name, Slots)) return null;
        if (large.Concat(progress.Copies).Any(copy => copy.Key.Slot != first.Slot)) return null;
        bool areNumbers = Calls[0].Keys.TrueForAll(key => key.Slot == first.Slot || IsNumber(key.Name));
        return areNumbers && (progress.Bytes > MaxBytes || _module.HasLeftCopies(Calls[0])) ? first.Slot : null;
    }

    private Plan LeaveTo(int slot)
    {
        NextSlot = slot;
        _module.NoteLeftCopies(Calls[0]);
        return Plan.Release(successor: null);
    }

    private Plan TooLarge(long bytes)
    {
        KeyGroup? group = Purpose == CopyPurpose.DeclaredKeys && Keys.AdditionCount == 0
            ? SuggestGroup() ?? Slots.Groups.Suggest(Array.FindAll(Keys.ForGroup(isRedirected: false), static key => !IsNumber(key)))
            : SuggestGroup();
        return Unfit(CopyErrors.TooLarge(bytes, MaxBytes) + GroupedCalls.Advice(group, _module.Node), Strain.Size);
    }

    private Plan BeginAgainWith(MissingKeys missing, Progress progress)
    {
        string? excess = _budget.Spend(Keys, progress.Bytes, MaxBytes, missing.First);
        Keys.Revise(missing.Names, missing.Database, _module.MayWrite(missing.Script));
        // An early report, since the call may time out before it has all its keys.
        if (Keys.AdditionCount == ScriptRedirect.MaxRuns) _module.Strains.NoteCopies(this, Strain.Restarts, isRefused: false);
        return excess is null
            ? Plan.Release(Begin(), Begin(new HeldCopies(progress.Copies)))
            : Unfit(excess + GroupedCalls.Advice(SuggestGroup(), _module.Node), Strain.Restarts);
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

    private Plan Unfit(string error, Strain exceeded = Strain.None)
    {
        _mayWorkInPlace = WasKilled || _confirming is null || !FailsInPlace(_confirming);
        if (exceeded != Strain.None) _module.Strains.NoteCopies(this, exceeded, isRefused: Prediction is null || !_mayWorkInPlace);
        return Plan.Refusal(error);
    }

    // Only a run shows whether the script catches the error that it would get.
    private bool FailsInPlace(Progress progress)
    {
        _scratch.Clear();
        bool fails = Load(progress.Copies) is null && RunCalls(progress, isAsInPlace: true).HasFailedHalfway;
        _scratch.Clear();
        return fails;
    }

    private static Plan Refusal(byte[] error) => Plan.Refusal(LosslessUtf8.GetString(RawReply.TextOf(error)));

    private Plan Run(Progress progress)
    {
        Plan next = Load(progress.Copies) is { } refusal ? Unfit(refusal) : RunOnLoaded(progress);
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

    private CopyRun RunCalls(Progress progress, bool isAsInPlace)
    {
        Keys.BeginRun();
        Random.Rewind();
        _scratch.Reseed(_seed);
        var times = new CopyTimes(new UnixMs(progress.Time), progress.TimeBySlot);
        CopyRun run = _module.Run(this, progress.Known, times, progress.CpuNs, isAsInPlace);
        WasKilled = run.WasKilled;
        return run;
    }

    private Plan RunOnLoaded(Progress progress)
    {
        CopyRun run = RunCalls(progress, isAsInPlace: false);
        if (Prediction is { IsConfirmed: true }) _confirming ??= progress;
        if (run.NextSlot is { } slot) return LeaveTo(slot);
        if (run.Missing is { } missing) return BeginAgainWith(missing, progress);
        if (run.MissingDatabase is { } database)
        {
            progress.CpuNs = run.CpuNs;
            CallKey[] more = [.. Keys.Locked.Values.Select(each => each.Key with { Database = database })
                .Where(key => !progress.Known.Contains(key.Identity))];
            return Plan.ReadMore(ReadsOf(more), seen => Measured(progress, more, seen));
        }

        if (run.Refusal is { } refusal) return Unfit(refusal, run.ExceededLimit);
        if (run.UnpropagatedKeys is { } names && !AreTemporary(names, progress)) return Unfit(CopyErrors.RestrictsPropagation);
        List<TransactionCall> stores = [];
        foreach (((int index, string name), KeyChanges changes) in _scratch.Changed)
        {
            // A new time series can bring others. A read can remove expired fields, which is left to the owner.
            if (!progress.Known.Contains((index, name))) return Unfit(CopyErrors.Unavailable("a time series with rules"));
            if (Keys.Locked[name] is { Key: var key, IsWritable: true })
                stores.Add(_module.StoreOf(key with { Database = index }, changes, run.NeedsMemory));
        }

        Plan last = Plan.Of(stores, stored =>
        {
            _module.Committed(this, run, progress.Bytes);
            return _reply(RawReply.FirstError(stored) is { } error ? Array.ConvertAll(Calls, _ => error) : run.Replies);
        });
        long limit = _module.Strains.MaxBytes;
        bool isLarge = CopyingScripts.IsLarge(Math.Max(progress.Bytes, last.Bytes), limit);
        _module.Strains.NoteCopies(this, run.Strain | (isLarge ? Strain.Size : Strain.None), isRefused: last.Bytes > limit);
        return last;
    }

    // Keys are stored whole, so replicas get all writes. That makes no difference for a key that exists neither before nor after the run.
    private bool AreTemporary(HashSet<string> names, Progress progress) =>
        !progress.Copies.Exists(copy => names.Contains(copy.Key.Identity.Name)) && !_scratch.Changed.Keys.Any(key =>
            names.Contains(key.Name) && _scratch.DatabaseAt(key.Database).PeekRaw(Keys.Locked[key.Name].Key.Name).Found);

    /// <summary>What one attempt has read and spent so far.</summary>
    private sealed class Progress
    {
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
