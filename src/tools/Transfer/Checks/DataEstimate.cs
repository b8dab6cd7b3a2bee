using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>The memory that the keys of a source need in each slot of a cluster with these groups.</summary>
internal sealed class DataEstimate(KeyGroups groups)
{
    private const int SampleKeys = 5_000;

    // Hexad stores values in other ways than the source. Between these shares of the free memory, the estimate cannot decide.
    private const double SafeShare = 0.8, HopelessShare = 1.2;

    // Less may be the overhead of an empty server.
    private const long NotableBytes = 16 << 20;

    private readonly double[] _bytes = new double[SlotIndex.Count];

    // Memory whose keys have not been seen.
    private double _unplacedBytes;

    private double TotalBytes => _bytes.Sum() + _unplacedBytes;

    public void Add(ReadOnlySpan<byte> key, double bytes) => _bytes[groups.SlotOf(key).Value] += bytes;

    /// <summary>Measures all keys of a small database, and random ones of a large one.</summary>
    public void Add(ScannedServer server, IReadOnlyList<int> databases, ImportFindings findings)
    {
        double before = TotalBytes;
        bool hasSeenAll = true, hasSizes = true;
        long datasetBytes = InfoText.Number(server.Info, "used_memory_dataset");
        foreach (int database in databases)
        {
            long keyCount = server.KeyCountOf(database);
            hasSeenAll &= keyCount <= SampleKeys;
            if (keyCount <= SampleKeys) server.Scan(database, keys => Measure(keys, weight: 1));
            else server.InDatabase(database, () => Measure(RandomKeys(server), weight: (double)keyCount / SampleKeys));
        }

        if (!hasSizes)
            findings.Add("sizes-unknown", ImportSeverity.Unknown, $"the sizes of keys, since {server.Node.Address} refuses MEMORY USAGE.");
        double seenBytes = TotalBytes - before, missedBytes = datasetBytes - seenBytes;
        if (hasSeenAll || databases.Count < server.Databases.Count || missedBytes < Math.Max(NotableBytes, seenBytes / 4)) return;
        _unplacedBytes += missedBytes;
        findings.Add("placement-unknown", ImportSeverity.Unknown, $"which shards get {Size(missedBytes)} of {server.Node.Address}. "
            + "A sample of its keys has missed them, so they may be indexes or a few large values. They count as spread evenly.");

        void Measure(byte[][] keys, double weight)
        {
            foreach ((byte[] key, Reply size) in keys.Zip(server.CallForEach("MEMORY USAGE", keys)))
            {
                hasSizes &= !size.IsError;
                double bytes = size.IsError ? datasetBytes / (double)Math.Max(1, server.KeyCount) : size.Integer;
                // A value that would count for a tenth of all memory is a rare one, which the sample has met by chance.
                Add(key, datasetBytes > 0 && bytes * weight > datasetBytes / 10.0 ? bytes : bytes * weight);
            }
        }
    }

    /// <summary>Scales sizes in a dump, which is compressed, up to the memory of the server that wrote it.</summary>
    public void AllowFor(long usedMemoryBytes)
    {
        double factor = Math.Max(1, (usedMemoryBytes - NotableBytes) / Math.Max(1, TotalBytes));
        for (int slot = 0; slot < _bytes.Length; slot++) _bytes[slot] *= factor;
    }

    /// <summary>Reports for each shard whether its part fits.</summary>
    /// <param name="map">The cluster.</param>
    /// <param name="replacesData">Whether the keys that the cluster has give way to those of the source.</param>
    /// <param name="remedy">How the operator makes room.</param>
    /// <param name="findings">Takes the results.</param>
    public void Judge(ClusterMap map, bool replacesData, string remedy, ImportFindings findings)
    {
        foreach (ClusterNode primary in map.Masters.Where(static node => node.Slots.Count > 0))
        {
            double placed = _bytes.Where((_, slot) => primary.Slots.Has(slot)).Sum();
            double needed = placed + _unplacedBytes * primary.Slots.Count / _bytes.Length;
            string info = primary.TryRequest(out Reply reply, out _, "INFO", "memory") ? reply.Text : "";
            long maxMemory = InfoText.Number(info, "maxmemory");
            long limit = maxMemory > 0 ? maxMemory : InfoText.Number(info, "total_system_memory");
            long used = InfoText.Number(info, "used_memory") - InfoText.Number(info, "mem_not_counted_for_evict")
                - (replacesData ? InfoText.Number(info, "used_memory_dataset") : 0);
            long free = Math.Max(0, limit - Math.Max(0, used));
            string need = $"the shard of {primary.Address}: it gets about {Size(needed)}";
            string room = $"{need}, and has {Size(free)} below {(maxMemory > 0 ? "its maxmemory" : "the size of its machine")}.";
            if (limit > 0 && needed > free * HopelessShare)
                findings.Add(ImportFindings.DoesNotFit, ImportSeverity.Obstacle, $"The data does not fit {room} {remedy}");
            else if (maxMemory == 0)
                findings.Add("room-unknown", ImportSeverity.Unknown, $"whether the data fits {need}, and shows no maxmemory.");
            else if (needed > free * SafeShare)
                findings.Add("may-not-fit", ImportSeverity.Warning, $"The data may not fit {room} {remedy}");
            else if (placed + _unplacedBytes > free)
                findings.Add("room-unknown", ImportSeverity.Unknown, $"whether the data fits {room} It may get more of what was missed.");
            else
                findings.Add("fits", ImportSeverity.Note, $"The data fits {room}");
        }

        if (map.Owners().Contains(null))
            findings.Add("room-unknown", ImportSeverity.Unknown, "whether the data fits the shards whose primaries do not answer.");
    }

    private static string Size(double bytes) => HistoryListing.SizeText((long)bytes);

    private static byte[][] RandomKeys(ScannedServer server) =>
        [.. server.CallAll(Enumerable.Repeat(SourceCommand.Words("RANDOMKEY"), SampleKeys))
            .Where(static key => !key.IsError && !key.IsNull).Select(static key => key.Bytes)];
}
