using System;

namespace Hexad.Traffic.Comparing;

/// <summary>What a <see cref="PortComparison"/> draws besides requests.</summary>
[Flags]
public enum Conditions
{
    None = 0,

    /// <summary>All servers have the same lines of rename-command.</summary>
    Renames = 1,

    /// <summary>CLIENT PAUSE WRITE comes in the middle of pipelines.</summary>
    Pauses = 2,

    /// <summary>Clients that wait are killed, or close their connections.</summary>
    Disconnects = 4,

    /// <summary>Clients that wait lose rights.</summary>
    Revocations = 8,

    /// <summary>The clocks of the nodes differ, and keys and fields expire.</summary>
    Skew = 16,

    /// <summary>A client sends more than fits into maxmemory, though the data fits.</summary>
    TightMemory = 32,

    /// <summary>Slots move key by key.</summary>
    KeyMoves = 64,

    All = 127,
}
