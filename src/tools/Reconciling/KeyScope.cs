using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Reconciling;

/// <summary>The keys that count, in the source and in the target. <paramref name="Groups"/> are those of the target.</summary>
public sealed record KeyScope(KeyGroups Groups)
{
    /// <summary>Null for all.</summary>
    public SlotSet? Slots { get; init; }

    /// <summary>Null for all.</summary>
    public IReadOnlySet<int>? Databases { get; init; }

    /// <summary>Globs, of which a key must match one. None means all keys.</summary>
    public IReadOnlyList<byte[]> Patterns { get; init; } = [];

    /// <summary>A further condition, which gets only the keys that meet the others.</summary>
    public Func<ReadOnlySpan<byte>, bool>? Filter { get; init; }

    public bool HasDatabase(int database) => Databases?.Contains(database) != false;

    public bool HasKey(ReadOnlySpan<byte> name) =>
        Slots?.Has(Groups.SlotOf(name).Value) != false && Matches(name) && Filter?.Invoke(name) != false;

    private bool Matches(ReadOnlySpan<byte> name)
    {
        for (int i = 0; i < Patterns.Count; i++)
            if (Glob.Matches(Patterns[i], name)) return true;
        return Patterns.Count == 0;
    }
}
