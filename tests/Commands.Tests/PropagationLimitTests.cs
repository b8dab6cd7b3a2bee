using System;
using System.Linq;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Calls that propagate more than their arguments stay within the free memory, but always get an eighth of all.</summary>
public sealed class PropagationLimitTests
{
    private const int LimitBytes = 450_000, ProgramBytes = 128 << 20;

    private static readonly string Long = new('x', 100_000);

    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public PropagationLimitTests()
    {
        _client = _node.Connect();
        for (int i = 0; i < 10; i++) _client.Run($"SADD s {i}{Long}");
        _client.Run($"SET long {Long}");
        _client.Run($"SETRANGE filling {8 * LimitBytes} x");
        Cap(8 * LimitBytes);
        _node.Sink.Take();
    }

    [Fact]
    public void A_script_may_use_the_free_memory_and_no_more()
    {
        const string Writes = "for i = 1, ARGV[2] do redis.call('SET', 'k', ARGV[1]) end";
        Cap(ProgramBytes + (64 << 20));
        Assert.Equal("$-1\r\n", _client.Call("EVAL", Writes, "0", Long, "260"));
        Assert.Equal(260, _node.Sink.Lines.Count(static line => line.Contains(Long, StringComparison.Ordinal)));
        Assert.StartsWith("-ERR The writes of one script", _client.Call("EVAL", Writes, "0", Long, "300"), StringComparison.Ordinal);
        _client.Run($"SETRANGE filling {30 << 20} x");
        Assert.StartsWith("-ERR The writes of one script", _client.Call("EVAL", Writes, "0", Long, "260"), StringComparison.Ordinal);
    }

    [Fact]
    public void Results_may_use_the_free_memory()
    {
        _client.Run("DEL filling");
        Cap(ProgramBytes + (8 << 20));
        Assert.Equal(":10\r\n", _client.Run("SORT s BY nosort GET # STORE d"));
        Assert.StartsWith("*9\r\n", _client.Run("SPOP s 9"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_of_a_script_that_nobody_receives_has_no_such_limit()
    {
        _node.Sink.IsWanted = false;
        Assert.Equal("+OK\r\n", _client.Call("EVAL", "return redis.call('SET', 'k', ARGV[1]:rep(5))", "0", Long));
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 9)]
    public void A_pop_ends_when_the_limit_is_reached(bool isPropagating, int popped)
    {
        _node.Sink.IsWanted = isPropagating;
        Assert.StartsWith($"*{popped}\r\n", _client.Run("SPOP s 9"), StringComparison.Ordinal);
        Assert.Equal($":{10 - popped}\r\n", _client.Run("SCARD s"));
        Assert.Equal(isPropagating ? popped : 0, _node.Sink.Lines.Count(static line => line.StartsWith("SREM", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_sort_whose_result_is_too_long_stores_nothing()
    {
        Assert.StartsWith("-ERR The result is too long", _client.Run("SORT s BY nosort GET # STORE long"), StringComparison.Ordinal);
        Assert.Equal(("", "+string\r\n"), (_node.Sink.Take(), _client.Run("TYPE long")));
        Assert.Equal(":4\r\n", _client.Run("SORT s BY nosort GET # LIMIT 0 4 STORE d"));
    }

    [Fact]
    public void A_union_whose_result_is_too_long_is_propagated_as_called()
    {
        _client.Run("ZUNIONSTORE d 1 s AGGREGATE COUNT");
        Assert.Equal("ZUNIONSTORE d 1 s AGGREGATE COUNT", _node.Sink.Take());
    }

    [Fact]
    public void A_script_fails_at_the_write_that_would_exceed_the_limit()
    {
        string reply = _client.Call("EVAL", "for i = 1, 9 do redis.call('RPUSH', 'l', ARGV[1]) end", "0", Long);
        Assert.StartsWith($"-ERR The writes of one script may have at most {LimitBytes} bytes", reply, StringComparison.Ordinal);
        Assert.Equal(":4\r\n", _client.Run("LLEN l"));
    }

    private void Cap(long bytes)
    {
        _node.Host.CapBytes = bytes;
        _client.Call("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0"); // The node reads the size of the memory again.
    }
}
