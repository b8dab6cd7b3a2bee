using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Search;
using Hexad.Searching;
using Hexad.Structures;
using Hexad.Wire.Resp;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

/// <summary>
/// Clients call at random while others' queries, builds and snapshots are under way, and some leave. Each call must get one reply, and in
/// the end each index must equal a new one. <c>HEXAD_CROSSING_RUNS</c> draws more runs.
/// </summary>
public sealed class CrossingSearchTests
{
    private const int Keys = 120, Steps = 500, ClientsPerNode = 4;

    // Enough for a backlog, with words for several slices.
    private static readonly string LargeText = string.Join(',', Enumerable.Range(0, 60)) + new string('.', 256 * 1024) + "red";

    // # stands for a number, and ? for the name of an index.
    private static readonly string[] Frequent =
    [
        "HSET d# t red,word# g g# n #", "HSET d# t blue n #", "HSET d# n none", "DEL d#", "UNLINK d#", "SET d# 1", "RENAME d# {d#}x",
        "RENAME {d#}x d#", "PEXPIRE d# #", "HPEXPIRE d# # FIELDS 1 t", "JSON.SET d# $ {\"t\":\"red\"}", "JSON.SET d# $.t \"blue\"",
        "FT.SEARCH ? red WITHSCORES LIMIT 0 #", "FT.SEARCH ? * SORTBY t LIMIT # 50 TIMEOUT 5", "FT.SEARCH ? wo*|%rad% HIGHLIGHT",
        "FT.AGGREGATE ? * GROUPBY 1 @t REDUCE COUNT 0", "FT.AGGREGATE ? red LOAD * WITHCURSOR COUNT 3 MAXIDLE 50", "FT.TAGVALS ? g",
        "FT.SPELLCHECK ? wort", "FT.INFO ?", "FT.PROFILE ? AGGREGATE QUERY -blue", "FT.MGET ? d# d1", "FT.DEL ? d#", "FT._LIST",
        Create, "FT.CREATE j ON JSON SCHEMA $.t AS t TEXT", "FT.CREATE k FILTER @n>50 SCHEMA t TEXT SORTABLE n NUMERIC",
        "FT.ALIASUPDATE a ?", "MULTI; HSET d# t red; FT.SEARCH ? red; FT.AGGREGATE ? *; EXEC",
        "EVAL return(redis.pcall('FT.SEARCH','?','red')) 0",
        "HSET d# g g# n # t " + LargeText, "HSET d1 n # t word#," + LargeText, "DEL d1",
    ];

    private static readonly string[] Rare =
    [
        "FT.DROPINDEX ?", "FT.DROPINDEX ? DD", "FT.ALTER ? SCHEMA ADD t AS u# TAG", "FT.SYNUPDATE ? 1 red word#", "FT.DICTADD w #",
        "FLUSHDB", "FLUSHALL ASYNC", "SWAPDB 0 1", "BGSAVE", "BGREWRITEAOF", "DEBUG RELOAD", "DEBUG LOADAOF", "CLIENT PAUSE 20 WRITE",
        "HELLO 3", "FT.CREATE t TEMPORARY 1 PREFIX 1 d1 SCHEMA t TEXT", "MULTI; FT.DROPINDEX ? DD; FLUSHDB; " + Create + "; EXEC",
        "CLIENT KILL TYPE replica", "CLUSTER FAILOVER", "CLUSTER MIGRATION IMPORT #00 #99", "CONFIG SET maxmemory 1",
        "CONFIG SET maxmemory 0", "CONFIG SET maxmemory 0", "CONFIG SET maxmemory-policy allkeys-random",
    ];

    public static TheoryData<int, bool> Runs => [.. Enumerable.Range(1, int.Parse(
        Environment.GetEnvironmentVariable("HEXAD_CROSSING_RUNS") ?? "4")).Select(static seed => (seed, seed % 2 == 0))];

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Runs))]
    public void Every_call_gets_its_reply_and_no_index_goes_wrong(int seed, bool isSharded)
    {
        bool isDurable = seed % 4 == 0;
        NodeNet net = isSharded ? new ShardedCluster(replicas: 1, isDurable, Configure, hasPort: true).Net : Pair(Configure);
        var random = new SeededRandom((ulong)seed);
        List<Client> clients = [.. Enumerable.Range(0, ClientsPerNode * 3).Select(_ => Connect())];
        net.Hosts.ForEach(static host => host.InterruptsAtEachChance = true);
        for (int step = 0; step < Keys + Steps; step++)
        {
            int chosen = random.Below(clients.Count);
            Client client = clients[chosen];
            string[] lines = step < Keys ? Frequent[..1] : random.Below(12) == 0 ? Rare : Frequent;
            if (client.IsIdle) client.Send(Filled(lines[random.Below(lines.Length)]));
            else if (random.Below(20) == 0) client.Leave();
            if (client.IsClosed) clients[chosen] = Connect();
            if (random.Below(3) == 0) net.Run(1 + random.Below(3));
        }

        foreach (NetHost host in net.Hosts) host.Connect().Run("CONFIG SET maxmemory 0");
        // Members that reload their data can stop a durable shard. Each of the three calls of a transaction then waits 30 s for it.
        net.RunUntil(() => clients.TrueForAll(static client => client.IsIdle) && IsSettled(net), 100_000);
        string[] unanswered = [.. clients.Where(static client => !client.IsIdle).Select(static client => client.Last)];
        Assert.True(unanswered is [] && IsSettled(net), string.Join('\n', [.. unanswered, .. net.Hosts.Select(Describe)]));
        net.Hosts.ForEach(CompareWithNew);

        static void Configure(NodeOptions options) =>
            (options.AppendOnly, options.EnableDebugCommand, options.DisklessSyncDelaySeconds) = (true, ProtectedAction.Yes, 0);

        Client Connect()
        {
            NetHost host = net.Hosts[isSharded ? random.Below(net.Hosts.Count) : random.Below(5) / 4];
            bool isOnPort = isSharded && random.Below(3) > 0;
            return new Client(isOnPort ? host.ConnectTo(host.Port + ShardedCluster.PrimaryOffset, "127.0.0.1") : host.Connect());
        }

        string Filled(string line) =>
            line.Replace("#", $"{1 + random.Below(Keys)}", StringComparison.Ordinal).Replace('?', "iiijka"[random.Below(6)]);
    }

    private static NodeNet Pair(Action<NodeOptions> configure)
    {
        var family = new Family();
        NetHost primary = family.Add(7001, configure);
        family.Follow(family.Add(7002, configure), primary);
        return family.Net;
    }

    // The members of a shard that has stopped take no definitions.
    private static bool IsSettled(NodeNet net) =>
        net.Hosts
            .Where(static host => host.Node.Cluster?.Shards is not ShardMachine { Status.State: MemberState.Stopped })
            .DistinctBy(static host => host.Node.Search.Definitions.Current.Digest).Count() <= 1
        && net.Hosts.Select(static host => host.Node.Search).All(static search => search.Jobs.Count == 0 && search.Cursors.Bytes == 0
            && !search.Indexes.IsLoading && search.Indexes.All.All(static live => live is { IsComplete: true, HasLeftovers: false }));

    private static string Describe(NetHost host) => $"{host.Port}: {host.Node.Search.Jobs.Count} jobs, {host.Node.Search.Cursors.Bytes} "
        + $"bytes, {host.Node.Search.Definitions.Current.Digest:x}, {host.Lines[^1]}";

    private static void CompareWithNew(NetHost host)
    {
        LiveIndexes indexes = host.Node.Search.Indexes;
        indexes.Refresh();
        var keys = new KeyBuffer();
        ulong cursor = 0;
        do cursor = host.Node.State.Databases[0].Scan(cursor, keys); while (cursor != 0);
        foreach (LiveIndex live in indexes.All)
        {
            SearchIndex anew = indexes.NewIndex(live.Index.Definition);
            for (int i = 0; i < keys.Count; i++) anew.Update(keys[i]);
            Assert.Equal(anew.Digest(), live.Index.Digest());
            indexes.Free(anew);
        }
    }

    private sealed class Client(NetClient connection)
    {
        private readonly ReplyCounter _replies = new();
        private int _awaited;
        private bool _hasLeft;

        public string Last { get; private set; } = "";

        public bool IsClosed => _hasLeft || connection.IsClosed;

        public bool IsIdle
        {
            get
            {
                if (IsClosed) return true;
                _awaited -= _replies.Feed(Encoding.Latin1.GetBytes(connection.ReadAll()));
                Assert.True(_awaited >= 0, Last);
                return _awaited == 0;
            }
        }

        public void Send(string lines)
        {
            if (IsClosed) return;
            string[] calls = lines.Split("; ");
            (Last, _awaited) = (lines, calls.Length);
            connection.Send(Encoding.Latin1.GetBytes(string.Concat(calls.Select(static call => call.Split(' '))
                .Select(static words => $"*{words.Length}\r\n" + string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))))));
        }

        public void Leave()
        {
            connection.Leave();
            _hasLeft = true;
        }
    }
}
