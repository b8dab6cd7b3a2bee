using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.Options;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>The commands for arrays. Replies are shown without their type marks and lengths.</summary>
public sealed class ArrayTests
{
    private const string Last = "18446744073709551614";

    private readonly TestNode _node = new(options => options.EnableDebugCommand = ProtectedAction.Yes);
    private readonly TestClient _client;

    public ArrayTests() => _client = _node.Connect();

    [Theory]
    [InlineData("ARSET a 2 x y; ARSET a 3 Y z; ARMSET a 9 n 2 X; ARGETRANGE a 1 5; ARGETRANGE a 4 2", "2; 1; 1; nil X Y z nil; z Y X")]
    [InlineData(
        "ARSET a 7 x; ARLEN a; ARCOUNT a; ARGET a 7; ARMGET a 0 7; TYPE a; OBJECT ENCODING a",
        "1; 8; 1; x; nil x; array; sliced-array")]
    [InlineData("ARSET a 0 p q r s; ARDEL a 1 1 9; ARDELRANGE a 9 3; ARSCAN a 9 0; ARSCAN a 0 9 LIMIT 1", "4; 1; 1; 2 r 0 p; 0 p")]
    [InlineData($"ARSET a {Last} x; ARLEN a; ARDELRANGE a 0 {Last}; EXISTS a; ARDEL a 0", "1; 18446744073709551615; 1; 0; 0")]
    [InlineData("ARINSERT a p q; ARSEEK a 5; ARINSERT a r; ARNEXT a; ARLASTITEMS a 9; ARSEEK b 1", "1; 1; 5; 6; nil nil r; 0")]
    [InlineData(
        "ARRING a 3 p q r s; ARLASTITEMS a 9; ARLASTITEMS a 2 REV; ARRING a 5 t; ARGETRANGE a 0 4",
        "0; q r s; s r; 3; q r s t nil")]
    [InlineData("ARRING a 4 p q r s t; ARRING a 2 u; ARLASTITEMS a 9; ARLEN a", "0; 0; t u; 2")]
    [InlineData("ARSET a 0 3 -2.5 x 0.1; AROP a 0 9 SUM; AROP a 0 9 MIN; AROP a 0 9 MAX; AROP a 0 9 XOR", "4; 0.6; -2.5; 3; -3")]
    [InlineData("ARSET a 0 x 1e30 x; AROP a 0 9 SUM; AROP a 0 9 AND; AROP a 0 9 MATCH x; AROP a 1 9 USED", "3; 1e+30; nil; 2; 2")]
    [InlineData("ARSET a 0 ab AB b; ARGREP a - + MATCH b; ARGREP a + - EXACT ab NOCASE; ARGREP a 0 9 GLOB a* RE b$ AND", "3; 0 2; 1 0; 0")]
    [InlineData(
        "ARINSERT a x; ARINFO a",
        "0; count 1 len 1 next-insert-index 1 slices 1 directory-size 1 super-dir-entries 0 slice-size 256")]
    [InlineData($"ARSET a {Last} x y; ARGET a -1; EXISTS a", "ERR array index overflow; ERR invalid array index; 0")]
    [InlineData("ARSET a 0 x; ARSEEK a 18446744073709551615; ARNEXT a; ARINSERT a y", "1; 1; nil; ERR insert index overflow")]
    [InlineData("ARGETRANGE a 0 1000000", "ERR range exceeds maximum of 1000000 items")]
    public void Calls_have_these_replies(string calls, string replies)
    {
        Assert.Equal(replies, Replies.Of(_client, calls));
        _node.Node.State.Databases.Validate();
    }

    [Fact]
    public void A_script_gets_an_index_beyond_63_bits_as_its_digits()
    {
        _client.Run($"ARSET a {Last} x");
        Assert.Equal(":1\r\n", _client.Call("EVAL", "return redis.call('ARLEN', 'a') == '18446744073709551615'", "0"));
    }

    [Fact]
    public void A_payload_keeps_elements_and_cursor_and_a_digest_does_not_walk_the_gaps()
    {
        _client.Call(["ARINSERT", "a", .. Enumerable.Range(0, 20_000).Select(i => $"element {i}")]);
        _client.Run($"ARMSET a 30000 1.5 {Last} x");
        Assert.Equal("+OK\r\n", _client.Call("RESTORE", "b", "0", Replies.Body(_client.Run("DUMP a"))));
        foreach (string read in (string[])["ARSCAN K 0 " + Last, "ARNEXT K", "DEBUG DIGEST-VALUE K"])
            Assert.Equal(_client.Run(read.Replace("K", "a")), _client.Run(read.Replace("K", "b")));
        _client.Run("ARDEL b 30000");
        _client.Run("ARSET b 30001 1.5");
        Assert.NotEqual(_client.Run("DEBUG DIGEST-VALUE a"), _client.Run("DEBUG DIGEST-VALUE b"));
    }

    [Theory]
    [InlineData("04 00  07 01 fbffffffffffffff  02 02 000000000000f03f  03 02 0000000000000080  05 03 02 6162", "2 1.0 3 -0.0 5 ab 7 -5")]
    [InlineData("00 00", null)]
    [InlineData("01 02 00 00 00", null)]
    [InlineData("02 00  05 00 01 78  05 00 01 79", null)]
    [InlineData("01 00  81ffffffffffffffff 00 01 78", null)]
    [InlineData("01 01 81ffffffffffffffff  00 00 01 78", null)]
    [InlineData("01 00  00 04 00", null)]
    [InlineData("01 00  00 03 08 3132333435363738", null)]
    [InlineData("817fffffffffffffff 00  00 00 01 78", null)]
    public void The_elements_of_a_payload_are_read_and_a_damaged_one_is_refused(string hex, string? elements)
    {
        _client.Run("DEBUG SET-SKIP-CHECKSUM-VALIDATION 1");
        byte[] payload = [28, .. Convert.FromHexString(hex.Replace(" ", "")), 14, 0, .. new byte[8]];
        Assert.StartsWith(elements is null ? "-ERR Bad data format" : "+OK", _client.Call("RESTORE", "a", "0", Replies.Latin(payload)));
        Assert.Equal(elements ?? "", Replies.Of(_client, "ARSCAN a 0 99"));
        _node.Node.State.Databases.Validate();
    }

    [Fact]
    public void Random_expressions_find_what_those_of_the_runtime_find()
    {
        var random = new SeededRandom(1);
        for (int i = 0; i < 400; i++)
        {
            string pattern = Expression(random, depth: 3);
            bool ignoresCase = i % 4 == 0;
            int steps = int.MaxValue;
            Assert.Null(ExpressionCompiler.Compile(Replies.Bytes(pattern), ignoresCase, ref steps, out Automaton? matcher));
            var model = new Regex(pattern, ignoresCase ? RegexOptions.IgnoreCase : RegexOptions.None);
            for (int j = 0; j < 30; j++)
            {
                string text = string.Concat(Enumerable.Range(0, random.Below(7)).Select(_ => "abA1 "[random.Below(5)]));
                Assert.True(model.IsMatch(text) == matcher!.Finds(Replies.Bytes(text)), $"'{pattern}' in '{text}'");
            }
        }
    }

    [Fact]
    public void An_expression_with_very_many_states_or_ways_to_match_is_searched_in_one_pass()
    {
        var random = new SeededRandom(1);
        string text = string.Concat(Enumerable.Range(0, 20_000).Select(_ => "ab"[random.Below(2)]));
        _client.Call("ARSET", "a", "0", text + "b" + new string('a', 14) + "c", text + new string('a', 15) + "c");
        Assert.Equal("1; ", Replies.Of(_client, "ARGREP a - + RE a[ab]{14}c; ARGREP a - + RE ^((a|b)*)*$"));
    }

    [Theory]
    [InlineData("((a{255}){255}){255}", "Repetitions expand to more than 100000 steps")]
    [InlineData("(a{255}){255} RE (a{255}){255}", "Repetitions expand to more than 100000 steps")]
    [InlineData("a{255}{255}{0}a{255}{255}{0}", "Repetitions expand to more than 100000 steps")]
    [InlineData("a{255}{255}{0} RE a{255}{255}{0}", "Repetitions expand to more than 100000 steps")]
    [InlineData("(a", "Missing ')'")]
    [InlineData("[b-a]", "Invalid character range")]
    [InlineData("a{256}", "Maximum repetition in {} larger than 255")]
    [InlineData("a**", "Invalid use of repetition operators")]
    public void An_invalid_expression_is_refused(string pattern, string fault) =>
        Assert.Equal($"ERR invalid regular expression: {fault}", Replies.Of(_client, $"ARGREP a - + RE {pattern}"));

    [Theory]
    [InlineData("(")]
    [InlineData("(?i)")]
    public void Deep_nesting_is_refused(string opening) =>
        Assert.Contains("nested more than 250", _client.Run("ARGREP a - + RE " + string.Concat(Enumerable.Repeat(opening, 500))));

    private static string Expression(SeededRandom random, int depth) => random.Below(depth == 0 ? 1 : 5) switch
    {
        0 => ((string[])["a", "b", "A", ".", "[ab]", "[^a]", "\\d", "\\w", "\\s", "[0-9B]", "^", "$"])[random.Below(12)],
        1 => $"({Expression(random, depth - 1)}|{Expression(random, depth - 1)})",
        2 => $"({Expression(random, depth - 1)}){((string[])["*", "+", "?", "{2}", "{0,2}", "{2,}", "+?"])[random.Below(7)]}",
        _ => Expression(random, depth - 1) + Expression(random, depth - 1),
    };
}
