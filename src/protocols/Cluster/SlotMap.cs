using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>What the dispatcher needs to know about a slot, in one byte.</summary>
[Flags]
public enum SlotRoute : byte
{
    /// <summary>Someone else's, or nobody's.</summary>
    None = 0,

    /// <summary>This node serves it as its primary.</summary>
    Mine = 1,

    /// <summary>It is being moved away or here: look closer.</summary>
    Moving = 2,

    /// <summary>This node is a replica of its owner.</summary>
    MyPrimarys = 4,
}

/// <summary>
/// Who owns which of the 16384 slots. Invariant: owner(s) = n exactly when n.Slots has s.
/// Beside the owners stands one byte a slot, so that the way of a request costs one look-up.
/// </summary>
public sealed class SlotMap
{
    private readonly ClusterNode?[] _owners = new ClusterNode?[SlotIndex.Count];
    private readonly SlotRoute[] _routes = new SlotRoute[SlotIndex.Count];
    private readonly SlotSet _unclaimed = new();
    private readonly SlotSet _withheld = new();
    private readonly Dictionary<int, ClusterNode> _migrating = [];
    private readonly Dictionary<int, ClusterNode> _importing = [];

    /// <summary>Whether this node serves the slot and nothing is being moved: the answer on the common path.</summary>
    public bool IsMine(SlotIndex slot) => _routes[slot.Value] == SlotRoute.Mine;

    /// <summary>The route of a slot.</summary>
    public SlotRoute Route(SlotIndex slot) => _routes[slot.Value];

    /// <summary>The owner of a slot; null if nobody's.</summary>
    public ClusterNode? Owner(int slot) => _owners[slot];

    /// <summary>Where the slot is being moved to, if this node moves it away.</summary>
    public ClusterNode? MigratingTo(int slot) => _migrating.GetValueOrDefault(slot);

    /// <summary>Where the slot is being moved from, if it comes to this node.</summary>
    public ClusterNode? ImportingFrom(int slot) => _importing.GetValueOrDefault(slot);

    /// <summary>All slots that are being moved away, with their targets, and all that come here, with their sources.</summary>
    internal IReadOnlyDictionary<int, ClusterNode> Migrating => _migrating;
    internal IReadOnlyDictionary<int, ClusterNode> Importing => _importing;

    /// <summary>Whether this slot may not be served here now, since it is not decided who owns it (<see cref="SlotTransfer"/>).</summary>
    public bool IsWithheld(int slot) => _withheld.Has(slot);

    /// <summary>Whether there is such a slot.</summary>
    public bool WithholdsAny => _withheld.Count > 0;

    /// <summary>Whether any slot is being moved away or here.</summary>
    public bool IsMoving => _migrating.Count + _importing.Count > 0;

    /// <summary>Told of each slot whose owner loses it, before another gets it.</summary>
    public Action<int>? Released { get; set; }

    /// <summary>Is called when a slot no longer moves key by key, whether it has arrived or not.</summary>
    public Action<int>? MoveEnded { get; set; }

    /// <summary>Grows with each change of an owner or a move.</summary>
    public long Version { get; private set; }

    /// <summary>How often a slot has got an owner.</summary>
    public long Assignments { get; private set; }

    /// <summary>How many slots have an owner.</summary>
    public int Assigned { get; private set; }

    /// <summary>Makes another map answer as this one does now, whatever becomes of this one.</summary>
    public void CopyTo(SlotMap copy)
    {
        _owners.CopyTo(copy._owners, 0);
        _routes.CopyTo(copy._routes, 0);
        copy._withheld.Set(_withheld.Bits);
        copy.Assigned = Assigned;
        copy._migrating.Clear();
        copy._importing.Clear();
        foreach ((int slot, ClusterNode target) in _migrating) copy._migrating.Add(slot, target);
        foreach ((int slot, ClusterNode source) in _importing) copy._importing.Add(slot, source);
    }

    /// <summary>Whether the slot is free for whoever claims it: it has no owner, or its owner stopped claiming it.</summary>
    internal bool IsUnclaimed(int slot) => _owners[slot] is null || _unclaimed.Has(slot);

    internal void MarkClaimed(int slot, bool claimed)
    {
        if (claimed) _unclaimed.Remove(slot);
        else _unclaimed.Add(slot);
    }

    /// <summary>Whether a node owns and still claims exactly these slots.</summary>
    internal bool HasClaimed(ClusterNode owner, ReadOnlySpan<byte> slots) =>
        owner.Slots.Equals(slots) && (_unclaimed.Count == 0 || !_unclaimed.Overlaps(slots));

    /// <summary>The slots that a node owns and still claims, as they travel in UPDATE.</summary>
    internal void WriteClaimed(ClusterNode owner, Span<byte> bits)
    {
        for (int i = 0; i < SlotSet.Bytes; i++) bits[i] = (byte)(owner.Slots.Bits[i] & ~_unclaimed.Bits[i]);
    }

    internal bool Assign(int slot, ClusterNode owner)
    {
        if (_owners[slot] is not null) return false;
        _owners[slot] = owner;
        owner.Slots.Add(slot);
        Assigned++;
        Assignments++;
        SetRoute(slot);
        return true;
    }

    internal bool Release(int slot)
    {
        if (_owners[slot] is not { } owner) return false;
        bool held = owner.Slots.Remove(slot);
        Invariant.That(held);
        _owners[slot] = null;
        _unclaimed.Remove(slot);
        Assigned--;
        SetRoute(slot);
        Released?.Invoke(slot);
        return true;
    }

    /// <summary>Gives slots to a node whose config epoch is greater than that of their owners.</summary>
    internal void Take(SlotSet slots, ClusterNode owner, ulong epoch)
    {
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            if (_owners[slot] == owner || (!IsUnclaimed(slot) && _owners[slot]!.ConfigEpoch >= epoch)) continue;
            Release(slot);
            Assign(slot, owner);
        }
    }

    internal void ReleaseAll(ClusterNode owner)
    {
        for (int slot = 0; slot < SlotIndex.Count && owner.Slots.Count > 0; slot++)
        {
            if (_owners[slot] == owner) Release(slot);
        }
    }

    internal void Withhold(SlotSet slots, bool withheld)
    {
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            if (withheld) _withheld.Add(slot);
            else _withheld.Remove(slot);
            SetRoute(slot);
        }
    }

    internal void SetMigrating(int slot, ClusterNode? target) => SetMoving(_migrating, slot, target);

    internal void SetImporting(int slot, ClusterNode? source) => SetMoving(_importing, slot, source);

    internal void StopAllMoves()
    {
        var slots = new List<int>(_migrating.Keys);
        slots.AddRange(_importing.Keys);
        _migrating.Clear();
        _importing.Clear();
        foreach (int slot in slots) SetRoute(slot);
        foreach (int slot in slots) MoveEnded?.Invoke(slot);
    }

    /// <summary>Slots that are being moved to or from a node continue with its successor; without one, they stay where they are.</summary>
    internal void FollowMoves(ClusterNode gone, ClusterNode? successor)
    {
        for (int slot = 0; IsMoving && slot < SlotIndex.Count; slot++)
        {
            if (MigratingTo(slot) == gone) SetMigrating(slot, successor);
            if (ImportingFrom(slot) == gone) SetImporting(slot, successor);
        }
    }

    /// <summary>Works out all routes anew: after this node's role or primary changed.</summary>
    internal void Reroute()
    {
        for (int slot = 0; slot < SlotIndex.Count; slot++) SetRoute(slot);
    }

    /// <summary>Checks the invariant, slot by slot.</summary>
    internal void Validate()
    {
        int assigned = 0;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (_owners[slot] is not { } owner) continue;
            assigned++;
            Invariant.That(owner.Slots.Has(slot));
        }

        Invariant.That(assigned == Assigned);
    }

    private void SetMoving(Dictionary<int, ClusterNode> moves, int slot, ClusterNode? peer)
    {
        if (peer is not null) moves[slot] = peer;
        else if (moves.Remove(slot)) MoveEnded?.Invoke(slot);
        SetRoute(slot);
    }

    private void SetRoute(int slot)
    {
        SlotRoute route = SlotRoute.None;
        if (_owners[slot] is { } owner)
        {
            if (owner.IsMyself && owner.IsPrimary) route = SlotRoute.Mine;
            else if (Myself is { IsReplica: true } me && me.Primary == owner) route = SlotRoute.MyPrimarys;
        }

        if (IsMoving && (_migrating.ContainsKey(slot) || _importing.ContainsKey(slot))) route |= SlotRoute.Moving;
        if (_withheld.Has(slot)) route |= SlotRoute.Moving;
        _routes[slot] = route;
        Version++;
    }

    /// <summary>This node.</summary>
    internal ClusterNode? Myself { get; set; }
}
