// Compares Hexad with other servers. They run in turn, on a core of their own; the ratios are those of runs of the same round.
//
//   harness --ours "PATH server" [--peer "PATH,PATH"] [--peer-name "NAME,NAME"] [--out FOLDER] [--cores SERVER,LOAD]
//           [--cases get-50x1,set-50x16,… | page | none] [--pairs 15] [--type-pairs 15] [--seconds 1]
//           [--memory all | "set member,list element" | none] [--starts 10] [--keys 5000000]
//           [--tls FOLDER]   the load goes over TLS; FOLDER contains server.crt, server.key and ca.crt
//           [--first "CLIENT TRACKING ON"]   each connection sends this command first
//
// "page" are the cases of docs/performance.md: all of GET and SET, and the others in pipelines. --pairs is the number of rounds, and
// --type-pairs that of the cases other than GET and SET.
using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;

using Hexad.Harness;
using Hexad.Processes;

var given = new GivenOptions(args);
int pairs = given.Number("pairs", 15);
int typePairs = given.Number("type-pairs", pairs);
double seconds = double.Parse(given.Text("seconds", "1"));
long keys = long.Parse(given.Text("keys", "5000000"));
int[] cores = [.. given.Text("cores", "0,1").Split(',').Select(int.Parse)];
string folder = Path.GetFullPath(given.Text("out", "out/bench"));
string[] chosen = given.Text("cases", "").Split(',', StringSplitOptions.RemoveEmptyEntries);
string[] wantedMemory = given.Text("memory", "all").Split(',');
int starts = given.Number("starts", 10);
int port = given.Number("port", 21_990);
string first = given.Text("first", "");
string? tls = given.Find("tls") is { } certificates ? Path.GetFullPath(certificates) : null;

string[] names = ["", .. given.Text("peer-name", "").Split(',')];
string[][] commands = [given.Server("ours"), .. given.Text("peer", "redis-server").Split(',').Select(static peer => peer.Split(' '))];
var servers = new List<ServerFacts>();
foreach ((int index, string[] words) in commands.Index())
{
    ServerFacts facts = ServerFacts.Of(words, port, cores[0]);
    string name = names.ElementAtOrDefault(index) is { Length: > 0 } givenName ? givenName : facts.Command.Name;
    if (servers.Exists(other => other.Command.Name == name)) name += $" ({index + 1})";
    servers.Add(facts with { Command = facts.Command with { Name = name } });
}

// This process generates the load, on its own core.
string[] pinning = ["-a", "-c", "-p", cores[1].ToString(), Environment.ProcessId.ToString()];
Process.Start(new ProcessStartInfo("taskset", pinning) { RedirectStandardOutput = true })!.WaitForExit();

var load = new List<LoadSample>();
var still = new List<StillSample>();
var memory = new List<MemorySample>();
(int Connections, int Pipeline, long PerSecond)[] shapes = [(50, 1, 90_000), (50, 16, 700_000), (4, 128, 900_000)];
LoadCase[] cases =
[
    .. from test in (string[])["get", "set", .. TypeLoad.Tests.Select(static t => t.Name)]
       let type = TypeLoad.Of(test)
       from shape in type is null ? shapes
           : type.PerSecond > 0 ? [(4, 4, type.PerSecond)]
           : type.HasLongReplies ? [(50, 1, 40_000), (50, 16, 60_000)] : shapes[..2]
       let name = $"{test}-{shape.Connections}x{shape.Pipeline}"
       where chosen is [] || chosen.Contains(name) || (chosen is ["page"] && (type is null || shape.Pipeline > 1))
       select new LoadCase(name, test, shape.Connections, shape.Pipeline, (long)(shape.PerSecond * seconds)),
];

var running = new List<ServerUnderTest>();
try
{
    foreach (ServerFacts server in cases.Length > 0 ? servers : [])
    {
        int plainPort = port + (2 * running.Count), tlsPort = plainPort + 1;
        string[] encryption = tls is null ? [] :
            ["--tls-port", $"{tlsPort}", "--tls-cert-file", $"{tls}/server.crt", "--tls-key-file", $"{tls}/server.key",
                "--tls-ca-cert-file", $"{tls}/ca.crt", "--tls-auth-clients", "no"];
        running.Add(ServerUnderTest.Start(server.Command, plainPort, cores[0], encryption));
        if (tls is not null) running[^1].TlsPort = tlsPort;
        LoadRun.Fill(running[^1], LoadRun.Keys);
    }

    foreach (LoadCase each in cases)
    {
        long began = Stopwatch.GetTimestamp();
        // A case that does not prepare its data gets a run that is not measured.
        if (TypeLoad.Of(each.Test)?.Before is null) running.ForEach(server => LoadRun.Run(each, server, 0, first));
        for (int pair = 0; pair < (TypeLoad.Of(each.Test) is null ? pairs : typePairs); pair++)
        {
            // No server is always the first.
            for (int i = 0; i < running.Count; i++) load.Add(LoadRun.Run(each, running[(pair + i) % running.Count], pair, first));
        }

        Console.Error.WriteLine($"{each.Name}: {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s");
    }
}
finally
{
    foreach (ServerUnderTest server in running) server.Dispose();
}

foreach (ServerCommand server in servers.Select(static s => s.Command))
{
    for (int i = 0; i < starts; i++)
    {
        using ServerUnderTest fresh = ServerUnderTest.Start(server, port, cores[0]);
        Thread.Sleep(500);
        long idleBytes = fresh.ResidentBytes();
        still.Add(new StillSample(server.Name, fresh.StartMs, idleBytes / 1e6));
        if (i < starts - 1 || keys == 0) continue;
        LoadRun.Fill(fresh, keys);
        memory.Add(new MemorySample($"key of 16 bytes with a value of 32 ({keys / 1e6} million)", server.Name,
            (fresh.ResidentBytes() - idleBytes) / (double)keys));
    }
}

foreach (MemoryCase each in MemoryRun.Cases)
{
    if (wantedMemory[0] != "all" && !wantedMemory.Contains(each.Name)) continue;
    foreach (ServerFacts server in servers)
    {
        using ServerUnderTest fresh = ServerUnderTest.Start(server.Command, port, cores[0]);
        memory.Add(MemoryRun.Run(each, fresh));
        Console.Error.WriteLine(memory[^1]);
    }
}

string? processor = File.ReadLines("/proc/cpuinfo").FirstOrDefault(static l => l.StartsWith("model name", StringComparison.Ordinal));
string machine = $"{DateTime.UtcNow:yyyy-MM-dd} on {Environment.ProcessorCount} cores ({processor?.Split(':')[1].Trim()}), "
    + $"Linux {Environment.OSVersion.Version.ToString(2)}";
Console.WriteLine(new Report(folder, machine, servers, load, still, memory).Write());
Console.WriteLine($"written to {folder}");
return 0;
