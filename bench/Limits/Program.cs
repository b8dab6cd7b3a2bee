// Whether maxmemory holds while clients write more than fits, and some of them try to fill the memory in other ways.
//
//   limits [--seconds 150] [--clients 50] [--maxmemory 1024] [--server "out/hexad server"] [--first-port 21500] [--seed N]
//          [--policy NAME] [--attack N]
//
// Each policy gets this number of seconds, and a tenth of the clients is hostile. Ends with 1 if a client has read another value,
// or if the resident memory was more than 1.15 times the limit (in MB). With --attack, all hostile clients do the same.
//
// "limits rows" passes each limit of docs/limits.md instead: see RowRun.cs.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Core;
using Hexad.LimitsBench;
using Hexad.Processes;

if (args is ["rows", ..]) return RowRun.Run(new GivenOptions(args[1..]));

const double AllowedRatio = 1.15;
string[] all =
[
    "noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
];
var given = new GivenOptions(args);
string[] policies = given.Find("policy") is { } chosen ? [chosen] : all;
int seed = given.Number("seed", Environment.ProcessId), port = given.Number("first-port", 21_500), attack = given.Number("attack", -1);
int limitMb = given.Number("maxmemory", 1024), clients = given.Number("clients", 50), seconds = given.Number("seconds", 150);
var random = new SeededRandom((ulong)seed);
string folder = Directory.CreateTempSubdirectory("hexad-limits").FullName;
using ServerProcess server = ServerProcess.At(given.Server("server"), folder, "127.0.0.1", port,
    "--save", "", "--maxmemory", $"{limitMb}mb", "--maxmemory-clients", "5%");
server.Start();
server.AwaitAnswer();
int process = int.Parse(server.Field("process_id", "INFO", "server"), CultureInfo.InvariantCulture);
Console.WriteLine($"seed {seed}, {clients} clients, {clients / 10} of them hostile, limit {limitMb} MB");
Console.WriteLine("policy              commands    evicted   refused  attacks  peak MB  of limit  emptied MB");
bool isGood = true;
foreach (string policy in policies)
{
    server.Call("CONFIG", "SET", "maxmemory-policy", policy);
    server.Call("CONFIG", "RESETSTAT");
    using var stop = new CancellationTokenSource();
    HonestClient[] honest = [.. Enumerable.Range(0, clients - (clients / 10)).Select(i => new HonestClient(port, i, random.Next()))];
    HostileClient[] hostile = [.. Enumerable.Range(0, clients / 10).Select(_ => new HostileClient(port, attack, random.Next()))];
    List<Thread> threads = [];
    foreach (HonestClient client in honest) threads.Add(new Thread(() => client.Run(stop.Token)));
    foreach (HostileClient client in hostile) threads.Add(new Thread(() => client.Run(stop.Token)));
    foreach (Thread thread in threads) thread.Start();
    double peak = 0;
    for (int i = 0; i < seconds * 10; i++, Thread.Sleep(100)) peak = Math.Max(peak, ResidentMb());
    stop.Cancel();
    foreach (Thread thread in threads) thread.Join();
    string evicted = server.Field("evicted_keys", "INFO", "stats");
    server.Call("FLUSHALL", "ASYNC");
    Thread.Sleep(5_000);
    int wrong = honest.Sum(static client => client.Wrong);
    Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
        $"{policy,-16} {honest.Sum(static c => c.Commands),11} {evicted,10} {honest.Sum(static c => c.Refused),9} " +
        $"{hostile.Sum(static c => c.Attacks),8} {peak,8:F0} {peak / limitMb,9:F3} {ResidentMb(),11:F0}"));
    if (wrong > 0) Console.WriteLine($"VIOLATION: {wrong} replies had the value of another key");
    isGood &= wrong == 0 && peak <= limitMb * AllowedRatio;
}

server.Stop();
Directory.Delete(folder, recursive: true);
return isGood ? 0 : 1;

double ResidentMb()
{
    string line = File.ReadLines($"/proc/{process}/status").First(static line => line.StartsWith("VmRSS:", StringComparison.Ordinal));
    return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) / 1024.0;
}
