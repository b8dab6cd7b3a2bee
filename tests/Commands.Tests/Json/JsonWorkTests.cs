using System;
using System.Linq;
using Hexad.Core;
using Hexad.Structures;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>The work of paths, in counted steps.</summary>
public sealed class JsonWorkTests
{
    private const string TooMuchWork = "-ERR the path takes too many steps";
    private const string Words = "alpha|bravo|charlie|delta|echo|foxtrot|golf|hotel|india|juliett|kilo|lima";

    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public JsonWorkTests() => _client = _node.Connect();

    private long Steps => ((JsonStore)_node.Node.State.Databases.Collections.Of(ObjectType.Json)).Workspace.Search.Budget.Steps;

    [Theory]
    [InlineData("$.orders[?(@.customer == $.blocked[*])].id")]
    [InlineData("$.orders[?($.blocked[*] != @.customer)].id")]
    [InlineData("$.orders[?(@.id < $.orders[*].id)].id")]
    [InlineData("$.orders[?(@.tags == $.orders[*].tags)].id")]
    [InlineData("$.orders[?($..nothing || $.blocked[*] == 'x')].id")]
    [InlineData("$..[?(@.customer == $.blocked[*])].id")]
    [InlineData("$.orders[?(@.note =~ '" + Words + "')].id")]
    [InlineData("$..[?(@ =~ '(?i)" + Words + "')]")]
    [InlineData("$.orders[?(@.note =~ $.blocked[0])].id")]
    [InlineData("$.orders[?(@.note =~ @.customer)].id")]
    [InlineData("$..orders..id")]
    public void Linear_work_is_answered_at_any_size(string path)
    {
        long[] steps = [.. ((int[])[1_000, 10_000]).Select(count =>
        {
            SetOrders(count);
            Assert.StartsWith("*", _client.Call("JSON.TYPE", "k", path));
            return Steps;
        })];
        Assert.InRange(steps[1], steps[0], 12 * steps[0]);
    }

    [Fact, Trait("length", "long")]
    public void A_filter_of_many_conditions_is_answered_on_a_document_of_small_values()
    {
        _client.Call("JSON.SET", "k", "$", $"[{Join(60_000, static i => $"\"{i % 10}\"")}]");
        string conditions = string.Join("||", Enumerable.Range(9, 100).Reverse().Select(static i => $"@=='{i}'"));
        Assert.Equal(":6000\r\n", _client.Call("JSON.DEL", "k", $"$[?({conditions})]"));
    }

    [Theory]
    [InlineData("$.orders[?(@.note =~ $.blocked[*])]")]
    [InlineData("$[?(@[*].id == @[*].customer)]")]
    [InlineData("$.orders[?(@.note =~ '(.?){3000}[a-z ]{40}#')]")]
    public void Other_work_is_refused_within_a_multiple_of_the_values_that_were_stored(string path)
    {
        const int Orders = 10_000, ValuesOfOrder = 11;
        SetOrders(Orders);
        Assert.StartsWith(TooMuchWork, _client.Call("JSON.GET", "k", path));
        Assert.InRange(Steps, 1, 20 * Orders * ValuesOfOrder);
    }

    [Fact]
    public void A_search_of_a_short_text_counts_for_more_than_a_comparison()
    {
        const int Count = 100;
        string texts = Join(Count, static i => $"\"t{i}\""), patterns = Join(Count, static i => $"\"p{i}\"");
        _client.Call("JSON.SET", "k", "$", $"{{\"texts\":[{texts}],\"patterns\":[{patterns}]}}");
        Assert.Equal("$2\r\n[]\r\n", _client.Call("JSON.GET", "k", "$.patterns[?($.texts[*] =~ @)]"));
        Assert.InRange(Steps, 3 * Count * Count, 5 * Count * Count);
    }

    [Fact]
    public void A_join_selects_what_comparing_each_pair_does()
    {
        string[] values =
        [
            "0", "-0.0", "1", "1.0", "2.5", "-3", "9007199254740992", "9007199254740993", "9007199254740992.0", "9223372036854775807",
            "9223372036854775808", "12345678901234567890", "12345678901234567891", "1.2345678901234567e19", "\"\"", "\"a\"", "\"b\"",
            "true", "false", "null", "[]", "{}", "[1]", "[1.0]", "[9007199254740992]", "[9007199254740993]", "{\"a\":1,\"b\":[2]}",
            "{\"b\":[2.0],\"a\":1}", "{\"a\":[2],\"b\":1}",
        ];
        var random = new SeededRandom(1);
        for (int round = 0; round < 100; round++)
        {
            string some = Join(9, _ => values[random.Below(values.Length)]);
            _client.Call("JSON.SET", "k", "$", $"{{\"all\":[{string.Join(',', values)}],\"some\":[{some}]}}");
            foreach (string test in (string[])["@ == X", "@ < X", "@ >= X", "X <= @", "X > @"])
            {
                string pairs = string.Join("||", Enumerable.Range(0, 9).Select(i => test.Replace("X", $"$.some[{i}]")));
                Assert.Equal(
                    _client.Call("JSON.GET", "k", $"$.all[?({pairs})]"),
                    _client.Call("JSON.GET", "k", $"$.all[?({test.Replace("X", "$.some[*]")})]"));
            }
        }
    }

    [Fact]
    public void A_pattern_with_more_states_than_are_kept_still_matches()
    {
        var random = new SeededRandom(1);
        string text = string.Concat(Enumerable.Range(0, 30_000).Select(_ => "ab"[random.Below(2)]));
        _client.Call("JSON.SET", "k", "$", $"[\"{text}a{new string('b', 14)}c\",\"{text}{new string('b', 15)}c\"]");
        Assert.Equal("*1\r\n:30016\r\n", _client.Call("JSON.STRLEN", "k", "$[?(@ =~ 'a[ab]{14}c')]"));
    }

    [Fact]
    public void An_object_takes_no_room_for_names_that_its_text_repeats()
    {
        _client.Call("JSON.SET", "k", "$", $"{{{Join(10_000, static i => $"\"n{i % 40}\":1")}}}");
        _client.Call("JSON.SET", "plain", "$", $"{{{Join(40, static i => $"\"n{i}\":1")}}}");
        Assert.Equal(_client.Run("JSON.DEBUG MEMORY plain"), _client.Run("JSON.DEBUG MEMORY k"));
        _node.Node.State.Databases.Validate();
    }

    private static string Join(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    private void SetOrders(int count)
    {
        string orders = Join(count, static i =>
            $"{{\"id\":{i},\"customer\":\"c{i}\",\"tags\":[{i % 7}],\"note\":\"please leave the parcel {i} with the neighbor\"}}");
        string blocked = Join(count, static i => $"\"c{2 * i}\"");
        Assert.Equal("+OK\r\n", _client.Call("JSON.SET", "k", "$", $"{{\"orders\":[{orders}],\"blocked\":[{blocked}]}}"));
    }
}
