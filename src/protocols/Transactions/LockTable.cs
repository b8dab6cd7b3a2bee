// Locks on slots. A claim joins the queues of all its slots in one step, so the claims of a node cannot wait for each other in a cycle.
//
//   slot 7:  admitted { shared T1, shared T2 }   waiting [ write call ] [ exclusive T3 ] [ shared T4 ]
//
// The head of a queue is admitted when it agrees with those before it, and a claim is ready when all its slots have admitted it. An
// ordinary call has a claim only after it has met a lock. That claim locks nothing: it keeps later locks back until the call has run.
// Every lock shares the slot Everything, which a call claims that may write any key.
using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The lock of a transaction on its slots of one node, or the turn of a call that has met one.</summary>
public sealed class Claim
{
    private Claim(object owner, bool isLock, ReadOnlySpan<int> read, ReadOnlySpan<int> written)
    {
        (Owner, IsLock) = (owner, isLock);
        Places = new Place[read.Length + written.Length];
        for (int i = 0; i < read.Length; i++) Places[i] = new Place(read[i], isLock ? Use.Shared : Use.Read);
        for (int i = 0; i < written.Length; i++) Places[read.Length + i] = new Place(written[i], isLock ? Use.Exclusive : Use.Write);
    }

    internal enum Use { Shared, Exclusive, Read, Write }

    public object Owner { get; }

    public bool IsLock { get; }

    public bool IsGranted { get; internal set; }

    /// <summary>When it was granted. For its transaction, no key expires after that.</summary>
    public UnixMs Time { get; internal set; }

    internal Place[] Places { get; }

    internal long Order { get; set; }

    internal int WaitingCount { get; set; }

    internal bool IsListed { get; set; }

    public static Claim OfCall(object owner, ReadOnlySpan<int> read, ReadOnlySpan<int> written) => new(owner, isLock: false, read, written);

    internal static Claim OfPart(object owner, Part part) =>
        new(owner, isLock: true, [LockTable.Everything, .. part.Shared], part.Exclusive);

    internal record struct Place(int Slot, Use Use, LinkedListNode<(Claim Claim, Use Use)>? Waiting = null);
}

/// <summary>The locks of one node.</summary>
public sealed class LockTable
{
    /// <summary>Stands for all slots.</summary>
    public const int Everything = -1;

    private const int MaxSpares = 256;

    private readonly Dictionary<int, SlotState> _slots = [];
    private readonly Stack<SlotState> _spares = [];
    private readonly Queue<Claim> _ready = [];
    private long _lastOrder;
    private int _lockedCount;

    public bool IsEmpty => _slots.Count == 0;

    public int LockedSlotCount => Math.Max(0, _lockedCount - 1);

    /// <summary>The number of claims that have not been granted.</summary>
    public int WaitingCount { get; private set; }

    /// <summary>Whether <see cref="TryGrant"/> may find a claim.</summary>
    public bool HasReady => _ready.Count > 0;

    /// <summary>The oldest lock that keeps a call from reading a slot, or from writing to it; null if there is none.</summary>
    public Claim? LockAgainst(int slot, bool writes) =>
        _slots.TryGetValue(slot, out SlotState? state) && state.Locks.Count > 0 && (writes || state[Claim.Use.Exclusive] > 0)
            ? state.Locks[0]
            : null;

    /// <summary>Queues a claim. <see cref="TryGrant"/> returns it when its turn has come.</summary>
    public void Enqueue(Claim claim)
    {
        Join(claim, overtakes: false);
        if (claim.WaitingCount == 0) _ready.Enqueue(claim);
    }

    /// <summary>Grants the next claim that is ready. Until then, calls can use what the last holder has left.</summary>
    public bool TryGrant(UnixMs now, [NotNullWhen(true)] out Claim? claim)
    {
        while (_ready.TryDequeue(out claim))
        {
            if (!claim.IsListed) continue;
            Grant(claim, now);
            return true;
        }

        return false;
    }

    /// <summary>Ends a claim, granted or not, unless it has ended.</summary>
    public void Release(Claim claim)
    {
        if (!claim.IsListed) return;
        claim.IsListed = false;
        if (!claim.IsGranted) WaitingCount--;
        foreach (Claim.Place place in claim.Places)
        {
            SlotState state = _slots[place.Slot];
            if (place.Waiting is { List: not null } waiting) state.Waiting.Remove(waiting);
            else state[place.Use]--;
            if (claim is { IsLock: true, IsGranted: true } && state.Locks.Remove(claim) && state.Locks.Count == 0) _lockedCount--;
            Admit(state);
            if (!state.Admits(Claim.Use.Exclusive)) continue;
            _slots.Remove(place.Slot);
            if (_spares.Count < MaxSpares) _spares.Push(state);
        }
    }

    /// <summary>Whether a claim would not have to wait.</summary>
    internal bool IsFree(Claim claim)
    {
        foreach (Claim.Place place in claim.Places)
            if (_slots.TryGetValue(place.Slot, out SlotState? state) && (state.Waiting.Count > 0 || !state.Admits(place.Use))) return false;
        return true;
    }

    /// <summary>Grants a claim at once: one that is free, or that of a stored intent.</summary>
    internal void Take(Claim claim, UnixMs time)
    {
        Join(claim, overtakes: true);
        Grant(claim, time);
    }

    private void Join(Claim claim, bool overtakes)
    {
        Invariant.That(claim.Order == 0);
        (claim.IsListed, claim.Order) = (true, ++_lastOrder);
        WaitingCount++;
        foreach (ref Claim.Place place in claim.Places.AsSpan())
        {
            if (!_slots.TryGetValue(place.Slot, out SlotState? state))
                _slots.Add(place.Slot, state = _spares.Count > 0 ? _spares.Pop() : new SlotState());
            if (overtakes || (state.Waiting.Count == 0 && state.Admits(place.Use)))
            {
                state[place.Use]++;
                continue;
            }

            place.Waiting = state.Waiting.AddLast((claim, place.Use));
            claim.WaitingCount++;
        }
    }

    private void Admit(SlotState state)
    {
        while (state.Waiting.First is { Value: var (claim, use) } && state.Admits(use))
        {
            state.Waiting.RemoveFirst();
            state[use]++;
            if (--claim.WaitingCount == 0) _ready.Enqueue(claim);
        }
    }

    private void Grant(Claim claim, UnixMs time)
    {
        (claim.IsGranted, claim.Time) = (true, time);
        WaitingCount--;
        if (!claim.IsLock) return;
        foreach (Claim.Place place in claim.Places)
        {
            List<Claim> locks = _slots[place.Slot].Locks;
            int at = locks.Count;
            if (at == 0) _lockedCount++;
            while (at > 0 && locks[at - 1].Time > time) at--;
            locks.Insert(at, claim);
        }
    }

    private sealed class SlotState
    {
        private readonly int[] _admitted = new int[4];

        public LinkedList<(Claim Claim, Claim.Use Use)> Waiting { get; } = [];

        /// <summary>The locks that have been granted, the earliest first.</summary>
        public List<Claim> Locks { get; } = [];

        public ref int this[Claim.Use use] => ref _admitted[(int)use];

        public bool Admits(Claim.Use use) => this[Claim.Use.Exclusive] == 0 && use switch
        {
            Claim.Use.Shared => this[Claim.Use.Write] == 0,
            Claim.Use.Write => this[Claim.Use.Shared] == 0,
            Claim.Use.Exclusive => this[Claim.Use.Shared] + this[Claim.Use.Read] + this[Claim.Use.Write] == 0,
            _ => true,
        };
    }
}
