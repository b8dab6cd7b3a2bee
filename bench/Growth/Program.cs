// Whether cost follows the call, and not the size that a value has or had. Ends with 1 if it does not.
//
//   growth [--size 20000] [--case NAME]
//     Each case runs on a new server at this size and at four times the size. The server's CPU time may grow eightfold: linear cost gives
//     four, quadratic cost sixteen.
//
//   growth --large all|TYPE,… [--megabytes 100,1000] [--element 1000,16] [--keep DIRECTORY]
//     One value of each type (as TYPE names it) and size is saved, moved with its slot and copied to a replica. No node may need more than
//     64 MB beyond the value, or keep a client waiting for more than 50 ms of its CPU time; a figure above that has an asterisk.
//     A size is that of the value in memory. With --keep, each snapshot stays there, and later runs load it instead of building the value.
//
//   growth --shrunk all|TYPE,… [--megabytes 20]
//     No command may cost more than four times as much on a value that had this size as on one that has always been small.
//
// All take [--server "out/hexad server"] and [--port FIRST].
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.NetworkInformation;

using Hexad.Client;
using Hexad.Engine.Tests.Growth;
using Hexad.GrowthBench;
using Hexad.Processes;

const double AllowedGrowth = 8, LeastSeconds = 0.2;
var given = new GivenOptions(args);
return Supervisor.Run(() => Measure() ? 0 : 1);

bool Measure() => given.Find("large") is { } large ? MeasureLarge(large)
    : given.Find("shrunk") is { } shrunk ? MeasureShrunk(shrunk)
    : MeasureCases(given.Number("size", 20_000));

bool MeasureCases(int size)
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

bool MeasureLarge(string types)
{
    bool isBounded = true;
    Console.WriteLine(LargeValueRun.Head);
    int[] elements = Array.ConvertAll(given.Text("element", "1000").Split(','), text => int.Parse(text, CultureInfo.InvariantCulture));
    if (elements.Min() < 8) throw new UsageException("An element has at least 8 bytes");
    string? kept = given.Find("keep") is { } folder ? Directory.CreateDirectory(folder).FullName : null;
    var runs = from value in Chosen(types, LargeValues.Types.Select(static row => row.Type), "100,1000")
               from element in elements.Take(LargeValues.HasElements(value.Type) ? elements.Length : 1)
               select (value.Type, value.Bytes, element);
    foreach ((string type, long bytes, int element) in runs)
    {
        using var run = new LargeValueRun(given.Server("server"), Ports(3)) { KeptFolder = kept };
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

bool MeasureShrunk(string types) => OnNewServer((_, connection) =>
{
    (string Type, long Bytes)[] values = [.. Chosen(types, ShrunkCalls.All.Select(static row => row.Type), "20").DistinctBy(v => v.Type)];
    ShrunkValueRun[] runs = [.. values.Select((value, database) => new ShrunkValueRun(connection, value.Type, database))];
    foreach (ShrunkValueRun run in runs) run.MeasureSmall();
    for (int i = 0; i < runs.Length; i++) runs[i].GrowAndShrink(values[i].Bytes);
    return Array.ConvertAll(runs, static run => run.Compare()).All(static isSame => isSame);
});

// A size above the limit of a type becomes that limit.
IEnumerable<(string Type, long Bytes)> Chosen(string types, IEnumerable<string> known, string usualMegabytes)
{
    string[] names = types == "all" ? [.. known] : types.Split(',');
    if (names.Except(known).FirstOrDefault() is { } unknown)
        throw new UsageException($"{unknown} is not one of these types: {string.Join(' ', known)}");
    long[] sizes = Array.ConvertAll(given.Text("megabytes", usualMegabytes).Split(','), mb => long.Parse(mb, CultureInfo.InvariantCulture));
    return names.SelectMany(type =>
        sizes.Select(size => (type, Math.Min(size << 20, LargeValues.Types.Single(row => row.Type == type).MaxBytes))).Distinct());
}

// Another server would answer in place of the new one, and get its commands.
int Ports(int count)
{
    if (given.Find("port") is null) return FreePorts.Take(count);
    int first = given.Number("port", 0, least: 1);
    IPEndPoint[] listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
    return Array.Find(listeners, listener => listener.Port >= first && listener.Port < first + count) is { } taken
        ? throw new UsageException($"Port {taken.Port} is in use") : first;
}

double CpuSeconds(IEnumerable<string[]> calls) => OnNewServer((server, connection) =>
{
    double before = Used(server);
    foreach (string[] call in calls)
    {
        if (connection.Call(call) is { IsError: true } error) throw new InvalidOperationException($"{call[0]}: {error.Text}");
    }

    return Used(server) - before;
});

T OnNewServer<T>(Func<ServerProcess, Connection, T> measure)
{
    DirectoryInfo folder = Directory.CreateTempSubdirectory("hexad-growth");
    try
    {
        using ServerProcess server = ServerProcess.At(
            given.Server("server"), folder.FullName, "127.0.0.1", Ports(1), "--save", "", "--enable-debug-command", "yes");
        server.Start();
        server.AwaitAnswer();
        using Connection connection = Connection.Open(server.Endpoint);
        return measure(server, connection);
    }
    finally
    {
        folder.Delete(recursive: true);
    }
}

// The time in the kernel is that of the round trips.
static double Used(ServerProcess server) => double.Parse(server.Field("used_cpu_user", "INFO", "cpu"), CultureInfo.InvariantCulture);
