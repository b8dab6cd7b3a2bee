using System;
using System.Linq;
using Hexad.Wire;
using Xunit;

namespace Hexad.Commands.Tests;

public sealed class VectorSetTests
{
    private readonly TestNode _node = new(options => options.EnableDebugCommand = Hexad.Options.ProtectedAction.Yes);
    private readonly TestClient _client;

    public VectorSetTests()
    {
        _client = _node.Connect();
        _client.Run("VADD v VALUES 2 1 0 east NOQUANT SETATTR {\"n\":1}");
        _client.Run("VADD v VALUES 2 0 2 north NOQUANT");
        _client.Run("VADD v VALUES 2 -4 0 west NOQUANT SETATTR {\"n\":3}");
        _node.Sink.Take();
    }

    [Theory]
    [InlineData("VCARD v", ":3")]
    [InlineData("VDIM v", ":2")]
    [InlineData("VDIM none", "-ERR key does not exist")]
    [InlineData("TYPE v", "+vectorset")]
    [InlineData("VISMEMBER v north", ":1")]
    [InlineData("VISMEMBER v south", ":0")]
    [InlineData("VGETATTR v east", "$7 {\"n\":1}")]
    [InlineData("VGETATTR v north", "$-1")]
    [InlineData("VEMB v west", "*2 $2 -4 $1 0")]
    [InlineData("VLINKS v south", "$-1")]
    [InlineData("VRANGE v (east + 1", "*1 $5 north")]
    [InlineData("VRANGE v [west [east", "*0")]
    [InlineData("VSIM v VALUES 2 5 0 WITHSCORES", "*6 $4 east $1 1 $5 north $3 0.5 $4 west $1 0")]
    [InlineData("VSIM v ELE west COUNT 2 TRUTH", "*2 $4 west $5 north")]
    [InlineData("VSIM v ELE west EPSILON 0.4", "*1 $4 west")]
    [InlineData("VSIM v ELE north", "*3 $5 north $4 east $4 west")]
    [InlineData("VSIM v ELE east FILTER .n>1 WITHATTRIBS WITHSCORES", "*3 $4 west $1 0 $7 {\"n\":3}")]
    [InlineData("VSIM v ELE east COUNT 9223372036854775807 FILTER .n FILTER-EF 9223372036854775807", "*2 $4 east $4 west")]
    [InlineData("VSIM v VALUES 2 inf 1 COUNT 1 WITHSCORES", "*2 $4 east $3 0.5")]
    [InlineData("VSIM v VALUES 1 1", "-ERR Vector dimension mismatch - got 1 but set has 2")]
    [InlineData("VADD v VALUES 2 1 1 south", "-ERR asked quantization mismatch with existing vector set")]
    [InlineData("VADD v VALUES 9223372036854775807 1 a", "-ERR invalid vector specification")]
    [InlineData("VADD w REDUCE 4294967297 VALUES 1 1 a", "-ERR invalid vector specification")]
    [InlineData("VRANDMEMBER none 3", "*0")]
    public void A_call_that_changes_nothing_has_this_reply(string call, string expected)
    {
        Assert.Equal(expected, Flat(_client.Run(call)));
        Assert.Equal("", _node.Sink.Take());
    }

    [Fact]
    public void Scores_and_attributes_are_a_map_in_the_third_protocol()
    {
        _client.Run("HELLO 3");
        Assert.Equal("%1 $5 north *2 ,1 _", Flat(_client.Run("VSIM v ELE north COUNT 1 WITHSCORES WITHATTRIBS")));
        Assert.Equal("%1 $5 north ,1", Flat(_client.Run("VSIM v ELE north COUNT 1 WITHSCORES")));
        Assert.Equal("#f", Flat(_client.Run("VREM v south")));
    }

    [Theory]
    [InlineData("VADD v VALUES 2 1 1 east NOQUANT", ":0")]
    [InlineData("VADD v VALUES 2 9 0 east NOQUANT", ":0")]
    [InlineData("VADD v VALUES 2 1 1 new NOQUANT CAS", ":1")]
    [InlineData("VSETATTR v north x", ":1")]
    [InlineData("VREM v north", ":1")]
    public void A_change_is_propagated_fails_a_watch_and_changes_the_digest(string call, string reply)
    {
        TestClient watcher = _node.Connect();
        watcher.Run("WATCH v");
        string digest = _client.Run("DEBUG DIGEST-VALUE v");
        Assert.Equal(reply, Flat(_client.Run(call)));
        Assert.Equal(call, _node.Sink.Take());
        Assert.NotEqual(digest, _client.Run("DEBUG DIGEST-VALUE v"));
        Assert.Equal("$7 {\"n\":1}", Flat(_client.Run("VGETATTR v east")));
        watcher.Run("MULTI");
        Assert.Equal("*-1", Flat(watcher.Run("EXEC")));
    }

    [Fact]
    public void The_key_goes_with_its_last_element_and_a_copy_stays()
    {
        Assert.Equal(":1", Flat(_client.Run("COPY v copy")));
        string digest = _client.Run("DEBUG DIGEST-VALUE v");
        foreach (string name in (string[])["east", "north", "west"]) _client.Run($"VREM v {name}");
        Assert.Equal(":0", Flat(_client.Run("EXISTS v")));
        Assert.Equal(digest, _client.Run("DEBUG DIGEST-VALUE copy"));
        Assert.Contains("+size :3 +max-level", Flat(_client.Run("VINFO copy")), StringComparison.Ordinal);
    }

    [Fact]
    public void Random_members_are_different_unless_the_count_is_negative()
    {
        string[] Draw(int count) => [.. Flat(_client.Run($"VRANDMEMBER v {count}")).Split(' ').Where(word => char.IsLetter(word[0]))];
        Assert.Equal(["east", "north", "west"], Draw(9).Order());
        Assert.Equal(3, Draw(-200).Distinct().Count());
        Assert.Equal(3, Enumerable.Range(0, 50).Select(_ => string.Concat(Draw(2).Order())).Distinct().Count());
    }

    [Theory]
    [InlineData("2 ** 3 ** 2 == 512 and 7 - 2 - 1 == 4 and 1 + 2 * 3 == 7 and 7 % 4 == 3", "x", true)]
    [InlineData(".a > 1 or .missing", "{\"a\": 2}", false)]
    [InlineData(".a == 2 && .b == null && !.c", "{\"z\": {\"a\": \"}\"}, \"c\": false, \"b\": null, \"a\": \"2\", \"a\": 3}", true)]
    [InlineData(".s in ['a', \"b\"] and 'ell' in .t and 4 in .l", "{\"s\": \"b\", \"t\": \"hello\", \"l\": [[1], 4]}", true)]
    [InlineData("1 in .l", "{\"l\": [[1], 4]}", false)]
    [InlineData(".s == 'a\tb'", "{\"s\": \"a\\tb\"}", true)]
    [InlineData(".o", "{\"o\": {}}", false)]
    [InlineData(".a", "{\"b\": ?, \"a\": 1}", false)]
    [InlineData("1", "", false)]
    public void A_filter_tests_the_fields_of_the_attributes(string filter, string attributes, bool passes)
    {
        _client.Call("VADD", "f", "VALUES", "1", "1", "a", "SETATTR", attributes);
        Assert.Equal(passes ? "*1 $1 a" : "*0", Flat(_client.Call("VSIM", "f", "ELE", "a", "FILTER", filter)));
    }

    [Fact]
    public void Depth_takes_no_stack_and_what_is_beyond_a_limit_is_refused()
    {
        _client.Call("VSETATTR", "v", "north", $"{{\"l\":{new string('[', 500_000)}{new string(']', 500_000)}}}");
        string Nested(int depth) =>
            Flat(_client.Run($"VSIM v ELE east NOTHREAD FILTER {new string('(', depth)}.l{new string(')', depth)}"));
        Assert.Equal("*1 $5 north", Nested(2047));
        Assert.Equal("-ERR the FILTER expression has more than 4096 tokens", Nested(2048));
        long used = _node.Node.State.Databases.UsedBytes;
        Assert.StartsWith("-ERR REDUCE needs too large", _client.Run($"VADD w REDUCE 257 FP32 {new string('a', 4 * 65536)} a"));
        Assert.StartsWith("-ERR invalid vector", _client.Run($"VADD w FP32 {new string('a', 4 * 65537)} a"));
        Assert.Equal(used, _node.Node.State.Databases.UsedBytes);
    }

    [Fact]
    public void A_user_who_may_only_read_can_search()
    {
        _client.Run("ACL SETUSER reader on nopass ~v +@read");
        _client.Run("AUTH reader x");
        Assert.StartsWith("*3", _client.Run("VSIM v ELE east"));
        Assert.StartsWith("-NOPERM", _client.Run("VREM v east"));
    }

    [Fact]
    public void Without_memory_elements_can_be_removed_but_not_added()
    {
        _client.Run("CONFIG SET maxmemory 1");
        Assert.StartsWith("-OOM", _client.Run("VADD v VALUES 2 1 1 new NOQUANT"));
        Assert.Equal(":1", Flat(_client.Run("VREM v east")));
    }

    [Fact]
    public void Adding_searching_and_removing_allocate_nothing()
    {
        _node.Node.Serving.Sinks.Clear();
        for (int i = 0; i < 200; i++) _client.Run($"VADD q VALUES 3 {i % 13} {i % 7} 1 e{i} SETATTR {{\"n\":{i},\"s\":\"x\"}}");
        byte[] batch = [.. ((string[])
        [
            "VADD q VALUES 3 1 2 3 new SETATTR {}", "VSIM q ELE new WITHSCORES", "VSIM q ELE e1 FILTER .n>9&&.s=='x'",
            "VEMB q new", "VREM q new",
        ]).SelectMany(call => TestClient.Encode(call.Split(' ')))];
        OutputQueue output = _client.Link.Output;
        long before = 0;
        for (int i = 0; i < 200; i++)
        {
            if (i == 100) before = GC.GetAllocatedBytesForCurrentThread();
            _client.Send(batch);
            output.Consume(output.Length);
        }

        // The statistics of a command may grow once; a single object in each round would take thousands of bytes.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200);
    }

    private static string Flat(string reply) => reply.Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();
}
