// Calls of any port that meet the lock of a transaction.
//
//   Holds ─▶ a claim in the queue of its keys ─┬─ granted ─▶ the session goes on ─▶ the batch ends ─▶ the claim is released
//                                              └─ deadline ─▶ the session goes on, and its call gets an error
//
// A call holds no lock, so one that meets no lock runs at once, also if others wait.
//
// A claim on more than one key keeps new locks from all of them. Behind a lock that is stuck, it would stop transactions that have nothing
// to do with that lock. Such a call then waits without a claim, and is checked again at each tick.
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
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly OpenParts _parts;
    private readonly LockTable _locks;
    private readonly CommandRow _setSlot;
    private readonly Dictionary<Session, Waiter> _waiting = [];
    private readonly Dictionary<Session, Waiter> _resumed = [];

    // What the call uses that was looked at last.
    private readonly LockSet.Builder _used = new();

    public LockWaits(NodeState node, ServingModule serving, OpenParts parts)
    {
        (_node, _serving, _parts, _locks, _setSlot) = (node, serving, parts, parts.Locks, node.Commands.FindFull("cluster|setslot"u8)!);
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
        bool movesSlot = ReferenceEquals(row, _setSlot);
        if (!MayWait(session, row) || (movesSlot ? !DelaysMove(call) : LockAgainst(session, row, call, effective) is null)) return false;
        LockSet? used = movesSlot ? null : _used.Build();
        bool isWide = used is not { Count: 1 } || !used[0].Resource.IsKey;
        // Only these are resumed before a grant. After a claim that was granted, this is the next call of the session.
        bool hasWaited = _resumed.TryGetValue(session, out Waiter earlier) && earlier.Claim is not { IsGranted: true } && isWide;
        if (earlier.IsOverdue) return false;
        Claim? claim = used is null ? null : Claim.OfCall(session, used);
        if (claim is not null && isWide && IsBehindStuckLock(claim)) claim = null;
        if (claim is not null) _locks.Enqueue(claim);
        if (!hasWaited) _node.Statistics.Transactions.LockWaits++;
        MonotonicMs until = hasWaited ? earlier.Until : _node.Now.Monotonic + _node.Options.ClusterCallTimeoutMs;
        _waiting[session] = new Waiter(claim, until, isWide, MayBlock: (row.Flags & Flags.Blocking) != 0);
        session.Wait();
        return true;
    }

    /// <inheritdoc/>
    public bool Delays(Session session) =>
        (_waiting.TryGetValue(session, out Waiter waiter) || _resumed.TryGetValue(session, out waiter)) && !waiter.MayBlock;

    /// <inheritdoc/>
    public string? Refusal(Session session, CommandRow row, in Arguments call, Flags effective) =>
        _resumed.GetValueOrDefault(session).IsOverdue && MayWait(session, row) && LockAgainst(session, row, call, effective) is { } held
            ? $"TRYAGAIN The command has not run: {((OpenPart)held.Owner).DescribeLock()}"
            : null;

    /// <inheritdoc/>
    public string? ScriptRefusal(Session session, CommandRow row, in Arguments call) =>
        !IsReplica && LockAgainst(session, row, call, Flags.None) is not null
            ? "TRYAGAIN Script attempted to access a hash slot that it has not declared, and that a transaction has locked"
            : null;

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
        MonotonicMs now = _node.Now.Monotonic;
        var due = _waiting.Where(entry => !isLeading || IsDue(entry.Value)).ToList();
        foreach ((Session session, Waiter waiter) in due) Resume(session, isOverdue: waiter.Until <= now);

        bool IsDue(Waiter waiter) => waiter.Claim is null || waiter.Until <= now || (waiter.IsWide && IsBehindStuckLock(waiter.Claim));
    }

    private bool IsBehindStuckLock(Claim claim) => _parts.IsBehindStuckLock(claim, _node.Now.Monotonic);

    // A call is queued whatever is locked. The rest of an EXEC that was interrupted runs.
    private bool MayWait(Session session, CommandRow row) => session.IsClient && !IsReplica && !_serving.LongScripts.IsServing
        && !(session.Transaction is { Next: 0 } && _serving.Transactions.Queues(row));

    private bool DelaysMove(in Arguments call) => !Ascii.EqualsIgnoreCase(call[3], "STABLE"u8)
        && NumberText.TryInt64(call[2], out long slot) && slot is >= 0 and < SlotIndex.Count
        && _serving.OpenTransactions!.WhyStays((int)slot) is not null;

    private Claim? LockAgainst(Session session, CommandRow row, in Arguments call, Flags effective)
    {
        _used.Clear();
        if (_serving.Transactions.IsExec(row) && session.Transaction is { } transaction) Gather(session, transaction);
        else Gather(session.Db.Index, row, call);
        if (_serving.Eviction.WaitsForLocks && _serving.Refusals.Concerns(RefusalCause.Memory, effective))
            _used.Add(Resource.Everything, isExclusive: true);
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

    private void Gather(int database, CommandRow row, in Arguments call)
    {
        bool isExclusive = KeyLock.IsExclusiveFor(row) || row.Has(Traits.EmptiesSlots);
        if (!isExclusive && (row.Flags & DataFlags.Shows) == 0) return;
        // FUNCTION LOAD and its kind write no key.
        if (row.Group == Group.Scripting && (row.Flags & Flags.RunsScript) == 0 && !_parts.All.Any(CallsFunction)) return;
        int before = _used.Count;
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            ReadOnlySpan<byte> key = call[keys.Position];
            int slot = keys.SlotBy(_node.KeySlots);
            bool writes = isExclusive || MeetsExpired(_node.Databases, database, slot, key, _node.Now.Wall);
            _used.Add(KeyLock.ResourceOf(row, slot, key), writes);
        }

        if (_used.Count != before) return;
        int ofGroup = GroupedCalls.SlotOfPattern(row, call, _node.KeySlots);
        _used.Add(ofGroup >= 0 ? Resource.OfSlot(ofGroup) : Resource.Everything, isExclusive);
    }

    private bool CallsFunction(OpenPart part) => part.Stage is Stage.Preparing or Stage.Prepared
        && PartWork.Of(part.Part!.Work)!.Calls.Any(call => _node.Commands.Find(call.Arguments)?.Has(Traits.NamesFunction) == true);

    /// <summary>A call that waits. One that is wide needs more than one key: several, a slot, or all.</summary>
    private readonly record struct Waiter(Claim? Claim, MonotonicMs Until, bool IsWide, bool MayBlock, bool IsOverdue = false);
}
