using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Searching;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

/// <summary>Search on three shards.</summary>
public sealed class ClusterSearchTests
{
    private const int Documents = 60;

    private ShardedCluster _cluster = null!;

    [Fact]
    public void Every_node_gives_the_reply_of_a_single_server()
    {
        Start(replicas: 1);
        var family = new Family();
        NetHost single = family.Add(7001);
        family.Run(single, Create);
        for (int i = 0; i < Documents; i++) family.Run(single, Document(i));
        string[] queries =
        [
            "FT.SEARCH i word1|other2 WITHSCORES LIMIT 3 20", "FT.SEARCH i word* SORTBY n DESC", "FT.SEARCH i *",
            "FT.TAGVALS i g", "FT._LIST",
            "FT.SEARCH i (", "FT.SEARCH j *", "FT.MGET i d3 x d1 d2 d3",
        ];
        foreach (string query in queries)
            Assert.All(_cluster.Net.Hosts, host => Assert.Equal(family.Run(single, query), _cluster.Ask(host, query)));
        Assert.Matches("num_docs 60 .*index_capacity [1-9]", Ask(4, "FT.INFO i"));
    }

    [Theory]
    [InlineData("FT.SEARCH i word1|walking WITHSCORES EXPLAINSCORE NOCONTENT{0}")]
    [InlineData("FT.AGGREGATE i walking ADDSCORES{0} SORTBY 2 @__score DESC")]
    [InlineData("FT.HYBRID i SEARCH walking{0} VSIM @v $v COMBINE LINEAR 4 ALPHA 1 BETA 0 PARAMS 2 v AAAA")]
    public void The_scorer_of_forms_is_that_of_the_coordinator(string query)
    {
        Start();
        var family = new Family();
        NetHost single = family.Add(7001);
        family.Run(single, Create);
        for (int i = 0; i < Documents; i++) family.Run(single, Document(i));
        const string Alter = "FT.ALTER i SCHEMA ADD v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
        Assert.Equal("OK OK", $"{Flat(family.Run(single, Alter))} {Ask(0, Alter)}");
        string[] endings = ["", "ing", "s,walked"];
        for (int i = 0; i < 9; i++)
        {
            string write = $"HSET d{i} v AAAA t walk{endings[i % 3]}{string.Concat(Enumerable.Repeat(",x", i))}";
            family.Run(single, write);
            _cluster.Ask(_cluster.OwnerOf(ShardedCluster.SlotOf($"d{i}")), write);
        }

        static string Results(string reply) => reply.Split(" warnings")[0];
        string named = query.Replace("{0}", " SCORER BM25STD.FORMS"), usual = query.Replace("{0}", " SCORER BM25STD");
        string expected = Results(Flat(family.Run(single, named)));
        Assert.NotEqual(expected, Results(Ask(1, usual)));
        Assert.Equal(expected, Results(Ask(1, named)));
        Assert.Equal("OK", Ask(0, "CONFIG SET search-default-scorer BM25STD.FORMS"));
        Assert.Equal(expected, Results(Ask(0, query.Replace("{0}", ""))));
    }

    [Fact]
    public void The_port_of_a_replica_defines_writes_and_searches_in_the_order_of_a_pipeline()
    {
        Start(replicas: 1);
        NetClient client = _cluster.Port(4);
        client.Send([.. "FT.CREATE j PREFIX 1 x SCHEMA t TAG\nHSET x1 t a\nHSET x2 t b\nFT.SEARCH j * NOCONTENT\nFT.DROP j\nFT._LIST\n"u8]);
        Assert.Equal("OK 1 1 2 x1 x2 OK i", Flat(_cluster.Read(client, 6)));
    }

    [Theory]
    [InlineData(false, "HSET d{b} t a; FT.SEARCH i * LIMIT 0 0; PING; FT._LIST", "1 61 PONG i$")]
    [InlineData(false, "FT.SEARCH i *; HSET d{b} t a", "-EXECABORT .*FT.SEARCH needs all shards")]
    [InlineData(true, "FT.CREATE j PREFIX 1 x SCHEMA t TAG; HSET x1 t a; HSET x2 t b; FT.SEARCH j * NOCONTENT", "OK 1 1 2 x1 x2$")]
    [InlineData(true, "FT.CREATE j PREFIX 1 x SCHEMA t TAG; HSET x{b} t a; FT.SEARCH j * LIMIT 0 0", "OK 1 1$")]
    [InlineData(true, "FT.DROPINDEX i DD; HSET dx t a; FT.SEARCH i * LIMIT 0 0", "-EXECABORT .*FT.DROPINDEX cannot run before HSET")]
    public void A_transaction_searches_after_its_calls_with_keys(bool isOnPort, string calls, string reply)
    {
        Start();
        NetClient client = isOnPort ? _cluster.Port() : _cluster[0].Connect();
        foreach (string line in $"MULTI; {calls}".Split("; ")) _cluster.Ask(client, line);
        Assert.Matches("^" + reply, Flat(_cluster.Ask(client, "EXEC")));
    }

    [Fact]
    public void Of_two_clients_that_create_an_index_at_once_one_succeeds()
    {
        Start();
        NetClient[] clients = [_cluster[1].Connect(), _cluster[2].Connect()];
        Assert.Equal("", clients[0].Run("FT.CREATE j SCHEMA t TEXT") + clients[1].Run("FT.CREATE j SCHEMA g TAG"));
        Assert.Equal(["-Index already exists", "OK"], clients.Select(client => Flat(_cluster.Read(client))).Order(StringComparer.Ordinal));
        Assert.True(AreLevel());
    }

    [Fact]
    public void A_new_node_needs_no_command_and_a_moved_document_is_found_once()
    {
        Start();
        NetHost added = _cluster.Net.Add(7004, _cluster.Configure);
        _cluster.Net.Run(100);
        Ask(3, "CLUSTER MEET 127.0.0.1 7001");
        _cluster.Net.Run(3000);
        Assert.True(AreLevel());
        for (int i = 0; i < 6; i++)
        {
            _cluster.Move(ShardedCluster.SlotOf($"d{i % 3}"), i < 3 ? added : _cluster[0]);
            Assert.Equal("60", Ask(i % 4, Count));
        }
    }

    [Fact]
    public void A_search_waits_for_a_slot_that_moves_key_by_key()
    {
        Start();
        int slot = ShardedCluster.SlotOf("d1");
        NetHost from = _cluster.OwnerOf(slot), to = _cluster.Net.Hosts.First(host => host != from);
        _cluster.BeginMove(slot, from, to);
        NetClient client = to.Connect();
        client.Run(Count);
        _cluster.Net.Run(100);
        _cluster.MoveKey("d1", from, to);
        _cluster.EndMove(slot, from, to);
        Assert.Equal("60", Flat(_cluster.Read(client)));
    }

    [Fact]
    public void Documents_of_a_flushed_slot_are_gone_while_a_snapshot_keeps_them()
    {
        Start();
        NetHost owner = _cluster.OwnerOf(ShardedCluster.SlotOf("d1"));
        var walk = owner.Node.State.Databases.StartWalk();
        _cluster.Ask(owner, $"CLUSTER FLUSHSLOT {ShardedCluster.SlotOf("d1")} ASYNC");
        Assert.Equal("59", Ask(0, Count));
        _cluster.Ask(owner, "JSON.SET d1 $ 1");
        walk.Cancel();
        _cluster.Net.Run(500);
        Assert.Equal("59", Ask(0, Count));
    }

    [Fact]
    public void A_dead_shard_is_an_error_unless_a_part_was_asked_for()
    {
        Start(change: static options => (options.ClusterRequireFullCoverage, options.ClusterCallTimeoutMs) = (false, 1000));
        _cluster[2].Kill();
        foreach (string line in (string[])[Count, Count + " TIMEOUT 0", Count + " TIMEOUT 50", "FT.CREATE j SCHEMA t TEXT"])
            Assert.Matches("^-.*7003", Ask(0, line));
        Ask(0, "CONFIG SET search-partial-results yes");
        NetClient client = _cluster[0].Connect();
        client.SpeakResp3();
        Assert.Matches(@"total_results [34]\d warning The result lacks 546\d hash slots", Flat(_cluster.Ask(client, Count)));
    }

    [Theory]
    [InlineData("FT.SEARCH j *", NoIndex)]
    [InlineData("FT.SEARCH i (", "Syntax error")]
    public void A_wrong_query_that_needs_no_failed_shard_gets_its_own_error(string line, string error)
    {
        Start(change: static options => (options.ClusterRequireFullCoverage, options.SearchPartialResults) = (false, true));
        _cluster[2].Kill();
        _cluster.Until(() => _cluster[0].Node.Calls!.Nodes.Any(static node => node.IsFailed));
        Assert.Contains(error, Ask(0, line));
    }

    [Fact]
    public void Each_query_of_a_transaction_waits_for_a_dead_shard_and_then_fails()
    {
        Start(change: static options => (options.ClusterRequireFullCoverage, options.ClusterCallTimeoutMs) = (false, 1000));
        _cluster[2].Kill();
        NetClient client = _cluster[0].Connect();
        foreach (string line in (string[])["MULTI", "FT.SEARCH j *", "FT.AGGREGATE i *"]) client.Run(line);
        Assert.Equal("*2\r\n", client.Run("EXEC"));
        _cluster.Net.Run(2500);
        Assert.Matches(@"^(-.*7003.*\r\n){2}$", client.ReadAll());
    }

    [Fact]
    public void Definitions_are_read_without_a_failed_shard_and_flushes_of_the_others_drop_none()
    {
        Start(change: static options => options.ClusterRequireFullCoverage = false);
        _cluster[2].Kill();
        _cluster.Until(() => _cluster[0].Node.Calls!.Nodes.Any(static node => node.IsFailed));
        Assert.Equal("OK OK i", $"{Ask(0, "FLUSHALL")} {Ask(1, "FLUSHALL")} {Ask(0, "FT._LIST")}");
    }

    [Theory]
    [InlineData(Create), InlineData(Count), InlineData("FT._LIST")]
    public void A_node_without_a_cluster_refuses_at_once(string line)
    {
        var net = new NodeNet();
        NetHost host = net.Add(7001);
        net.Run(100);
        Assert.StartsWith("-CLUSTERDOWN No hash slot", host.Connect().Run(line));
    }

    [Fact]
    public void The_error_names_a_slot_whose_move_has_stopped()
    {
        Start(change: static options => options.ClusterCallTimeoutMs = 200);
        _cluster.BeginMove(7, _cluster[0], _cluster[1]);
        Assert.Matches("^-CLUSTERDOWN .* Slot 7 .* fix", Ask(2, Count));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_node_that_returns_with_an_old_dump_brings_no_dropped_index_and_gets_new_ones(int node)
    {
        Start();
        Ask(node, "SAVE");
        Assert.Equal("OK OK", $"{Ask(1, "FT.DROPINDEX i")} {Ask(1, "FT.CREATE j SCHEMA g TAG")}");
        _cluster[node].Kill();
        _cluster[node].Boot();
        _cluster.Net.Run(20);
        Assert.StartsWith(NoIndex, Ask(node, Count));
        Assert.Equal("60", Ask(node, "FT.SEARCH j * LIMIT 0 0"));
        Assert.True(AreLevel());
    }

    [Fact]
    public void A_flush_of_one_shard_keeps_the_definitions_also_on_its_replica_and_in_its_log()
    {
        Start(replicas: 1, change: static options => (options.AppendOnly, options.EnableDebugCommand) = (true, ProtectedAction.Yes));
        Assert.Equal("OK 1", $"{Ask(1, "FLUSHDB")} {Ask(1, $"HSET d{ShardedCluster.Key(1)} t red")}");
        string left = $"{Enumerable.Range(0, 3).Sum(node => int.Parse(Ask(node, "DBSIZE")))}";
        Assert.Equal(left, Ask(0, Count));
        Assert.Equal("OK", Ask(1, "DEBUG LOADAOF"));
        Assert.True(AreLevel());
        Assert.Equal("OK", Ask(4, "CLUSTER FAILOVER TAKEOVER"));
        _cluster.Net.Run(500);
        Assert.Equal(left, Ask(0, Count));
    }

    [Theory]
    [InlineData(0, "FT._LIST", "$")]
    [InlineData(0, "FT.INFO i", NoIndex)]
    [InlineData(0, Count, NoIndex)]
    [InlineData(0, Create, "OK")]
    [InlineData(31_000, "FT._LIST", "i$")]
    public void Flushes_of_all_shards_within_a_minute_drop_the_definitions(int pauseMs, string next, string reply)
    {
        Start();
        for (int node = 0; node < 3; node++)
        {
            if (node > 0 && pauseMs > 0) _cluster.Net.Run(pauseMs);
            Ask(node, node == 1 ? "FLUSHDB" : "FLUSHALL");
        }

        Assert.Matches("^" + reply, Ask(1, next));
    }

    [Fact]
    public void Flushes_need_no_further_command_and_drop_nothing_that_is_newer_than_one_of_them()
    {
        Start(replicas: 1);
        Assert.Equal("OK", Flat(_cluster.Ask(_cluster.Port(), "FLUSHALL")));
        _cluster.Until(() => _cluster.Net.Hosts.All(static host => !host.Node.Search.Figures.Shown.Any()));
        Assert.Equal("OK OK OK i", $"{Ask(2, Create)} {Ask(0, "FLUSHDB")} {Ask(1, "FLUSHDB")} {Ask(0, "FT._LIST")}");
    }

    [Fact]
    public void A_shard_that_learns_of_an_index_late_builds_it_though_its_last_change_has_skipped_the_scan()
    {
        Start();
        Ask(2, "SAVE");
        Assert.Equal("OK OK", $"{Ask(1, "FT.CREATE j SCHEMA g TAG")} {Ask(1, "FT.ALTER j SKIPINITIALSCAN SCHEMA ADD t TEXT")}");
        _cluster[2].Kill();
        _cluster[2].Boot();
        _cluster.Net.Run(20);
        Assert.Equal("60", Ask(0, "FT.SEARCH j * LIMIT 0 0"));
    }

    [Fact]
    public void A_large_dictionary_reaches_a_new_node_and_is_not_sent_again_for_a_small_difference()
    {
        Start();
        Assert.Equal("9000", Ask(0, "FT.DICTADD w term" + string.Join(" term", Enumerable.Range(0, 9000))));
        NetHost added = _cluster.Net.Add(7004, _cluster.Configure);
        _cluster.Net.Run(100);
        Ask(3, "CLUSTER MEET 127.0.0.1 7001");
        Assert.InRange(TermsSentUntilLevel(), 9000, int.MaxValue);

        // It has no slots, so the change does not wait for it, and it has to find out what it lacks.
        added.ReceivesAtMs = _cluster.Net.NowMs + 500;
        Assert.Equal("1", Ask(0, "FT.DICTADD w new"));
        Assert.False(AreLevel());
        Assert.InRange(TermsSentUntilLevel(), 1, 500);

        int TermsSentUntilLevel()
        {
            int count = 0;
            foreach (NetHost host in _cluster.Net.Hosts) host.ChangesOutput = bytes => count += bytes.AsSpan().Count("term"u8);
            _cluster.Until(AreLevel);
            return count;
        }
    }

    [Fact]
    public void Flushes_drop_more_terms_than_one_message_has()
    {
        Start();
        foreach (string name in (string[])["v", "w"]) Ask(0, $"FT.DICTADD {name} {string.Join(' ', Enumerable.Range(0, 5100))}");
        for (int node = 0; node < 3; node++) Ask(node, "FLUSHALL");
        Assert.Equal("", Ask(0, "FT._DEFINITIONS"));
        Assert.All(_cluster.Net.Hosts, static host => Assert.False(host.Node.Search.Definitions.Current.HasDefinitions));
    }

    [Fact]
    public void What_has_been_dropped_leaves_room_for_new_definitions()
    {
        Start();
        var row = _cluster[0].Node.State.Commands["ft.dictadd"u8];
        var mark = new CatalogEntry(EntryKind.Term, "w", new string('x', (int)CatalogChange.MaxCatalogBytes / 2)).Dropped;
        var call = new SearchCall(row, [[], "w"u8.ToArray(), "a"u8.ToArray()]);
        Assert.Null(new CatalogChange(Catalog.Empty.Merge([mark]), ChangeKind.AddTerms, call, null).Error);
    }

    [Fact]
    public void A_node_without_slots_drops_nothing_for_others_and_takes_nothing_out_of_its_cluster()
    {
        Start(replicas: 1);
        Assert.Equal("OK", Ask(3, "CLUSTER REPLICATE NO ONE"));
        _cluster.Until(AreLevel);
        Assert.Equal("OK", Ask(3, "FLUSHALL"));
        _cluster.Until(AreLevel);
        Assert.Equal("OK", Ask(3, "CLUSTER RESET HARD"));
        Assert.True(_cluster[3].Node.Search.Definitions.IsEmpty);
        Assert.Equal("60", Ask(0, Count));
    }

    [Fact]
    public void A_drop_deletes_documents_on_all_shards_and_their_replicas()
    {
        Start(replicas: 1);
        Assert.Equal("1 0", $"{Ask(0, "FT.DEL i d1")} {Ask(1, "FT.DEL i d1")}");
        Assert.Equal("OK", Ask(1, "FT.DROPINDEX i DD"));
        _cluster.Until(() => AreLevel() && _cluster.Net.Hosts.All(static host => host.Node.State.Databases.KeyCount == 0));
    }

    [Fact]
    public void A_temporary_index_stays_while_any_shard_is_written_to()
    {
        Start();
        Ask(0, "FT.CREATE j PREFIX 1 { TEMPORARY 1 SCHEMA t TEXT");
        for (int i = 0; i < 5; i++, _cluster.Net.Run(600)) Ask(2, $"HSET {ShardedCluster.Key(2)} t {i}");
        Assert.Equal("i j", Ask(0, "FT._LIST"));
        _cluster.Net.Run(1500);
        Assert.Equal("i 0", $"{Ask(0, "FT._LIST")} {Ask(2, $"EXISTS {ShardedCluster.Key(2)}")}");
    }

    [Fact]
    public void A_durable_shard_never_shows_a_write_that_a_failover_loses()
    {
        Start(replicas: 1, isDurable: true);
        Ask(0, Count);
        _cluster[4].IsFrozen = true;
        Assert.Equal("", _cluster[1].Connect().Run($"HSET d{ShardedCluster.Key(1)} t red"));
        NetClient client = _cluster[0].Connect();
        client.Run(Count);
        _cluster.Net.Run(50);
        Assert.Equal("", client.Read());
        _cluster[1].Kill();
        _cluster[4].IsFrozen = false;
        string found = Flat(_cluster.Read(client));
        Assert.Equal(Ask(4, $"EXISTS d{ShardedCluster.Key(1)}") == "1" ? "61" : "60", found);
    }

    [Fact]
    public void Each_shard_applies_the_rules_of_the_user()
    {
        Start();
        for (int i = 0; i < 3; i++) Ask(i, "ACL SETUSER u on nopass +@search ~d1*");
        NetClient client = _cluster[0].Connect();
        client.Run("AUTH u x");
        Assert.Equal("11", Flat(_cluster.Ask(client, Count)));
        Ask(2, "ACL SETUSER u -ft.search");
        Assert.StartsWith("-NOPERM", _cluster.Ask(client, Count));
    }

    [Fact]
    public void A_script_gets_an_error_and_not_the_documents_of_one_shard()
    {
        Start();
        Assert.Contains("needs all shards", Ask(0, "EVAL return(redis.call('FT.SEARCH','i','*')) 0"));
    }

    private static string Document(int i) => $"HSET d{i} t word{i % 4},other{i % 7},word{i % 5} g g{i % 9} n {i % 11}";

    private void Start(int replicas = 0, bool isDurable = false, Action<NodeOptions>? change = null)
    {
        _cluster = new ShardedCluster(replicas, isDurable, change, hasPort: true);
        for (int i = 0; i < Documents; i++)
        {
            if (i == Documents / 2) Assert.Equal("OK", Ask(1, Create));
            _cluster.Ask(_cluster.OwnerOf(ShardedCluster.SlotOf($"d{i}")), Document(i));
        }
    }

    private string Ask(int node, string line) => Flat(_cluster.Ask(_cluster[node], line));

    private bool AreLevel() => _cluster.Net.Hosts.DistinctBy(static host => host.Node.Search.Definitions.Current.Digest).Count() == 1;
}
