using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;

namespace Hexad.Serving;

/// <summary>The keys of a prefix that are in no group, and whether a group would take some out of the slot of their hash tag.</summary>
public readonly record struct PrefixSize(long Bytes, double KeyCount, bool HasTags);

/// <summary>Estimates the data under some prefixes. The examples are measured exactly, since they are often the large keys.</summary>
public sealed class PrefixEstimate(byte[][] prefixes, byte[][] examples, KeyGroups groups)
{
    private readonly HashSet<string> _exampleNames = [.. examples.Select(static key => Encoding.Latin1.GetString(key))];
    private readonly Dictionary<KeyGroup, long> _bytesByGroup = [];
    private readonly PrefixSize[] _sizes = new PrefixSize[prefixes.Length];

    public IReadOnlyList<PrefixSize> Sizes => _sizes;

    public long TotalBytes { get; private set; }

    public long BytesOf(KeyGroup group) => _bytesByGroup.GetValueOrDefault(group);

    public void Sample(Databases databases, int sampledKeys)
    {
        Database[] used = [.. databases.All.ToArray().Where(static database => database.KeyCount > 0)];
        double sampledShare = (double)sampledKeys / used.Sum(static database => database.KeyCount);
        foreach (Database database in used) Add(database, sampledShare);
    }

    private void Add(Database database, double sampledShare)
    {
        foreach (byte[] key in examples) Add(database, database.PeekRaw(key), weight: 1);
        int draws = (int)Math.Ceiling(sampledShare * database.KeyCount);
        for (int i = 0; i < draws; i++)
        {
            EntryRef entry = database.RandomRaw();
            if (!_exampleNames.Contains(Encoding.Latin1.GetString(entry.Key))) Add(database, entry, (double)database.KeyCount / draws);
        }
    }

    private void Add(Database database, EntryRef entry, double weight)
    {
        if (!entry.Found) return;
        long bytes = (long)Math.Round(weight * database.MemoryUsage(entry));
        TotalBytes += bytes;
        if (groups.GroupOf(entry.Key) is { } group)
        {
            _bytesByGroup[group] = BytesOf(group) + bytes;
            return;
        }

        for (int i = 0; i < prefixes.Length; i++)
        {
            if (!(prefixes[i].Length == 0 ? entry.Key.IsEmpty : entry.Key.StartsWith(prefixes[i]))) continue;
            bool leavesTag = groups.HashedPartOf(entry.Key).Length < entry.Key.Length
                && entry.Key[prefixes[i].Length..] is not [(byte)'{', ..];
            _sizes[i] = new PrefixSize(_sizes[i].Bytes + bytes, _sizes[i].KeyCount + weight, _sizes[i].HasTags || leavesTag);
        }
    }
}
