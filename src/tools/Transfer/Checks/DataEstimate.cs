using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>The memory that the keys of a source need in each slot of a cluster, with its groups and its encodings.</summary>
internal sealed class DataEstimate(KeyGroups groups, EncodingTrial trial)
{
    private const int SampleKeys = 5_000;

    // What a key needs in memory beside its name and its value.
    private const int KeyOverheadBytes = 32;

    // A member of two bytes in an intset needs some tens in a hash table.
    private const int MaxGrowth = 32;

    // Hexad stores values in other ways than the source. Between these shares of the free memory, the estimate cannot decide.
    private const double SafeShare = 0.8, HopelessShare = 1.2;

    // Less may be the overhead of an empty server.
    private const long NotableBytes = 16 << 20;

    // Replies to OBJECT ENCODING that the options of the cluster can change. Values in the expanded ones can only shrink.
    private static readonly string[] Compact = ["intset", "listpack", "listpackex", "quicklist", "ziplist"];
    private static readonly string[] Expanded = ["hashtable", "skiplist"], Convertible = [.. Compact, .. Expanded];

    private readonly double[] _bytes = new double[SlotIndex.Count];

    // The part of these that counts with its size at the source, although it may grow.
    private readonly double[] _unmeasuredBytes = new double[SlotIndex.Count];

    // Memory whose keys have not been seen.
    private double _unplacedBytes;

    private double TotalBytes => _bytes.Sum() + _unplacedBytes;

    /// <summary>Whether the cluster may store values in other encodings than the source.</summary>
    public bool MayConvert { get; private set; }

    /// <summary>Takes a value of a dump, or a part of a large one.</summary>
    public void Add(byte[] key, PayloadPart part)
    {
        MayConvert = true;
        int slot = groups.SlotOf(key).Value;
        long bytes = part.Bytes.Length + (part.IsFirst ? key.Length + KeyOverheadBytes : 0);
        EncodingTrial.Kind? kind = part.IsWhole ? trial.Classify(slot, form: part.Bytes[0], bytes) : null;
        double? here = kind is { IsDue: true } ? trial.Measure(kind, key, part.Bytes.ToArray(), bytes) : null;
        here ??= bytes * kind?.Growth;
        _bytes[slot] += here ?? bytes;
        if (here is null) _unmeasuredBytes[slot] += bytes;
    }

    /// <summary>Measures all keys of a small database, and random ones of a large one.</summary>
    public void Add(ScannedServer server, IReadOnlyList<int> databases, ImportFindings findings)
    {
        double seenBytes = 0;
        bool hasSeenAll = true, hasSizes = true, isAlike = trial.IsLike(EncodingOptions.Of(server.Node));
        MayConvert |= !isAlike;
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
        double missedBytes = datasetBytes - seenBytes;
        if (hasSeenAll || databases.Count < server.Databases.Count || missedBytes < Math.Max(NotableBytes, seenBytes / 4)) return;
        _unplacedBytes += missedBytes;
        findings.Add("placement-unknown", ImportSeverity.Unknown, $"which shards get {Size(missedBytes)} of {server.Node.Address}. "
            + "A sample of its keys has missed them, so they may be indexes or a few large values. They count as spread evenly.");

        void Measure(byte[][] keys, double weight)
        {
            List<Reply>? encodings = isAlike ? null : server.CallForEach("OBJECT ENCODING", keys);
            foreach ((int index, Reply size) in server.CallForEach("MEMORY USAGE", keys).Index())
            {
                hasSizes &= !size.IsError;
                double bytes = size.IsError ? datasetBytes / (double)Math.Max(1, server.KeyCount) : size.Integer;
                // A value that would count for a tenth of all memory is a rare one, which the sample has met by chance.
                double count = datasetBytes > 0 && bytes * weight > datasetBytes / 10.0 ? 1 : weight;
                int slot = groups.SlotOf(keys[index]).Value;
                double? here = encodings is null ? bytes : Convert(server, keys[index], encodings[index], bytes, isExact: !size.IsError);
                seenBytes += count * bytes;
                _bytes[slot] += count * (here ?? bytes);
                if (here is null) _unmeasuredBytes[slot] += count * bytes;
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
        if (trial.Fault is { } fault) findings.Add("sizes-unknown", ImportSeverity.Unknown, $"the sizes of values here. {fault}");
        foreach (ClusterNode primary in map.Masters.Where(static node => node.Slots.Count > 0))
        {
            double placed = _bytes.Where((_, slot) => primary.Slots.Has(slot)).Sum();
            double needed = placed + _unplacedBytes * primary.Slots.Count / _bytes.Length;
            double unmeasured = _unmeasuredBytes.Where((_, slot) => primary.Slots.Has(slot)).Sum();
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
            else if (needed + MaxGrowth * unmeasured > free)
                findings.Add("room-unknown", ImportSeverity.Unknown, $"whether the data fits {room} {MayGrow(unmeasured)} {remedy}");
            else if (placed + _unplacedBytes > free)
                findings.Add("room-unknown", ImportSeverity.Unknown, $"whether the data fits {room} It may get more of what was missed.");
            else
                findings.Add("fits", ImportSeverity.Note, $"The data fits {room}");
        }

        if (map.Owners().Contains(null))
            findings.Add("room-unknown", ImportSeverity.Unknown, "whether the data fits the shards whose primaries do not answer.");
    }

    private static string Size(double bytes) => HistoryListing.SizeText((long)bytes);

    private static string MayGrow(double bytes) =>
        $"Values of {Size(bytes)} could not be measured in the encodings of this cluster, and may need many times as much.";

    private static byte[][] RandomKeys(ScannedServer server) =>
        [.. server.CallAll(Enumerable.Repeat(SourceCommand.Words("RANDOMKEY"), SampleKeys))
            .Where(static key => !key.IsError && !key.IsNull).Select(static key => key.Bytes)];

    // The memory of a value in the cluster; null if it may grow by an unknown amount. DUMP of a large one would block the source.
    private double? Convert(ScannedServer server, byte[] key, Reply encoding, double bytes, bool isExact)
    {
        if (encoding.IsError) return null;
        if (Array.IndexOf(Convertible, encoding.Text) is not (>= 0 and var form)) return bytes;
        EncodingTrial.Kind? kind = isExact ? trial.Classify(groups.SlotOf(key).Value, form, (long)bytes) : null;
        double? here = kind is { IsDue: true } && server.CallForEach("DUMP", [key]) is [{ IsError: false, IsNull: false } payload]
            ? trial.Measure(kind, key, payload.Bytes, (long)bytes) : null;
        return here ?? bytes * kind?.Growth ?? (Expanded.Contains(encoding.Text) ? bytes : null);
    }
}
