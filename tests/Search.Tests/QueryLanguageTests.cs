using System;
using System.Linq;
using System.Text;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class QueryLanguageTests : IDisposable
{
    private readonly IndexedKeys _keys = new(
        "PAYLOAD_FIELD p SCHEMA t TEXT INDEXEMPTY SORTABLE u TEXT NOSTEM who TEXT PHONETIC dm:en "
        + "g TAG INDEXEMPTY c TAG CASESENSITIVE n NUMERIC");

    public QueryLanguageTests()
    {
        _keys.Write("HSET", "1", "t", "Red apples", "u", "running", "g", "a-b, New York", "n", "1.5", "p", "ab");
        _keys.Write("HSET", "2", "t", "green apple", "u", "red", "g", "x,", "c", "Up", "n", "-2", "who", "John", "p", "ac");
        _keys.Write("HSET", "3", "t", "", "u", "ÄPFEL of\ngold e\\-mail", "c", "up");
    }

    public void Dispose() => _keys.Dispose();

    [Theory]
    [InlineData("@t:apple red", "1", "1 2")]
    [InlineData("-green red", "1 3", "1")]
    [InlineData("green (red) | gold", "2", "2 3")]
    [InlineData("@t:green|gold", "2", "2 3")]
    [InlineData("@t|u:red", "1 2", "1 2")]
    [InlineData("@x:red", "", "Unknown field at offset 0 near x")]
    [InlineData("@n:{a}", "", "Expected a TAG field at offset 0 near n")]
    [InlineData("@g:{a-b}", "Syntax error at offset 5 near a", "Syntax error at offset 5 near a")]
    [InlineData("@t:apple=>{$weight:2} re*", "1 2", "1 2")]
    [InlineData("@g:(@n:[0 9])", "1", "Syntax error at offset 4 near n")]
    [InlineData("(*)", "Syntax error at offset 1 near ", "1 2 3")]
    public void The_dialects_differ_as_documented(string query, string inFirst, string inSecond) =>
        Assert.Equal((inFirst, inSecond), (_keys.Find(query, "DIALECT 1"), _keys.Find(query)));

    [Theory]
    [InlineData("*=>[KNN 3 @v $b]", "DIALECT 1", true)]
    [InlineData("(*) => [ knn 3 @v $b]", "DIALECT 1", true)]
    [InlineData("(@g:{$g})=>[KNN 3 @v $b]", "DIALECT 1", true)]
    [InlineData("red=>[x]", "DIALECT 1", false)]
    [InlineData("*=>[KNN 3]", "DIALECT 2", false)]
    public void A_KNN_query_in_the_first_dialect_is_told_what_it_needs(string query, string options, bool hasHint)
    {
        string error = _keys.Find(query, options);
        Assert.StartsWith("Syntax error at offset ", error, StringComparison.Ordinal);
        Assert.Equal(hasHint, error.EndsWith(". A KNN query needs DIALECT 2", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("apple", "VERBATIM", "2")]
    [InlineData("run", "", "")]
    [InlineData("jon", "", "2")]
    [InlineData("jon=>{$phonetic:false}", "", "")]
    [InlineData("\"äpfel of gold\" e\\-mail %apfel%", "", "3")]
    [InlineData("the", "", "")]
    [InlineData("the red", "INFIELDS 1 u", "2")]
    [InlineData("the red", "NOSTOPWORDS", "")]
    [InlineData("red", "INKEYS 2 1 9", "1")]
    [InlineData("apple red", "INORDER", "2")]
    [InlineData("\"red red\"", "", "")]
    [InlineData("*", "FILTER n (-2 inf", "1")]
    [InlineData("@g:{new york} @g:{a\\-b} @g:{\"A-B\"}", "", "1")]
    [InlineData("@g:{\"\"} | @t:''", "", "2 3")]
    [InlineData("@c:{Up}", "", "2")]
    [InlineData("@n:[-$a $a] $w* @g:{$g}", "PARAMS 6 a 2 w app g a-b", "1")]
    [InlineData("$w", "PARAMS 2 w red|gold", "")]
    [InlineData("$w", "", "No such parameter `w`")]
    [InlineData("red", "NOSUCH", "Unknown argument `NOSUCH` at position 1 for <main>")]
    [InlineData("red", "SORTBY x", "Property `x` not loaded nor in schema")]
    [InlineData("red=>{$x:1}", "", "Invalid attribute x")]
    public void A_query_finds_its_documents_or_names_its_fault(string query, string options, string expected) =>
        Assert.Equal(expected, _keys.Find(query, options));

    [Theory]
    [InlineData("(", 100_000, "nested")]
    [InlineData("~", 100_000, "nested")]
    [InlineData("x ", 20_000, "16384 terms")]
    [InlineData("x", 1_048_577, "longer than")]
    public void A_query_beyond_a_limit_is_refused(string part, int count, string error) =>
        Assert.Contains(error, _keys.Find(string.Concat(Enumerable.Repeat(part, count))), StringComparison.Ordinal);

    [Fact]
    public void Too_many_expansions_are_an_error_and_not_a_shorter_result()
    {
        _keys.Settings.MaxExpansions = 1;
        using var run = new SearchRun(_keys.Index, _keys.Request("app*"), SearchScope.All, null);
        SliceBudget budget = SliceBudget.Unlimited;
        Assert.True(run.Step(ref budget));
        Assert.Contains("more than 1 terms", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_query_fails_when_its_index_is_dropped_and_warns_when_it_is_stopped()
    {
        using SearchRun dropped = Begin(), stopped = Begin();
        SliceBudget budget = SliceBudget.Unlimited;
        stopped.Stop();
        Assert.True(stopped.Step(ref budget) && _keys.Index.FreeSlice(ref budget) && dropped.Step(ref budget));
        Assert.Equal(["Timeout limit was reached"], stopped.Result.Warnings);
        Assert.Contains("dropped", dropped.Error, StringComparison.Ordinal);

        SearchRun Begin()
        {
            var run = new SearchRun(_keys.Index, _keys.Request("red"), SearchScope.All, null);
            var one = new SliceBudget(1);
            Assert.False(run.Step(ref one));
            return run;
        }
    }

    [Fact]
    public void A_result_that_stops_matching_while_the_query_yields_is_not_shown()
    {
        SearchPart found = _keys.Search(_keys.Request("red"), null, () =>
        {
            _keys.Write("HSET", "1", "t", "blue");
            _keys.Write("HSET", "2", "u", "dark red");
        });
        Assert.Equal((1, "2"), (found.Total, Assert.Single(IndexedKeys.KeysOf(found))));
    }

    [Fact]
    public void Keys_that_a_user_may_not_read_are_neither_counted_nor_listed()
    {
        var scope = new SearchScope(null, key => key[0] == '2');
        Assert.Equal(1, _keys.Search(_keys.Request("red"), [scope]).Total);
        var run = new TagValuesRun(_keys.Index, "g", scope);
        var tags = new TagValues();
        int steps = 0;
        for (var budget = new SliceBudget(1); !run.Step(ref budget); budget = new(1)) steps++;
        tags.Add(run.ToBytes());
        for (var budget = new SliceBudget(1); !tags.Step(ref budget); budget = new(1)) steps++;
        Assert.Equal(["", "x"], tags.Values.Select(Encoding.UTF8.GetString));
        Assert.InRange(steps, 4, 100);
    }

    [Fact]
    public void Replies_have_the_shape_of_their_protocol()
    {
        const string Options = "WITHSCORES SCORER HAMMING PAYLOAD ac WITHPAYLOADS WITHSORTKEYS SORTBY n DESC LIMIT 0 1 RETURN 3 t AS x";
        Assert.Equal("*6 :2 1 0.5 ab #1.5 *2 x Red apples", _keys.Reply("red", Options));
        Assert.Equal(
            "%5 +attributes *0 +format +STRING +results *1 %6 +id 1 +score ,0.5 +payload ab +sortkey #1.5 +extra_attributes %1 "
            + "x Red apples +values *0 +total_results :2 +warning *0", _keys.Reply("red", Options, resp3: true));
        Assert.Equal("*7 :3 3 $ 2 $green apple 1 $red apples", _keys.Reply("*", "SORTBY t WITHSORTKEYS RETURN 0"));
        Assert.Equal("*1 :3", _keys.Reply("*", "LIMIT 0 0"));
    }

    [Fact]
    public void An_explanation_shows_the_forms_of_a_word() => Assert.Equal(
        "INTERSECT {\n  @t:UNION {\n    @t:apples\n    @t:+appl(expanded)\n    @t:appl(expanded)\n  }\n"
        + "  NUMERIC {1.000000 < @n <= inf}\n}\n",
        QueryExplanation.Of(_keys.Request("@t:apples @n>1").Query));
}
