using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>Three machines, each with a server and a sentinel, and the way to kill one.</summary>
internal sealed record SentinelGroup(Endpoint[] Servers, Endpoint[] Sentinels, Action<int> Kill);

/// <summary>A durable single shard, and Redis with three Sentinels. The first server is the primary, the second is next.</summary>
internal sealed class SentinelPair : IDisposable
{
    public const string Version = "redis-8.8";

    private static readonly string[] Priorities = ["100", "10", "50"];
    private readonly ShardOfThree _shard = new();

    public SentinelGroup Real { get; private set; } = null!;

    public SentinelGroup Own { get; private set; } = null!;

    public static Connection Open(Endpoint at) => Connection.Open(at, new ConnectOptions { ReplyTimeoutMs = Patience.UsualMs });

    public static Reply Call(Endpoint at, string line)
    {
        using Connection connection = Open(at);
        return connection.Call(line.Split(' '));
    }

    /// <summary>Waits until all sentinels know the primary, each other, and both replicas with their priorities.</summary>
    public static void AwaitCalm(SentinelGroup group, int primary)
    {
        string[] expected = [.. Priorities.Where((_, i) => i != primary).Select(static priority => $"slave ok {priority}").Order()];
        foreach (Endpoint at in group.Sentinels)
        {
            Patience.Until(() => Fields(at, "REPLICAS", "flags", "master-link-status", "slave-priority").SequenceEqual(expected)
                && Fields(at, "SENTINELS", "flags") is ["sentinel", "sentinel"], $"{at} knows all replicas and sentinels");
        }
    }

    public void Start()
    {
        Real = StartReal();
        for (int i = 0; i < 3; i++) Assert.Equal("OK", Call(_shard[i].Endpoint, $"CONFIG SET replica-priority {Priorities[i]}").Text);
        Assert.Equal(0, ShardOfThree.Tool(["create", .. _shard.Addresses, "--cluster-durable"]).Code);
        Endpoint[] servers = [.. Enumerable.Range(0, 3).Select(i => _shard[i].Endpoint)];
        Own = new SentinelGroup(servers, [.. servers.Select(static at => new Endpoint(at.Host, at.Port + 2))], i => _shard[i].Kill());
        AwaitCalm(Real, primary: 0);
        AwaitCalm(Own, primary: 0);
    }

    public void Dispose() => _shard.Dispose();

    private static string[] Fields(Endpoint sentinel, string list, params string[] names) =>
    [
        .. Call(sentinel, $"SENTINEL {list} mymaster").Elements.Select(member => string.Join(' ',
            member.Elements.Chunk(2).Where(pair => names.Contains(pair[0].Text)).Select(static pair => pair[1].Text))).Order(),
    ];

    private SentinelGroup StartReal()
    {
        string program = Path.Combine(OtherVersions.Programs(Version), "redis-server");
        int[] ports = [FreePorts.Take(), FreePorts.Take(), FreePorts.Take()];
        ServerProcess[] servers = [.. ports.Select((port, i) => _shard.Start([program], port,
        [
            "--repl-diskless-sync-delay", "0", "--replica-priority", Priorities[i],
            .. i == 0 ? [] : (string[])["--replicaof", "127.0.0.1", $"{ports[0]}"],
        ]))];
        ServerProcess[] sentinels = [.. Enumerable.Range(0, 3).Select(i =>
        {
            string file = Path.Combine(_shard.Folder, $"sentinel-{i}.conf");
            File.WriteAllText(file, $"sentinel monitor mymaster 127.0.0.1 {ports[0]} 2\nsentinel failover-timeout mymaster 5000\n");
            return _shard.Start([program, file, "--sentinel"], FreePorts.Take());
        })];
        foreach (ServerProcess sentinel in sentinels)
        {
            sentinel.AwaitAnswer();
            // A sentinel promotes no replica that has not answered for three periods of INFO, or five of PING.
            Assert.Equal("OK", Call(sentinel.Endpoint, "SENTINEL DEBUG INFO-PERIOD 1500 PUBLISH-PERIOD 200").Text);
        }

        return new SentinelGroup([.. servers.Select(static server => server.Endpoint)],
            [.. sentinels.Select(static sentinel => sentinel.Endpoint)], i =>
            {
                servers[i].Kill();
                sentinels[i].Kill();
                // Only now, so that a busy machine causes no failover before.
                foreach (ServerProcess other in sentinels.Where(static sentinel => sentinel.Runs))
                    Assert.Equal("OK", Call(other.Endpoint, "SENTINEL SET mymaster down-after-milliseconds 1000").Text);
            });
    }
}
