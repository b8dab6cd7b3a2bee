using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Engine.Tests.Replication;
using Xunit;
using static Hexad.Engine.Tests.Json.OtherServers;

namespace Hexad.Engine.Tests.Json;

/// <summary>JSON writes in the replication stream of another server, which the test plays.</summary>
public sealed class ForeignStreamTests
{
    private const int OfValkey = 1_00_02, OfStack = 2_08_09, OfRedis = 8_08_00;

    private static readonly string History = new('a', 40);

    private readonly Family _family = new();
    private readonly NetHost _primary;
    private readonly NetHost _replica;

    public ForeignStreamTests()
    {
        _primary = _family.Add(6379);
        _primary.IsFrozen = true;
        _replica = _family.Add(6380, static options => (options.AppendOnly, options.DisklessSyncDelaySeconds) = (true, 0));
    }

    // Recorded from valkey-json 1.0.2 in Valkey 9.1: the result, the document before, and the call on the key k.
    [Fact]
    public void The_writes_of_Valkey_have_its_results_on_a_replica_on_its_replica_and_after_a_restart()
    {
        string[][] rows = [.. Conversation.Data("valkey-json-writes.tsv").TrimEnd().Split('\n').Select(static row => row.Split('\t'))];
        Follow(OfValkey);
        NetHost below = _family.Add(6381);
        _family.Follow(below, _replica);
        for (int i = 0; i < rows.Length; i++)
        {
            string[] call = [.. rows[i][2..].Select(argument => argument == "k" ? $"k{i}" : Wire(argument))];
            _primary.Say(Command("JSON.SET", $"k{i}", "$", Wire(rows[i][1])) + Command(call));
        }

        _family.Net.Run(100);
        Assert.DoesNotContain("replica_apply_failures", _family.Run(_replica, "INFO replication"), StringComparison.Ordinal);
        _family.AwaitUp(below);
        for (int i = 0; i < rows.Length; i++) AssertDocument(rows[i][0], _family, below, $"k{i}");
        _family.Reboot(_replica, orderly: false);
        _family.Net.Run(100);
        for (int i = 0; i < rows.Length; i++) AssertDocument(rows[i][0], _family, _replica, $"k{i}");
    }

    [Theory]
    [InlineData(OfValkey, "{\"tea\":1}", "JSON.DEL k $.tea", "{}")]
    [InlineData(OfStack, "{\"tea\":1}", "JSON.DEL k $.tea", "{}")]
    [InlineData(OfStack, "[1,[2]]", "JSON.FORGET k $..*", "[]")]
    [InlineData(8_00_01, "{\"tea\":1}", "JSON.DEL k $.tea", null)]
    [InlineData(OfRedis, "{\"tea\":1}", "JSON.DEL k $.tea", null)]
    [InlineData(OfStack, "[12345678901234567890,7]", "JSON.NUMINCRBY k $[0] 1", "[1.2345678901234567e19,7]")]
    [InlineData(OfRedis, "[12345678901234567890,7]", "JSON.NUMINCRBY k $[0] 1", "[12345678901234567891,7]")]
    [InlineData(OfRedis, "{\"a\":1,\"b\":[1]}", "JSON.MSET k $.a 2 k $.b[0] 3 k $.c 4", "{\"a\":2,\"b\":[3],\"c\":4}")]
    [InlineData(OfValkey, "{\"a\":1}", "JSON.MSET k $.a {} k $.a.b 3", "{\"a\":{\"b\":3}}")]
    [InlineData(2_08_14, "{\"a\":1,\"ab\":2,\"c\":0}", "JSON.DEL k $[?(@>0)]", "{\"c\":0}")]
    [InlineData(OfRedis, "[1.5,2.5]", "JSON.NUMINCRBY k $[0] 1", "[2.5,2.5]")]
    public void A_write_has_the_result_of_the_module_that_the_primary_names(int module, string document, string call, string? result)
    {
        Follow(module);
        string stream = Encoded($"JSON.SET k $ {document}", "MULTI", call, "EXEC");
        _primary.Say(stream);
        AssertDocument(result, _family, _replica, "k");
        Assert.Equal(stream.Length, _replica.Node.Replication.Offset.Value);
    }

    [Theory]
    [InlineData(OfValkey, "[1]", "JSON.ARRAPPEND k $ 12345678901234567890123", "beyond 64 bits")]
    [InlineData(OfValkey, "{}", "JSON.SET k $[\"a/b\"] 1", "has a '/'")]
    [InlineData(OfValkey, "{\"a\\\\b\":1}", "JSON.DEL k $[\"a\\\\b\"]", "an escape")]
    [InlineData(OfValkey, "[\"a\"]", "JSON.STRAPPEND k $[0] \"\\u0000\"", "U+0000")]
    [InlineData(OfValkey, "[{},{\"a\":1}]", "JSON.SET k $[*].a 2", "the old value")]
    [InlineData(OfValkey, "[[[1]]]", "JSON.ARRPOP k $..*", "contain each other")]
    [InlineData(OfValkey, "{}", "JSON.MERGE k $ {\"a\":1}", "no such command")]
    [InlineData(OfStack, "[0,1,2,3,4,5,6,7,8,9,10]", "JSON.SET k $[*] 0", "begins with that of another")]
    [InlineData(OfStack, "{\"a\":1,\"b\":0}", "JSON.DEL k $[?(@>0)]", "members of an object")]
    [InlineData(OfStack, "[[1,2],[3]]", "JSON.DEL k $[?(@[*]==1)]", "several matches")]
    [InlineData(OfRedis, "[1,2,3]", "JSON.DEL k $[0,0]", "repeat")]
    [InlineData(OfRedis, "{\"a\":{}}", "JSON.MSET k $.a [] k $.a.b 1", "earlier write")]
    [InlineData(OfRedis, "[1.5,2.5]", "JSON.NUMINCRBY k $[0] 0.1", "array of numbers")]
    public void A_write_whose_result_is_not_known_is_neither_applied_nor_confirmed(int module, string document, string call, string why)
    {
        Follow(module);
        string before = Encoded($"JSON.SET k $ {document}");
        _primary.Say(before + Encoded(call, "SET after 1"));
        AssertDocument(document, _family, _replica, "k");
        Assert.Equal(before.Length, _replica.Node.Replication.Offset.Value);
        Assert.False(_replica.Node.Replication.Replica.IsLinkUp);
        Assert.Contains(_replica.Lines, line => line.Contains("on the key 'k'", StringComparison.Ordinal)
            && line.Contains(why, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("call", "$.tea", true)]
    [InlineData("call", "$", false)]
    [InlineData("pcall", "$.tea", true)]
    public void A_script_is_not_confirmed_if_a_write_of_it_has_another_result_here(string function, string path, bool differs)
    {
        Follow(OfStack);
        string before = Encoded("JSON.SET k $ {\"tea\":1}");
        string script = Command("EVAL", $"redis.{function}('JSON.DEL', 'k', '{path}')", "0");
        _primary.Say(before + script);
        AssertDocument(differs ? "{\"tea\":1}" : null, _family, _replica, "k");
        Assert.Equal(before.Length + (differs ? 0 : script.Length), _replica.Node.Replication.Offset.Value);
        Assert.Equal(differs, _replica.Lines.Exists(static line => line.Contains("a script calls it", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_payload_with_an_integer_that_is_rounded_is_not_confirmed()
    {
        Follow(OfValkey);
        _primary.Say(Command("RESTORE", "k", "0", Payload("[12345678901234567890123]")));
        Assert.Equal(0, _replica.Node.Replication.Offset.Value);
        Assert.False(_replica.Node.Replication.Replica.IsLinkUp);
    }

    [Fact]
    public void A_new_document_of_Valkey_does_not_expire()
    {
        Follow(OfValkey);
        _primary.Say(Encoded("JSON.SET k $ 1", "PEXPIREAT k 9000000000000", "JSON.SET k $ 2"));
        Assert.Equal(":-1\r\n", _family.Run(_replica, "TTL k"));
    }

    [Fact]
    public void A_primary_that_refuses_to_name_itself_is_known_by_its_snapshot()
    {
        Introduce("-ERR unknown command 'HELLO'\r\n+OK\r\n");
        Copy(Snapshot(Valkey));
        _family.AwaitUp(_replica);
        _primary.Say(Encoded("JSON.SET k $ [1]", "JSON.DEL k $[0]"));
        AssertDocument("[]", _family, _replica, "k");
    }

    [Fact]
    public void A_partial_resynchronization_after_a_restart_has_the_rules_of_the_primary()
    {
        Follow(OfValkey);
        _primary.Say(Encoded("JSON.SET k $ [1]"));
        _family.Net.Run(100);
        _family.Reboot(_replica, orderly: true);
        Introduce(Hello(OfValkey));
        _primary.Say($"+CONTINUE {History}\r\n{Encoded("JSON.DEL k $[0]")}");
        AssertDocument("[]", _family, _replica, "k");
    }

    [Fact]
    public void After_a_takeover_a_replica_that_lacks_a_write_of_the_old_primary_gets_its_result()
    {
        Follow(OfValkey);
        NetHost behind = _family.Add(6381);
        _family.Follow(behind, _replica);
        _primary.Say(Encoded("JSON.SET k $ [1]"));
        _family.Net.Run(10);
        behind.IsFrozen = true;
        _primary.Say(Encoded("JSON.DEL k $[0]"));
        _family.Run(_replica, "REPLICAOF NO ONE");
        _family.Run(_replica, "JSON.SET own $ [1]");
        behind.IsFrozen = false;
        Assert.NotEqual(-1, _family.Net.RunUntil(() => behind.Node.Replication.Offset == _replica.Node.Replication.Offset, 100_000));
        _family.Run(_replica, "JSON.DEL own $[0]");
        _family.Net.Run(10);
        AssertDocument("[]", _family, behind, "k");
        AssertDocument(null, _family, behind, "own");
    }

    [Fact]
    public void A_snapshot_with_an_integer_that_would_be_rounded_is_not_followed()
    {
        Introduce(Hello(OfValkey));
        Copy(Snapshot(Valkey, "[12345678901234567890123]"));
        _family.Net.Run(100);
        Assert.False(_replica.Node.Replication.Replica.IsLinkUp);
        Assert.Contains(_replica.Lines, static line => line.Contains("'saved' in database 0 has an integer", StringComparison.Ordinal));
    }

    [Fact]
    public void A_replica_repeats_a_write_that_a_client_would_be_refused()
    {
        string call = "JSON.DEL k $[?(@=~'a{2000}b')]", text = new('a', 3000);
        Follow(OfRedis);
        _primary.Say(Encoded($"JSON.SET k $ [0,\"{text}b\"]"));
        Assert.StartsWith("-ERR the path takes", _family.Run(_replica, call.Replace("DEL", "GET")), StringComparison.Ordinal);
        _primary.Say(Encoded(call));
        AssertDocument("[0]", _family, _replica, "k");
    }

    private static string Wire(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    // The replies to HELLO and to REPLCONF version.
    private static string Hello(int module)
    {
        static string Bulks(params string[] texts) => Command(texts)[(Command(texts).IndexOf('\n') + 1)..];
        bool isValkey = module == OfValkey;
        return $"*8\r\n{Bulks("server", isValkey ? "valkey" : "redis", "version", "9.1.0", "proto")}:2\r\n{Bulks("modules")}*1\r\n"
            + $"*8\r\n{Bulks("name", isValkey ? "json" : "ReJSON", "ver")}:{module}\r\n{Bulks("path", "", "args")}*0\r\n"
            + (isValkey ? "+OK\r\n" : "-ERR Unrecognized REPLCONF option: version\r\n");
    }

    private void Follow(int module)
    {
        Introduce(Hello(module));
        Copy(Snapshot(module == OfValkey ? Valkey : Stack));
        _family.AwaitUp(_replica);
        _family.Net.Run(200);
    }

    private void Introduce(string replies)
    {
        _family.Net.Run(100);
        _family.Run(_replica, "REPLICAOF 127.0.0.1 6379");
        _family.Net.Run(200);
        _primary.Say($"+PONG\r\n+OK\r\n+OK\r\n{replies}");
    }

    private void Copy(string snapshot) => _primary.Say($"+FULLRESYNC {History} 0\r\n${snapshot.Length}\r\n{snapshot}");
}
