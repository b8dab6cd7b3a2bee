using System.Linq;
using System.Text;
using Hexad.Control;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>Applications log in as default. A count of 0 shards means a single shard, whose replicas relay.</summary>
public sealed class ApplicationPauseTests
{
    private Region _region = null!;

    [Theory, InlineData(0), InlineData(3)]
    public void Commands_on_data_wait_at_each_port_while_a_tool_writes_and_are_dropped_with_their_clients(int shards)
    {
        Form(shards);
        string[] reads = ["GET b", "MGET a b c", "KEYS *", "EVAL return(redis.call('get',KEYS[1])) 1 b"];
        NetClient transaction = Begin(1, "MULTI", "GET b");
        Assert.Equal("+OK\r\n+QUEUED\r\n", transaction.ReadAll());
        Store(PauseStage.All);
        NetClient direct = _region[0].Connect();
        Assert.Equal("", transaction.Run("EXEC") + direct.Run("GET b"));
        NetClient[] readers = [transaction, direct, .. Enumerable.Range(0, 3).SelectMany(node => reads.Select(read => Begin(node, read)))];
        for (int node = 0; node < 3; node++) Begin(node, "SET left 1").Leave();
        Assert.Equal("+PONG\r\n", Begin(1, "PING").ReadAll());
        Assert.Equal(Ok, Tool("MSET b restored restored 1"));
        AssertWaiting(readers);

        Store(PauseStage.None);
        Assert.All(readers, reader => Assert.Contains("restored", _region.Read(reader)));
        Assert.Equal(":0\r\n", Tool("EXISTS left"));
    }

    [Theory, InlineData(0), InlineData(3)]
    public void Blocked_clients_are_served_only_after_the_pause(int shards)
    {
        Form(shards);
        string[] waits = ["BLPOP a 0", "BRPOP b a 0", "BLMOVE a c LEFT LEFT 0", "BZPOPMIN z 0", "XREAD BLOCK 0 STREAMS s t 0 0"];
        NetClient[] early = [.. Enumerable.Range(0, 3).SelectMany(node => waits.Select(wait => Begin(node, wait)))];
        Store(PauseStage.All);
        Assert.Equal(":12\r\n", Tool("RPUSH a" + string.Concat(Enumerable.Repeat(" job", 12))));
        Assert.Equal(":4\r\n", Tool("ZADD z 1 job1 2 job2 3 job3 4 job4"));
        Assert.StartsWith("$", Tool("XADD s * job 1"));
        NetClient[] workers = [.. early, .. waits.Select(wait => Begin(1, wait))];
        Assert.Equal("*-1\r\n", _region.Read(Begin(1, "BLPOP a 0.1")));
        AssertWaiting(workers);

        Store(PauseStage.None);
        Assert.All(workers, worker => Assert.Contains("job", _region.Read(worker)));
    }

    [Fact]
    public void A_worker_can_record_its_job_in_the_first_stage_and_gets_no_other()
    {
        Form(shards: 0);
        Store(PauseStage.Pops);
        NetClient worker = Begin(0, "RPUSH a job", "BLPOP a 0");
        Assert.Equal(":1\r\n", worker.ReadAll());
        AssertWaiting(worker);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void The_pause_outlasts_a_failover_and_a_restart(int shards)
    {
        Form(shards);
        Store(PauseStage.All);
        _region.Lose(_region[0]);
        Assert.Equal(Ok, Tool("SET b restored"));
        _region[0].Boot();
        _region.Net.Run(3000);
        NetClient[] readers = [.. Enumerable.Range(0, 3).Select(node => Begin(node, "GET b"))];
        AssertWaiting(readers);

        Store(PauseStage.None);
        Assert.All(readers, reader => Assert.Contains("restored", _region.Read(reader)));
    }

    [Fact]
    public void Any_user_can_read_the_stream_of_changes_meanwhile()
    {
        Form(shards: 3);
        _region.SwitchLogOn();
        Store(PauseStage.All);
        Assert.Equal(Ok, Tool("SET restored 1"));
        Assert.Contains("restored", _region.Run($"XREAD BLOCK 0 STREAMS {_region.Info(_region[0], "stream", "facts")} 0"));
    }

    [Theory]
    [InlineData("SET b late")]
    [InlineData("MSET a late b late")]
    [InlineData("SET a late;SET b late;SET c late")]
    [InlineData("MULTI;SET a late;SET b late;EXEC")]
    [InlineData("EVAL return(redis.call('set',KEYS[2],'late')) 2 a b")]
    public void A_write_that_its_node_has_admitted_waits_at_a_paused_shard(string lines)
    {
        Form(shards: 3);
        Assert.Equal(Ok, _region.Ask(_region[0], "CLUSTER FACTS PAUSE 60000"));
        Begin(1, lines.Split(';'));
        _region.Net.Run(500);
        Assert.Equal(":0\r\n", Tool("EXISTS b"));
        Assert.Equal(Ok, Tool("MSET b restored restored 1"));
        Assert.Equal(Ok, _region.Ask(_region[0], "CLUSTER FACTS PAUSE 0"));
        _region.Net.Run(500);
        Assert.Contains("late", Tool("GET b"));
    }

    [Fact]
    public void Each_pause_of_the_cluster_tool_ends_under_its_name_and_lets_a_server_send_parts()
    {
        Form(shards: 1);
        string Pause(string words) => _region.Ask(_region[0], $"CLUSTER FACTS PAUSE {words}");
        Assert.Equal(":1\r\n:1\r\n:0\r\n", Pause("ALL one b*") + Pause("ALL two") + Pause("POPS one b*"));
        Assert.Equal(Ok, _region.Ask(_region[0], "RESTORE-PART b BEGIN"));
        Assert.Equal(Ok, Pause("NONE two"));
        NetClient writer = Begin(0, "SET b 1");
        AssertWaiting(writer);
        Assert.StartsWith("-ERR A node keeps at most", Enumerable.Range(0, 64).Select(i => Pause($"POPS {i}")).ToArray()[^1]);
        Assert.Equal(Ok, Pause("NONE"));
        Assert.Equal(Ok, _region.Read(writer));
    }

    [Fact]
    public void A_pause_of_one_node_ends_by_itself()
    {
        Form(shards: 1);
        foreach (string bad in (string[])[" -1", " soon", " 1 2"])
            Assert.StartsWith("-ERR syntax", _region.Ask(_region[0], $"CLUSTER FACTS PAUSE{bad}"));
        Assert.Equal(":0\r\n", _region.Ask(_region[0], "CLUSTER FACTS PAUSE"));
        Assert.Equal(Ok, _region.Ask(_region[0], "CLUSTER FACTS PAUSE 5000"));
        Assert.Equal(":1\r\n", _region.Ask(_region[0], "CLUSTER FACTS PAUSE"));
        NetClient writer = Begin(1, "SET b 1");
        AssertWaiting(writer);
        Assert.Equal(Ok, _region.Read(writer));
        Assert.Equal(":0\r\n", _region.Ask(_region[0], "CLUSTER FACTS PAUSE"));
    }

    [Theory, InlineData(0), InlineData(3)]
    public void With_patterns_only_the_calls_that_can_reach_their_keys_wait(int shards)
    {
        Form(shards);
        Assert.Equal(Ok, Tool("TS.CREATE series"));
        string[] free =
        [
            "SET b 1", "MSET a 1 b 1 c 1", "SUNIONSTORE set1 set2 set3", "SORT none", "TS.GET series", "COPY series copy REPLACE",
            "MULTI;SET a 1;SPUBLISH job:1 hi;SET b 1;EXEC", "RPUSH list 1;BLPOP none list 0",
        ];
        string[] held =
        [
            "GET job:1", "GET q1", "MGET a b job:1", "SUNIONSTORE job:set set2", "EVAL return(1) 1 b", "KEYS *", "SCAN 0", "RANDOMKEY",
            "DBSIZE", "FLUSHDB", "SWAPDB 0 1", "SORT {b}list BY {b}*", "FT._LIST", "TS.MGET FILTER a=b", "TS.ADD series 1 1",
            "TS.GET series LATEST",
        ];
        NetClient[] transactions = [Begin(1, "MULTI", "SET a 1", "GET job:1"), Begin(1, "MULTI", "SET a 1", "EVAL return(1) 0")];
        Assert.All(transactions, static client => Assert.Equal("+OK\r\n+QUEUED\r\n+QUEUED\r\n", client.ReadAll()));
        Store(PauseStage.All, "job:*", "q[0-9]");
        Assert.All(transactions, static client => Assert.Equal("", client.Run("EXEC")));
        NetClient[] waiting = [.. transactions, .. Enumerable.Range(0, 3).SelectMany(node => held.Select(line => Begin(node, line)))];
        for (int node = 0; node < 3; node++)
            foreach (string lines in free) AssertDone(Begin(node, [.. lines.Split(';'), "ECHO done"]));
        AssertWaiting(waiting);

        Store(PauseStage.None);
        Assert.All(waiting, client => Assert.NotEqual("", _region.Read(client)));
    }

    [Theory]
    [InlineData(0, PauseStage.Pops), InlineData(0, PauseStage.All), InlineData(3, PauseStage.Pops), InlineData(3, PauseStage.All)]
    public void With_patterns_the_workers_of_other_keys_get_their_jobs(int shards, PauseStage stage)
    {
        Form(shards);
        string[] waits = ["BLPOP job:a 0", "BRPOP b job:a 0", "BLMOVE b job:c LEFT LEFT 0"];
        NetClient[] paused = [.. Enumerable.Range(0, 3).SelectMany(node => waits.Select(wait => Begin(node, wait)))];
        NetClient[] others = [.. Enumerable.Range(0, 3).Select(node => Begin(node, "BLPOP b c 0", "ECHO done"))];
        Store(stage, "job:*");
        Assert.Equal(":9\r\n", Tool("RPUSH job:a" + string.Concat(Enumerable.Repeat(" restored", 9))));
        Assert.Equal(":3\r\n", Tool("RPUSH b 1 2 3"));
        Assert.All(others, AssertDone);
        paused = [.. paused, Begin(1, "BLPOP job:a 0")];
        AssertWaiting(paused);

        Store(PauseStage.None);
        Assert.StartsWith(":", Tool("RPUSH b restored restored restored restored restored restored"));
        Assert.All(paused, worker => Assert.Contains("restored", _region.Read(worker)));
    }

    [Fact]
    public void Each_operation_pauses_its_own_keys_in_its_own_stage()
    {
        Form(shards: 0);
        Record("2", PauseStage.All, "b*");
        Record("3", PauseStage.Pops);
        Store(PauseStage.All, "a*");
        (NetClient first, NetClient second, NetClient worker) = (Begin(1, "GET a"), Begin(1, "GET b"), Begin(1, "BLPOP c 0", "ECHO done"));
        AssertDone(Begin(1, "RPUSH c job", "ECHO done"));
        AssertWaiting(first, second, worker);

        Record("2", PauseStage.None);
        Assert.Equal("$-1\r\n", second.ReadAll());
        AssertWaiting(first, worker);
        Record("3", PauseStage.None);
        AssertDone(worker);
        AssertWaiting(first);
    }

    [Fact]
    public void A_record_keeps_any_pattern_and_pauses_all_keys_if_its_scope_is_damaged()
    {
        (string Name, string? Value)[] arguments = PauseScope.ArgumentsOf(["a b-*", "\udcff\n"]);
        Operation restore = new Operation("1", OperationKind.Restore).Pausing(PauseStage.All).With(arguments);
        restore = Operation.Parse("1", restore.Encode());
        Assert.Equal(["a b-*", "\u00ff\n"], PauseScope.Of(restore).Patterns.Select(static it => Encoding.Latin1.GetString(it)));
        var status = new OperationStatus(restore, 0);
        Assert.All([status.Summary, status.ToPauseFinding(CommandText.Verbs)!.Problem],
            static text => Assert.Contains("are paused for the keys that match \"a b-*\" or \"\\xff\\x0a\"", text));
        Assert.True(PauseScope.Of(restore.With(PauseScope.ArgumentsOf([]))).HasAllKeys);
        Assert.True(PauseScope.Of(restore.With((arguments[0].Name, "61-6"))).HasAllKeys);
    }

    private void Form(int shards) => _region = new Region(new NodeNet(), 7001, shards, change: static options =>
    {
        Scenes.Configure(options);
        (options.MasterUser, options.MasterAuth) = ("tool", "secret");
        options.Users.Add(["tool", "on", ">secret", "~*", "&*", "+@all"]);
    });

    private void Record(string id, PauseStage stage, params string[] patterns)
    {
        Operation restore = new Operation(id, OperationKind.Restore).Pausing(stage).With(PauseScope.ArgumentsOf(patterns));
        Assert.Equal(":1\r\n", _region.Call(_region[1].Connect(), "CLUSTER", "FACTS", "AMEND", "SET", restore.Entry, restore.Encode()));
        _region.Net.Run(2000);
    }

    private void Store(PauseStage stage, params string[] patterns)
    {
        Record("1", stage, patterns);
        string expected = stage == PauseStage.None ? "0" : "1";
        Assert.All(_region.Hosts, host => Assert.Equal(expected, _region.Info(host, "clients_paused", "facts")));
        Assert.All(_region.Hosts, host => Assert.Contains($"\nhexad_facts_clients_paused {expected}\n", host.Node.Web.Metrics()));
    }

    private NetClient Begin(int node, params string[] lines)
    {
        NetClient client = _region[node].ConnectTo(_region[node].Node.State.Options.PrimaryPort, "127.0.0.1");
        var requests = lines.Select(static line => $"\"{line.Replace(" ", "\" \"")}\"\r\n");
        client.Send(Encoding.ASCII.GetBytes(string.Concat(requests)));
        _region.Net.Run(50);
        return client;
    }

    private string Tool(string line)
    {
        NetClient client = _region.Port();
        Assert.Equal(Ok, _region.Call(client, "AUTH", "tool", "secret"));
        return _region.Call(client, line.Split(' '));
    }

    private void AssertDone(NetClient client)
    {
        _region.Net.Run(300);
        string replies = client.ReadAll();
        Assert.EndsWith("done\r\n", replies);
        Assert.DoesNotContain("\n-", $"\n{replies}");
    }

    private void AssertWaiting(params NetClient[] clients)
    {
        _region.Net.Run(3000);
        Assert.All(clients, static client => Assert.Equal(("", false), (client.ReadAll(), client.IsClosed)));
    }
}
