using System;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Engine.Tests.Growth;
using Hexad.Processes;

namespace Hexad.Bench.Growth;

/// <summary>
/// One large value on new nodes. The first builds and saves it, and moves its slot to the second, of which the third takes a full copy.
/// </summary>
internal sealed class LargeValueRun : IDisposable
{
    private const double AllowedMegabytes = 64, AllowedWaitMs = 50, Megabyte = 1024 * 1024;
    private const int LimitMs = 600_000, SampleBytes = 4 << 20;

    private readonly ProcessCluster _cluster = new();
    private readonly ServerProcess[] _nodes;
    private readonly Connection[] _to;
    private long _valueBytes;

    public LargeValueRun(string[] program, int firstPort)
    {
        program = [.. program, "--enable-debug-command", "yes"];
        _nodes = [.. Enumerable.Range(0, 3).Select(i => _cluster.Add(program, "127.0.0.1", firstPort + i, nodeTimeoutMs: 60_000))];
        _cluster.Start();
        _to = Array.ConvertAll(_nodes, static node => Connection.Open(node.Endpoint));
    }

    /// <summary>The head of the table.</summary>
    public static string Head =>
        $"{"",-24} | {"snapshot",-13} | {"move: source",-13}   {"target",-13} | {"copy: primary",-13}   {"replica",-13} | seconds\n" +
        "type       element    MB |   +MB wait ms |   +MB wait ms     +MB wait ms |   +MB wait ms     +MB wait ms |";

    /// <summary>Whether every figure so far was within its bound.</summary>
    public bool IsBounded { get; private set; } = true;

    /// <summary>The directory in which the snapshot of a value stays, so that the next run can load it; or null.</summary>
    public string? KeptFolder { get; init; }

    /// <summary>Prints one row of the table.</summary>
    public void Measure(string type, long bytes, int elementBytes)
    {
        long start = Stopwatch.GetTimestamp();
        Join();
        string dump = Path.Combine(_nodes[0].Folder, "dump.rdb");
        string? kept = KeptFolder is null ? null : Path.GetFullPath($"{KeptFolder}/{type}-{bytes >> 20}-{elementBytes}.rdb");
        long emptyBytes = AllocatorBytes();
        if (File.Exists(kept)) Load(kept, dump);
        else Build(type, bytes, elementBytes);
        _valueBytes = AllocatorBytes() - emptyBytes;
        Console.Write($"{type,-10} {(LargeValues.HasElements(type) ? elementBytes : ""),7} {_valueBytes / Megabyte,5:F0}");
        Watch(0, null, () => _to[0].Run("SAVE"));
        if (kept is null || File.Exists(kept)) File.Delete(dump);
        else File.Move(dump, kept);
        Watch(0, 1, Move);
        _nodes[0].Kill();
        Watch(1, 2, Copy);
        Console.WriteLine($" | {Stopwatch.GetElapsedTime(start).TotalSeconds,7:F1}");
    }

    public void Dispose()
    {
        foreach (Connection connection in _to) connection.Dispose();
        _cluster.Dispose();
    }

    // Unlike MEMORY USAGE, it has the ends of pages that hold no further block: up to 6 % for a stream.
    private long AllocatorBytes()
    {
        _to[0].Run("MEMORY PURGE");
        return long.Parse(_to[0].Info("memory", "allocator_active"), CultureInfo.InvariantCulture);
    }

    private void Join()
    {
        _to[0].Run("CLUSTER ADDSLOTSRANGE 0 16383");
        _to[1].Run("CONFIG SET repl-diskless-sync-delay 0");
        for (int i = 0; i < 3; i++) _to[i].Run($"CLUSTER SET-CONFIG-EPOCH {3 - i}");
        for (int i = 0; i < 3; i++) _to[i].Run($"CLUSTER MEET 127.0.0.1 {_nodes[(i + 1) % 3].Port}");
        _cluster.AwaitHealth();
    }

    // Short elements take much more memory than their bytes. A sample shows how many of them make a value of the wanted size.
    private void Build(string type, long bytes, int elementBytes)
    {
        var values = new LargeValues("k", elementBytes);
        if (LargeValues.HasElements(type))
        {
            _to[0].Run(values.Build(type, SampleBytes));
            bytes = (long)((double)bytes * SampleBytes / _to[0].Run("MEMORY USAGE k").Integer);
            _to[0].Run("DEL k");
        }

        _to[0].Run(values.Build(type, bytes));
    }

    private void Load(string kept, string dump)
    {
        File.CreateSymbolicLink(dump, kept);
        _to[0].Run("DEBUG RELOAD NOSAVE");
        File.Delete(dump);
    }

    private void Move()
    {
        long slot = _to[0].Run("CLUSTER KEYSLOT k").Integer;
        _to[1].Run($"CLUSTER MIGRATION IMPORT {slot} {slot}");
        Patience.Until(() => Status("state") is "completed" or "failed", "the slot has moved", LimitMs);
        if (Status("state") == "failed") throw new InvalidOperationException(Status("last_error"));

        string Status(string field) => _to[1].Run("CLUSTER MIGRATION STATUS ALL").Elements[0].Find(field)!.Text;
    }

    private void Copy()
    {
        _to[2].Run($"CLUSTER REPLICATE {_to[1].Run("CLUSTER MYID").Text}");
        Patience.Until(() => _to[2].Info("replication", "master_link_status") == "up", "the replica has its copy", LimitMs);
    }

    // The receiver needs memory for the value itself.
    private void Watch(int sender, int? receiver, Action operation)
    {
        using var sending = new Meter(_nodes[sender]);
        using Meter? receiving = receiver is { } index ? new Meter(_nodes[index]) : null;
        operation();
        Print(" |", sending.End(), ownBytes: 0);
        if (receiving is null) return;
        Print("  ", receiving.End(), _valueBytes);
        if (_to[receiver!.Value].Run("DBSIZE").Integer != 1) throw new InvalidOperationException("The value has not arrived");
    }

    private void Print(string separator, (long GrownBytes, double WaitMs) measured, long ownBytes)
    {
        double megabytes = (measured.GrownBytes - ownBytes) / Megabyte;
        bool isLarge = megabytes > AllowedMegabytes, isLong = measured.WaitMs > AllowedWaitMs;
        IsBounded &= !isLarge && !isLong;
        Console.Write($"{separator} {$"{(isLarge ? "*" : "")}{megabytes:F0}",5} {$"{(isLong ? "*" : "")}{measured.WaitMs:F0}",7}");
    }
}
