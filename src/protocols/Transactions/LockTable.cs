// Locks on keys and slots. A lock on a key is also an intention lock on its slot, and every lock is one on Everything.
//
//   key k:  admitted { shared T1, shared T2 }   waiting [ write call ] [ exclusive T3 ] [ shared T4 ]
//
// A claim joins the queues of all its resources in one step, so the claims of a node cannot wait for each other in a cycle. The head of a
// queue is admitted when it conflicts with none before it, and a claim is ready when all its resources have admitted it. An ordinary call
// has a claim only after it has met a lock. That claim locks nothing: it keeps later locks back until the call has run.
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The locks of one node.</summary>
public sealed class LockTable
{
    private const int ModeCount = 8, KeptCapacity = 64 * 1024;

    private readonly Dictionary<long, ResourceState> _resources = [];
    private readonly Queue<Claim> _ready = [];
    private long _lastOrder;

    public bool IsEmpty => _resources.Count == 0;

    /// <summary>The number of slots that are locked, or have a locked key.</summary>
    public int LockedSlotCount { get; private set; }

    /// <summary>The number of claims that have not been granted.</summary>
    public int WaitingCount { get; private set; }

    /// <summary>Whether <see cref="TryGrant"/> may find a claim.</summary>
    public bool HasReady => _ready.Count > 0;

    /// <summary>The lock with the earliest time that keeps a call from reading a resource, or from writing it; null if none does.</summary>
    public Claim? LockAgainst(Resource resource, bool writes)
    {
        LockMode mode = writes ? LockMode.Call | LockMode.Writes : LockMode.Call;
        if (!resource.IsKey) return Find(resource).EarliestAgainst(mode, null);
        ref readonly ResourceState slot = ref Find(Resource.OfSlot(resource.Slot));
        return slot.IsLocked ? Find(resource).EarliestAgainst(mode, slot.EarliestAgainst(mode | LockMode.Intention, null)) : null;
    }

    /// <summary>The lock with the earliest time that a claim has to wait for, or null.</summary>
    public Claim? LockAgainst(Claim claim)
    {
        Claim? earliest = null;
        foreach ((Resource resource, LockMode mode) in claim.Entries) earliest = Find(resource).EarliestAgainst(mode, earliest);
        return earliest;
    }

    /// <summary>Queues a claim. <see cref="TryGrant"/> returns it when its turn has come.</summary>
    public void Enqueue(Claim claim)
    {
        Begin(claim, ClaimState.Waiting);
        WaitingCount++;
        for (int i = 0; i < claim.Entries.Length; i++)
        {
            (Resource resource, LockMode mode) = claim.Entries[i];
            ref ResourceState state = ref FindOrAdd(resource);
            if (state.IsFreeFor(mode))
            {
                state.Admit(mode);
                continue;
            }

            claim.Places ??= new LinkedListNode<(Claim, LockMode)>?[claim.Entries.Length];
            claim.Places[i] = (state.Waiting ??= []).AddLast((claim, mode));
            claim.WaitingCount++;
        }

        if (claim.WaitingCount == 0) _ready.Enqueue(claim);
    }

    /// <summary>Grants the next claim that is ready. Until then, calls can use what the last holder has left.</summary>
    public bool TryGrant(UnixMs now, [NotNullWhen(true)] out Claim? claim)
    {
        while (_ready.TryDequeue(out claim))
        {
            if (claim.State == ClaimState.Released) continue;
            Invariant.That(claim is { State: ClaimState.Waiting, WaitingCount: 0 });
            (claim.State, claim.Time) = (ClaimState.Granted, now);
            WaitingCount--;
            if (!claim.IsLock) return true;
            foreach (Claim.Entry entry in claim.Entries) AddHolder(ref FindOrAdd(entry.Resource), claim, entry);
            return true;
        }

        return false;
    }

    /// <summary>Ends a claim, granted or not, unless it has ended.</summary>
    public void Release(Claim claim)
    {
        if (claim.State is ClaimState.New or ClaimState.Released) return;
        bool isHolder = claim is { IsLock: true, IsGranted: true };
        if (!claim.IsGranted) WaitingCount--;
        claim.State = ClaimState.Released;
        for (int i = 0; i < claim.Entries.Length; i++)
        {
            (Resource resource, LockMode mode) = claim.Entries[i];
            ref ResourceState state = ref FindOrAdd(resource);
            if (claim.Places?[i] is { List: { } queue } place) queue.Remove(place);
            else state.Leave(mode);
            if (isHolder) state.RemoveHolder(claim, mode);
            if (isHolder && !state.IsLocked && IsSlot(resource)) LockedSlotCount--;
            AdmitWaiting(ref state);
            if (state.IsUnused) _resources.Remove(resource.Id);
        }

        if (IsEmpty && _resources.Capacity > KeptCapacity) _resources.TrimExcess();
    }

    /// <summary>Whether a claim would not have to wait.</summary>
    internal bool IsFree(Claim claim)
    {
        if (IsEmpty) return true;
        foreach ((Resource resource, LockMode mode) in claim.Entries)
            if (!Find(resource).IsFreeFor(mode)) return false;
        return true;
    }

    /// <summary>Grants the claim of a part at once: one that is free, or that of a stored intent.</summary>
    internal void Take(Claim claim, UnixMs time)
    {
        Invariant.That(claim.IsLock);
        Begin(claim, ClaimState.Granted);
        claim.Time = time;
        foreach (Claim.Entry entry in claim.Entries)
        {
            ref ResourceState state = ref FindOrAdd(entry.Resource);
            state.Admit(entry.Mode);
            AddHolder(ref state, claim, entry);
        }
    }

    private static bool IsSlot(Resource resource) => !resource.IsKey && resource != Resource.Everything;

    // A bit for each mode that conflicts with this one.
    private static int ConflictsOf(LockMode mode)
    {
        const int Writing = 0b1010_1010, Locks = 0b0011_0011, Whole = 0b0000_1111, All = 0b1111_1111;
        return ((mode & LockMode.Writes) != 0 ? All : Writing) & ((mode & LockMode.Call) != 0 ? Locks : All)
            & ((mode & LockMode.Intention) != 0 ? Whole : All);
    }

    private void Begin(Claim claim, ClaimState state)
    {
        Invariant.That(claim.State == ClaimState.New);
        (claim.State, claim.Order) = (state, ++_lastOrder);
    }

    private ref readonly ResourceState Find(Resource resource)
    {
        ref ResourceState state = ref CollectionsMarshal.GetValueRefOrNullRef(_resources, resource.Id);
        return ref Unsafe.IsNullRef(ref state) ? ref ResourceState.Unused : ref state;
    }

    private ref ResourceState FindOrAdd(Resource resource) =>
        ref CollectionsMarshal.GetValueRefOrAddDefault(_resources, resource.Id, out _);

    private void AddHolder(ref ResourceState state, Claim claim, Claim.Entry entry)
    {
        if (!state.IsLocked && IsSlot(entry.Resource)) LockedSlotCount++;
        state.AddHolder(claim, entry.Mode);
    }

    private void AdmitWaiting(ref ResourceState state)
    {
        while (state.Waiting?.First is { Value: var (claim, mode) } && state.Admits(mode))
        {
            state.Waiting.RemoveFirst();
            state.Admit(mode);
            if (--claim.WaitingCount == 0) _ready.Enqueue(claim);
        }
    }

    [InlineArray(ModeCount)]
    private struct ModeCounts
    {
        private int _first;
    }

    // A resource with one claim needs no object.
    private struct ResourceState
    {
        public static readonly ResourceState Unused;

        public LinkedList<(Claim Claim, LockMode Mode)>? Waiting;

        // The locks that have been granted.
        private Claim? _holder;
        private List<(Claim Claim, LockMode Mode)>? _moreHolders;
        private LockMode _holderMode;

        // The claims that have been admitted, and a bit for each mode that one of them has.
        private ModeCounts _counts;
        private byte _modes;

        public readonly bool IsLocked => _holder is not null || _moreHolders is { Count: > 0 };

        public readonly bool IsUnused => _modes == 0;

        public readonly bool Admits(LockMode mode) => (_modes & ConflictsOf(mode)) == 0;

        public readonly bool IsFreeFor(LockMode mode) => Waiting is not { Count: > 0 } && Admits(mode);

        public void Admit(LockMode mode)
        {
            _counts[(int)mode]++;
            _modes |= (byte)(1 << (int)mode);
        }

        public void Leave(LockMode mode)
        {
            if (--_counts[(int)mode] == 0) _modes &= (byte)~(1 << (int)mode);
        }

        public void AddHolder(Claim claim, LockMode mode)
        {
            if (_holder is null) (_holder, _holderMode) = (claim, mode);
            else (_moreHolders ??= []).Add((claim, mode));
        }

        public void RemoveHolder(Claim claim, LockMode mode)
        {
            if (_holder == claim) _holder = null;
            else Invariant.That(_moreHolders!.Remove((claim, mode)));
        }

        public readonly Claim? EarliestAgainst(LockMode mode, Claim? earliest)
        {
            if (Admits(mode)) return earliest;
            if (_holder is not null) earliest = Earlier(_holder, _holderMode, mode, earliest);
            foreach ((Claim holder, LockMode held) in CollectionsMarshal.AsSpan(_moreHolders))
                earliest = Earlier(holder, held, mode, earliest);
            return earliest;
        }

        private static Claim? Earlier(Claim holder, LockMode held, LockMode wanted, Claim? earliest) =>
            (ConflictsOf(wanted) >> (int)held & 1) != 0 && (earliest is null || holder.Time < earliest.Time) ? holder : earliest;
    }
}
