using System;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>An element that BLPOP or BRPOP takes from the head or the tail of a list.</summary>
public readonly ref struct PoppedElement(ReadOnlySpan<byte> key, bool atHead, ReadOnlySpan<byte> text, UnixMs? expiry)
{
    public ReadOnlySpan<byte> Key { get; } = key;

    public bool AtHead { get; } = atHead;

    public ReadOnlySpan<byte> Text { get; } = text;

    /// <summary>When the list expires; null if it does not.</summary>
    public UnixMs? Expiry { get; } = expiry;
}
