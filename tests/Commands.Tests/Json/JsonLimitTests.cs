using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Core;
using Xunit;

namespace Hexad.Commands.Tests;

public sealed class JsonLimitTests
{
    private const string TooMuchWork = "-ERR the path takes too many steps";

    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public JsonLimitTests() => _client = _node.Connect();

    [Theory]
    [InlineData("JSON.SET", "$.o.new", 125)]
    [InlineData("JSON.SET", "$.*", 126)]
    [InlineData("JSON.MSET", "$.o.n", 125)]
    [InlineData("JSON.MERGE", "$..n", 125)]
    [InlineData("JSON.ARRAPPEND", "$.a", 125)]
    public void No_write_makes_a_document_deeper_than_127(string command, string path, int deepest)
    {
        _client.Run("JSON.SET k $ {\"n\":1,\"o\":{\"n\":1},\"a\":[]}");
        Assert.Equal("-ERR recursion limit exceeded\r\n", _client.Call(command, "k", path, Nested(deepest + 1)));
        Assert.NotEqual('-', _client.Call(command, "k", path, Nested(deepest))[0]);
        string dump = _client.Run("DUMP k");
        Assert.Equal("+OK\r\n", _client.Call("RESTORE", "copy", "0", dump[(dump.IndexOf('\n') + 1)..^2]));
        _node.Node.State.Databases.Validate();
    }

    [Theory]
    [InlineData("JSON.SET", "$[*][0]")]
    [InlineData("JSON.MSET", "$[*]")]
    [InlineData("JSON.MERGE", "$[*]")]
    [InlineData("JSON.STRAPPEND", "$[*][0]")]
    [InlineData("JSON.ARRAPPEND", "$[*]")]
    public void No_write_makes_a_document_larger_than_its_limit(string command, string path)
    {
        _client.Call("JSON.SET", "k", "$", $"[{string.Join(',', Enumerable.Repeat("[\"\"]", 6000))}]");
        long before = _node.Node.State.Databases.UsedBytes;
        Assert.StartsWith("-ERR the document would exceed", _client.Call(command, "k", path, $"\"{new string('x', 100_000)}\""));
        Assert.Equal(before, _node.Node.State.Databases.UsedBytes);
    }

    [Fact]
    public void A_reply_that_would_be_absurdly_large_is_refused()
    {
        const string Refusal = "-ERR the reply would exceed";
        string text = new('x', 200_000), again = $"$[{string.Join(',', Enumerable.Repeat(0, 6000))}]";
        _client.Call("JSON.SET", "k", "$", $"[{{\"{text}\":1}},[{string.Join(',', Enumerable.Range(0, 6000))}]]");
        foreach (string command in (string[])["JSON.GET", "JSON.RESP", "JSON.OBJKEYS"])
            Assert.StartsWith(Refusal, _client.Call(command, "k", again));
        Assert.StartsWith(Refusal, _client.Call("JSON.GET", "k", "INDENT", text));
        Assert.StartsWith(Refusal, _client.Call(["JSON.GET", "k", .. Enumerable.Range(1, 6000).Select(static i => $"$[0::{i + 1}]")]));
    }

    [Theory]
    [InlineData("$..*..*..*..*..*..*..*..*")]
    [InlineData("$..[?(@..[?(@..[?(@..x)])])]")]
    [InlineData("$[0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0][0,0,0,0]")]
    public void A_path_whose_work_is_not_linear_is_refused(string path)
    {
        _client.Call("JSON.SET", "k", "$", Nested(100));
        Assert.StartsWith(TooMuchWork, _client.Call("JSON.DEL", "k", path));
        Assert.Contains(Nested(100), _client.Run("JSON.GET k"));
    }

    [Theory]
    [InlineData(1, "JSON.ARRINSERT", "0", "1")]
    [InlineData(30_000, "JSON.ARRPOP", "0")]
    [InlineData(30_000, "JSON.ARRTRIM", "1", "-1")]
    public void An_array_is_not_moved_again_and_again_for_one_call(int count, string command, params string[] rest)
    {
        _client.Call("JSON.SET", "k", "$", $"[[{string.Join(',', Enumerable.Repeat(0, count))}]]");
        Assert.StartsWith(TooMuchWork, _client.Call([command, "k", $"$[{string.Join(',', Enumerable.Repeat(0, 30_000))}]", .. rest]));
        Assert.StartsWith("*2\r\n", _client.Call([command, "k", "$[0,0]", .. rest]));
    }

    [Fact]
    public void A_search_of_a_large_document_is_within_the_budget()
    {
        _client.Call("JSON.SET", "k", "$", $"[{string.Join(',', Enumerable.Range(0, 100_000).Select(static i => $"{{\"id\":{i}}}"))}]");
        string ids = string.Join("||", Enumerable.Range(0, 25).Select(static i => $"@.id=={i * 1000}"));
        Assert.Equal(":25\r\n", _client.Call("JSON.DEL", "k", $"$[?({ids})]"));
    }

    [Theory]
    [InlineData(32, '$')]
    [InlineData(33, '-')]
    [InlineData(100_000, '-')]
    public void Filters_nest_32_deep(int depth, char reply)
    {
        _client.Run("JSON.SET k $ [1]");
        Assert.Equal(reply, _client.Call("JSON.GET", "k", $"$[?{new string('(', depth - 1)}@{new string(')', depth - 1)}]")[0]);
        string filters = string.Concat(Enumerable.Repeat("[?@", depth)) + new string(']', depth);
        Assert.Equal(reply, _client.Call("JSON.GET", "k", "$" + filters)[0]);
    }

    [Theory]
    [InlineData("^(a+)+$", ":0")]
    [InlineData("(a|aa)*(a|aa)*c", ":0")]
    [InlineData("(a*)*b$", ":1")]
    [InlineData("(a?){3000}c", ":0")]
    [InlineData("a{3000}c", TooMuchWork)]
    [InlineData("(a{1000}){1000}", "-ERR the regular expression is too large")]
    [InlineData("((((){9999}){9999}){9999})b", ":1")]
    [InlineData("(?x)a b", "-ERR the regular expression is too large or has unsupported syntax")]
    [InlineData("a(?=b)", ":0")]
    public void A_regular_expression_does_not_backtrack(string pattern, string reply)
    {
        _client.Call("JSON.SET", "k", "$", $"[0,\"{new string('a', 100_000)}b\"]");
        Assert.StartsWith(reply, _client.Call("JSON.DEL", "k", $"$[?(@=~'{pattern}')]"));
    }

    [Fact]
    public void Regular_expressions_select_what_another_engine_does()
    {
        var random = new SeededRandom(1);
        string[] texts =
            [.. Enumerable.Range(0, 40).Select(_ => string.Concat(Many(6, () => Pick("a", "b", "B", "1", " ", "é")))).Distinct()];
        _client.Call("JSON.SET", "k", "$", Wire($"[\"{string.Join("\",\"", texts)}\"]"));
        for (int i = 0; i < 600; i++)
        {
            string pattern = Pick("", "", "(?i)") + Alternatives(2);
            var other = new Regex(pattern, RegexOptions.CultureInvariant);
            string[] expected = [.. texts.Where(text => other.IsMatch(text)).Select(static text => $"\"{text}\"")];
            string reply = _client.Call("JSON.GET", "k", Wire($"$[?(@=~'{pattern.Replace(@"\", @"\\")}')]"));
            Assert.Equal((pattern, Wire($"[{string.Join(',', expected)}]")), (pattern, reply.Split("\r\n")[1]));
        }

        string Pick(params string[] choices) => choices[random.Below(choices.Length)];
        string[] Many(int bound, System.Func<string> one) => [.. Enumerable.Range(0, random.Below(bound)).Select(_ => one())];
        string Alternatives(int depth) => string.Join('|', [Sequence(depth), .. Many(2, () => Sequence(depth))]);
        string Sequence(int depth) => string.Concat([Repeated(depth), .. Many(4, () => Repeated(depth))]);
        string Repeated(int depth) => random.Below(8) == 0
            ? Pick("^", "$", @"\b", @"\B")
            : Atom(depth) + Pick("", "", "", "*", "+", "?", "{2}", "{1,}", "{0,2}", "{2,3}?", "{0}");
        string Atom(int depth) => depth > 0 && random.Below(4) == 0
            ? $"{Pick("(", "(?:", "(?i:")}{Alternatives(depth - 1)})"
            : Pick("a", "b", "É", ".", "[a-b]", "[^a1]", @"\d", @"\W", @"[\s\x61]", @"\p{L}");
    }

    private static string Nested(int depth) => new string('[', depth) + new string(']', depth);

    // The test client sends each character as one byte.
    private static string Wire(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));
}
