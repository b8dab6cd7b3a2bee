using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Search.Aggregation;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

/// <summary>Aggregations, hybrid queries, excerpts, shapes and spelling, on three shards that yield at each chance.</summary>
public sealed class AggregateTests
{
    private readonly ShardedCluster _cluster = new();
    private readonly NetClient[] _clients;
    private readonly SeededRandom _random = new(1);

    public AggregateTests()
    {
        _clients = [.. _cluster.Net.Hosts.Select(static host => host.Connect())];
        foreach (NetHost host in _cluster.Net.Hosts) host.InterruptsAtEachChance = true;
    }

    /// <summary>A line has the reply of one node with RediSearch, and the call. Its count of aggregated rows is arbitrary.</summary>
    [Fact]
    public void Replies_are_those_of_RediSearch()
    {
        foreach (string line in Introspection.Conversation.Data("aggregation-redisearch-8.0.2.tsv").Split('\n')[..^1])
        {
            string[] call = line.Split('\t')[1..];
            if (call[0] == "HELLO")
            {
                foreach (NetClient client in _clients) client.Call(call);
                continue;
            }

            List<string> parts = [.. Call(call).Replace("$-1", "nil", StringComparison.Ordinal).Split("\r\n")[..^1]
                .Where(static part => part is not ['$', ..]).Select(static part => part.TrimStart('+'))];
            if (call[0] == "FT.AGGREGATE" && parts[0][0] == '*') parts.RemoveAt(1);
            Assert.Equal(line, string.Join('\t', [string.Join(' ', parts), .. call]));
        }
    }

    [Fact]
    public void Reducers_agree_with_a_scan_when_their_states_need_several_parts()
    {
        int[] numbers = Fill(2000);
        var states = numbers.Index().GroupBy(row => (_cluster.OwnerOf(ShardedCluster.SlotOf($"d{row.Index}")), row.Item % 2));
        Assert.Equal(6, states.Count(static state => state.DistinctBy(static row => row.Item).Count() > AggregateLimits.ItemsPerPart));
        IEnumerable<string> expected = numbers.GroupBy(static n => n % 2).OrderBy(static group => group.Key).Select(static group =>
            $"g {group.Key} c {group.Count()} s {group.Sum()} d {group.Distinct().Count()} f {group.First()} "
            + $"q {group.Order().ElementAt((group.Count() - 1) / 2)} l {string.Join(' ', group.Distinct().Order())}");
        Assert.Equal($"2 {string.Join(' ', expected)}", Run("FT.AGGREGATE i * GROUPBY 1 @g REDUCE COUNT 0 AS c REDUCE SUM 1 n AS s "
            + "REDUCE COUNT_DISTINCT 1 n AS d REDUCE FIRST_VALUE 1 n AS f REDUCE QUANTILE 2 n 0.5 AS q REDUCE TOLIST 1 n AS l"));
        string[] guesses = Run("FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT_DISTINCTISH 1 __key REDUCE RANDOM_SAMPLE 2 __key 60").Split(' ');
        Assert.InRange(int.Parse(guesses[2], null), 1950, 2050);
        Assert.Equal(60, guesses[4..].Distinct().Count());
        Assert.Equal(3, guesses[4..].Select(key => _cluster.OwnerOf(ShardedCluster.SlotOf(key))).Distinct().Count());
    }

    [Fact]
    public void A_cursor_is_read_through_any_node_and_outlasts_writes_and_a_slot_move()
    {
        Fill(6);
        string id = OpenCursor("COUNT 2");
        Run("DEL d2");
        _cluster.Move(ShardedCluster.SlotOf("d3"), _cluster.Net.Hosts.First(host => host != _cluster.OwnerOf(ShardedCluster.SlotOf("d3"))));
        Assert.Equal($"6 __key d2 __key d3 {id}", Run($"FT.CURSOR READ i {id}", node: 1));
        Assert.Equal($"6 __key d4 {id}", Run($"FT.CURSOR READ i {id} COUNT 1", node: 2));
        Assert.Equal("6 __key d5 0", Run($"FT.CURSOR READ i {id}"));
        Assert.Equal($"-Cursor not found, id: {id}", Run($"FT.CURSOR READ i {id}", node: 1));
        Assert.Contains("READ <index>", Run("FT.CURSOR HELP"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_cursor_belongs_to_its_user_who_sees_only_readable_keys()
    {
        Fill(6);
        string id = OpenCursor("COUNT 2");
        for (int node = 0; node < 3; node++) Run("ACL SETUSER u on nopass +@all ~d ~d1", node);
        for (int node = 0; node < 3; node++)
        {
            Run("AUTH u any", node);
            Assert.Equal("-Cursor does not exist", Run($"FT.CURSOR DEL i {id}", node));
            Assert.Equal("1 __key d1", Run("FT.AGGREGATE i * LOAD 1 __key", node));
            Assert.EndsWith(" word1", Run("FT.SPELLCHECK i word2", node), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("resetkeys ~d1", false)]
    [InlineData("-ft.aggregate", false)]
    [InlineData(">another (+get ~*)", true)]
    [InlineData("~* &*", true)]
    public void A_cursor_ends_when_its_user_may_have_lost_its_rows(string rules, bool lasts)
    {
        Fill(6);
        for (int node = 0; node < 3; node++) Run("ACL SETUSER u on >any +@all ~d*", node);
        for (int node = 0; node < 3; node++) Run("AUTH u any", node);
        string id = OpenCursor("COUNT 1");
        for (int node = 0; node < 3; node++) Run($"ACL SETUSER u {rules}", node);
        for (int node = 0; node < 3; node++)
            Assert.StartsWith(lasts ? "6 __key" : "-Cursor not found", Run($"FT.CURSOR READ i {id}", node), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MAXIDLE 1000", "FT.CURSOR GC i")]
    [InlineData("MAXIDLE 9000", "FT.CURSOR DEL i ID")]
    [InlineData("MAXIDLE 9000", "FT.DROPINDEX i;" + Create)]
    public void A_cursor_that_ends_makes_room_for_another(string idle, string calls)
    {
        Fill(6);
        Run("CONFIG SET search-index-cursor-limit 1");
        string id = OpenCursor($"COUNT 1 {idle}");
        Assert.StartsWith("-INDEX_CURSOR_LIMIT", Run("FT.AGGREGATE i * WITHCURSOR"), StringComparison.Ordinal);
        foreach (string call in calls.Replace("ID", id, StringComparison.Ordinal).Split(';')) Run(call);
        _cluster.Net.Run(1100);
        Assert.Equal("6 0", Run("FT.AGGREGATE i * WITHCURSOR"));
    }

    [Fact]
    public void The_memory_limit_fails_a_query_and_all_of_its_memory_comes_back()
    {
        Fill(300);
        for (int node = 0; node < 3; node++) Run("CONFIG SET search-aggregate-memory 8000", node);
        for (int i = 0; i < 20; i++)
        {
            Assert.EndsWith("search-aggregate-memory", Run("FT.AGGREGATE i * GROUPBY 1 @n"), StringComparison.Ordinal);
            Assert.Equal("300 __key d1", Run("FT.AGGREGATE i * LOAD 1 __key LIMIT 1 1"));
        }
    }

    [Fact]
    public void What_would_grow_without_bounds_is_refused()
    {
        Fill(1);
        static string Times(int count, Func<int, string> part) => string.Concat(Enumerable.Range(0, count).Select(part));
        string large = "APPLY 'x' AS large" + Times(18, static _ => " APPLY format('%s%s',@large,@large) AS large")
            + " APPLY split('0" + Times(100, static i => $",{i + 1}") + "') AS list";
        foreach ((string steps, string error) in ((string, string)[])
        [
            ("FILTER " + Times(9000, static _ => "("), "128 deep"), ("FILTER 1" + Times(9000, static _ => "+1"), "1024 operands"),
            ("FILTER 1" + Times(300, static _ => " FILTER 1"), "256 steps"), ("LOAD 2000" + Times(2000, static i => $" p{i}"), "1024 prop"),
            ("FILTER 1" + Times(60, static _ => " APPLY format('%s%s',@t,@t) AS t"), "16 MB"),
            (Times(40, static i => $"APPLY split('a,a') AS p{i} ") + "GROUPBY 40" + Times(40, static i => $" @p{i}"), "16 MB"),
            (large + " GROUPBY 2 @large @list", "16 MB"), (large + " GROUPBY 2 @list @large", "16 MB"),
        ])
        {
            Assert.Contains(error, Run($"FT.AGGREGATE i * {steps}"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Random_expressions_give_rows_or_an_error_of_their_own()
    {
        Fill(3);
        string[] leaves = ["@n", "@t", "NULL", "''", "'%s%Y%'", "-inf", "0/0", "1e300", "-1", "'1,2'", "split('1,a')", "\\", "'", "@"];
        string[] calls = ["substr", "split", "format", "timefmt", "parsetime", "geodistance", "month", "case", "contains", "matched_terms"];
        string Draw(int depth) => depth == 0 ? leaves[_random.Below(leaves.Length)]
            : _random.Below(3) == 0 ? Draw(depth - 1) + "+%^<"[_random.Below(4)] + Draw(0)
            : $"{calls[_random.Below(calls.Length)]}"
                + $"({string.Join(',', Enumerable.Range(0, 1 + _random.Below(3)).Select(_ => Draw(depth - 1)))})";
        string[] replies = [.. Enumerable.Range(0, 500).Select(i =>
            Run($"FT.AGGREGATE i * APPLY {Draw(i % 3)} AS x GROUPBY 1 @x REDUCE TOLIST 1 x AS l REDUCE STDDEV 1 x SORTBY 1 @l"))];
        Assert.DoesNotContain(replies, static reply => reply.StartsWith("-ERR", StringComparison.Ordinal));
        Assert.InRange(replies.Count(static reply => reply[0] != '-'), 100, 400);
    }

    [Theory]
    [InlineData("KNN 2 K 2 COMBINE RRF 4 CONSTANT 0 WINDOW 2", "3 results __key d1 __score 1.5 __key d0 __score 1 __key d3 __score 0.5")]
    [InlineData("RANGE 2 RADIUS 4 COMBINE LINEAR 4 ALPHA 0 BETA 2 LIMIT 1 2", "7 results __key d1 __score 1 __key d2 __score 0.4")]
    [InlineData("KNN 2 K 1 FILTER -red YIELD_SCORE_AS s LOAD 1 @t FILTER exists(@s)", "1 results s 1 t blue")]
    public void Hybrid_ranks_are_those_of_the_whole_cluster(string clauses, string expected)
    {
        static string Vector(float x) => Encoding.Latin1.GetString(BitConverter.GetBytes(x));
        Run("FT.CREATE i SCHEMA t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        for (int i = 0; i < 10; i++) Call("HSET", $"d{i}", "t", i % 2 == 1 ? "red" : "blue", "v", Vector(i));
        string reply = Run($"FT.HYBRID i SEARCH red VSIM @v $v {clauses} PARAMS 2 v {Vector(0)}");
        Assert.StartsWith($"total_results {expected} warnings", reply, StringComparison.Ordinal);
        string[] nearest = ["FT.AGGREGATE", "i", "red=>[KNN 2 @v $v AS x]", "DIALECT", "2", "PARAMS", "2", "v", Vector(0)];
        Assert.Equal("1 s 10", Flat(Call([.. nearest, .. "GROUPBY 0 REDUCE SUM 1 x AS s".Split(' ')])));
    }

    [Theory]
    [InlineData("POINT(-179 5)", "POLYGON((170 0, -170 0, -170 10, 170 10, 170 0))", "1 d")]
    [InlineData("POINT(0 5)", "POLYGON((170 0, -170 0, -170 10, 170 10, 170 0))", "0")]
    [InlineData("POINT(45 65)", "POLYGON((0 0, 90 0, 90 60, 0 60, 0 0))", "1 d")]
    [InlineData("POINT(5 5)", "POLYGON((0 0, 9 0, 9 9, 0 9, 0 0), (4 4, 6 4, 6 6, 4 6, 4 4))", "0")]
    [InlineData("POINT(5 5)", "POLYGON((0 0, 9 9, 9 0, 0 9, 0 0))", "edges cross, or a hole is outside")]
    [InlineData("POINT(5 5)", "POLYGON((0 80, 120 80, -120 80, 0 80))", "a ring around a pole is not supported")]
    public void Edges_on_the_sphere_are_the_shorter_arcs(string point, string polygon, string expected)
    {
        Run("FT.CREATE i SCHEMA s GEOSHAPE");
        Call("HSET", "d", "s", point);
        string reply = Call("FT.SEARCH", "i", "@s:[WITHIN $p]", "NOCONTENT", "DIALECT", "2", "PARAMS", "2", "p", polygon);
        Assert.EndsWith(expected, Flat(reply), StringComparison.Ordinal);
    }

    private string OpenCursor(string options) => Run($"FT.AGGREGATE i * LOAD 1 __key WITHCURSOR {options}").Split(' ')[^1];

    private int[] Fill(int count)
    {
        Assert.Equal("OK", Run(Create));
        int[] numbers = [.. Enumerable.Range(0, count).Select(_ => _random.Below(9000))];
        for (int i = 0; i < count; i++) Run($"HSET d{i} t word{i} g {numbers[i] % 2} n {numbers[i]}");
        return numbers;
    }

    private string Run(string line, int node = 0) => Flat(node == 0 ? Call(line.Split(' ')) : _cluster.Ask(_clients[node], line));

    private string Call(params string[] call) =>
        _clients.Select(client => _cluster.Call(client, call)).First(static reply => !reply.StartsWith("-MOVED", StringComparison.Ordinal));
}
