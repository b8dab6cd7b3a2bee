using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>How a claim uses a resource. Without a flag, it is a shared lock.</summary>
[Flags]
internal enum LockMode : byte
{
    Shared = 0,
    Writes = 1,

    /// <summary>It keeps the place of an ordinary call in a queue. Calls do not conflict with each other.</summary>
    Call = 2,

    /// <summary>It uses only some of what the resource contains. Such uses do not conflict with each other.</summary>
    Intention = 4,
}

internal static class LockModes
{
    /// <summary>A bit for each mode that conflicts with this one.</summary>
    public static int Conflicts(this LockMode mode)
    {
        const int Writing = 0b1010_1010, Locks = 0b0011_0011, Whole = 0b0000_1111, All = 0b1111_1111;
        return ((mode & LockMode.Writes) != 0 ? All : Writing) & ((mode & LockMode.Call) != 0 ? Locks : All)
            & ((mode & LockMode.Intention) != 0 ? Whole : All);
    }

    public static bool ConflictsWith(this LockMode mode, LockMode other) => (mode.Conflicts() >> (int)other & 1) != 0;
}

internal enum ClaimState { New, Waiting, Granted, Released }

/// <summary>The locks of a part on one node, or the place in their queues of an ordinary call that has met a lock.</summary>
public sealed class Claim
{
    private readonly Entry[] _entries;
    private readonly int _count;

    private Claim(object owner, LockSet locks, LockMode kind, bool takesIntentionLocks)
    {
        (Owner, IsLock, _entries) = (owner, kind != LockMode.Call, new Entry[1 + 2 * locks.Count]);
        if (IsLock) _entries[_count++] = new Entry(Resource.Everything, LockMode.Intention);
        int slotAt = -1;
        for (int i = 0; i < locks.Count; i++)
        {
            (Resource resource, bool isExclusive) = locks[i];
            LockMode mode = isExclusive ? kind | LockMode.Writes : kind;
            if (resource.IsKey && takesIntentionLocks)
            {
                if (slotAt < 0 || _entries[slotAt].Resource.Slot != resource.Slot) slotAt = _count++;
                _entries[slotAt] = new Entry(Resource.OfSlot(resource.Slot), _entries[slotAt].Mode | mode | LockMode.Intention);
            }

            _entries[_count++] = new Entry(resource, mode);
        }
    }

    /// <summary>An <see cref="OpenPart"/>, or the session of the call.</summary>
    public object Owner { get; }

    public bool IsLock { get; }

    public bool IsGranted => State == ClaimState.Granted;

    /// <summary>The time of its transaction, at first that of the grant. None of its keys that expires later is removed.</summary>
    public UnixMs Time { get; internal set; }

    internal ClaimState State { get; set; }

    internal ReadOnlySpan<Entry> Entries => _entries.AsSpan(0, _count);

    /// <summary>For each entry that has had to wait, its place in the queue.</summary>
    internal LinkedListNode<(Claim Claim, LockMode Mode)>?[]? Places { get; set; }

    /// <summary>The number of its entries that still wait.</summary>
    internal int WaitingCount { get; set; }

    /// <summary>Its place among all claims, in the order of arrival.</summary>
    internal long Order { get; set; }

    public static Claim OfCall(object owner, LockSet used) => new(owner, used, LockMode.Call, takesIntentionLocks: true);

    internal static Claim OfPart(OpenPart owner, LockSet locks, bool takesIntentionLocks) =>
        new(owner, locks, LockMode.Shared, takesIntentionLocks);

    internal static Claim Earlier(Claim one, Claim? other) => other is null || one.Time < other.Time ? one : other;

    internal readonly record struct Entry(Resource Resource, LockMode Mode);
}
