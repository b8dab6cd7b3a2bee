// Locks on keys and slots. A lock on a key is also an intention lock on its slot, and every lock is one on Everything.
//
//   key k:  admitted { shared T1, shared T2 }   waiting [ write call ] [ exclusive T3 ] [ shared T4 ]
//
// A claim joins the queues of all its resources in one step, so the claims of a node cannot wait for each other in a cycle. The head of a
// queue is admitted when it conflicts with none before it, and a claim is ready when all its resources have admitted it. An ordinary call
// has a claim only after it has met a lock. That claim locks nothing: it keeps later locks back until the call has run.
using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The locks of one node.</summary>
public sealed class LockTable
{
    private readonly ResourceTable _resources = new();
    private readonly Queue<Claim> _ready = [];
    private readonly LockSet.Builder _free = new();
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
        if (!resource.IsKey) return _resources.EarliestAgainst(resource, mode, null);
        var slot = Resource.OfSlot(resource.Slot);
        return !_resources.IsLocked(slot) ? null
            : _resources.EarliestAgainst(resource, mode, _resources.EarliestAgainst(slot, mode | LockMode.Intention, null));
    }

    /// <summary>The lock with the earliest time that a claim has to wait for, or null.</summary>
    public Claim? LockAgainst(Claim claim)
    {
        Claim? earliest = null;
        foreach ((Resource resource, LockMode mode) in claim.Entries) earliest = _resources.EarliestAgainst(resource, mode, earliest);
        return earliest;
    }

    /// <summary>Queues a claim. <see cref="TryGrant"/> returns it when all its resources have admitted it.</summary>
    public void Enqueue(Claim claim)
    {
        Begin(claim, ClaimState.Waiting);
        WaitingCount++;
        for (int i = 0; i < claim.Entries.Length; i++)
        {
            (Resource resource, LockMode mode) = claim.Entries[i];
            ResourceQueue queue = _resources.Inflate(resource);
            if (queue.IsFreeFor(mode))
            {
                queue.Admit(mode);
                continue;
            }

            claim.Places ??= new LinkedListNode<(Claim, LockMode)>?[claim.Entries.Length];
            claim.Places[i] = (queue.Waiting ??= []).AddLast((claim, mode));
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
            foreach (Claim.Entry entry in claim.Entries) AddHolder(_resources.Inflate(entry.Resource), claim, entry);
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
        _resources.Prefetch(claim);
        for (int i = 0; i < claim.Entries.Length; i++)
        {
            (Resource resource, LockMode mode) = claim.Entries[i];
            if (_resources.TryReleaseThin(resource, claim))
            {
                if (IsSlot(resource)) LockedSlotCount--;
                continue;
            }

            ResourceQueue queue = _resources.Inflate(resource);
            if (claim.Places?[i] is { List: { } waiting } place) waiting.Remove(place);
            else queue.Leave(mode);
            if (isHolder) queue.RemoveHolder(claim);
            if (isHolder && !queue.IsLocked && IsSlot(resource)) LockedSlotCount--;
            AdmitWaiting(queue);
            if (queue.IsUnused) _resources.Remove(resource);
        }
    }

    /// <summary>Whether a claim would not have to wait.</summary>
    internal bool IsFree(Claim claim)
    {
        if (IsEmpty) return true;
        _resources.Prefetch(claim);
        foreach ((Resource resource, LockMode mode) in claim.Entries)
            if (!_resources.IsFreeFor(resource, mode)) return false;
        return true;
    }

    /// <summary>
    /// Whether a claim can replace a lock ahead of those that wait for it: each of its resources is free, or that lock has it in the same
    /// mode. It then conflicts with no other claim that has been admitted.
    /// </summary>
    internal bool CanReplace(Claim held, Claim claim)
    {
        Invariant.That(held is { IsLock: true, IsGranted: true });
        HashSet<Claim.Entry> kept = [.. held.Entries];
        foreach (Claim.Entry entry in claim.Entries)
            if (!kept.Contains(entry) && !_resources.IsFreeFor(entry.Resource, entry.Mode)) return false;
        return true;
    }

    /// <summary>
    /// Those locks of a part for which it would not have to wait. A part must name the slot that it is addressed to, so if one is left
    /// out, it also locks a key there that has the name of its transaction.
    /// </summary>
    internal LockSet FreeOf(LockSet wanted, TransactionId id)
    {
        if (IsEmpty) return wanted;
        _free.Clear();
        for (int i = 0; i < wanted.Count; i++)
        {
            (Resource resource, bool isExclusive) = wanted[i];
            LockMode mode = isExclusive ? LockMode.Writes : LockMode.Shared;
            if (_resources.IsFreeFor(resource, mode) && _resources.IsFreeFor(Resource.OfSlot(resource.Slot), mode | LockMode.Intention))
                _free.Add(resource, isExclusive);
        }

        if (_free.Count == wanted.Count) return wanted;
        _free.Add(Resource.OfKey(wanted.Slot, MemoryMarshal.AsBytes(new ReadOnlySpan<TransactionId>(in id))), wanted.HasExclusive);
        return _free.Build();
    }

    /// <summary>Grants the claim of a part at once: one that is free, one that replaces a lock, or that of a stored intent.</summary>
    internal void Take(Claim claim, UnixMs time)
    {
        Invariant.That(claim.IsLock);
        Begin(claim, ClaimState.Granted);
        claim.Time = time;
        foreach (Claim.Entry entry in claim.Entries)
        {
            if (_resources.TryTakeThin(entry.Resource, claim, entry.Mode))
            {
                if (IsSlot(entry.Resource)) LockedSlotCount++;
                continue;
            }

            ResourceQueue queue = _resources.Inflate(entry.Resource);
            queue.Admit(entry.Mode);
            AddHolder(queue, claim, entry);
        }
    }

    private static bool IsSlot(Resource resource) => !resource.IsKey && resource != Resource.Everything;

    private void Begin(Claim claim, ClaimState state)
    {
        Invariant.That(claim.State == ClaimState.New);
        (claim.State, claim.Order) = (state, ++_lastOrder);
    }

    private void AddHolder(ResourceQueue queue, Claim claim, Claim.Entry entry)
    {
        if (!queue.IsLocked && IsSlot(entry.Resource)) LockedSlotCount++;
        queue.AddHolder(claim, entry.Mode);
    }

    private void AdmitWaiting(ResourceQueue queue)
    {
        while (queue.Waiting?.First is { Value: var (claim, mode) } && queue.Admits(mode))
        {
            queue.Waiting.RemoveFirst();
            queue.Admit(mode);
            if (--claim.WaitingCount == 0) _ready.Enqueue(claim);
        }
    }
}
