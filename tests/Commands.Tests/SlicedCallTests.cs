using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Calls that take several iterations: on a set of few, very long vectors, every search and insertion does.</summary>
public sealed class SlicedCallTests
{
    private const int Elements = 40;
    private readonly SeededRandom _random = new(1);
    private readonly TestNode _node = new();
    private readonly TestClient _client;
    private readonly TestClient _other;

    public SlicedCallTests()
    {
        (_client, _other) = (_node.Connect(), _node.Connect());
        for (int i = 0; i < Elements; i++) Assert.Equal(":1\r\n", Finish(_client.Run(Add($"e{i}"))));
        _other.Run("CONFIG RESETSTAT");
        _node.Sink.Take();
    }

    [Fact]
    public void Others_are_served_during_a_long_search_and_its_pipeline_keeps_its_order()
    {
        string expected = _other.Run("VSIM v ELE e0 NOTHREAD");
        Assert.StartsWith("*10\r\n$2\r\ne0\r\n", expected);
        Assert.Equal("+PONG\r\n", _client.Raw("PING\r\nVSIM v ELE e0\r\nECHO last\r\n"));
        Assert.Equal("+PONG\r\n", _other.Run("PING"));
        Assert.Equal(expected + "$4\r\nlast\r\n", Finish(""));
        Assert.Contains("cmdstat_vsim:calls=2,", _other.Run("INFO commandstats"), StringComparison.OrdinalIgnoreCase);
        Assert.Contains("keyspace_hits:2\r\n", _other.Run("INFO stats"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_insertion_takes_effect_once_with_its_reply()
    {
        TestClient monitor = _node.Connect();
        monitor.Run("MONITOR");
        string add = Add("new");
        Assert.Equal("", _client.Run(add));
        Assert.Equal("", _node.Sink.Take());
        Assert.Equal(":1\r\n", Finish(""));
        Assert.True(add == _node.Sink.Take());
        Assert.Equal(2, monitor.Read().Split("\"VADD\"").Length);
    }

    [Theory]
    [InlineData("DEL v", ":1\r\n")]
    [InlineData("SET v text", "-WRONGTYPE")]
    [InlineData("EVAL redis.call('DEL','v');redis.call('VADD','v','VALUES',1,1,'a') 0", "-ERR asked quantization")]
    [InlineData("CONFIG SET maxmemory 1", "-OOM")]
    [InlineData("REPLICAOF 127.0.0.1 1", "-READONLY")]
    public void An_insertion_is_judged_by_what_is_there_when_it_ends(string meanwhile, string reply)
    {
        Assert.Equal("", _client.Run(Add("new")));
        _other.Run(meanwhile);
        Assert.StartsWith(reply, Finish(""));
    }

    [Fact]
    public void A_refused_call_leaves_no_progress_to_the_next()
    {
        _client.Run(Add("new"));
        _other.Run("CONFIG SET maxmemory 1");
        Assert.StartsWith("-OOM", Finish(""));
        Assert.Equal("*1\r\n$2\r\ne7\r\n", Finish(_client.Run("VSIM v ELE e7 COUNT 1")));
    }

    [Fact]
    public void An_insertion_waits_for_the_end_of_a_pause()
    {
        _client.Run(Add("new"));
        _other.Run("CLIENT PAUSE 100000 WRITE");
        for (int i = 0; i < 100; i++) _node.Tick();
        Assert.Equal($":{Elements}\r\n", _other.Run("VCARD v"));
        _other.Run("CLIENT UNPAUSE");
        Assert.Equal(":1\r\n", Finish(""));
    }

    [Fact]
    public void What_holds_for_one_call_holds_for_all_its_slices()
    {
        Assert.Equal("+PONG\r\n", Finish(_client.Raw("CLIENT REPLY SKIP\r\nVSIM v ELE e0\r\nPING\r\n")));
    }

    [Fact]
    public void Transactions_scripts_and_the_option_run_a_call_at_once()
    {
        Assert.EndsWith("*1\r\n*1\r\n$2\r\ne0\r\n", _client.Raw("MULTI\r\nVSIM v ELE e0 COUNT 1\r\nEXEC\r\n"));
        Assert.Equal("*1\r\n$2\r\ne0\r\n", _client.Call("EVAL", "return redis.call('VSIM', 'v', 'ELE', 'e0', 'COUNT', 1)", "0"));
        _client.Run("CONFIG SET vset-force-single-threaded-execution yes");
        Assert.Equal(":1\r\n", _client.Run(Add("new")));
    }

    // Letters are the bytes of valid floats.
    private string Add(string name) => "VADD v FP32 "
        + Encoding.ASCII.GetString([.. Enumerable.Range(0, 4 * 65536).Select(_ => (byte)('A' + _random.Below(3)))])
        + $" {name} NOQUANT EF 1000";

    private string Finish(string reply)
    {
        for (int i = 0; i < 1000 && reply.Length == 0; i++)
        {
            _node.Tick();
            reply = _client.Read();
        }

        return reply;
    }
}
