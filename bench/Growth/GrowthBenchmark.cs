using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Engine.Tests.Growth;
using Hexad.Processes;

namespace Hexad.Bench.Growth;

/// <summary>Whether cost follows the call, and not the size that a value has or had. Each subcommand ends with 1 if not.</summary>
internal sealed class GrowthBenchmark(GivenOptions given)
{
    public static readonly Subcommand Linear = new("growth", "whether calls with many rules, groups or keys have linear cost", """
        [--server "out/hexad server"] [--size 20000] [--case NAME]
        Each case runs on a new server at this size and at four times the size. The server's CPU time may grow eightfold: linear cost
        gives four, quadratic cost sixteen.
        """, static given => new GrowthBenchmark(given).MeasureCases(given.Number("size", 20_000)));

    public static readonly Subcommand Large = new("growth large", "memory and waits while a large value is saved, moved and copied", """
        [--server "out/hexad server"] [--types all | TYPE,…] [--megabytes 100,1000] [--element 1000,16] [--keep DIRECTORY]
        One value of each type (as TYPE names it) and size is saved, moved with its slot and copied to a replica. No node may need more
        than 64 MB beyond the value, or keep a client waiting for more than 50 ms of its CPU time; a figure above that has an asterisk.
        A size is that of the value in memory. With --keep, each snapshot stays there, and later runs load it and build no value.
        """, static given => new GrowthBenchmark(given).MeasureLarge(given.Text("types", "all")));

    public static readonly Subcommand Shrunk = new("growth shrunk", "the cost of each command after its value has shrunk", """
        [--server "out/hexad server"] [--types all | TYPE,…] [--megabytes 20]
        No command may cost more than four times as much on a value that had this size as on one that has always been small.
        """, static given => new GrowthBenchmark(given).MeasureShrunk(given.Text("types", "all")));

    private const double AllowedGrowth = 8, LeastSeconds = 0.2;

    private bool MeasureCases(int size)
    {
        bool isLinear = true;
        Console.WriteLine($"{"case",-22} {size,9} {4 * size,9}  growth");
        foreach ((string name, Func<int, IEnumerable<string[]>> calls) in Cases.All)
        {
            if (given.Text("case", name) != name) continue;
            double first = CpuSeconds(calls(size)), second = CpuSeconds(calls(4 * size));
            bool isSteep = second > LeastSeconds && second > AllowedGrowth * first;
            isLinear &= !isSteep;
            Console.WriteLine($"{name,-22} {first,7:F3} s {second,7:F3} s  {second / first,6:F1}{(isSteep ? "  not linear" : "")}");
        }

        return isLinear;
    }

    private bool MeasureLarge(string types)
    {
        bool isBounded = true;
        Console.WriteLine(LargeValueRun.Head);
        int[] elements = given.Numbers("element", "1000");
        if (elements.Min() < 8) throw new UsageException("An element has at least 8 bytes");
        string? kept = given.Find("keep") is { } folder ? Directory.CreateDirectory(folder).FullName : null;
        var runs = from value in Chosen(types, LargeValues.Types.Select(static row => row.Type), "100,1000")
                   from element in elements.Take(LargeValues.HasElements(value.Type) ? elements.Length : 1)
                   select (value.Type, value.Bytes, element);
        foreach ((string type, long bytes, int element) in runs)
        {
            using var run = new LargeValueRun(given.Server("server"), FreePorts.Take(3)) { KeptFolder = kept };
            try
            {
                run.Measure(type, bytes, element);
                isBounded &= run.IsBounded;
            }
            catch (Exception e) when (e is ConnectionException or InvalidOperationException or TimeoutException or IOException)
            {
                // The other types are still measured.
                Console.WriteLine($" {type} has failed: {e.Message}");
                isBounded = false;
            }
        }

        return isBounded;
    }

    private bool MeasureShrunk(string types)
    {
        (string Type, long Bytes)[] values = [.. Chosen(types, ShrunkCalls.All.Select(static r => r.Type), "20").DistinctBy(v => v.Type)];
        using MeasuredServer server = Start();
        ShrunkValueRun[] runs = [.. values.Select((value, database) => new ShrunkValueRun(server.Connection, value.Type, database))];
        foreach (ShrunkValueRun run in runs) run.MeasureSmall();
        for (int i = 0; i < runs.Length; i++) runs[i].GrowAndShrink(values[i].Bytes);
        return Array.ConvertAll(runs, static run => run.Compare()).All(static isSame => isSame);
    }

    // A size above the limit of a type becomes that limit.
    private IEnumerable<(string Type, long Bytes)> Chosen(string types, IEnumerable<string> known, string usualMegabytes)
    {
        string[] names = types == "all" ? [.. known] : types.Split(',');
        if (names.Except(known).FirstOrDefault() is { } unknown)
            throw new UsageException($"{unknown} is not one of these types: {string.Join(' ', known)}");
        long[] sizes = [.. given.Numbers("megabytes", usualMegabytes)];
        return names.SelectMany(type =>
            sizes.Select(size => (type, Math.Min(size << 20, LargeValues.Types.Single(row => row.Type == type).MaxBytes))).Distinct());
    }

    private double CpuSeconds(IEnumerable<string[]> calls)
    {
        using MeasuredServer server = Start();

        // The time in the kernel is that of the round trips.
        double before = server.Info("used_cpu_user");
        foreach (string[] call in calls) server.Call(call);
        return server.Info("used_cpu_user") - before;
    }

    private MeasuredServer Start() => new(given.Server("server"), "--enable-debug-command", "yes");
}
