using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Client;

namespace Hexad.Cli;

/// <summary>
/// Finds the largest key of each type, by number of elements or by memory usage, and the average size for each type. Ctrl-C ends the scan
/// and prints the results so far.
/// </summary>
public sealed class LargeKeys(Connection connection, CliOptions options, ToolConsole console)
{
    private const long ReportEvery = 1_000_000;
    private readonly bool _byMemory = options.Mode == CliMode.MemoryKeys;
    private volatile bool _interrupted;

    private readonly List<TypeStatistics> _types = [new("string"), new("list"), new("set"), new("hash"), new("zset"), new("stream")];

    /// <summary>Scans all keys; returns the exit code.</summary>
    /// <exception cref="ConnectionException">The connection failed, or a command returned an error.</exception>
    public int Run()
    {
        using PosixSignalRegistration stop =
            PosixSignalRegistration.Create(PosixSignal.SIGINT, context => context.Cancel = _interrupted = true);
        var scan = new KeyScan(connection, options);
        var measures = new KeyMeasures(connection, options, console);
        scan.AllowReplica();
        long total = scan.CountKeys();
        long sampled = 0;
        long keyBytes = 0;
        double percent = 0;
        console.Write("\n# Scanning the entire keyspace to find biggest keys as well as\n"
            + "# average sizes per key type.  You can use -i 0.1 to sleep 0.1 sec\n# per 100 SCAN commands (not usually needed).\n\n");
        while (!_interrupted && scan.Next() is { } keys)
        {
            string?[] types = measures.TypesOf(keys);
            long[] sizes = _byMemory ? measures.SizesOf(keys, types) : measures.LengthsOf(keys, types);
            for (int i = 0; i < keys.Count; i++)
            {
                if (StatisticsOf(types[i]) is not { } type) continue;
                keyBytes += keys[i].Bytes.Length;
                sampled++;
                if (type.Add(keys[i].Bytes, sizes[i]))
                    console.WriteLine(
                        $"[{percent:00.00}%] Biggest {type.Name,-6} found so far '{type.BiggestKey}' with {sizes[i]} {Unit(type)}");
                if (sampled % ReportEvery == 0) console.WriteLine($"[{percent:00.00}%] Sampled {sampled} keys so far");
            }

            percent = total > 0 ? 100.0 * sampled / total : 0;
            console.Flush();
            scan.Rest();
        }

        Summarize(sampled, keyBytes, percent);
        return 0;
    }

    private string Unit(TypeStatistics type) => _byMemory ? "bytes" : KeyMeasures.UnitOf(type.Name) ?? "?";

    /// <summary>The statistics of a type; null if the key no longer exists. Other types are added when they occur.</summary>
    private TypeStatistics? StatisticsOf(string? name)
    {
        if (name is null) return null;
        TypeStatistics? statistics = _types.Find(t => t.Name == name);
        if (statistics is null) _types.Add(statistics = new TypeStatistics(name));
        return statistics;
    }

    private void Summarize(long sampled, long keyBytes, double percent)
    {
        console.Write("\n-------- summary -------\n\n");
        if (_interrupted) console.Write($"[{percent:00.00}%] ");
        console.WriteLine($"Sampled {sampled} keys in the keyspace!");
        console.Write($"Total key length in bytes is {keyBytes} (avg len {(sampled > 0 ? (double)keyBytes / sampled : 0):F2})\n\n");
        foreach (TypeStatistics type in _types)
        {
            if (type.BiggestKey is not null)
                console.WriteLine($"Biggest {type.Name,6} found '{type.BiggestKey}' has {type.Biggest} {Unit(type)}");
        }

        console.Write("\n");
        foreach (TypeStatistics type in _types)
        {
            double share = sampled > 0 ? 100.0 * type.Count / sampled : 0;
            double average = type.Count > 0 ? (double)type.Total / type.Count : 0;
            console.WriteLine($"{type.Count} {type.Name}s with {type.Total} {Unit(type)} ({share:00.00}% of keys, avg size {average:F2})");
        }
    }

    private sealed class TypeStatistics(string name)
    {
        public string Name => name;
        public long Count { get; private set; }
        public long Total { get; private set; }
        public long Biggest { get; private set; }
        public string? BiggestKey { get; private set; }

        /// <summary>Counts a key; true if it is the largest so far.</summary>
        public bool Add(byte[] key, long size)
        {
            Count++;
            Total += size;
            if (size <= Biggest) return false;
            Biggest = size;
            BiggestKey = QuotedText.Quote(key);
            return true;
        }
    }
}
