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
        AssertGuessed(true);
    }

    [Theory]
    [InlineData("", null, false)]
    [InlineData("", null, true)]
    [InlineData("valkey", "{}", true)]
    [InlineData("redis-7.4.2", "{}", false)]
    [InlineData("redis-8.8", null, false)]
    [InlineData("hexad", null, false)]
    public void A_file_that_names_no_server_is_reported_until_the_operator_names_one(string source, string? cart, bool isLong)
    {
        Start(server: null, Emptied + (isLong ? Padding : ""));
        AssertGuessed(true);
        _family.Run(_node, "JSON.SET own $ [1]");
        _family.Run(_node, "JSON.DEL own $[0]");
        _family.Run(_node, $"SET padding {new string('x', 5000)}");

        // The file remembers the name.
        foreach (string option in (string[])[source.Length > 0 ? source : "auto", "auto"])
        {
            _node.Change = options => (options.AppendOnly, options.AppendJsonSource) = (true, option);
            Restart(orderly: isLong);
            AssertDocument(cart, _family, _node, "cart");
            AssertDocument(null, _family, _node, "own");
            AssertGuessed(source.Length == 0);
        }
    }

    [Theory]
    [InlineData("JSON.SET k $ [1,2]", "JSON.DEL k $[0]", false)]
    [InlineData("JSON.SET k $ {}", "JSON.MERGE k $ {\"a\":1}", false)]
    [InlineData("JSON.SET k $ [\"a\"]", "JSON.CLEAR k $[0]", true)]
    [InlineData("JSON.SET k $ [0.1,0.7]", "JSON.NUMINCRBY k $[0] 0.2", true)]
    [InlineData("JSON.SET k $ [1]", "EVAL redis.call('JSON.DEL','k','$[0]') 0", true)]
    public void Only_a_write_whose_result_depends_on_the_server_is_reported(string first, string second, bool depends)
    {
        Start(server: null, Encoded(first, second));
        AssertGuessed(depends);
    }

    [Fact]
    public void The_writes_of_Hexad_are_not_reported_but_those_of_a_server_that_continues_its_file()
    {
        Start(server: null, "#SYNCED:0\r\n" + Emptied + Padding);
        AssertGuessed(false);
        Start(server: null, "");
        _family.Run(_node, "JSON.SET own $ [1]");
        _family.Run(_node, "JSON.DEL own $[0]");
        Restart(orderly: false);
        AssertGuessed(false);
        _family.Run(_node, "SHUTDOWN");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => !_node.IsUp, 1000));
        Append(Emptied);
        Restart(orderly: false);
        AssertGuessed(true);
    }

    [Theory]
    [InlineData(Redis, "redis-8.8.0", "JSON.SET f $ [0.1,0.7]", "JSON.NUMINCRBY f $[0] 0.2", "array of numbers")]
    [InlineData(Stack, "auto", "JSON.SET k $ [1]", "EVAL redis.call('JSON.DEL','k','$[0]') 0", "a script calls it")]
    public void A_write_of_a_known_server_is_not_guessed_at(string server, string source, string first, string second, string why)
    {
        Start(server, Encoded("SELECT 0", first, second), source: source);
        Assert.Equal(1, _node.ExitCode);
        Assert.Contains(_node.Lines, line => line.Contains(why, StringComparison.Ordinal));
    }

    [Fact]
    public void RESTORE_rounds_an_integer_only_if_the_operator_accepts_that()
    {
        Start(server: null, "");
        string[] call = ["RESTORE", "k", "0", Payload("[12345678901234567890123]"), "REPLACE"];
        _family.Run(_node, "JSON.SET k $ 1");
        Assert.Matches("^-ERR .*beyond 64 bits.*propagation-error-behavior ignore", _node.Connect().Call(call));
        AssertDocument("1", _family, _node, "k");
        _family.Run(_node, "CONFIG SET propagation-error-behavior ignore");
        _node.Connect().Call(call);
        _family.Net.Run(100);
        Restart(orderly: true);
        AssertDocument("[1.2345678901234568e22]", _family, _node, "k");
        Assert.Contains(_node.Lines, static line => line.Contains("'k' in database 0 has an integer", StringComparison.Ordinal));
    }

    [Fact]
    public void A_value_that_comes_in_parts_is_not_rounded_either()
    {
        Start(server: null, "");
        string payload = Payload("[12345678901234567890123]");
        NetClient client = _node.Connect();
        string replies = client.Call("RESTORE-PART", "k", "BEGIN")
            + client.Call("RESTORE-PART", "k", "ADD", $"{(int)payload[^10]}", payload) + client.Call("RESTORE-PART", "k", "END", "0");
        _family.Net.Run(100);
        Assert.Matches("^\\+OK\r\n-ERR .*beyond 64 bits.*\r\n-ERR ", replies + client.Read());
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

    private void AssertGuessed(bool isGuessed)
    {
        Assert.Contains($"json_source_guessed:{(isGuessed ? 1 : 0)}", _family.Run(_node, "INFO persistence"), StringComparison.Ordinal);
        Assert.Equal(isGuessed, _node.Lines.Exists(static line => line.Contains("with aof-json-source", StringComparison.Ordinal)));
    }

    // Without a server, the base is an empty list of commands.
    private void Start(string? server, string commands, string? document = null, string source = "auto")
    {
        string name = "appendonly.aof.1.base." + (server is null ? "aof" : "rdb");
        _node.Disk[AofTests.Manifest] = Encoding.ASCII.GetBytes($"file {name} seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n");
        _node.Disk[AofTests.Folder + name] = server is null ? [] : Encoding.Latin1.GetBytes(Snapshot(server, document));
        _node.Disk[AofTests.Increment] = Encoding.Latin1.GetBytes(commands);
        _node.Change = options => (options.AppendOnly, options.AppendJsonSource) = (true, source);
        Restart(orderly: false);
    }

    private void Append(string commands) =>
        _node.Disk[AofTests.Increment] = [.. _node.Disk[AofTests.Increment], .. Encoding.Latin1.GetBytes(commands)];

    private void Restart(bool orderly)
    {
        _node.Lines.Clear();
        _family.Reboot(_node, orderly);
        _family.Net.Run(100);
    }
}
