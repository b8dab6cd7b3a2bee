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

    private void Form(int shards) => _region = new Region(new NodeNet(), 7001, shards, change: static options =>
    {
        Scenes.Configure(options);
        (options.MasterUser, options.MasterAuth) = ("tool", "secret");
        options.Users.Add(["tool", "on", ">secret", "~*", "&*", "+@all"]);
    });

    private void Store(PauseStage stage)
    {
        var restore = new Operation("1", OperationKind.Restore) { Pause = stage };
        Assert.Equal(":1\r\n", _region.Call(_region[1].Connect(), "CLUSTER", "FACTS", "AMEND", "SET", restore.Entry, restore.Encode()));
        _region.Net.Run(2000);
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

    private void AssertWaiting(params NetClient[] clients)
    {
        _region.Net.Run(3000);
        Assert.All(clients, static client => Assert.Equal(("", false), (client.ReadAll(), client.IsClosed)));
    }
}
