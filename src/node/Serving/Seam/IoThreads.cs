using System;

namespace Hexad.Serving.Seam;

/// <summary>Bytes that the node is about to receive.</summary>
public readonly record struct Arrival(Link Link, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The most that <see cref="INode.Foresee"/> gets.</summary>
    public const int AtOnce = 16;
}

/// <summary>What an I/O thread of the host has done. It is counted on the thread of the node, and only for statistics.</summary>
public sealed class IoThreadCounts
{
    /// <summary>The number of its connections.</summary>
    public int Clients { get; set; }

    /// <summary>How often it has received bytes for the node.</summary>
    public long Reads { get; set; }

    /// <summary>How many parts of output it has sent.</summary>
    public long Writes { get; set; }
}
