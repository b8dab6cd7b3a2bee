using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Xunit;

namespace Hexad.Commands.Tests;

public sealed class SuggestionTests
{
    private readonly TestClient _client = new TestNode().Connect();

    [Fact]
    public void Case_is_ignored_in_prefixes_and_a_payload_outlasts_a_new_score()
    {
        Assert.Equal(":1\r\n", _client.Run("FT.SUGADD k Hello 3 PAYLOAD p"));
        Assert.Equal(":1\r\n", _client.Run("FT.SUGADD k Hello 5 INCR"));
        Assert.Equal("*3\r\n$5\r\nHello\r\n$1\r\n4\r\n$1\r\np\r\n", _client.Run("FT.SUGGET k hE WITHSCORES WITHPAYLOADS"));
        Assert.Equal(":0\r\n", _client.Run("FT.SUGDEL k hello"));
        Assert.Equal(":1\r\n", _client.Run("FT.SUGDEL k Hello"));
        Assert.Equal(":0\r\n", _client.Run("EXISTS k"));
    }

    [Fact]
    public void A_refused_call_changes_nothing()
    {
        _client.Run("FT.SUGADD k a inf");
        string before = _client.Run("DUMP k");
        foreach (string arguments in (string[])["a -inf INCR", "b x", "b 1 PAYLOAD", new string('b', 256) + " 1"])
            Assert.StartsWith("-ERR", _client.Run("FT.SUGADD k " + arguments), StringComparison.Ordinal);
        Assert.Equal(before, _client.Run("DUMP k"));
    }

    [Fact]
    public void Random_changes_and_prefixes_agree_with_a_scan()
    {
        var random = new SeededRandom(1);
        Dictionary<string, int> scores = [];
        string Word(int longest) => string.Concat(Enumerable.Range(0, 1 + random.Below(longest)).Select(_ => "abc"[random.Below(3)]));
        for (int i = 0; i < 1500; i++)
        {
            string word = Word(5), prefix = Word(4);
            if (random.Below(3) == 0) Assert.Equal(scores.Remove(word) ? ":1\r\n" : ":0\r\n", _client.Call("FT.SUGDEL", "k", word));
            else _client.Call("FT.SUGADD", "k", word, $"{scores[word] = 1 + random.Below(9)}");
            Assert.Equal($":{scores.Count}\r\n", _client.Run("FT.SUGLEN k"));
            bool isFuzzy = i % 2 == 0;
            IEnumerable<string> expected = scores.Select(pair => (pair.Key, Rank: RankOf(pair.Key, pair.Value, prefix, isFuzzy)))
                .Where(static s => s.Rank > 0).OrderByDescending(static s => s.Rank).ThenBy(static s => s.Key, StringComparer.Ordinal)
                .Take(12).Select(static s => s.Key);
            string reply = _client.Run($"FT.SUGGET k {prefix} MAX 12{(isFuzzy ? " FUZZY" : "")}");
            Assert.Equal(expected, reply.Split("\r\n").Where(static line => line is [>= 'a', ..]));
        }
    }

    private static float RankOf(string word, int score, string prefix, bool isFuzzy)
    {
        double factor = Begins(word, prefix, 0) ? 1 : isFuzzy && Begins(word, prefix, 1) ? Math.Exp(-2) : 0;
        return word == prefix ? int.MaxValue : (float)((float)(score * factor) / Math.Sqrt(1 + Math.Abs(word.Length - prefix.Length)));
    }

    private static bool Begins(ReadOnlySpan<char> word, ReadOnlySpan<char> prefix, int edits) =>
        edits >= 0 && (prefix.Length <= edits || (!word.IsEmpty && (Begins(word[1..], prefix[1..], word[0] == prefix[0] ? edits : edits - 1)
            || Begins(word[1..], prefix, edits - 1) || Begins(word, prefix[1..], edits - 1))));
}
