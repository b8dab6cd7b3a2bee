using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Compat.Tests.Replication;

/// <summary>Data of real servers goes into a cluster, and out again. The real servers judge whether it is equal.</summary>
[Trait("length", "long")]
public sealed class RoundTripTests : IDisposable
{
    private const int Databases = 16;

    private static readonly string[] Debug = ["--enable-debug-command", "yes", "--save", ""];
    private static readonly string[] Clustered = [.. Debug, "--cluster-enabled", "yes"];

    private readonly List<Server> _servers = [];

    [Fact]
    public void Random_data_of_every_type_returns_to_Redis_as_it_was()
    {
        Server source = Real("redis-8.8");
        WriteAtRandom(source, seed: 1);
        Send(source, Samples().Concat(LargeValues()));
        Server[] cluster = [.. Enumerable.Range(0, 3).Select(_ =>
            Own(Server.Ours([.. Clustered, "--cluster-databases", $"{Databases}", "--appendonly", "yes", "--appendfsync", "always"])))];
        Tool(["create", .. cluster.Select(AddressOf), "--cluster-durable", "--cluster-key-groups"]);
        string[] import = ["import", AddressOf(cluster[0]), "--cluster-from", UrlOf(source)];
        using Process follower = Shell.Start(SourceTree.Hexad, ["cli", "--cluster", .. import, "--cluster-follow"]);
        try
        {
            Tool([.. import, "--cluster-cut-over", "--cluster-no-compare", "--cluster-force"]);
        }
        finally
        {
            follower.Kill();
        }

        List<string> expected = Contents(source);
        foreach (string type in (string[])["string", "list", "set", "zset", "hash", "stream", "array", "vectorset"])
            Assert.Contains(expected, line => line.Contains($" is {type} ", StringComparison.Ordinal));
        AssertExported(cluster[0], Real("redis-8.8"), expected);
    }

    // Each server runs the calls that it knows. What it then lacks, the export has to leave out.
    [Theory]
    [InlineData(null, "redis")]
    [InlineData("redis-7.4", "valkey")]
    [InlineData("valkey-9.1", "redis")]
    public void Values_are_converted_for_other_servers(string? version, string flavour)
    {
        Server target = Real(version), node = OneNode("--rdb-version", "12", "--rdb-flavour", flavour);
        string[][] calls = [.. Samples().Concat(LargeValues()).Where(call => !call[0].StartsWith('X') || !call.Any(IsSample))
            .Where(call => !call[0].StartsWith("AR", StringComparison.Ordinal) && (version is not null || call[0] != "HPEXPIREAT"))];
        Send(target, calls);
        Send(node, [.. calls, "FT.CREATE index SCHEMA f TAG".Split(' ')]);
        List<string> expected = Contents(target);
        Empty(target);
        AssertExported(node, target, expected, "--cluster-accept-loss");

        static bool IsSample(string argument) => argument.StartsWith("sample:", StringComparison.Ordinal);
    }

    [Fact]
    public void Each_primary_of_a_Redis_Cluster_gets_its_keys_and_the_functions()
    {
        Server[] targets = [Own(Server.OfVersion("redis-8.8", Clustered)), Own(Server.OfVersion("redis-8.8", Clustered))];
        targets[0].Call("CLUSTER", "ADDSLOTSRANGE", "0", "8000");
        targets[1].Call("CLUSTER", "ADDSLOTSRANGE", "8001", "16383");
        targets[0].Call("CLUSTER", "MEET", "127.0.0.1", $"{targets[1].Port}");
        Server node = OneNode("--cluster-databases", "2");
        Send(node, [["SET", "a", "1"], ["SET", "b", "2"], Library, ["SELECT", "1"], ["SET", "far", "3"]]);
        Array.ForEach(targets, AwaitCluster);
        string output = Tool(["export", AddressOf(node), UrlOf(targets[0]), "--cluster-accept-loss"]);
        Assert.Contains("lacks the databases of 1 key (\"far\" in database 1)", output, StringComparison.Ordinal);
        Assert.Equal(("1", "2"), (targets[1].Call("GET", "a"), targets[0].Call("GET", "b")));
        Assert.All(targets, static target => Assert.Equal(("1", "7"), (target.Call("DBSIZE"), target.Call("FCALL", "f", "0"))));
    }

    public void Dispose() => _servers.ForEach(static server => server.Dispose());

    private static string[] Library => ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 7 end)"];

    private static string AddressOf(Server server) => $"127.0.0.1:{server.Port}";

    private static string UrlOf(Server server) => $"redis://{AddressOf(server)}";

    private static string Tool(string[] arguments)
    {
        Outcome outcome = Shell.Run(SourceTree.Hexad, ["cli", "--cluster", .. arguments, "--cluster-yes"], limitMs: 300_000);
        Assert.True(outcome.Code == 0, $"{outcome}");
        return outcome.Output;
    }

    private static void AssertExported(Server node, Server target, List<string> expected, params string[] options)
    {
        Tool(["export", AddressOf(node), UrlOf(target), .. options]);
        Assert.Equal(expected, Contents(target));
        Empty(target);
        Tool(["export", AddressOf(node), Path.Combine(target.Folder, "dump.rdb"), "--cluster-for", UrlOf(target), .. options]);
        Assert.Equal("OK", target.Call("DEBUG", "RELOAD", "NOSAVE"));
        Assert.Equal(expected, Contents(target));
    }

    private static void Empty(Server server) => Send(server, [["FLUSHALL"], ["FUNCTION", "FLUSH"]]);

    private static void AwaitCluster(Server node) =>
        Server.Until(() => node.Call("CLUSTER", "INFO").Contains("cluster_state:ok", StringComparison.Ordinal), "the cluster serves");

    // With absolute deadlines, two servers that run the calls have the same data.
    private static IEnumerable<string[]> Samples() => Enumerable.Range(0, SampleValues.Count)
        .SelectMany(static sample => SampleValues.CallsOf(sample, $"sample:{sample}"))
        .Select(static call => call[0] == "HEXPIRE" ? ["HPEXPIREAT", call[1], "9000000000000", .. call[3..]] : call)
        .Where(static call => !call[0].StartsWith("PF", StringComparison.Ordinal)).Append(Library);

    // They travel in several parts.
    private static IEnumerable<string[]> LargeValues()
    {
        var random = new Random(1);
        for (int i = 1; i <= 200; i++)
        {
            string text = random.GetHexString(4000);
            yield return ["HSET", "large:hash", $"{i}", text];
            yield return ["APPEND", "large:string", text];
            yield return ["XADD", "large:stream", $"{i}-1", "f", text];
            if (i % 3 == 0) yield return ["HPEXPIREAT", "large:hash", $"{9_000_000_000_000 + i}", "FIELDS", "1", $"{i}"];
        }

        yield return ["PEXPIREAT", "large:string", "9000000000000"];
        yield return ["XGROUP", "CREATE", "large:stream", "g", "0"];
        foreach (string consumer in (string[])["c", "d"])
            yield return $"XREADGROUP GROUP g {consumer} COUNT 3 STREAMS large:stream >".Split(' ');
    }

    private static void WriteAtRandom(Server server, ulong seed)
    {
        var random = new SeededRandom(seed);
        for (int database = 0; database < Databases; database++)
        {
            var calls = new CallGenerator(random, new CallSettings { ExtremePercent = 0, KeyPrefix = database % 4 == 0 ? "bull:q:" : "" });
            // Nothing blocks in a transaction.
            Send(server, Enumerable.Range(0, 800).Select(_ => calls.NextCommand())
                .Where(static command => command.FullName is not ("restore" or "flushall" or "flushdb" or "select"))
                .SelectMany(command => (string[][])[["MULTI"], calls.Next(command), ["EXEC"]]).Prepend(["SELECT", $"{database}"]));
        }
    }

    private static void Send(Server server, IEnumerable<string[]> calls)
    {
        using var connection = Connection.Open(new Endpoint("127.0.0.1", server.Port));
        string[][] all = [.. calls];
        foreach (string[] call in all) connection.Write(Array.ConvertAll(call, Encoding.Latin1.GetBytes));
        foreach (string[] _ in all) connection.Read();
    }

    private static List<string> Contents(Server server)
    {
        List<string> lines = [server.Call("FUNCTION", "LIST", "WITHCODE")];
        for (int database = 0; database < Databases; database++)
        {
            server.Call("SELECT", $"{database}");
            foreach (string key in Sorted(server.Ask("KEYS", "*")))
            {
                string type = server.Call("TYPE", key);
                lines.Add($"{database} {key} is {type} {server.Call("PEXPIRETIME", key)} {server.Call("DEBUG", "DIGEST-VALUE", key)} "
                    + BeyondDigest(server, key, type));
            }
        }

        return lines;
    }

    private static string BeyondDigest(Server server, string key, string type) => type switch
    {
        "hash" => server.Call(["HPEXPIRETIME", key, "FIELDS", server.Call("HLEN", key), .. Sorted(server.Ask("HKEYS", key))]),
        "array" => server.Call("ARNEXT", key),
        "vectorset" => string.Join(' ', Sorted(server.Ask("VRANDMEMBER", key, "1000"))
            .Select(element => $"{element} {server.Call("VEMB", key, element)} {server.Call("VGETATTR", key, element)}")),
        "stream" => $"{server.Ask("XINFO", "STREAM", key).Find("last-generated-id")!.Text} {server.Call("XINFO", "GROUPS", key)} "
            + string.Join(' ', server.Ask("XINFO", "GROUPS", key).Elements.Select(it => server.Call("XPENDING", key, it.Elements[1].Text))),
        _ => "",
    };

    private static IEnumerable<string> Sorted(Reply list) => list.Elements.Select(static it => it.Text).Order(StringComparer.Ordinal);

    // Without a version, it is the Redis 7.0 of Debian.
    private Server Real(string? version) => Own(version is null ? Server.Real(Debug) : Server.OfVersion(version, Debug));

    private Server OneNode(params string[] options)
    {
        Server node = Own(Server.Ours([.. Clustered, .. options]));
        node.Call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        AwaitCluster(node);
        return node;
    }

    private Server Own(Server server)
    {
        _servers.Add(server);
        return server;
    }
}
