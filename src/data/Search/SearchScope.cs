using System;
using Hexad.Wire.Bus;

namespace Hexad.Search;

public delegate bool KeyFilter(ReadOnlySpan<byte> key);

/// <summary>The documents that a shard answers for: those in some slots, whose keys the user may read. Null stands for all.</summary>
public sealed record SearchScope(SlotSet? Slots, KeyFilter? MayRead)
{
    public static SearchScope All { get; } = new(null, null);

    public bool Has(DocumentTable documents, int document) =>
        (Slots is null || Slots.Has(documents.SlotOf(document))) && (MayRead is null || MayRead(documents.KeyOf(document)));
}
