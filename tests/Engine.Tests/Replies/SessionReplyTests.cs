using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Replies;

/// <summary>What transactions, monitors and scripts reply in states that random calls do not reach.</summary>
public sealed partial class SessionReplyTests
{
    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _client;

    public SessionReplyTests()
    {
        _host = _family.Add(7001);
        _client = _host.Connect();
    }

    [Fact]
    public void A_transaction_that_needs_no_memory_runs_at_the_limit()
    {
        foreach (string call in (string[])["SET k v", "CONFIG SET maxmemory 1", "MULTI", "GET k", "DEL k"]) _client.Run(call);
        Assert.Equal("*2\r\n$1\r\nv\r\n:1\r\n", _client.Run("EXEC"));
    }

    [Theory]
    [InlineData("LREM k -9223372036854775808 v", "-ERR value is out of range")]
    [InlineData("ZINCRBY k NX m", "-ERR syntax error")]
    [InlineData("XADD k ACKED KEEPREF 1 f v", "-ERR Invalid stream ID")]
    [InlineData("EVAL return(cjson.decode('1\\0')) 0", "-ERR user_script:1: JSON parser does not support UTF-16")]
    public void A_rare_mistake_has_the_error_of_Redis(string call, string error) => Assert.StartsWith(error, _client.Run(call));

    [Fact]
    public void Tracked_prefixes_are_listed_in_order()
    {
        _client.Run("CLIENT TRACKING ON BCAST PREFIX b PREFIX a");
        Assert.EndsWith("*2\r\n$1\r\na\r\n$1\r\nb\r\n", _client.Run("CLIENT TRACKINGINFO"));
    }

    [Fact]
    public void Queued_calls_count_for_the_limit_of_the_query_buffer()
    {
        _client.Run("CONFIG SET client-query-buffer-limit 1mb");
        _client.Run("MULTI");
        Assert.Equal("+QUEUED\r\n", _client.Call("ECHO", new string('v', 600_000)));
        _client.Call("ECHO", new string('v', 600_000));
        Assert.True(_client.IsClosed);
        Assert.Contains("client_query_buffer_limit_disconnections:1\r\n", _family.Run(_host, "INFO stats"));
    }

    [Theory]
    [InlineData("OFF")]
    [InlineData("SKIP")]
    public void Replies_cannot_be_turned_off_within_a_transaction(string mode)
    {
        _client.Run("MULTI");
        Assert.Equal("-ERR Command 'client|reply' not allowed inside a transaction\r\n", _client.Run($"CLIENT REPLY {mode}"));
        Assert.StartsWith("-EXECABORT", _client.Run("EXEC"));
    }

    [Fact]
    public void A_monitor_of_a_replica_sees_what_the_primary_sends()
    {
        NetHost replica = _family.Add(7002);
        _family.Follow(replica, _host);
        NetClient monitor = replica.Connect();
        monitor.Run("MONITOR");
        foreach (string call in (string[])["SET k v", "MULTI", "INCR n", "DEL k", "EXEC"]) _client.Run(call);
        _family.AwaitSame(replica, _host);
        Assert.Equal(["SET", "MULTI", "INCR", "DEL", "EXEC"],
            MonitoredCommand().Matches(monitor.ReadAll()).Select(line => line.Groups[1].Value));
    }

    [Theory]
    [InlineData("true", "[[],{},[1,[]]]")]
    [InlineData("false", "[{},{},[1,{}]]")]
    public void Empty_JSON_arrays_stay_arrays_if_the_script_asks_for_it(string setting, string json)
    {
        string script = $"cjson.decode_array_with_array_mt({setting}) return cjson.encode(cjson.decode('[[],{{}},[1,[]]]'))";
        Assert.Equal($"${json.Length}\r\n{json}\r\n", _client.Call("EVAL", script, "0"));
    }

    [GeneratedRegex("""\[0 127\.0\.0\.1:7001\] "(\w+)""")]
    private static partial Regex MonitoredCommand();
}
