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

    /// <summary>The groups by which another node may place keys, as during a change; otherwise null.</summary>
    public KeyGroups? Rival { get; set; }

    public bool HasGroups => _groups is not null;

    /// <summary>Whether there have been groups since the start of the node, so that a slot computed earlier may be outdated.</summary>
    public bool HasHadGroups { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public SlotIndex Of(ReadOnlySpan<byte> key) => _groups is null ? SlotIndex.Of(key) : _groups.SlotOf(key);

    /// <summary>Whether a key must not be used, since another node may give it another slot.</summary>
    public bool IsClosed(ReadOnlySpan<byte> key) => Rival is not null && Rival.SlotOf(key) != Of(key);

    /// <summary>Finds the slot of all keys that match a glob-style pattern, if they must have the same.</summary>
    public bool TryOfPattern(ReadOnlySpan<byte> pattern, out SlotIndex slot) => Groups.TrySlotOfPattern(pattern, out slot);
}
