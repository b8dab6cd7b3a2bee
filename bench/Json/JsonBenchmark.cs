using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Json;

/// <summary>The CPU time that servers take for JSON commands on documents of 1 KB and 1 MB.</summary>
internal sealed class JsonBenchmark(MeasuredServer[] servers, int rounds, double roundSeconds)
{
    public static readonly Subcommand Command = new("json", "CPU time of JSON commands, beside servers with a JSON module", """
        [--server "out/hexad server"] [--peers "redis-server --loadmodule rejson.so;…"] [--rounds 3] [--milliseconds 250]
        The servers take turns, and each gets pipelined calls until it has used that much CPU time. The median of the rounds is printed,
        in microseconds of user and system time per call.
        """, Run);

    private static bool Run(GivenOptions given)
    {
        string[] peers = given.Text("peers", "").Split(';', StringSplitOptions.RemoveEmptyEntries);
        string[][] programs = [given.Server("server"), .. peers.Select(static peer => peer.Split(' '))];
        (int rounds, double roundSeconds) = (given.Number("rounds", 3, least: 1), given.Number("milliseconds", 250, least: 1) / 1000.0);
        MeasuredServer[] servers = [.. programs.Select(static program => new MeasuredServer(program))];
        Console.WriteLine($"| call | document | {string.Join(" | ", programs.Select(static program => Path.GetFileName(program[0])))} |");
        Console.WriteLine($"|---|---|{string.Concat(programs.Select(static _ => "--:|"))}");
        var benchmark = new JsonBenchmark(servers, rounds, roundSeconds);
        benchmark.Measure("1 KB", 1024);
        benchmark.Measure("1 MB", 1024 * 1024);
        foreach (MeasuredServer server in servers) server.Dispose();
        return true;
    }

    private void Measure(string size, int bytes)
    {
        (string document, int count) = Document(bytes);
        string member = $"$.user{count / 2}";
        (string Name, string[] Call)[] cases =
        [
            ("`JSON.SET`, whole", ["JSON.SET", "k", "$", document]),
            ("`JSON.GET`, whole", ["JSON.GET", "k"]),
            ("`JSON.SET`, one field", ["JSON.SET", "k", member + ".name", "\"Another name\""]),
            ("`JSON.GET`, one field", ["JSON.GET", "k", member + ".name"]),
            ("`JSON.NUMINCRBY`", ["JSON.NUMINCRBY", "k", member + ".visits", "1"]),
        ];
        foreach (MeasuredServer server in servers) server.Call(cases[0].Call);
        IEnumerable<string> usages = servers.Select(static server => server.Call("MEMORY", "USAGE", "k").Text);
        Console.WriteLine($"| `MEMORY USAGE`, bytes | {size} | {string.Join(" | ", usages)} |");
        foreach ((string name, string[] call) in cases)
        {
            int pipelined = bytes > 1024 && name.EndsWith("whole", StringComparison.Ordinal) ? 2 : 64;

            // The first round warms up.
            double[][] us = [.. Enumerable.Range(0, 1 + rounds).Select(_ => servers.Select(s => Sample(s, call, pipelined)).ToArray())];
            IEnumerable<string> medians = servers.Select((_, i) => Statistics.Median(us.Skip(1).Select(round => round[i])))
                .Select(static median => median < 100 ? $"{median:F2}" : $"{median:N0}");
            Console.WriteLine($"| {name} | {size} | {string.Join(" | ", medians)} |");
        }
    }

    private double Sample(MeasuredServer server, string[] call, int pipelined)
    {
        const int BatchesPerReading = 8;
        Connection connection = server.Connection;
        byte[][] words = Array.ConvertAll(call, Encoding.UTF8.GetBytes);
        (double before, double used, long calls) = (server.CpuSeconds, 0, 0);
        for (int batches = BatchesPerReading; used < roundSeconds; used = server.CpuSeconds - before, batches += batches / 2)
        {
            for (int batch = 0; batch < batches; batch++, calls += pipelined)
            {
                for (int i = 0; i < pipelined; i++) connection.Write(words);
                connection.Flush();
                for (int i = 0; i < pipelined; i++)
                    if (connection.Read() is { IsError: true } error) throw new InvalidOperationException($"{call[0]}: {error.Text}");
            }
        }

        return used * 1e6 / calls;
    }

    // One object with a member for each user: at 1 MB it has some 8,000.
    private static (string Text, int Count) Document(int bytes)
    {
        var text = new StringBuilder();
        int count = 0;
        for (; text.Length < bytes - 64; count++)
        {
            text.Append(CultureInfo.InvariantCulture, $$"""
                ,"user{{count}}":{"name":"User number {{count}}","email":"u{{count}}@example.com","visits":{{count * 7}},
                """).Append(CultureInfo.InvariantCulture, $$"""
                "score":{{count % 100}}.25,"active":true,"tags":["new","paid"]}
                """);
        }

        return ($"{{{text.ToString()[1..]}}}", count);
    }
}
