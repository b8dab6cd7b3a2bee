using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Replies;

/// <summary>What the output of a durable shard's primary waits for, with a term whose commit offset and lease the test sets.</summary>
public sealed class ReplyGateTests : ITermCommit
{
    private const string Unknown = "-UNCOMMITTED The shard has not confirmed this command: it may or may not have taken effect\r\n";
    private readonly NodeNet _net;
    private readonly NetHost _host;
    private readonly NetClient _writer, _reader;
    private bool _hasLease = true;
    private int _roundTrips;

    public ReplyGateTests()
    {
        (_net, _host, _writer) = NetScene.Fresh(static options => options.ClusterDatabases = 2);
        NetScene.Await(_net, _writer, "CLUSTER ADDSLOTSRANGE 0 16383");
        _net.RunUntil(() => NetScene.Machine(_host).IsHealthy, 10_000);
        _reader = _host.Connect();
        _host.Node.Replication.NeedBacklog();
        Assert.Equal("+OK\r\n", _writer.Run("SET b old"));
        Committed = StreamEnd;
        _host.Step(() => _host.Node.Serving.Commit.Gate.TermBegan(this));
    }

    public ReplicationOffset StreamEnd => _host.Node.Replication.Offset;

    public FloorState Floor { get; private set; }

    public ReplicationOffset? CommitLimit => null;

    public int InSyncReplicas => 1;

    public bool NeedsOwnSync => true;

    public ReplicationOffset Committed { get; private set; }

    void ITermCommit.Refresh()
    {
    }

    public bool HasLease(MonotonicMs now) => _hasLease;

    public ReplicationOffset RoundTrip()
    {
        _roundTrips++;
        _host.Node.Replication.Inject("*1\r\n$4\r\nPING\r\n"u8);
        return StreamEnd;
    }

    [Fact]
    public void Writes_are_acknowledged_as_the_commit_offset_passes_them()
    {
        Assert.Equal("", _writer.Run("SET a 1"));
        ReplicationOffset first = StreamEnd;
        Assert.Equal("", _writer.Run("INCR a"));
        Commit(first);
        Assert.Equal("+OK\r\n", _writer.Read());
        Commit(StreamEnd);
        Assert.Equal(":2\r\n", _writer.Read());
    }

    [Theory]
    [InlineData("SET a 1", "GET a")]
    [InlineData("SET a 1", "EXISTS {a}other")]
    [InlineData("SET a 1", "MGET {a}x a")]
    [InlineData("SET a 1", "SETNX a 2")]
    [InlineData("SET a 1", "KEYS *")]
    [InlineData("SET a 1", "SCAN 0")]
    [InlineData("SET a 1", "DBSIZE")]
    [InlineData("SET a 1", "RANDOMKEY")]
    [InlineData("SET a 1", "CLUSTERSCAN 0")]
    [InlineData("SET a 1", "CLUSTER COUNTKEYSINSLOT 15495")]
    [InlineData("SET a 1", "CLUSTER GETKEYSINSLOT 15495 1")]
    [InlineData("SET a 1", "SORT_RO c")]
    [InlineData("SET a 1", "EVAL_RO return(redis.call('get','a')) 0")]
    [InlineData("XGROUP CREATE a g $ MKSTREAM", "XINFO GROUPS a")]
    [InlineData("EVAL redis.call('set','a',1) 0", "GET a")]
    [InlineData("FLUSHALL", "GET b")]
    [InlineData("FLUSHDB", "GET b")]
    [InlineData("FUNCTION FLUSH", "FUNCTION LIST")]
    public void A_read_waits_for_a_write_that_it_may_have_seen(string write, string read)
    {
        Assert.Equal("", _writer.Run(write));
        Assert.Equal("", _reader.Run(read));
        Commit(StreamEnd);
        Assert.Matches("^[^-]", _reader.Read());
    }

    [Theory]
    [InlineData("GET b")]
    [InlineData("MGET b {b}x")]
    [InlineData("EVAL_RO return(redis.call('get','b')) 0")]
    [InlineData("PING")]
    [InlineData("INFO")]
    [InlineData("CLUSTER NODES")]
    public void Other_calls_pass_a_pending_write(string call)
    {
        _writer.Run("SET a 1");
        Assert.Matches("^[^-]", _reader.Run(call));
        Assert.Equal(0, _roundTrips);
    }

    [Theory]
    [InlineData("GET b")]
    [InlineData("SET b new NX")]
    [InlineData("EVAL return(redis.call('get','b')) 0")]
    public void Without_a_lease_a_call_that_writes_nothing_waits_for_a_round_trip(string call)
    {
        _hasLease = false;
        Assert.Equal("", _reader.Run(call));
        Assert.Equal("+PONG\r\n", _writer.Run("PING"));
        Assert.Equal(1, _roundTrips);
        Commit(StreamEnd);
        Assert.Matches("^[^-]", _reader.Read());
    }

    [Fact]
    public void A_write_needs_no_round_trip()
    {
        _hasLease = false;
        _writer.Run("SET a 1");
        Assert.Equal(0, _roundTrips);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_of_an_expired_key_waits_for_its_deletion(bool areWritesPaused)
    {
        _host.Node.Serving.Cron.Expires = false;
        _writer.Run("PEXPIRE b 10");
        Commit(StreamEnd);
        if (areWritesPaused) _writer.Run("CLIENT PAUSE 10000 WRITE");
        _net.Run(50);
        Assert.Equal("", _reader.Run("GET b"));
        Commit(StreamEnd);
        Assert.Equal("$-1\r\n", _reader.Read());
    }

    [Theory]
    [InlineData("SUBSCRIBE __keyspace@0__:a", "rpush")]
    [InlineData("BLPOP a 0", "element")]
    [InlineData("MONITOR", "RPUSH")]
    [InlineData("CLIENT TRACKING ON BCAST", "invalidate")]
    public void What_others_get_because_of_a_write_waits_for_it(string listen, string expected)
    {
        _writer.Run("CONFIG SET notify-keyspace-events KA");
        _reader.SpeakResp3();
        _reader.Run(listen);
        _writer.Run("RPUSH a element");
        Assert.Equal("", _reader.Read());
        Commit(StreamEnd);
        Assert.Contains(expected, _reader.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transaction_that_fails_for_a_pending_write_waits_for_it()
    {
        _reader.Run("WATCH a");
        _reader.Run("MULTI");
        _writer.Run("SET a 1");
        Assert.Equal("", _reader.Run("EXEC"));
        Commit(StreamEnd);
        Assert.Equal("*-1\r\n", _reader.Read());
    }

    [Fact]
    public void At_the_end_of_a_term_each_held_reply_becomes_an_error()
    {
        _writer.Run("SET a 1");
        ReplicationOffset first = StreamEnd;
        string large = new('x', 100_000);
        _writer.Call("SET", "a", large);
        _writer.Send("GET a\r\nMULTI\r\nRPUSH {a}l 1 2\r\nLRANGE {a}l 0 -1\r\nEXEC\r\nQUIT\r\n"u8.ToArray());
        Committed = first;
        EndTerm();
        Assert.Equal("+OK\r\n" + string.Concat(Enumerable.Repeat(Unknown, 7)), _writer.ReadAll());
        Assert.True(_writer.IsClosed);
        Assert.False(_reader.IsClosed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void At_the_end_of_a_term_held_messages_are_dropped(bool isResp3)
    {
        _writer.Run("CONFIG SET notify-keyspace-events KA");
        if (isResp3) _reader.SpeakResp3();
        _reader.Run("PSUBSCRIBE *");
        _writer.Run("SET a 1");
        _reader.Run("PING");
        EndTerm();
        Assert.Equal(Unknown, _reader.Read());
        Assert.True(_reader.IsClosed);
    }

    [Fact]
    public void A_term_that_ends_in_the_batch_of_a_read_fails_it()
    {
        _host.Step(() =>
        {
            _reader.Deliver(Encoding.ASCII.GetBytes("GET b\r\n"));
            _host.Node.Serving.Commit.Gate.TermEnded();
        });
        Assert.Equal(Unknown, _reader.Read());
    }

    [Fact]
    public void Switching_off_releases_what_is_held()
    {
        _writer.Run("SET a 1");
        _host.Step(_host.Node.Serving.Commit.Gate.SwitchedOff);
        Assert.Equal("+OK\r\n", _writer.Read());
    }

    [Fact]
    public void A_client_that_opts_out_does_not_wait_and_its_writes_stay_pending_for_others()
    {
        Assert.Equal("-ERR syntax error\r\n", _writer.Run("CLIENT DURABILITY maybe"));
        _writer.Run("CLIENT DURABILITY OFF");
        Assert.Equal("+OK\r\n", _writer.Run("SET a 1"));
        Assert.Equal("", _reader.Run("GET a"));
        _writer.Run("CLIENT DURABILITY ON");
        Assert.Equal("", _writer.Run("GET a"));
    }

    [Fact]
    public void Held_output_counts_for_the_limit_of_its_client()
    {
        _reader.Call("CONFIG", "SET", "client-output-buffer-limit", "normal 100000 0 0");
        _writer.Call("SET", "a", new string('x', 60_000));
        _reader.Run("GET a");
        Assert.False(_reader.IsClosed);
        _reader.Run("GET a");
        Assert.True(_reader.IsClosed);
    }

    [Fact]
    public void A_stopped_writer_is_read_again_when_its_own_writes_are_committed()
    {
        LoadBeyondThrottle();
        _writer.Run("SET a 1");
        ReplicationOffset own = StreamEnd;
        LoadBeyondThrottle();
        Assert.False(_writer.IsRead);
        Commit(own);
        Assert.Equal("+OK\r\n", _writer.Read());
        Assert.True(_writer.IsRead);
    }

    private void LoadBeyondThrottle()
    {
        _host.Node.State.Options.ClusterDurableCommit = CommitQuorum.Majority;
        _reader.Run("CLIENT DURABILITY OFF");
        Assert.Equal("+OK\r\n", _reader.Call("SET", "load", new string('x', 5 << 20)));
    }

    private void Commit(ReplicationOffset offset) => _host.Step(() => Committed = offset);

    private void EndTerm() => _host.Step(_host.Node.Serving.Commit.Gate.TermEnded);
}
