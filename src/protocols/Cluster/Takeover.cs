using System.Globalization;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>A failover that this node has won.</summary>
/// <param name="SlotCount">The number of slots that it has taken over.</param>
/// <param name="From">The primary that it has replaced.</param>
/// <param name="Address">The address or the human-readable name of that primary.</param>
/// <param name="SilentMs">For how long that primary had not answered; null if it still answers.</param>
public sealed record Takeover(int SlotCount, NodeId From, string Address, long? SilentMs)
{
    /// <summary>The line for the log.</summary>
    public string Describe() => $"Failover completed: took over {SlotCount} slots from {From} ({Address}), " + (SilentMs is { } ms
        ? string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0:F3} seconds after it stopped answering")
        : "which still answers");
}
