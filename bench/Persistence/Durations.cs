using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Bench.Persistence;

/// <summary>
/// How long a server needs to save, to rewrite its append-only file, to synchronize a replica and to start again, and what that costs in
/// memory and CPU time. It saves and rewrites while a client writes at a fixed rate.
/// </summary>
internal sealed class Durations(int keys, int writesPerSecond, int port)
{
    private const int LimitMs = 1_800_000;
    private const int ValueBytes = 32;

    /// <summary>Measures one server and prints a line for each case.</summary>
    public void Measure(string name, string[] program)
    {
        string folder = Directory.CreateTempSubdirectory("hexad-durations").FullName;
        string[] options =
        [
            "--save", "", "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0", "--auto-aof-rewrite-percentage", "0",
            "--client-output-buffer-limit", "replica 0 0 0",
        ];
        using ServerProcess server = ServerProcess.At(program, Path.Combine(folder, "a"), "127.0.0.1", port, options);
        server.Start();
        server.AwaitAnswer();
        using (Connection connection = Connection.Open(server.Endpoint))
            connection.Call("DEBUG", "POPULATE", $"{keys}", "key", $"{ValueBytes}");
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name}: {server.Ask("DBSIZE")} keys, {Memory(server) / 1e6:F0} MB"));

        UnderWrites(name, "BGSAVE", server, ["BGSAVE"], "rdb_bgsave_in_progress");
        server.Ask("CONFIG", "SET", "appendonly", "yes");
        Await(server, "aof_rewrite_in_progress");
        UnderWrites(name, "BGREWRITEAOF", server, ["BGREWRITEAOF"], "aof_rewrite_in_progress");
        server.Ask("CONFIG", "SET", "appendonly", "no");

        using (ServerProcess replica = ServerProcess.At(program, Path.Combine(folder, "b"), "127.0.0.1", port + 1, options))
        {
            replica.Start();
            replica.AwaitAnswer();
            long began = Stopwatch.GetTimestamp();
            replica.Ask("REPLICAOF", "127.0.0.1", $"{port}");
            Patience.Until(() => replica.Field("master_link_status", "INFO", "replication") == "up", "the replica is in step", LimitMs);
            Print(name, "full synchronization", began);
        }

        server.Ask("CONFIG", "SET", "aof-use-rdb-preamble", "no");
        server.Ask("CONFIG", "SET", "appendonly", "yes");
        Await(server, "aof_rewrite_in_progress");
        Call(server, "SHUTDOWN", "SAVE");
        server.AwaitEnd(LimitMs);
        Restart(name, "start from RDB", program, options, "no", folder);
        Restart(name, "start from the log (commands)", program, options, "yes", folder);
        Directory.Delete(folder, recursive: true);
    }

    private void Restart(string name, string what, string[] program, string[] options, string appendOnly, string folder)
    {
        using ServerProcess server = ServerProcess.At(program, Path.Combine(folder, "a"), "127.0.0.1", port,
            [.. options, "--appendonly", appendOnly]);
        long began = Stopwatch.GetTimestamp();
        server.Start();
        string count = "";
        Patience.Until(() => long.TryParse(count = server.Ask("DBSIZE"), out _), "the data has been loaded", LimitMs, () => count);
        Print(name, what, began, $", {count} keys");
    }

    private void UnderWrites(string name, string what, ServerProcess server, string[] command, string field)
    {
        using var stop = new CancellationTokenSource();
        long writes = 0, longestUs = 0;
        var writer = new Thread(() => Write(server, ref writes, ref longestUs, stop.Token));
        writer.Start();
        Thread.Sleep(2_000);
        (long memory, double cpu, double loop) = (Memory(server), Cpu(server, ""), Cpu(server, "_main_thread"));
        server.Ask("CONFIG", "RESETSTAT");
        (long peak, long startWrites) = (0, Interlocked.Read(ref writes));
        Interlocked.Exchange(ref longestUs, 0);
        long began = Stopwatch.GetTimestamp();
        server.Ask(command);
        do
        {
            Thread.Sleep(20);
            peak = Math.Max(peak, Memory(server));
        }
        while (server.Field(field, "INFO", "persistence") != "0");
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        double all = Cpu(server, "") - cpu + Cpu(server, "_children"), own = Cpu(server, "_main_thread") - loop;
        stop.Cancel();
        writer.Join();
        Print(name, what, began, string.Create(CultureInfo.InvariantCulture,
            $" at {(writes - startWrites) / seconds:F0} writes/s: {(peak - memory) * 100.0 / memory:F1} % more memory, " +
            $"{all - own:F1} s of CPU outside of the loop, {own:F1} s in it, longest write {longestUs / 1e3:F1} ms, longest iteration " +
            $"{server.Field("eventloop_duration_max", "INFO", "debug")} us, of it at most " +
            $"{server.Field("eventloop_duration_persistence_max", "INFO", "debug")} us for persistence"), seconds);
    }

    private void Write(ServerProcess server, ref long writes, ref long longestUs, CancellationToken stop)
    {
        const int Batch = 20;
        var random = new SeededRandom(1);
        using Connection connection = Connection.Open(server.Endpoint);
        long began = Stopwatch.GetTimestamp();
        string value = new('w', ValueBytes);
        while (!stop.IsCancellationRequested)
        {
            long sent = Stopwatch.GetTimestamp();
            for (int i = 0; i < Batch; i++) connection.Write("SET", $"key:{random.Below(keys)}", value);
            for (int i = 0; i < Batch; i++) connection.Read();
            longestUs = Math.Max(longestUs, (long)Stopwatch.GetElapsedTime(sent).TotalMicroseconds);
            writes += Batch;
            double aheadMs = (writes * 1_000.0 / writesPerSecond) - Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            if (aheadMs >= 1) Thread.Sleep((int)aheadMs);
        }
    }

    // What the process and those that it has forked keep for themselves.
    private static long Memory(ServerProcess server)
    {
        string id = server.Field("process_id", "INFO", "server");
        long bytes = 0;
        var waiting = new Queue<string>([id]);
        while (waiting.TryDequeue(out string? each))
        {
            try
            {
                foreach (string line in File.ReadLines($"/proc/{each}/smaps_rollup"))
                    if (line.StartsWith("Pss:", StringComparison.Ordinal))
                        bytes += 1024 * long.Parse(line[4..^2], CultureInfo.InvariantCulture);
                string children = File.ReadAllText($"/proc/{each}/task/{each}/children");
                foreach (string child in children.Split(' ', StringSplitOptions.RemoveEmptyEntries)) waiting.Enqueue(child);
            }
            catch (IOException)
            {
                // It has just ended.
            }
        }

        return bytes;
    }

    /// <summary>CPU time of a server in seconds: all of it, or that of its children or its main thread.</summary>
    internal static double Cpu(ServerProcess server, string of)
    {
        double seconds = 0;
        foreach (string kind in (string[])["user", "sys"])
        {
            string? field = server.Field($"used_cpu_{kind}{of}", "INFO", "cpu");
            if (double.TryParse(field, CultureInfo.InvariantCulture, out double part)) seconds += part;
        }

        return seconds;
    }

    private static void Await(ServerProcess server, string field) =>
        Patience.Until(() => server.Field(field, "INFO", "persistence") == "0", field + " is over", LimitMs);

    private static void Call(ServerProcess server, params string[] command)
    {
        try
        {
            using Connection connection = Connection.Open(server.Endpoint);
            connection.Call(command);
        }
        catch (ConnectionException)
        {
            // It ends without a reply.
        }
    }

    private static void Print(string name, string what, long began, string more = "", double seconds = 0) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name,-6} {what,-30} {(seconds > 0 ? seconds : Stopwatch.GetElapsedTime(began).TotalSeconds),7:F2} s{more}"));
}
