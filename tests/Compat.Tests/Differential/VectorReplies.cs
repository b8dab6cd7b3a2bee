using System;
using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>What is exact in replies about vector sets. Redis draws the levels of its graph, and has no order for equal scores.</summary>
internal static class VectorReplies
{
    private static readonly string[] Commands =
        "VADD VCARD VDIM VEMB VGETATTR VINFO VISMEMBER VLINKS VRANDMEMBER VRANGE VREM VSETATTR VSIM".Split(' ');

    public static bool IsCommand(string name) => Commands.Contains(name);

    public static Value WithLowerCaseCommand(Value reply) => reply with
    {
        Text = Commands.Aggregate(reply.Text, (text, name) => text.Replace($"'{name}' command", $"'{name.ToLowerInvariant()}' command")),
    };

    public static Value Defined(Call call, Value reply)
    {
        if (call.Is("VINFO")) return reply.Without("max-level", "vset-uid");
        if (call.Is("VLINKS")) return reply with { Items = [reply.Items[^1] with { Items = [] }] };
        int width = reply.Kind == '%' ? 2 : 1 + (call.Has("WITHSCORES") ? 1 : 0) + (call.Has("WITHATTRIBS") ? 1 : 0);
        reply = WithoutRoundingErrors(reply);
        if (!call.Has("WITHSCORES")) return reply.Sorted(width);

        // Groups with the same score keep their order.
        var groups = reply.Items.Chunk(width).GroupBy(result => result[1].Items.FirstOrDefault(result[1]).Text);
        return reply with { Items = [.. groups.SelectMany(equal => equal.OrderBy(result => result[0].Text).SelectMany(result => result))] };
    }

    // In Redis, the score of an unquantized vector with itself can be a little above 1. Scores differ in their digits, as other doubles do.
    private static Value WithoutRoundingErrors(Value reply) => reply.Items.Length == 0 && double.TryParse(reply.Text, out double score)
        ? reply with { Text = $"{Math.Clamp(score, 0, 1)}" }
        : reply.Map((item, _) => WithoutRoundingErrors(item));
}
