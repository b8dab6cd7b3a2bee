using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Persistence;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Json.OtherServers;

namespace Hexad.Engine.Tests.Json;

/// <summary>JSON writes in the append-only file of another server.</summary>
public sealed class ForeignLogTests
{
    private const string Long = "JSON.SET long $ 12345678901234567890123";

    private static readonly string Emptied = Encoded("SELECT 0", "JSON.SET cart $ {\"tea\":1}", "JSON.DEL cart $.tea");
    private static readonly string Padding = Encoded($"SET padding {new string('x', 5000)}");

    private readonly Family _family = new();
    private readonly NetHost _node;

    public ForeignLogTests() => _node = _family.Add(6379);

    [Theory]
    [InlineData(Valkey, "{}")]
    [InlineData(Stack, "{}")]
    [InlineData(Redis, null)]
    [InlineData("redis-ver 8.0.3", null)]
    public void The_commands_have_the_results_of_the_server_that_the_base_names(string server, string? cart)
    {
        Start(server, Emptied);
        AssertDocument(cart, _family, _node, "cart");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_writer_keeps_its_rules_when_the_file_is_continued(bool isLong)
    {
        Start(Valkey, Emptied + Encoded("JSON.SET cart $.pot 2"));
        if (isLong) _family.Run(_node, $"SET padding {new string('x', 5000)}");
        _family.Run(_node, "JSON.SET own $ [1]");
        _family.Run(_node, "JSON.DEL own $[0]");
        Restart(orderly: false);
        _family.Run(_node, "SHUTDOWN");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => !_node.IsUp, 1000));
        Append(Encoded("SELECT 0", "JSON.SET back $ [1]", "JSON.DEL back $[0]"));
        Restart(orderly: false);
        AssertDocument("{\"pot\":2}", _family, _node, "cart");
        AssertDocument(null, _family, _node, "own");
        AssertDocument("[]", _family, _node, "back");
    }

    [Fact]
    public void A_short_file_that_Hexad_may_have_written_keeps_its_rules()
    {
        Start(Redis, Encoded("SELECT 0", "JSON.SET f $ [0.1,0.7]", "JSON.NUMINCRBY f $[0] 0.2"));
        AssertDocument("[0.30000000000000004,0.7]", _family, _node, "f");
    }

    [Fact]
    public void A_server_that_has_restarted_keeps_its_rules_in_a_long_file()
    {
        Start(Valkey, Encoded("SELECT 0", "SET a 1") + Emptied + Padding);
        AssertDocument("{}", _family, _node, "cart");
    }

    [Theory]
    [InlineData(Long, "beyond 64 bits")]
    [InlineData("JSON.SET missing $.a 1", "created at the root")]
    public void A_write_whose_result_is_not_known_stops_the_start_unless_that_is_ignored(string call, string why)
    {
        Start(Valkey, Encoded("SELECT 0", call, "SET after 1"));
        Assert.Equal(1, _node.ExitCode);
        Assert.Contains(_node.Lines, line => line.Contains(why, StringComparison.Ordinal)
            && line.Contains("propagation-error-behavior ignore", StringComparison.Ordinal));
        _node.Change = static options => (options.AppendOnly, options.PropagationErrorBehavior) = (true, PropagationError.Ignore);
        Restart(orderly: false);
        Assert.Equal("$1\r\n1\r\n", _family.Run(_node, "GET after"));
        _node.Change = static options => options.AppendOnly = true;
        Restart(orderly: true);
        Assert.Equal("$1\r\n1\r\n", _family.Run(_node, "GET after"));
    }

    [Theory]
    [InlineData("#SYNCED:0\r\n", "")]
    [InlineData("", "#REPL:1:0:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\r\n")]
    public void A_file_that_the_last_release_has_continued_has_the_data_that_it_had_there(string before, string after)
    {
        Start(Valkey, Emptied + Encoded(Long) + Padding + before + Encoded("SELECT 0", "JSON.SET cart $ [1] NX") + after);
        AssertDocument("[1]", _family, _node, "cart");
        Assert.Contains(_node.Lines, static line => line.Contains("continued by Hexad 0.3.0", StringComparison.Ordinal));
        _family.Run(_node, "JSON.ARRAPPEND cart $ 2");
        Restart(orderly: true);
        AssertDocument("[1,2]", _family, _node, "cart");
    }

    [Theory]
    [InlineData("{}", null, "SELECT 0", "JSON.SET own $ [1]", "JSON.DEL own $[0]", Long)]
    [InlineData(null, "{\"a\":1}", "JSON.MERGE own $ {\"a\":1}")]
    [InlineData(null, "1", "RPUSH cart 1", "DEL cart", "JSON.SET own $ 1")]
    public void A_short_file_opens_if_the_last_release_may_have_continued_it(string? cart, string? own, params string[] appended)
    {
        Start(Valkey, Emptied + Encoded(appended));
        for (int starts = 0; starts < 2; starts++, Restart(orderly: true))
        {
            AssertDocument(cart, _family, _node, "cart");
            AssertDocument(own, _family, _node, "own");
            _family.Run(_node, $"SET padding {new string('x', 5000)}");
        }
    }

    [Fact]
    public void A_snapshot_with_an_integer_that_is_rounded_opens_with_a_warning()
    {
        Start(Valkey, "", "[12345678901234567890123]");
        AssertDocument("[1.2345678901234568e22]", _family, _node, "saved");
        Assert.Contains(_node.Lines, static line => line.Contains("'saved' in database 0 has an integer", StringComparison.Ordinal));
    }

    private void Start(string server, string commands, string? document = null)
    {
        _node.Disk[AofTests.Manifest] =
            "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n"u8.ToArray();
        _node.Disk[AofTests.Folder + "appendonly.aof.1.base.rdb"] = Encoding.Latin1.GetBytes(Snapshot(server, document));
        _node.Disk[AofTests.Increment] = Encoding.Latin1.GetBytes(commands);
        _node.Change = static options => options.AppendOnly = true;
        Restart(orderly: false);
    }

    private void Append(string commands) =>
        _node.Disk[AofTests.Increment] = [.. _node.Disk[AofTests.Increment], .. Encoding.Latin1.GetBytes(commands)];

    private void Restart(bool orderly)
    {
        _family.Reboot(_node, orderly);
        _family.Net.Run(100);
    }
}
