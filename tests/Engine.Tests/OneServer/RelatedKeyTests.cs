using System.Globalization;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
using Hexad.Engine.Tests.Web;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What a node reports about calls that are near a limit because their keys are in several slots.</summary>
public sealed class RelatedKeyTests
{
    private const int Limit = 100_000;

    private readonly ShardedCluster _cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = Limit);

    // # stands for a size, and @ for a value of that size.
    [Theory]
    [InlineData("SETRANGE q:1 # x; COPY q:1 q:2 REPLACE")]
    [InlineData("SETRANGE q:1 # x; MULTI; APPEND q:1 x; RENAME q:1 q:2; EXEC")]
    [InlineData("SETRANGE q:1 # x; EVAL return(redis.call('STRLEN',KEYS[1])+redis.call('STRLEN',KEYS[2])) 2 q:1 q:2")]
    [InlineData("DEL q:1; EVAL return(redis.call('SETRANGE',KEYS[1],#,'x')) 2 q:1 q:2")]
    [InlineData("SETRANGE q:1 # x; EVAL return(redis.call('STRLEN',KEYS[1])+redis.call('STRLEN','q:2')) 1 q:1")]
    [InlineData("MSET q:1 @ q:2 x")]
    [InlineData("RPUSH q:1 @; LMOVE q:1 q:2 LEFT LEFT")]
    [InlineData("RPUSH q:1 @; BLMOVE q:1 q:2 LEFT LEFT 0")]
    [InlineData("RPUSH q:1 @; MULTI; RPOPLPUSH q:1 q:2; EXEC")]
    [InlineData("MULTI; SET q:1 @; SET q:2 x; EXEC")]
    public void A_growing_call_is_listed_at_a_quarter_of_the_limit_and_its_group_mends_it(string calls)
    {
        string Run(int size) => _cluster.Talk(calls.Replace("#", $"{size}").Replace("@", new string('v', size)));
        Run(100);
        Assert.Empty(Lines());
        Assert.DoesNotContain("-E", Run(Limit / 4));
        Assert.Matches("^prefixes=q:,.*strains=size[^,]*,calls=\\w+,keys=q:1[|]q:2$", Assert.Single(Lines()));
        Assert.Contains("cluster-transaction-max-bytes", Run(3 * Limit));
        Assert.Matches(",refused_ms_ago=\\d+,", Assert.Single(Lines()));
        _cluster.Talk("FLUSHALL");
        _cluster.Change("ADD other=other:");
        Assert.Single(Lines());
        _cluster.Change("ADD q=q:");
        Assert.DoesNotContain("-E", Run(3 * Limit));
        Assert.Empty(Lines());
    }

    [Theory]
    [InlineData("MSET q:1 @ q:2 x")]
    [InlineData("MULTI; SET q:1 @; SET q:2 x; EXEC")]
    [InlineData("SET q:1 @; COPY q:1 q:2")]
    [InlineData("SET q:1 @; EVAL return(redis.call('STRLEN',KEYS[1])+redis.call('STRLEN',KEYS[2])) 2 q:1 q:2")]
    public void The_lower_limit_of_a_small_machine_counts(string calls)
    {
        for (int i = 0; i < 3; i++)
        {
            _cluster.Ask(_cluster[i], "CONFIG SET cluster-transaction-max-bytes 64mb");
            _cluster[i].Node.Serving.Services.Propagation.AssuredBytes = 3 * Limit;
        }

        Assert.DoesNotContain("-E", _cluster.Talk(calls.Replace("@", new string('v', Limit / 4))));
        Assert.Matches("^prefixes=q:,.*strains=size", Assert.Single(Lines()));
    }

    [Theory]
    [InlineData("WATCH w; MULTI; SET c @; EXEC")]
    [InlineData("WATCH w; MULTI; SET q:1 @; SET q:2 x; EXEC")]
    [InlineData("SET q:1 @; MULTI; EVAL return(redis.call('STRLEN','q:1')) 0; STRLEN q:1; EXEC")]
    public void A_refusal_that_no_group_would_prevent_is_listed_without_prefixes(string calls)
    {
        Assert.Contains("cluster-transaction-max-bytes", _cluster.Talk(calls.Replace("@", new string('v', 2 * Limit))));
        Assert.Matches("^strains=size,calls=MULTI,refused_ms_ago=\\d+,", Assert.Single(Lines()));
    }

    [Theory]
    [InlineData("app:jobs:1", "app:log:1", "app:jobs:|app:log:")]
    [InlineData("app:rates", "app:rates:old", "app:rates")]
    [InlineData("app:log:1", "old:1", "app:log:|old:")]
    [InlineData("app:17:a", "app:18:a", "app:")]
    public void Prefixes_leave_out_the_other_groups_of_their_namespace(string source, string target, string prefixes)
    {
        _cluster.Change("ADD jobs=app:jobs:");
        _cluster.Change("ADD rank=app:rank:");
        _cluster.Talk($"SETRANGE {source} 30000 x; COPY {source} {target}");
        Assert.StartsWith($"prefixes={prefixes},", Assert.Single(Lines()));
    }

    [Fact]
    public void A_script_that_finds_its_keys_is_listed_long_before_it_is_refused()
    {
        string Run(int count) => _cluster.Call(_cluster.Port(), "EVAL",
            "for i = 1, tonumber(ARGV[1]) do redis.call('INCR', 'job:' .. i) end return 1", "2", "due:a", "due:b", $"{count}");
        Assert.Equal(":1\r\n", Run(4));
        Assert.Matches("^prefixes=due:[|]job:,.*restarts[^_]*$", Assert.Single(Lines()));
        Assert.StartsWith("-CROSSSLOT", Run(100));
        Assert.Contains("refused_ms_ago", Assert.Single(Lines()));
    }

    [Fact]
    public void The_group_also_has_the_undeclared_keys_of_a_small_script_that_it_would_break()
    {
        const string Small = "EVAL return(redis.call('INCR','log:'..redis.call('INCR',KEYS[1]))) 2 q:a q:b";
        Assert.EndsWith(":1 :1", _cluster.Talk($"SETRANGE q:1 30000 x; COPY q:1 q:2; {Small}"));
        string prefixes = Assert.Single(Lines()).Split('=', ',')[1].Replace('|', ',');
        _cluster.Talk("FLUSHALL");
        _cluster.Change($"ADD q={prefixes}");
        Assert.Equal(":1", _cluster.Talk(Small));
    }

    [Fact]
    public void A_script_that_fails_halfway_is_listed_by_its_owner()
    {
        const string Unforeseen = "EVAL redis.call('KEYS','{c}*')return(redis.call('GET','job:'..redis.call('INCR',KEYS[1]))) 1 c";
        Assert.Contains("CROSSSLOT", _cluster.Talk(Unforeseen));
        Assert.Matches("^prefixes=c[|]job:,.*undeclared.*refused_ms_ago=\\d+,", Assert.Single(Lines(node: 1)));
    }

    [Fact]
    public void A_script_that_is_refused_instead_of_failing_again_counts_as_a_second_refusal()
    {
        const string Take = "EVAL return(redis.call('GET','job:'..redis.call('LPOP',KEYS[1]))) 1 c";
        _cluster.Talk($"RPUSH c 1 2 {new string('v', 2 * Limit)}; {Take}");
        Assert.Contains("has written nothing", _cluster.Talk(Take));
        Assert.Matches("refused_ms_ago=\\d+[|]\\d+,", Assert.Single(Lines(node: 1)));
    }

    [Theory]
    [InlineData("MULTI; ZADD unacked_index 1 #; HSET unacked # x; EXEC", "unacked")]
    [InlineData("EVAL return(redis.call('INCR',KEYS[1])) 2 total item:#", "total|item:")]
    [InlineData("MSET left:# x right:# x", null)]
    [InlineData("MULTI; GET a; GET b; EXEC", null)]
    public void Only_frequent_writes_of_one_key_count_as_contention(string calls, string? prefixes)
    {
        _cluster.Talk(string.Join("; ", Enumerable.Range(0, 250).Select(i => calls.Replace("#", $"{i}"))));
        Assert.Equal(prefixes, Lines().SingleOrDefault(static line => line.Contains("contention"))?.Split('=', ',')[1]);
    }

    [Fact]
    public void The_size_covers_the_keys_of_all_shards_that_no_call_has_named()
    {
        _cluster.Talk(string.Join("; ", Enumerable.Range(10, 100).Select(static i => $"SETRANGE q:{i} 10000 x; SETRANGE r:{i} 50000 x")));
        _cluster.Talk("SETRANGE q:1 30000 x; COPY q:1 q:2");
        _cluster.Until(() => _cluster[0].Node.State.Statistics.RelatedKeys.BytesByPrefix.Count > 0);
        Assert.InRange(long.Parse(Lines()[0].Split('=', ',')[3], CultureInfo.InvariantCulture), 900_000, 1_500_000);
    }

    [Fact]
    public void Names_are_escaped_and_a_user_without_rights_neither_sees_nor_adds_any()
    {
        string large = new('v', 2 * Limit);
        _cluster.Talk($"ACL SETUSER guest on nopass +@all ~guest:*; MSET \u00ff'<,|\r\n:1 {large} \u00ff'<,|\r\n:2 x");
        string seen = _cluster.Talk($"AUTH guest x; MSET q:1 {large} q:2 x; INFO transactions");
        Assert.Contains("related_keys0:hidden=1,", seen);
        Assert.DoesNotContain("%", seen);
        Assert.StartsWith("prefixes=%FF%27%3C%2C%7C%0D%0A:,", Assert.Single(Lines()));
    }

    [Fact]
    public void The_dashboard_of_another_node_has_the_command_and_the_metrics_have_no_key()
    {
        ShardedCluster cluster = PortScene.Start(change: static o => (o.MetricsPort, o.ClusterTransactionMaxBytes) = (9121, Limit));
        cluster.Talk("SETRANGE <cart>:private 30000 x; COPY <cart>:private <cart>:copy");
        var page = new WebScene(cluster.Net, cluster[1]);
        page.Watch(3);
        string shown = page.Get("/status.json"), metrics = cluster[0].Node.Web.Metrics();
        Assert.Contains("add group=%3Ccart%3E: --cluster-move-keys", shown);
        Assert.DoesNotContain(":private", shown);
        Assert.Contains("hexad_finding{code=\"keys-apart\",severity=\"note\",subject=\"\"} 1", metrics);
        Assert.DoesNotContain("cart", metrics);
    }

    [Fact]
    public void A_frequent_command_that_copies_much_is_listed_with_its_bytes_and_its_rate()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("SETRANGE q:online 200000 x");
        for (int i = 0; i < 20; i++) cluster.Talk("LCS q:friends q:online LEN");
        Assert.Matches("related_keys0:prefixes=q:.*strains=copying,calls=(?i:lcs).*\r\ncall_cost0:call=(?i:lcs),bytes=2\\d{5},per_second=",
            cluster.Ask(cluster[0], "INFO transactions"));
    }

    [Fact]
    public void The_list_is_bounded_keeps_refusals_widens_ids_and_expires()
    {
        var related = new RelatedKeys();
        void Add(string prefix, bool isRefused) => related.Add(
            new StrainedCall("MULTI", [Encoding.ASCII.GetBytes($"{prefix}a"), Encoding.ASCII.GetBytes($"{prefix}b")], Strain.Size)
            {
                IsRefused = isRefused,
            }, KeyGroups.None, default);
        string[] At(long ms) =>
            [.. related.Current(KeyGroups.None, new MonotonicMs(ms)).Select(static entry => KeyGroup.Escape(entry.Prefixes[0]))];
        foreach (char id in "abcdefg") Add($"user:{id}:", isRefused: id == 'a');
        Assert.Equal(["user:"], At(0));
        for (int i = 0; i < 200; i++) Add($"p{i}:", isRefused: false);
        Assert.Equal((RelatedKeys.MaxEntries, "user:"), (At(0).Length, At(0)[0]));
        var info = new InfoText();
        related.AddInfo(info, KeyGroups.None, default);
        Assert.Contains("related_keys_incomplete:1", info.ToString());
        Assert.Empty(At(RelatedKeys.LifetimeMs));
    }

    private string[] Lines(int node = 0) => [.. Regex.Matches(_cluster.Ask(_cluster[node], "INFO transactions"), "related_keys\\d+:(.*)\r")
        .Select(static match => match.Groups[1].Value)];
}
