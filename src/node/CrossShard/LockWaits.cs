// Calls of any port that meet the lock of a transaction.
//
//   Holds ─▶ a claim in the queue of its keys ─┬─ granted ─▶ the session goes on ─▶ the batch ends ─▶ the claim is released
//                                              └─ deadline ─▶ the session goes on, and its call gets an error
//
// A call holds no lock, so one that meets no lock runs at once, also if others wait.
//
// A claim on more than one key keeps new locks from all of them. Behind a lock that is stuck, it would stop transactions that have nothing
// to do with that lock. Such a call then waits without a claim, and is checked again at each tick. So are CLUSTER SETSLOT and
// CLIENT PAUSE, which wait for transactions to end.
//
// A call that can reach keys which it does not name waits for its whole slot. If a lock there is stuck, a command waits only for the keys
// that are related to it (RelatedLocks), and a script that is known to use only its declared keys waits for these. Any other script could
// run half, so it has no effect until the slot is free. If it can start again, it begins, and stops at the key that it meets or before its
// first effect. In the second case, a script of primary-port goes on with copies, which lock only its own keys.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

internal sealed class LockWaits : ITransactionLocks
{
    // After this number of runs, a script waits for all keys of the node, so that its next run meets no lock.
    private const int MaxStoppedRuns = 4;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly OpenParts _parts;
    private readonly LockTable _locks;
    private readonly RelatedLocks _related;
    private readonly CommandRow _setSlot, _pause;
    private readonly Dictionary<Session, Waiter> _waiting = [];
    private readonly Dictionary<Session, Waiter> _resumed = [];

    // What the call uses that was looked at last.
    private readonly LockSet.Builder _used = new();

    public LockWaits(NodeState node, ServingModule serving, OpenParts parts)
    {
        (_node, _serving, _parts, _locks, _setSlot) = (node, serving, parts, parts.Locks, node.Commands.FindFull("cluster|setslot"u8)!);
        (_related, _pause) = (new RelatedLocks(node, serving, parts), node.Commands.FindFull("client|pause"u8)!);
        serving.Sessions.Ended += session =>
        {
            if (_waiting.Remove(session, out Waiter waiter) && waiter.Claim is { } claim) _locks.Release(claim);
        };
    }

    public bool IsEmpty => _waiting.Count + _resumed.Count == 0;

    // A replica has the locks of intents only for the day that it takes over.
    private bool IsReplica => (_node.Conditions & (uint)NodeConditions.Replica) != 0;

    /// <summary>Whether a key or one of its fields has expired at this time, and still exists for the holder of a lock.</summary>
    public static bool MeetsExpired(Databases databases, int database, int slot, ReadOnlySpan<byte> key, UnixMs time) =>
        databases[database] is { MayExpire: true } db && databases.Frozen?.Since(slot, key) is { } since && since < time
        && FrozenKeys.MayExpireWithin(db, key, since, time);

    /// <inheritdoc/>
    public UnixMs? Since(int slot, ReadOnlySpan<byte> key) =>
        IsReplica ? null : _locks.LockAgainst(Resource.OfKey(slot, key), writes: true)?.Time;

    /// <inheritdoc/>
    public bool Holds(Session session, CommandRow row, in Arguments call, Flags effective)
    {
        if (!MayWait(session, row)) return false;
        bool meetsLock = LockAgainst(session, row, call, effective) is not null;
        if (!meetsLock && !(ReferenceEquals(row, _setSlot) ? DelaysMove(call) : DelaysPause(session, row))) return false;
        LockSet? used = meetsLock ? _used.Build() : null;
        bool isWide = used is not { Count: 1 } || !used[0].Resource.IsKey;
        // Only these are resumed before a grant. After a claim that was granted, this is the next call of the session.
        bool hasWaited = _resumed.TryGetValue(session, out Waiter earlier) && earlier.Claim is not { IsGranted: true } && isWide;
        if (earlier.IsOverdue) return false;
        Claim? claim = used is null ? null : Claim.OfCall(session, used);
        if (claim is not null && isWide && IsBehindStuckLock(claim)) claim = null;
        if (claim is not null) _locks.Enqueue(claim);
        if (!hasWaited) _node.Statistics.Transactions.LockWaits++;
        MonotonicMs since = ScriptRestart.Of(session)?.Since ?? (hasWaited ? earlier.Since : _node.Now.Monotonic);
        _waiting[session] = new Waiter(claim, since, isWide, MayBlock: (row.Flags & Flags.Blocking) != 0);
        session.Wait();
        return true;
    }

    /// <inheritdoc/>
    public bool Delays(Session session) =>
        (_waiting.TryGetValue(session, out Waiter waiter) || _resumed.TryGetValue(session, out waiter)) && !waiter.MayBlock;

    /// <inheritdoc/>
    public string? Refusal(Session session, CommandRow row, in Arguments call, Flags effective) =>
        _resumed.GetValueOrDefault(session).IsOverdue && MayWait(session, row) && LockAgainst(session, row, call, effective) is { } held
            ? $"TRYAGAIN The command has not run: {((OpenPart)held.Owner).DescribeLock(_node.Options.Advice)}"
            : null;

    /// <inheritdoc/>
    public ScriptRestart? RestartBeforeEffect(Session caller, CommandRow row, in Arguments call)
    {
        _used.Clear();
        GatherRequest(caller, row, call, mayRestart: false);
        return IsReplica || LockAgainstUsed() is null ? null : new LockRestart(caller, _node.Now.Monotonic, met: null);
    }

    /// <inheritdoc/>
    public ScriptRestart? RestartAt(Session caller, Session script, CommandRow row, in Arguments call) =>
        IsReplica || LockAgainst(script, row, call, Flags.None) is null
            ? null
            : new LockRestart(caller, _node.Now.Monotonic, _used.Build());

    /// <summary>Lets a session go on: its claim has been granted.</summary>
    public void Resume(Session session, bool isOverdue = false)
    {
        if (!_waiting.Remove(session, out Waiter waiter)) return;
        if (_resumed.GetValueOrDefault(session).Claim is { } earlier) _locks.Release(earlier);
        if (waiter.Claim is { IsGranted: false } claim) _locks.Release(claim);
        if (isOverdue) _node.Statistics.Transactions.LockTimeouts++;
        _resumed[session] = waiter with { IsOverdue = isOverdue };
        session.EndWait();
    }

    /// <summary>The sessions that were resumed have run their calls: their claims end.</summary>
    public void ReleaseResumed()
    {
        foreach (Waiter waiter in _resumed.Values)
            if (waiter.Claim is { } claim) _locks.Release(claim);
        _resumed.Clear();
    }

    /// <summary>Resumes the calls that have waited too long or may keep no claim, and all if this node is no primary any more.</summary>
    public void Tick(bool isLeading)
    {
        var due = _waiting.Where(entry => !isLeading || IsDue(entry.Value)).ToList();
        foreach ((Session session, Waiter waiter) in due) Resume(session, IsOverdue(waiter));

        bool IsOverdue(Waiter waiter) => _node.Now.Monotonic - waiter.Since >= _node.Options.ClusterCallTimeoutMs;

        bool IsDue(Waiter waiter) => waiter.Claim is null || IsOverdue(waiter) || (waiter.IsWide && IsBehindStuckLock(waiter.Claim));
    }

    private bool IsBehindStuckLock(Claim claim) => _parts.IsBehindStuckLock(claim, _node.Now.Monotonic);

    // A call is queued whatever is locked. The rest of an EXEC that was interrupted runs.
    private bool MayWait(Session session, CommandRow row) => session.IsClient && !IsReplica && !_serving.LongScripts.IsServing
        && !(session.Transaction is { Next: 0 } && _serving.Transactions.Queues(row));

    private bool DelaysMove(in Arguments call) => !Ascii.EqualsIgnoreCase(call[3], "STABLE"u8)
        && NumberText.TryInt64(call[2], out long slot) && slot is >= 0 and < SlotIndex.Count
        && _serving.OpenTransactions!.WhyStays((int)slot) is not null;

    private bool DelaysPause(Session session, CommandRow row)
    {
        bool pauses = ReferenceEquals(row, _pause);
        if (_serving.Transactions.IsExec(row) && session.Transaction is { } transaction)
            foreach ((CommandRow queued, _) in transaction.Calls) pauses |= ReferenceEquals(queued, _pause);
        return pauses && !_serving.OpenTransactions!.TryDrain(
            _resumed.TryGetValue(session, out Waiter earlier) && earlier.Claim is null ? earlier.Since : _node.Now.Monotonic);
    }

    private Claim? LockAgainst(Session session, CommandRow row, in Arguments call, Flags effective)
    {
        _used.Clear();
        if (_serving.Transactions.IsExec(row) && session.Transaction is { } transaction) Gather(session, transaction);
        else if (ScriptRestart.Of(session) is { } restart) Gather(session, row, call, restart);
        else GatherRequest(session, row, call, ScriptRestart.IsPossibleFor(session));
        if (_serving.Eviction.WaitsForLocks && _serving.Refusals.Concerns(RefusalCause.Memory, effective))
            _used.Add(Resource.Everything, isExclusive: true);
        return LockAgainstUsed();
    }

    private Claim? LockAgainstUsed()
    {
        for (int i = 0; i < _used.Count; i++)
            if (_locks.LockAgainst(_used[i].Resource, _used[i].IsExclusive) is { } held) return held;
        return null;
    }

    private void Gather(Session session, Transaction transaction)
    {
        if (session.IsWatching)
            Watches.ForEachKey(session, key => _used.Add(Resource.OfKey(_node.KeySlots.Of(key).Value, key), isExclusive: false));
        int database = session.Db.Index;
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            if (row.Has(Traits.SelectsDatabase) && NumberText.TryInt64(call.Words[1], out long index) && _node.Databases.Has(index))
                database = (int)index;
            Gather(database, row, call.Words);
        }
    }

    private void Gather(Session session, CommandRow row, in Arguments call, ScriptRestart latest)
    {
        GatherRequest(session, row, call, mayRestart: false);
        if (latest.RunCount >= MaxStoppedRuns) _used.Add(Resource.Everything, isExclusive: true);
        for (ScriptRestart? restart = latest; restart is not null; restart = restart.Earlier)
        {
            if (restart is not LockRestart { Met: { } met }) continue;
            for (int i = 0; i < met.Count; i++) _used.Add(met[i].Resource, met[i].IsExclusive);
        }
    }

    // A script of primary-port without a slot uses no key here: it starts again at the first one.
    private void GatherRequest(Session session, CommandRow row, in Arguments call, bool mayRestart)
    {
        var placement = ScriptPlacement.Of(session, row);
        if (placement.Slot is { } slot)
        {
            if (!mayRestart || !_parts.HasStuckLock(Resource.OfSlot(slot), _node.Now.Monotonic)
                || _serving.ScriptFlags.KeepsState(row, call)) _used.Add(Resource.OfSlot(slot), isExclusive: true);
        }
        else if (!placement.MayRedirect || new CallKeys(row, call).MoveNext()) Gather(session.Db.Index, row, call, mayRestart);
    }

    private void Gather(int database, CommandRow row, in Arguments call, bool mayRestart = false)
    {
        bool isExclusive = KeyLock.IsExclusiveFor(row) || row.Has(Traits.EmptiesSlots);
        if (!isExclusive && (row.Flags & DataFlags.Shows) == 0) return;
        // FUNCTION LOAD and its kind write no key.
        if (row.Group == Group.Scripting && (row.Flags & Flags.RunsScript) == 0 && !_parts.All.Any(CallsFunction)) return;
        int before = _used.Count;
        bool? needsSlot = null;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            ReadOnlySpan<byte> key = call[keys.Position];
            int slot = keys.SlotBy(_node.KeySlots);
            bool writes = isExclusive || MeetsExpired(_node.Databases, database, slot, key, _node.Now.Wall);
            // The router has refused a call with several slots.
            needsSlot ??= !row.NamesAllKeys && NeedsSlot(slot, database, row, call, mayRestart);
            _used.Add(needsSlot.Value ? Resource.OfSlot(slot) : Resource.OfKey(slot, key), writes);
        }

        if (_used.Count != before) return;
        int ofGroup = GroupedCalls.SlotOfPattern(row, call, _node.KeySlots);
        if (ofGroup >= 0 ? NeedsSlot(ofGroup, database, row, call, mayRestart) : NeedsEverything(row, call, mayRestart))
            _used.Add(ofGroup >= 0 ? Resource.OfSlot(ofGroup) : Resource.Everything, isExclusive);
    }

    private bool NeedsSlot(int slot, int database, CommandRow row, in Arguments call, bool mayRestart) =>
        !_parts.HasStuckLock(Resource.OfSlot(slot), _node.Now.Monotonic)
        || ((row.Flags & Flags.RunsScript) != 0 ? MayRunHalf(row, call, mayRestart) : _related.Exist(slot, database, row, call));

    private bool NeedsEverything(CommandRow row, in Arguments call, bool mayRestart) => (row.Flags & Flags.RunsScript) == 0
        || !_parts.HasStuckLock(Resource.Everything, _node.Now.Monotonic) || MayRunHalf(row, call, mayRestart);

    private bool MayRunHalf(CommandRow row, in Arguments call, bool mayRestart) =>
        (!mayRestart || _serving.ScriptFlags.KeepsState(row, call)) && !_serving.ScriptFlags.UsesOnlyDeclaredKeys(row, call);

    private bool CallsFunction(OpenPart part) => part.Stage is Stage.Preparing or Stage.Prepared
        && PartWork.Of(part.Part!.Work)!.Calls.Any(call => _node.Commands.Find(call.Arguments)?.Has(Traits.NamesFunction) == true);

    /// <summary>A call that waits. One that is wide needs more than one key: several, a slot, or all.</summary>
    private readonly record struct Waiter(Claim? Claim, MonotonicMs Since, bool IsWide, bool MayBlock, bool IsOverdue = false);

    private sealed class LockRestart(Session caller, MonotonicMs now, LockSet? met) : ScriptRestart(caller, now)
    {
        /// <summary>What the call uses that has met a lock; null if the script has stopped before its first effect.</summary>
        public LockSet? Met => met;
    }
}
