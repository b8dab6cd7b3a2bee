using System;
using System.Collections.Generic;
using System.Linq;
using System.Numerics;
using System.Runtime.InteropServices;
using Hexad.Client;

namespace Hexad.Cli;

/// <summary>
/// Reports the memory and the length of all keys in one scan: the largest ones, the distribution, and totals for each type. Ctrl-C ends the
/// scan, and prints the results so far with the cursor at which to go on.
/// </summary>
public sealed class KeyStatistics(Connection connection, CliOptions options, ToolConsole console)
{
    private readonly PriorityQueue<Measured, long> _largest = new();
    private readonly SortedDictionary<string, Totals> _types = new(StringComparer.Ordinal);
    private readonly Distribution _sizes = new(), _names = new();
    private volatile bool _interrupted;

    private sealed record Measured(byte[] Key, string Type, long Bytes, long Length)
    {
        public string Name => QuotedText.Quote(Key);
    }

    private sealed record Totals(long Keys, long Bytes, long Length, Measured Largest, Measured Longest);

    /// <summary>Scans all keys; returns the exit code.</summary>
    /// <exception cref="ConnectionException">The connection failed, or a command returned an error.</exception>
    public int Run()
    {
        using PosixSignalRegistration stop =
            PosixSignalRegistration.Create(PosixSignal.SIGINT, context => context.Cancel = _interrupted = true);
        var scan = new KeyScan(connection, options) { Cursor = options.FirstCursor };
        var measures = new KeyMeasures(connection, options, console);
        scan.AllowReplica();
        console.Write("\n# Scanning all keys for their memory and length. -i 0.1 sleeps 0.1 seconds after every 100 SCAN commands.\n"
            + "# Ctrl-C ends the scan and prints the results so far.\n\n");
        console.Flush();
        while (!_interrupted && scan.Next() is { } keys)
        {
            string?[] types = measures.TypesOf(keys);
            long[] sizes = measures.SizesOf(keys, types), lengths = measures.LengthsOf(keys, types);
            for (int i = 0; i < keys.Count; i++)
                if (types[i] is { } type) Add(new Measured(keys[i].Bytes, type, sizes[i], lengths[i]));
            scan.Rest();
        }

        console.WriteLine($"Keys sampled: {_sizes.Count}\nKeys size:    {Size(_sizes.Sum)}");
        if (_sizes.Count > 0) Report();
        if (scan.Cursor != 0) console.WriteLine($"\nThe scan was interrupted. To go on, use --cursor {scan.Cursor}");
        return 0;
    }

    private static string Size(double bytes)
    {
        int power = bytes < 1024 ? 0 : (int)Math.Log2(bytes) / 10;
        return power == 0 ? $"{Math.Floor(bytes)}B" : $"{Math.ScaleB(bytes, -10 * power):F2}{"KMGTPE"[power - 1]}";
    }

    private static string Length(string type, long length) =>
        KeyMeasures.UnitOf(type) switch { null => "-", "bytes" => Size(length), var unit => $"{length} {unit}" };

    private void Add(Measured key)
    {
        _sizes.Add(key.Bytes);
        _names.Add(key.Key.Length);
        _largest.Enqueue(key, key.Bytes);
        if (_largest.Count > options.TopKeys) _largest.Dequeue();
        Totals before = _types.GetValueOrDefault(key.Type) ?? new Totals(0, 0, 0, key, key);
        _types[key.Type] = new Totals(before.Keys + 1, before.Bytes + key.Bytes, before.Length + key.Length,
            key.Bytes > before.Largest.Bytes ? key : before.Largest, key.Length > before.Longest.Length ? key : before.Longest);
    }

    private void Report()
    {
        console.WriteLine($"\n--- Top {options.TopKeys} key sizes ---");
        IEnumerable<Measured> largestFirst = _largest.UnorderedItems.Select(item => item.Element).OrderByDescending(key => key.Bytes);
        foreach ((int rank, Measured key) in largestFirst.Index())
            console.WriteLine($"{rank + 1,3} {Size(key.Bytes),8} {key.Type,-10} {key.Name}");
        console.WriteLine("\n--- Top size per type ---");
        foreach ((string type, Totals totals) in _types)
            console.WriteLine($"{type,-10} {totals.Largest.Name} is {Size(totals.Largest.Bytes)}");
        console.WriteLine("\n--- Top length and cardinality per type ---");
        foreach ((string type, Totals totals) in _types.Where(pair => KeyMeasures.UnitOf(pair.Key) is not null))
            console.WriteLine($"{type,-10} {totals.Longest.Name} has {Length(type, totals.Longest.Length)}");
        Report("Key size", _sizes);
        Report("Key name length", _names);
        console.WriteLine("\nType        Total keys  Keys % Tot size Avg size  Total length/card Avg ln/card");
        console.WriteLine("--------- ------------ ------- -------- -------- ------------------ -----------");
        foreach ((string type, Totals totals) in _types)
        {
            string average = KeyMeasures.UnitOf(type) is null ? "-" : $"{(double)totals.Length / totals.Keys:F2}";
            console.WriteLine($"{type,-9} {totals.Keys,12} {100.0 * totals.Keys / _sizes.Count,6:F2}% {Size(totals.Bytes),8} "
                + $"{Size((double)totals.Bytes / totals.Keys),8} {Length(type, totals.Length),18} {average,11}");
        }
    }

    private void Report(string title, Distribution distribution)
    {
        console.WriteLine($"\n{title} Percentile Total keys\n{new string('-', title.Length)} ---------- -----------");
        long keys = 0;
        foreach ((long count, long greatest) in distribution.Classes.Where(one => one.Count > 0))
        {
            keys += count;
            console.WriteLine($"{Size(greatest).PadLeft(title.Length)} {100.0 * keys / distribution.Count,9:F4}% {keys,11}");
        }

        console.WriteLine($"Total: {Size(distribution.Sum)}, mean: {Size((double)distribution.Sum / distribution.Count)}");
    }

    /// <summary>Numbers in one class for each power of two, of which the greatest is kept: so each percentile is exact.</summary>
    private sealed class Distribution
    {
        public (long Count, long Greatest)[] Classes { get; } = new (long, long)[64];

        public long Count { get; private set; }

        public long Sum { get; private set; }

        public void Add(long number)
        {
            ref (long Count, long Greatest) kept = ref Classes[BitOperations.Log2((ulong)number)];
            kept = (kept.Count + 1, Math.Max(kept.Greatest, number));
            (Count, Sum) = (Count + 1, Sum + number);
        }
    }
}
