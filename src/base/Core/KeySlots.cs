using System;
using System.Runtime.CompilerServices;

namespace Hexad.Core;

/// <summary>
/// The function from key to slot of one node. Shard channels and cursors are no keys, and have the slot of <see cref="SlotIndex.Of"/>.
/// </summary>
public sealed class KeySlots
{
    // Null without groups, so that they cost a node without any one comparison.
    private KeyGroups? _groups;

    /// <summary>Before it sets them, the caller must ensure that no stored key changes its slot.</summary>
    public KeyGroups Groups
    {
        get => _groups ?? KeyGroups.None;
        set => (_groups, HasHadGroups) = (value.IsEmpty ? null : value, HasHadGroups || !value.IsEmpty);
    }

    /// <summary>Whether the cluster has ever changed its groups, also before the start of this node.</summary>
    public bool HaveGroupsChanged { get; set; }

    /// <summary>The groups by which another node may place keys, as during a change; otherwise null.</summary>
    public KeyGroups? Rival { get; set => (field, ClosedFor) = (value, value ?? Move?.Target); }

    /// <summary>The change whose keys a tool is moving, or null.</summary>
    public GroupMove? Move
    {
        get;
        set
        {
            if (field is not null && value != field) EndedMoveCount++;
            (field, ClosedFor) = (value, Rival ?? value?.Target);
        }
    }

    /// <summary>The number of these moves that have ended since the start of the node.</summary>
    public int EndedMoveCount { get; private set; }

    /// <summary>The groups because of which some keys are closed; null if none are.</summary>
    public KeyGroups? ClosedFor { get; private set; }

    /// <summary>The groups of earlier writes in the log of changes.</summary>
    public GroupHistory History { get; set; } = GroupHistory.Empty;

    /// <summary>Whether the node uses new groups, and does not know their barrier yet.</summary>
    public bool AwaitsBarrier { get; set; }

    public bool HasGroups => _groups is not null;

    /// <summary>Whether there have been groups since the start of the node, so that a slot computed earlier may be outdated.</summary>
    public bool HasHadGroups { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public SlotIndex Of(ReadOnlySpan<byte> key) => _groups is null ? SlotIndex.Of(key) : _groups.SlotOf(key);

    /// <summary>Whether clients must not use a key.</summary>
    public bool IsClosed(ReadOnlySpan<byte> key) => HasRivalSlot(key) || Move?.Closes(key) == true;

    /// <summary>The slot of a logged write; null while the node does not know on which side of a barrier it lies.</summary>
    public SlotIndex? OfLogged(ReadOnlySpan<byte> key, long stamp) =>
        History.At(stamp)?.SlotOf(key) ?? (AwaitsBarrier && HasRivalSlot(key) ? null : Of(key));

    /// <summary>Whether another node may give a key another slot.</summary>
    public bool HasRivalSlot(ReadOnlySpan<byte> key) => Rival is not null && Rival.SlotOf(key) != Of(key);

    /// <summary>Finds the slot of all keys that match a glob-style pattern, if they must have the same.</summary>
    public bool TryOfPattern(ReadOnlySpan<byte> pattern, out SlotIndex slot) => Groups.TrySlotOfPattern(pattern, out slot);
}
