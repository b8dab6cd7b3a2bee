using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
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

    private readonly List<TypeStatistics> _types =
    [
        new("string", "STRLEN", "bytes"), new("list", "LLEN", "items"), new("set", "SCARD", "members"),
        new("hash", "HLEN", "fields"), new("zset", "ZCARD", "members"), new("stream", "XLEN", "entries"),
    ];

    /// <summary>Scans all keys; returns the exit code.</summary>
    /// <exception cref="ConnectionException">The connection failed, or a command returned an error.</exception>
    public int Run()
    {
        using PosixSignalRegistration stop =
            PosixSignalRegistration.Create(PosixSignal.SIGINT, context => context.Cancel = _interrupted = true);
        var scan = new KeyScan(connection, options);
        scan.AllowReplica();
        long total = scan.CountKeys();
        long sampled = 0;
        long keyBytes = 0;
        double percent = 0;
        console.Write("\n# Scanning the entire keyspace to find biggest keys as well as\n"
            + "# average sizes per key type.  You can use -i 0.1 to sleep 0.1 sec\n# per 100 SCAN commands (not usually needed).\n\n");
        while (!_interrupted && scan.Next() is { } keys)
        {
            TypeStatistics?[] types = RequestTypes(keys);
            long[] sizes = RequestSizes(keys, types);
            for (int i = 0; i < keys.Count; i++)
            {
                if (types[i] is not { } type) continue;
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

    private string Unit(TypeStatistics type) => _byMemory ? "bytes" : type.Unit;

    private TypeStatistics?[] RequestTypes(IReadOnlyList<Reply> keys)
    {
        foreach (Reply key in keys) connection.Write("TYPE"u8.ToArray(), key.Bytes);
        return keys.Select(_ => StatisticsOf(Read("TYPE").Text)).ToArray();
    }

    /// <summary>Reads a reply. The only error that does not end the scan is that of a key whose type has changed meanwhile.</summary>
    private Reply Read(string command)
    {
        Reply reply = connection.Read();
        return reply.IsError && !reply.StartsWith("WRONGTYPE"u8)
            ? throw new ConnectionException(ConnectionFault.Protocol, $"{command} error: {reply.Text}")
            : reply;
    }

    /// <summary>The statistics of a type; null if the key no longer exists. Types of modules are added when they occur.</summary>
    private TypeStatistics? StatisticsOf(string name)
    {
        if (name == "none") return null;
        TypeStatistics? statistics = _types.Find(t => t.Name == name);
        if (statistics is null) _types.Add(statistics = new TypeStatistics(name, null, "?"));
        return statistics;
    }

    private long[] RequestSizes(IReadOnlyList<Reply> keys, TypeStatistics?[] types)
    {
        byte[] samples = Encoding.ASCII.GetBytes(options.MemorySamples.ToString());
        bool HasSize(int i) => types[i] is { } type && (_byMemory || type.SizeCommand is not null);
        for (int i = 0; i < keys.Count; i++)
        {
            if (!HasSize(i)) continue;
            if (!_byMemory) connection.Write(Encoding.ASCII.GetBytes(types[i]!.SizeCommand!), keys[i].Bytes);
            else if (options.MemorySamples == 0) connection.Write("MEMORY"u8.ToArray(), "USAGE"u8.ToArray(), keys[i].Bytes);
            else connection.Write("MEMORY"u8.ToArray(), "USAGE"u8.ToArray(), keys[i].Bytes, "SAMPLES"u8.ToArray(), samples);
        }

        var sizes = new long[keys.Count];
        for (int i = 0; i < keys.Count; i++)
        {
            if (!HasSize(i)) continue;
            string command = _byMemory ? "MEMORY USAGE" : types[i]!.SizeCommand!;
            Reply reply = Read(command);
            if (reply.Kind == ReplyKind.Integer) sizes[i] = reply.Integer;
            else console.WriteError($"Warning:  {command} on '{keys[i].Text}' failed (may have changed type)\n");
        }

        return sizes;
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

    private sealed class TypeStatistics(string name, string? sizeCommand, string unit)
    {
        public string Name => name;
        public string? SizeCommand => sizeCommand;
        public string Unit => unit;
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
