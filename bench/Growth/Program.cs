// Whether the cost of a call grows in proportion to what it is given.
//
//   growth [--size 20000] [--case NAME] [--server "out/hexad server"]
//
// Each case runs on a new server at this size and at four times the size. Ends with 1 if the server's CPU time grows more than eightfold:
// linear cost gives four, quadratic cost sixteen.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;

using Hexad.Client;
using Hexad.GrowthBench;
using Hexad.Processes;

const double AllowedGrowth = 8, LeastSeconds = 0.2;
var given = new GivenOptions(args);
int size = given.Number("size", 20_000);
bool isLinear = true;
Console.WriteLine($"{"case",-22} {size,9} {4 * size,9}  growth");
foreach ((string name, Func<int, IEnumerable<string[]>> calls) in Cases.All)
{
    if (given.Text("case", name) != name) continue;
    double small = CpuSeconds(calls(size)), large = CpuSeconds(calls(4 * size));
    bool isSteep = large > LeastSeconds && large > AllowedGrowth * small;
    isLinear &= !isSteep;
    Console.WriteLine($"{name,-22} {small,7:F3} s {large,7:F3} s  {large / small,6:F1}{(isSteep ? "  not linear" : "")}");
}

return isLinear ? 0 : 1;

double CpuSeconds(IEnumerable<string[]> calls)
{
    DirectoryInfo folder = Directory.CreateTempSubdirectory("hexad-growth");
    try
    {
        using ServerProcess server = ServerProcess.At(
            given.Server("server"), folder.FullName, "127.0.0.1", FreePorts.Take(), "--save", "", "--enable-debug-command", "yes");
        server.Start();
        server.AwaitAnswer();
        double before = Used(server);
        using Connection connection = Connection.Open(server.Endpoint);
        foreach (string[] call in calls)
        {
            if (connection.Call(call) is { IsError: true } error) throw new InvalidOperationException($"{call[0]}: {error.Text}");
        }

        return Used(server) - before;
    }
    finally
    {
        folder.Delete(recursive: true);
    }
}

// The time in the kernel is that of the round trips.
static double Used(ServerProcess server) => double.Parse(server.Field("used_cpu_user", "INFO", "cpu"), CultureInfo.InvariantCulture);
