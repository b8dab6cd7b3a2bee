using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// Any bytes as the FILTER of VSIM and as the attributes that it tests. A valid expression means the same in parentheses, and no element
/// passes both it and its negation.
///
/// <code>input = expression, a line feed, attributes</code>
/// </summary>
internal sealed class FilterTarget : NodeTarget
{
    public override string Name => "filter";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        string[] parts = Encoding.Latin1.GetString(bytes).Split('\n', 2);
        QuietNode node = Empty(DiceOf([]));
        Call(node, "VADD", "key", "VALUES", "1", "1", "a", "SETATTR", parts[^1]);
        byte[] plain = Search(node, parts[0]), enclosed = Search(node, $"({parts[0]})"), negated = Search(node, $"!({parts[0]})");
        if (Replies.IsError(plain) || Replies.IsError(negated)) return;
        Must(plain.AsSpan().SequenceEqual(enclosed), "parentheses change the result");
        Must(Replies.Elements(plain).Count + Replies.Elements(negated).Count <= 1, "an element passes a filter and its negation");
    }

    protected override IEnumerable<byte[]> OwnSeeds() => ((string[])
    [
        ".year >= 1980 and .year < 1990\n{\"year\": 1984}",
        "(.a + 2) ** 2 % 7 != -1.5e1 || not .b\n{\"x\": {\"y\": \"}\"}, \"b\": false, \"a\": \"12\"}",
        ".tag in ['a', \"b\\\"\", 3] && 'x' in .list\n{\"tag\": \"a\", \"list\": [[1, []], null, true, \"\\tx\", \"x\"]}",
        ".n-1 == null or 'ell' in .s\n { \"n-1\" : null , \"skipped\": [\"]\", 1e3], \"s\": \"hello\" }",
    ]).Select(Encoding.Latin1.GetBytes);

    private static byte[] Search(QuietNode node, string filter) => Call(node, "VSIM", "key", "ELE", "a", "FILTER", filter);

    private static byte[] Call(QuietNode node, params string[] words) => node.Run(Array.ConvertAll(words, Encoding.Latin1.GetBytes));
}
