using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Compat.Tests.Clients;

/// <summary>Three durable shards with the log of changes, which has a write of each key and a deletion of the first.</summary>
public sealed class LoggingShards : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-changes-").FullName;

    public LoggingShards()
    {
        Port = FreePorts.Take(7);
        Started = Shell.Run(SourceTree.Hexad,
            ["up", "--changes", "--detach", "--dir", _folder, "--port", $"{Port}", "--primary-port", $"{PrimaryPort}"]);
        string calls = string.Concat(Expected.Select(static change => change.StartsWith('s') ? $"{change} v\n" : $"{change}\n"));
        if (Started.Code == 0) Started = Shell.Run(SourceTree.Hexad, ["cli", "-e", "-p", $"{PrimaryPort}"], calls);
    }

    public static string[] Expected { get; } = [.. Enumerable.Range(0, 20).Select(static i => $"set key{i}"), "del key0"];

    public int Port { get; }

    public int PrimaryPort => Port + 6;

    public Outcome Started { get; }

    public void Dispose()
    {
        Shell.Run(SourceTree.Hexad, ["down", "--dir", _folder]);
        Directory.Delete(_folder, recursive: true);
    }
}

/// <summary>
/// Unchanged clients read the stream of changes: as those of one server on primary-port, and as those of a cluster on the ordinary port.
/// Each reads it in pages with XREAD, and then at once with XRANGE.
/// </summary>
public sealed class ChangeStreamTests(LoggingShards shards) : IClassFixture<LoggingShards>
{
    private const string Python = """
        import sys, redis
        port, is_cluster = int(sys.argv[1]), sys.argv[2] == "True"
        r = (redis.RedisCluster if is_cluster else redis.Redis)(host="127.0.0.1", port=port, decode_responses=True)
        stream, last, changes = r.info("changes")["changes_stream"], "0", []
        while reply := r.xread({stream: last}, count=7, block=50):
            changes += reply[0][1]
            last = changes[-1][0]
        for _, change in changes + r.xrange(stream):
            if change["event"] == "write": print(change["command"], change["key"])
        """;

    private const string Node = """
        const { Cluster, Redis } = require(process.argv[3] + '/node_modules/ioredis');
        const address = { host: '127.0.0.1', port: Number(process.argv[1]) };
        const r = process.argv[2] === 'True' ? new Cluster([address]) : new Redis(address);
        (async () => {
          const stream = /changes_stream:(\S+)/.exec(await r.info('changes'))[1], changes = [];
          for (let last = '0', reply; (reply = await r.xread('COUNT', 7, 'BLOCK', 50, 'STREAMS', stream, last)); last = changes.at(-1)[0])
            changes.push(...reply[0][1]);
          for (const [, fields] of changes.concat(await r.xrange(stream, '-', '+')))
            if (fields[1] === 'write') console.log(fields[5], fields[7]);
          r.disconnect();
        })();
        """;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Redis_py_reads_the_stream(bool isCluster)
    {
        string python = SourceTree.PathTo(".servers/python-queues/bin/python");
        Assert.SkipUnless(File.Exists(python), "redis-py is not installed (run scripts/prepare test)");
        Check(Shell.Run(python, ["-c", Python, $"{PortOf(isCluster)}", $"{isCluster}"]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ioredis_reads_the_stream(bool isCluster)
    {
        Assert.SkipUnless(Directory.Exists(Path.Combine(IoredisClient.Folder, "node_modules", "ioredis")),
            "ioredis is not installed (npm install in tests/Compat.Tests/Clients/node)");
        Check(Shell.Run("node", ["-e", Node, $"{PortOf(isCluster)}", $"{isCluster}", IoredisClient.Folder]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void StackExchange_Redis_reads_the_stream(bool isCluster)
    {
        using var client = ConnectionMultiplexer.Connect(
            $"127.0.0.1:{PortOf(isCluster)},allowAdmin=true,connectTimeout=60000,syncTimeout=60000");
        IDatabase database = client.GetDatabase();
        string stream = client.GetServers()[0].Info("changes").Single().Single(static line => line.Key == "changes_stream").Value;
        List<StreamEntry> changes = [];
        while (database.StreamRead(stream, changes is [.., var last] ? last.Id : "0", count: 7) is [_, ..] page) changes.AddRange(page);
        Check(changes.Concat(database.StreamRange(stream)).Where(static it => it["event"] == "write")
            .Select(static it => $"{it["command"]} {it["key"]}"));
    }

    private static void Check(Outcome outcome)
    {
        Assert.True(outcome.Code == 0, $"{outcome}");
        Check(outcome.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    // Only the changes of one key have an order.
    private static void Check(IEnumerable<string> changes) => Assert.Equal(
        LoggingShards.Expected.Concat(LoggingShards.Expected).OrderBy(KeyOf, StringComparer.Ordinal),
        changes.OrderBy(KeyOf, StringComparer.Ordinal));

    private static string KeyOf(string change) => change.Split(' ')[1];

    private int PortOf(bool isCluster)
    {
        Assert.True(shards.Started.Code == 0, $"{shards.Started}");
        return isCluster ? shards.Port : shards.PrimaryPort;
    }
}
