using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Chaos.Cases;

/// <summary>
/// Two chains of replication, in which each server has both roles towards a real one:
///
///     peer ─▶ Hexad ─▶ peer          Hexad ─▶ peer ─▶ Hexad
///
/// The first server of each is written to with commands of all types. At random times a link is cut, sometimes for so long that the
/// backlog does not suffice. In the end all servers of a chain must have the same digest.
/// </summary>
internal sealed class CutLinks(string[] program, string[] peer, ulong seed) : ICase
{
    private static readonly string[] DebugOptions =
        ["--save", "", "--enable-debug-command", "yes", "--repl-backlog-size", "1mb", "--repl-diskless-sync-delay", "0"];

    private readonly SeededRandom _random = new(seed);
    private readonly CancellationTokenSource _stop = new();
    private readonly int _deadPort = FreePorts.Take();
    private readonly Chain[] _chains =
        [NewChain("peer > hexad > peer", peer, program, peer), NewChain("hexad > peer > hexad", program, peer, program)];

    private sealed record Chain(string Name, ServerProcess[] Servers)
    {
        public long Writes { get; set; }
        public int Cuts { get; set; }
        public int LongCuts { get; set; }
    }

    public IEnumerable<ServerProcess> Servers => _chains.SelectMany(static chain => chain.Servers);

    public List<string> Violations { get; } = [];

    public void Play(int faults)
    {
        foreach (ServerProcess server in Servers)
        {
            server.Start();
            server.AwaitAnswer();
        }

        Task[] writers = [.. _chains.Select((chain, i) => Task.Run(() => Write(chain, seed + (ulong)i, _stop.Token)))];
        for (int cut = 0; cut < faults; cut++)
        {
            Thread.Sleep(_random.Below(4_000));
            Cut(_chains[cut % _chains.Length]);
        }

        _stop.Cancel();
        Task.WaitAll(writers);
        // What is about to expire does so before the comparison.
        Thread.Sleep(MixedCommands.LongestLifeMs + 1_000);
        foreach (Chain chain in _chains) Compare(chain);
    }

    public void Dispose()
    {
        _stop.Cancel();
        foreach (ServerProcess server in Servers) server.Dispose();
    }

    private static Chain NewChain(string name, params string[][] programs)
    {
        string folder = Directory.CreateTempSubdirectory("hexad-links").FullName;
        int firstPort = FreePorts.Take(programs.Length);
        var servers = new ServerProcess[programs.Length];
        for (int i = 0; i < servers.Length; i++)
        {
            string[] follows = i == 0 ? [] : ["--replicaof", $"127.0.0.1 {firstPort + i - 1}"];
            servers[i] = ServerProcess.At(programs[i], Path.Combine(folder, $"{firstPort + i}"), "127.0.0.1", firstPort + i,
                [.. DebugOptions, .. follows]);
        }

        return new Chain(name, servers);
    }

    private void Cut(Chain chain)
    {
        int upper = _random.Below(chain.Servers.Length - 1);
        (ServerProcess primary, ServerProcess replica) = (chain.Servers[upper], chain.Servers[upper + 1]);
        chain.Cuts++;
        if (_random.Below(4) > 0)
        {
            primary.Ask("CLIENT", "KILL", "TYPE", "replica");
            return;
        }

        // Nobody listens there: the replica tries in vain, and more is written than the backlog has.
        chain.LongCuts++;
        replica.Ask("REPLICAOF", "127.0.0.1", $"{_deadPort}");
        Thread.Sleep(500 + _random.Below(3_000));
        replica.Ask("REPLICAOF", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture));
    }

    private static void Write(Chain chain, ulong seed, CancellationToken stop)
    {
        var commands = new MixedCommands(new SeededRandom(seed));
        using Connection connection = Connection.Open(chain.Servers[0].Endpoint);
        while (!stop.IsCancellationRequested)
        {
            const int Batch = 20;
            for (int i = 0; i < Batch; i++) connection.Write(commands.Next());
            // Errors are part of the mixture: many commands meet a key of another type.
            for (int i = 0; i < Batch; i++) connection.Read();
            chain.Writes += Batch;
            Thread.Sleep(2);
        }
    }

    // Takes seconds: all values are read.
    private static string Digest(ServerProcess server)
    {
        using Connection connection = Connection.Open(server.Endpoint);
        return connection.Call("DEBUG", "DIGEST").Text;
    }

    private void Compare(Chain chain)
    {
        string[] digests = [];
        try
        {
            Patience.Until(
                () =>
                {
                    digests = [.. chain.Servers.Select(Digest)];
                    return digests[0].Length == 40 && digests.All(digest => digest == digests[0]);
                },
                "all servers have the same data", limitMs: 180_000);
        }
        catch (TimeoutException)
        {
            Violations.Add($"{chain.Name}: the digests differ: {string.Join(' ', digests)}");
        }

        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{chain.Name}: {chain.Writes} commands, {chain.Servers[0].Ask("DBSIZE")} keys, " +
            $"{chain.Cuts} cuts, {chain.LongCuts} of them long"));
        foreach (ServerProcess server in chain.Servers[..^1])
            Console.WriteLine($"  {server.Port}: {server.Field("sync_full", "INFO", "stats")} full, " +
                $"{server.Field("sync_partial_ok", "INFO", "stats")} partial synchronizations");
        Console.WriteLine($"  digest {string.Join(' ', digests.Distinct())}");
    }
}
