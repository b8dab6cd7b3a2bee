using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>No byte leaves before the writes that it may depend on are in the append-only file, on any way to the socket.</summary>
public sealed class CommitPointTests
{
    private const string Forever = "EVAL \"while true do end\" 0\r\n";
    private const string CountToLimit = "for i = 1, 1e6 do end";
    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _client, _other;

    public CommitPointTests()
    {
        _host = _family.Add(6379, options =>
        {
            Always(options);
            options.BusyReplyThresholdMs = 100;
        });
        _family.Net.Run(100);
        (_client, _other) = (_host.Connect(), _host.Connect());
        (_host.TickNs, _host.PumpMs) = (4_000_000, 20);
    }

    [Fact]
    public void A_write_before_a_long_script_is_not_acknowledged_before_it_is_on_disk()
    {
        _host.Hanging = FileVerb.Sync;
        string seen = DuringScript("SET a 1\r\n" + Forever, _client.Read);
        Assert.Equal("", seen + _client.Read());
    }

    [Fact]
    public void A_write_before_a_long_script_is_acknowledged_while_the_script_runs()
    {
        int syncs = _host.Syncs;
        string seen = DuringScript("SET a 1\r\n" + Forever, () => $"{_client.Read()} {Log.Contains("\na\r", StringComparison.Ordinal)} "
            + (_host.Syncs - syncs));
        Assert.Equal("+OK\r\n True 1", seen);
    }

    [Fact]
    public void A_worker_is_idle_only_from_the_time_at_which_its_job_has_left()
    {
        (_host.TickNs, _host.Node.State.Options.ClientTimeoutSeconds) = (0, 2);
        _client.Send("BLPOP jobs 0\r\n"u8.ToArray());
        _family.Net.Run(5_000);
        _host.SyncMs = 3_000;
        _host.Connect().Send("RPUSH jobs a\r\n"u8.ToArray());
        _family.Net.Run(4_500);
        Assert.Equal(("*2\r\n$4\r\njobs\r\n$1\r\na\r\n", false), (_client.Read(), _client.IsClosed));
        _family.Net.Run(1_000);
        Assert.True(_client.IsClosed);
    }

    [Fact]
    public void Writes_that_arrive_during_a_sync_share_the_next_one()
    {
        int syncs = _host.Syncs;
        _host.SyncMs = 20;
        foreach (string key in (string[])["a", "b", "c"])
        {
            _client.Send(Encoding.ASCII.GetBytes($"SET {key} 1\r\n"));
            _family.Net.Run(5);
        }

        _family.Net.Run(100);
        Assert.Equal("+OK\r\n+OK\r\n+OK\r\n", _client.Read());
        Assert.Equal(syncs + 2, _host.Syncs);
    }

    [Fact]
    public void Busy_and_the_reply_to_script_kill_do_not_wait_for_the_disk()
    {
        _host.Hanging = FileVerb.Sync;
        Assert.StartsWith("-BUSY ", DuringScript("SET a 1\r\n" + Forever, () => _other.Run("GET a")), StringComparison.Ordinal);
    }

    [Fact]
    public void The_first_replies_of_a_transaction_wait_for_its_end()
    {
        string seen = DuringScript("MULTI\r\nSET a 1\r\n" + Forever + "EXEC\r\n", _client.Read);
        Assert.Equal("+OK\r\n+QUEUED\r\n+QUEUED\r\n", seen);
        _family.Net.Run(10);
        Assert.StartsWith("*2\r\n+OK\r\n-ERR Script killed", _client.Read(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SUBSCRIBE done", "redis.call('publish', 'done', 'a')", "message")]
    [InlineData("SUBSCRIBE __keyevent@0__:set", "", "message")]
    [InlineData("MONITOR", "", "lua]")]
    public void What_a_script_causes_others_to_get_waits_until_its_writes_are_on_disk(string listen, string more, string message)
    {
        _other.Run("CONFIG SET notify-keyspace-events E$");
        _other.Run(listen);
        string? seen = null;
        _family.Net.At(300, () => seen = _other.Read());
        _client.Call("EVAL", $"redis.call('set', 'a', '1') {more} {CountToLimit}", "0");
        Assert.DoesNotContain(message, seen + _other.Read(), StringComparison.Ordinal);
        Assert.NotNull(seen);
        _family.Net.Run(10);
        Assert.Contains(message, _other.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_gets_no_write_before_the_disk_while_a_script_runs()
    {
        NetHost replica = _family.Add(6380);
        _family.Follow(replica, _host);
        _host.Hanging = FileVerb.Sync;
        Assert.Equal("", DuringScript("SET a 1\r\n" + Forever, () => Family.Data(replica)));
    }

    [Fact]
    public void A_write_whose_append_fails_while_a_script_runs_is_not_acknowledged()
    {
        (_host.WriteFault, _host.Failing) = ("Input/output error", FileVerb.Append);
        string seen = DuringScript("SET a 1\r\n" + Forever + "SET b 2\r\n", _client.Read);
        _family.Net.Run(10);
        Assert.Equal("", seen + _client.Read());
        Assert.True(_client.IsClosed);
    }

    [Fact]
    public void A_client_that_has_sent_quit_gets_its_replies_when_they_are_safe()
    {
        _host.TickNs = 0;
        _client.Send("SET a 1\r\nQUIT\r\n"u8.ToArray());
        Assert.Equal("", _client.Read());
        _family.Net.Run(10);
        Assert.Equal("+OK\r\n+OK\r\n", _client.Read());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_that_has_sent_quit_gets_no_reply_after_the_lease_has_ended(bool hasLog)
    {
        NodeNet net = NetScene.Three(options => (options.AppendOnly, options.AppendFsync) = (hasLog, AppendFsync.Always));
        NetHost host = net.Hosts[0];
        NetClient writer = host.Connect();
        if (!hasLog) host.TickNs = 3_000_000_000;
        writer.Send(Encoding.ASCII.GetBytes($"SET {NetScene.KeyOf(host)} value\r\nQUIT\r\n"));
        host.TickNs = 3_000_000_000;
        net.Run(20);
        Assert.Equal("", writer.Read());
    }

    [Fact]
    public void Output_that_has_not_passed_the_commit_point_does_not_leave()
    {
        var link = new Link(LinkKind.Client, _host.Node.State.Segments);
        link.Output.Write("+OK\r\n"u8);
        Assert.Equal(0, link.Output.Sendable);
        link.Output.Release(3);
        Assert.Equal(3, link.Output.Sendable);
        link.Output.Clear();
        link.Output.Write("+OK\r\n"u8);
        Assert.Equal(0, link.Output.Sendable);
    }

    private string Log => Encoding.Latin1.GetString(_host.Disk[AofTests.Increment]);

    private static void Always(NodeOptions options) => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always);

    // Sends requests of which one never ends, looks at something while it runs, and kills it.
    private string DuringScript(string requests, Func<string> look)
    {
        NetClient killer = _host.Connect();
        // Fast enough for all requests to run in one iteration.
        _host.TickNs = 100_000;
        string? seen = null, killed = null;
        _family.Net.At(500, () => (seen, killed) = (look(), killer.Run("SCRIPT KILL")));
        _family.Net.At(600, () => killed += killer.Read());
        _client.Send(Encoding.Latin1.GetBytes(requests));
        Assert.Equal("+OK\r\n", killed);
        return seen!;
    }
}
