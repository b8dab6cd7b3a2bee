// The CPU time that servers take for JSON commands on documents of 1 KB and 1 MB.
//
//   json [--server "out/hexad server"] [--peers "redis-server --loadmodule rejson.so;…"] [--rounds 3] [--milliseconds 250]
//
// The servers take turns, and each gets pipelined calls until it has used that much CPU time. The median of the rounds is printed, in
// microseconds of user and system time per call.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;

using Hexad.Client;
using Hexad.Processes;

var given = new GivenOptions(args);
int rounds = given.Number("rounds", 3);
double roundSeconds = given.Number("milliseconds", 250) / 1000.0;
string[][] programs =
    [given.Server("server"), .. given.Text("peers", "").Split(';', StringSplitOptions.RemoveEmptyEntries).Select(static p => p.Split(' '))];
DirectoryInfo folder = Directory.CreateTempSubdirectory("hexad-json");
List<ServerProcess> servers = [];
try
{
    foreach (string[] program in programs)
    {
        servers.Add(ServerProcess.At(program, folder.CreateSubdirectory($"{servers.Count}").FullName, "127.0.0.1", FreePorts.Take(),
            "--save", ""));
        servers[^1].Start();
        servers[^1].AwaitAnswer();
    }

    Console.WriteLine($"| call | document | {string.Join(" | ", programs.Select(static program => Path.GetFileName(program[0])))} |");
    Console.WriteLine($"|---|---|{string.Concat(programs.Select(static _ => "--:|"))}");
    Measure("1 KB", 1024);
    Measure("1 MB", 1024 * 1024);
}
finally
{
    foreach (ServerProcess server in servers) server.Dispose();
    folder.Delete(recursive: true);
}

void Measure(string size, int bytes)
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
    foreach (ServerProcess server in servers) server.Call(cases[0].Call);
    IEnumerable<string> usages = servers.Select(static server => server.Ask("MEMORY", "USAGE", "k"));
    Console.WriteLine($"| `MEMORY USAGE`, bytes | {size} | {string.Join(" | ", usages)} |");
    foreach ((string name, string[] call) in cases)
    {
        int pipelined = bytes > 1024 && name.EndsWith("whole", StringComparison.Ordinal) ? 2 : 64;

        // The first round warms up.
        double[][] samples = [.. Enumerable.Range(0, 1 + rounds).Select(_ => servers.Select(s => Sample(s, call, pipelined)).ToArray())];
        IEnumerable<double> medians = servers.Select((_, i) => samples.Skip(1).Select(round => round[i]).Order().ElementAt(rounds / 2));
        Console.WriteLine($"| {name} | {size} | {string.Join(" | ", medians.Select(static us => us < 100 ? $"{us:F2}" : $"{us:N0}"))} |");
    }
}

double Sample(ServerProcess server, string[] call, int pipelined)
{
    const int BatchesPerReading = 8;
    using Connection connection = Connection.Open(server.Endpoint);
    byte[][] words = Array.ConvertAll(call, Encoding.UTF8.GetBytes);
    (double before, double used, long calls) = (CpuSeconds(connection), 0, 0);
    for (int batches = BatchesPerReading; used < roundSeconds; used = CpuSeconds(connection) - before, batches += batches / 2)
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

static double CpuSeconds(Connection connection) => connection.Call("INFO", "cpu").Text.Split("\r\n")
    .Select(static line => line.Split(':')).Where(static field => field[0] is "used_cpu_user" or "used_cpu_sys")
    .Sum(static field => double.Parse(field[1], CultureInfo.InvariantCulture));

// One object with a member for each user: at 1 MB it has some 8,000.
static (string Text, int Count) Document(int bytes)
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
