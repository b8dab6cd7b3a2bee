using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire;
using Xunit;

namespace Hexad.Commands.Tests;

public sealed class JsonCommandTests
{
    private const string Ok = "+OK\r\n";

    private readonly TestNode _node = new(static options => options.EnableDebugCommand = Options.ProtectedAction.Yes);
    private readonly TestClient _client;

    public JsonCommandTests() => _client = _node.Connect();

    private Databases Databases => _node.Node.State.Databases;

    // Recorded from RedisJSON 8.8.0 in Redis 8.8, without what docs/reference/differences.md lists. The last payload is one of
    // valkey-json 1.0.2.
    [Theory]
    [InlineData("json-resp2.tsv")]
    [InlineData("json-resp3.tsv")]
    [InlineData("json-payloads.tsv")]
    public void The_replies_are_those_of_Redis(string file)
    {
        string differences = RecordedReplies.Compare(_client, file);
        Assert.True(differences.Length == 0, differences);
        Databases.Validate();
    }

    [Theory]
    [InlineData("JSON.SET k $.n 2", "json.set")]
    [InlineData("JSON.MSET k $.m 2", "json.mset")]
    [InlineData("JSON.MERGE k $ {\"n\":null}", "json.merge")]
    [InlineData("JSON.DEL k $.n", "json.del")]
    [InlineData("JSON.FORGET k", "json.del")]
    [InlineData("JSON.CLEAR k $.a", "json.clear")]
    [InlineData("JSON.TOGGLE k $.b", "json.toggle")]
    [InlineData("JSON.NUMINCRBY k $.n 2", "json.numincrby")]
    [InlineData("JSON.NUMMULTBY k $.n 2", "json.nummultby")]
    [InlineData("JSON.NUMPOWBY k $.n 2", "json.numpowby")]
    [InlineData("JSON.STRAPPEND k $.s \"y\"", "json.strappend")]
    [InlineData("JSON.ARRAPPEND k $.a 2", "json.arrappend")]
    [InlineData("JSON.ARRINSERT k $.a 0 2", "json.arrinsert")]
    [InlineData("JSON.ARRPOP k $.a", "json.arrpop")]
    [InlineData("JSON.ARRTRIM k $.a 1 1", "json.arrtrim")]
    [InlineData("JSON.SET k $.n 2 NX", null)]
    [InlineData("JSON.DEL k $.none", null)]
    [InlineData("JSON.NUMINCRBY k $.s 1", null)]
    [InlineData("JSON.ARRINSERT k $.a 5 2", null)]
    public void A_write_that_changes_something_is_propagated_and_published(string call, string? eventName)
    {
        _client.Run("JSON.SET k $ {\"n\":3,\"b\":true,\"s\":\"x\",\"a\":[1]}");
        _client.Run("CONFIG SET notify-keyspace-events Kd");
        TestClient listener = _node.Connect();
        listener.Run("SUBSCRIBE __keyspace@0__:k");
        _node.Sink.Take();
        _client.Run(call);
        Assert.Equal(eventName is null ? "" : call, _node.Sink.Take());
        Assert.Equal(eventName is null ? [] : [eventName], listener.Read().Split("\r\n").Where(static line => line.StartsWith('j')));
        Databases.Validate();
    }

    [Fact]
    public void The_format_of_a_reply_is_not_propagated()
    {
        _client.Run("JSON.SET k $ [1,2]");
        _client.Run("HELLO 3");
        _node.Sink.Take();
        Assert.Equal("*1\r\n:2\r\n", _client.Run("JSON.ARRPOP k FORMAT EXPAND $"));
        Assert.Equal("JSON.ARRPOP k $ -1", _node.Sink.Take());
    }

    [Theory]
    [InlineData("JSON.NUMMULTBY k $..n 4611686018427387904", "-ERR numeric overflow")]
    [InlineData("JSON.NUMINCRBY k $['n','n'] 9223372036854775000", "-ERR numeric overflow")]
    [InlineData("JSON.NUMPOWBY k $..n 999.5", "-ERR result is not a number")]
    [InlineData("JSON.ARRINSERT k $..a 2 0", "-ERR index out of bounds")]
    [InlineData("JSON.MSET k $.n 5 k $.o.n [", "-EOF while parsing a list")]
    [InlineData("JSON.MSET k $.n 5 none $.n 1", "-ERR new objects must be created at the root")]
    public void A_write_that_fails_for_one_match_changes_none(string call, string error)
    {
        const string Document = "{\"n\":1,\"a\":[1,2,3],\"o\":{\"n\":3,\"a\":[]}}";
        _client.Call("JSON.SET", "k", "$", Document);
        _node.Sink.Take();
        Assert.StartsWith(error, _client.Run(call));
        Assert.Equal(Bulk(Document), _client.Run("JSON.GET k"));
        Assert.Equal("", _node.Sink.Take());
        Databases.Validate();
    }

    [Theory]
    [InlineData("[1,2,3]", "JSON.DEL k $[0,0]", ":1\r\n", "[2,3]")]
    [InlineData("{\"a\":{\"a\":[1]},\"b\":0}", "JSON.CLEAR k $..a", ":1\r\n", "{\"a\":{},\"b\":0}")]
    [InlineData("[1,2]", "JSON.MERGE k $[0] {\"a\":1}", Ok, "[{\"a\":1},2]")]
    [InlineData("[\"1\",\"x\"]", "JSON.DEL k $[?(@=~\"\\\\d\")]", ":1\r\n", "[\"x\"]")]
    [InlineData("{\"a\":1}", "JSON.MSET k $.b {} k $.b.c 2", Ok, "{\"a\":1,\"b\":{\"c\":2}}")]
    public void Overlapping_and_rare_writes_do_what_their_paths_say(string before, string call, string reply, string after)
    {
        _client.Call("JSON.SET", "k", "$", before);
        Assert.Equal(reply, _client.Run(call));
        Assert.Equal(Bulk(after), _client.Run("JSON.GET k"));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(50_000)]
    public void Replacing_a_document_keeps_its_expiration_and_frequency(int members)
    {
        _client.Run("CONFIG SET maxmemory-policy allkeys-lfu lfu-log-factor 0");
        _client.Call("JSON.SET", "k", "$", Members(members));
        _client.Run("PEXPIRE k 5000");
        for (int i = 0; i < 20; i++) _client.Run("JSON.OBJLEN k");
        Assert.Equal(Ok, _client.Run("JSON.SET k $ [1] XX"));
        Assert.Equal(":27\r\n", _client.Run("OBJECT FREQ k"));
        Assert.Equal(":5000\r\n", _client.Run("PTTL k"));
        Assert.Equal(Bulk("[1]"), _client.Run("JSON.GET k"));
        Assert.Equal(members > 10, Databases.PendingFreeCount == 1);
    }

    [Fact]
    public void A_document_is_charged_to_its_key_and_counts_for_maxmemory()
    {
        _client.Run("SET other 1");
        long before = Databases.UsedBytes;
        _client.Call("JSON.SET", "k", "$", "{\"a\":[]}");
        _client.Call("JSON.ARRAPPEND", "k", "$.a", Members(1000), Members(2000));
        _client.Run("JSON.DEL k $.a[0]");
        long charged = long.Parse(_client.Run("JSON.DEBUG MEMORY k")[1..^2], null);
        Assert.InRange(Databases.UsedBytes - before - charged, 0, 64);
        Assert.InRange(long.Parse(_client.Run("JSON.DEBUG MEMORY k .a")[1..^2], null), charged - 100, charged);
        _client.Run("CONFIG SET maxmemory 1");
        Assert.StartsWith("-OOM", _client.Run("JSON.SET k $.b 1"));
        Assert.Equal(":1\r\n", _client.Run("JSON.DEL k"));
        _node.Pass(200);
        Assert.Equal(before, Databases.UsedBytes);
    }

    [Fact]
    public void The_category_json_has_the_commands_and_every_key_is_checked()
    {
        _client.Run("ACL SETUSER u on nopass ~a* +@json -@write");
        _client.Run("AUTH u x");
        Assert.Equal("*2\r\n$-1\r\n$-1\r\n", _client.Run("JSON.MGET a1 a2 $"));
        foreach (string call in (string[])["JSON.MGET a1 b $", "JSON.DEBUG MEMORY b", "JSON.SET a $ 1", "GET a"])
            Assert.StartsWith("-NOPERM", _client.Run(call));
        Assert.StartsWith("*5\r\n", _client.Run("JSON.DEBUG HELP"));
    }

    [Fact]
    public void A_snapshot_has_a_large_document_as_it_was_with_the_same_digest()
    {
        string document = Members(30_000);
        _client.Call("JSON.SET", "k", "$", document);
        byte[] whole = new byte[SHA1.HashSizeInBytes], inParts = new byte[SHA1.HashSizeInBytes];
        using var items = new ElementBuffer();
        Databases.Collections.Of(ObjectType.Json).CopyPage(Databases[0].PeekRaw("k"u8).Root, 0, items, int.MaxValue);
        ValueDigest.Add(whole, ObjectType.Json, ObjectEncoding.Native, items.Bytes);
        SnapshotWalk walk = Databases.StartWalk();
        var (page, text) = (new SnapshotPage(), new StringBuilder());
        string[] writes = ["JSON.NUMINCRBY k $.* 1", "JSON.DEL k $[?(@>29000)]", "JSON.SET k $.name28000 []", "JSON.SET k $ 1"];
        for (int step = 0; step < writes.Length || !walk.IsFinished; step++)
        {
            if (step < writes.Length) Assert.NotEqual('-', _client.Run(writes[step])[0]);
            var budget = new SliceBudget(1);
            walk.NextPage(page, ref budget);
            foreach (SnapshotRecord part in page)
            {
                ValueDigest.Add(inParts, part.Type, part.Encoding, part.Value);
                text.Append(Encoding.ASCII.GetString(new ModuleReader(part.Value).Next().Bytes));
            }
        }

        Assert.Equal(document, text.ToString());
        Assert.Equal(whole, inParts);
        Databases.Validate();
    }

    [Theory]
    [InlineData("JSON.SET k $ {\"n\":1,\"a\":[1.5,\"text\\nwith-escapes\"]}")]
    [InlineData("JSON.SET k $.a[1] \"a-longer-text\"")]
    [InlineData("JSON.GET k")]
    [InlineData("JSON.GET k INDENT - $.n $..[?(@=~'^t.*s$'||@>1)]")]
    [InlineData("JSON.NUMINCRBY k $..* 0.5")]
    [InlineData("JSON.MERGE k $ {\"m\":{\"n\":null}}")]
    [InlineData("JSON.ARRAPPEND k $.a 1", "JSON.ARRPOP k $.a")]
    [InlineData("JSON.MSET k $.x 1 k $.y 2", "JSON.DEL k $['x','y']")]
    public void A_command_allocates_nothing(params string[] calls)
    {
        const int Rounds = 500;
        _node.Node.Serving.Sinks.Clear();
        _client.Run("JSON.SET k $ {\"n\":1,\"a\":[1.5,\"texts\"]}");
        byte[] batch = [.. calls.SelectMany(static call => TestClient.Encode(call.Split(' ')))];
        OutputQueue output = _client.Link.Output;
        long before = 0;
        for (int i = -100; i < Rounds; i++)
        {
            if (i == 0) before = GC.GetAllocatedBytesForCurrentThread();
            _client.Send(batch);
            output.Consume(output.Length);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Rounds);
    }

    private static string Members(int count) =>
        $"{{{string.Join(',', Enumerable.Range(0, count).Select(static i => $"\"name{i}\":{i}"))}}}";

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";
}
