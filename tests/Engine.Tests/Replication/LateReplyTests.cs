using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Persistence;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>Without a durable shard, too, a reply that comes later than its write claims nothing that has stopped being true.</summary>
public sealed class LateReplyTests
{
    private readonly Family _family = new();
    private readonly NetHost _first, _second;
    private readonly NetClient _client;

    public LateReplyTests()
    {
        (_first, _second) = (_family.Add(6379, MemberFiles.Always), _family.Add(6380, MemberFiles.Always));
        _family.Follow(_second, _first);
        _family.Net.Run(1500);
        _client = _first.Connect();
    }

    [Theory]
    [InlineData("WAIT 1 100", ":1\r\n")]
    [InlineData("WAITAOF 1 1 2000", "*2\r\n:1\r\n:1\r\n")]
    public void No_copy_is_counted_for_a_write_that_a_full_copy_has_replaced(string wait, string confirmed)
    {
        _family.Run(_second, "REPLICAOF NO ONE");
        Assert.Equal("+OK\r\n", Ask("SET lost 1"));
        _family.Run(_second, "SET other " + new string('x', 200));
        FailOverAndBack();
        Assert.Equal("$-1\r\n", Ask("GET lost"));
        Assert.Equal(confirmed.Replace(":1", ":0", StringComparison.Ordinal), Ask(wait));
        Assert.Equal(("+OK\r\n", confirmed), (Ask("SET next 1"), Ask(wait)));
    }

    [Fact]
    public void A_write_that_has_outlasted_two_failovers_is_counted()
    {
        Assert.Equal("+OK\r\n", Ask("SET a 1"));
        _family.AwaitSame(_second, _first);
        _family.Run(_second, "REPLICAOF NO ONE");
        FailOverAndBack();
        Assert.Equal(":1\r\n", Ask("WAIT 1 100"));
    }

    [Theory]
    [InlineData(true, "SET a 1")]
    [InlineData(false, "SET a 1")]
    [InlineData(false, "MULTI\r\nSET a 1\r\nGET a\r\nEXEC")]
    [InlineData(false, "EVAL \"return redis.call('incr', 'a')\" 0")]
    public void A_write_that_waits_for_the_log_fails_if_the_node_loses_its_role_or_its_replica(bool isDemoted, string write)
    {
        _family.Run(_first, "CONFIG SET min-replicas-to-write 1");
        NetClient reader = _first.Connect();
        _first.SyncMs = 200;
        _client.Send(Encoding.ASCII.GetBytes(write + "\r\n"));
        reader.Run("EXISTS b");
        _family.Net.Run(10);
        if (isDemoted) Assert.Equal("+OK\r\n", _family.Run(_first, "REPLICAOF 127.0.0.1 6381"));
        else _second.Kill();
        _family.Net.Run(500);
        Assert.Matches(@"^(\+(OK|QUEUED)\r\n){0,3}-UNCOMMITTED", _client.Read());
        Assert.Equal((":0\r\n", false), (reader.Read(), reader.IsClosed));
    }

    [Theory]
    [InlineData("MULTI\r\nGET old\r\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n$-1\r\n")]
    [InlineData("EVAL \"return redis.call('get', 'old')\" 0", "$-1\r\n")]
    [InlineData("GET old\r\nPUBLISH channel message", "$-1\r\n:0\r\n")]
    public void A_call_that_needs_no_replicas_is_answered_without_them_although_it_waits_for_the_log(string calls, string replies)
    {
        _first.Node.State.Options.EnableDebugCommand = Options.ProtectedAction.Yes;
        Assert.Equal("+OK\r\n", Ask("DEBUG SET-ACTIVE-EXPIRE 0"));
        Ask("SET old 1 PX 100");
        Assert.Equal("+OK\r\n", Ask("CONFIG SET min-replicas-to-write 2"));
        _family.Net.Run(200);
        _first.SyncMs = 50;
        _client.Send(Encoding.ASCII.GetBytes(calls + "\r\n"));
        _family.Net.Run(500);
        Assert.Equal((replies, false), (_client.Read(), _client.IsClosed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_with_a_sick_disk_holds_a_limited_part_of_its_log_and_writes_a_new_one(bool isFull)
    {
        _second.Node.Storage.Aof.Writer.MaxWaitingBytes = 10_000;
        if (isFull) _second.WriteFault = "No space left on device";
        else _second.SyncMs = 30_000;
        for (int i = 0; i < 60; i++)
        {
            Assert.Equal("+OK\r\n", Ask($"SET key{i} {new string('x', 1000)}"));
            _family.Net.Run(400);
        }

        Assert.InRange(_second.Node.Storage.Aof.Writer.BufferedBytes, 0, 12_000);
        Assert.Equal("*2\r\n:1\r\n:0\r\n", Ask("WAITAOF 1 1 100"));
        (_second.WriteFault, _second.SyncMs) = (null, 1);
        _family.Net.Run(70_000);
        Assert.Equal("*2\r\n:1\r\n:1\r\n", Ask("WAITAOF 1 1 2000"));
        _first.Kill();
        _family.Reboot(_second, orderly: false);
        _family.Net.Run(200);
        Assert.Equal(60, _second.KeyCount());
    }

    private void FailOverAndBack()
    {
        _family.Follow(_first, _second);
        _family.Run(_first, "REPLICAOF NO ONE");
        _family.Follow(_second, _first);
    }

    private string Ask(string line) => NetScene.Await(_family.Net, _client, line);
}
