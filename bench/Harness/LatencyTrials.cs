using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;

using Hexad.Client;

namespace Hexad.Bench.Harness;

/// <summary>
/// The latency of GET and SET in turn, at a fixed rate. A call counts from the time at which it was due, so a stall counts for all calls
/// that it delays, and not only for the one that meets it.
/// </summary>
public sealed class LatencyTrials(IReadOnlyList<ServerCommand> commands, int serverCore)
{
    private const int CallsPerSecond = 5000, Seconds = 2, ExpiringKeys = 670_000;
    private static readonly DataSize Size = new("", 1_000_000, 32);

    private static readonly string[] Titles = ["nothing else", "a snapshot", "a full copy", $"{ExpiringKeys / 1000},000 keys expire"];

    /// <summary>Measures all servers, one after the other.</summary>
    public TrialTable Measure()
    {
        List<string>[] columns = [.. commands.Select(Measure)];
        return new TrialTable("latency", ["meanwhile", .. commands.Select(static command => command.Name)],
            [.. Titles.Select((title, row) => (string[])[title, .. columns.Select(column => column[row])])],
            $"Median / 99 % / 99.9 % in µs, of {CallsPerSecond:N0} calls a second for {Seconds} s, on a million keys.");
    }

    private static void Fill(ServerUnderTest server, string call, DataSize size) =>
        Stage.Fill([server], new FillStep("each-key", new CallTemplate(call)), size, new Requests());

    private static string Percentiles(ServerUnderTest server, Action? begin = null)
    {
        const int Count = CallsPerSecond * Seconds;
        Draw[] draws = [.. Enumerable.Range(0, Count).Select(static i => Draw.Numbered(Size, i))];
        Requests[] requests = [.. ((string[])["GET $k", "SET $k $v"]).Select(call => new Requests().Encode(new(call), draws, 1))];
        using var connection = new LoadConnection(server);
        var us = new double[Count];
        GC.Collect();
        begin?.Invoke();
        long began = Stopwatch.GetTimestamp();
        for (int i = 0; i < Count; i++)
        {
            long due = began + (i * Stopwatch.Frequency / CallsPerSecond);
            // A sleep would be late by more than a call takes.
            while (Stopwatch.GetTimestamp() < due) Thread.Yield();
            connection.Send(requests[i % 2], i);
            connection.Receive();
            us[i] = Stopwatch.GetElapsedTime(due).TotalMicroseconds;
        }

        Array.Sort(us);
        return $"{us[Count / 2]:F0} / {us[Count * 99 / 100]:F0} / {us[Count * 999 / 1000]:F0}";
    }

    // The replica only discards what it gets: a real one would need a core of its own.
    private static string DuringFullCopy(ServerUnderTest server)
    {
        using Connection replica = server.Connect();
        long copied = 0;
        var reader = new Thread(() =>
        {
            try
            {
                while (true) Interlocked.Add(ref copied, replica.ReadRaw(int.MaxValue).Length);
            }
            catch (ConnectionException)
            {
                // The measurement is over, or the copy has failed, which its length shows.
            }
        });
        try
        {
            string cell = Percentiles(server, () =>
            {
                replica.Write("REPLCONF", "capa", "eof");
                replica.Read();
                Send(replica, "PSYNC", "?", "-1");
                reader.Start();
            });
            return Interlocked.Read(ref copied) > Size.Keys ? cell : throw new CaseException($"{server.Command.Name} sends no full copy");
        }
        finally
        {
            replica.Abort();
            if (reader.IsAlive) reader.Join();
        }
    }

    private static void Send(Connection connection, params string[] call)
    {
        connection.Write(call);
        connection.Flush();
    }

    private List<string> Measure(ServerCommand command)
    {
        using ServerUnderTest server = ServerUnderTest.Start(command, serverCore, "--repl-diskless-sync-delay", "0");
        long began = Stopwatch.GetTimestamp();
        Fill(server, "SET $k $v", Size);
        TimeSpan fillTime = Stopwatch.GetElapsedTime(began);
        using Connection admin = server.Connect();
        List<string> cells = [Percentiles(server), Percentiles(server, () => Send(admin, "BGSAVE"))];
        if (admin.Read() is { IsError: true } refusal) throw new CaseException($"{command.Name} replies to BGSAVE: {refusal.Text}");
        server.Await("rdb_bgsave_in_progress:0", "INFO", "persistence");
        cells.Add(DuringFullCopy(server));
        server.Await("rdb_bgsave_in_progress:0", "INFO", "persistence");
        DateTimeOffset end = DateTimeOffset.UtcNow + (2 * fillTime) + TimeSpan.FromSeconds(1);
        Fill(server, $"PEXPIREAT $k {end.ToUnixTimeMilliseconds()}", Size with { Keys = ExpiringKeys });
        cells.Add(Percentiles(server, () => Thread.Sleep(end - DateTimeOffset.UtcNow is { Ticks: > 0 } left ? left
            : throw new CaseException($"the keys of {command.Name} have expired before the measurement"))));
        return cells;
    }
}
