using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>The evictions during all attempts of a restore. Those of a lost node count up to its last reading.</summary>
/// <param name="Total">Their number.</param>
/// <param name="Readings">The last <c>evicted_keys</c> of each node, by the beginning of its id.</param>
public sealed record EvictionCount(long Total, ImmutableSortedDictionary<string, long> Readings)
{
    private const int IdLength = 12;

    public static EvictionCount None { get; } = new(0, ImmutableSortedDictionary<string, long>.Empty);

    public static EvictionCount Parse(string text)
    {
        string[] words = text.Split(' ');
        var readings = words.Skip(1).Chunk(2).Select(static pair => KeyValuePair.Create(pair[0], InfoFields.NumberIn(pair[^1]) ?? 0));
        return new(InfoFields.NumberIn(words[0]) ?? 0, None.Readings.SetItems(readings));
    }

    public string Encode() => $"{Total}{string.Concat(Readings.Select(static reading => $" {reading.Key} {reading.Value}"))}";

    /// <summary>Adds what these nodes have evicted since their last readings.</summary>
    internal EvictionCount Read(IEnumerable<ClusterNode> nodes) => nodes.Aggregate(this, static (count, node) => count.Read(node));

    private EvictionCount Read(ClusterNode node)
    {
        if (!node.TryRequest(out Reply info, out _, "INFO", "stats")) return this;
        (string id, long reading) = (node.Id[..IdLength], InfoText.Number(info.Text, "evicted_keys"));
        long last = Readings.GetValueOrDefault(id, reading);
        // A restart resets the node's counter.
        return new(Total + (reading < last ? reading : reading - last), Readings.SetItem(id, reading));
    }
}
