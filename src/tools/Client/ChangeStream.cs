using System;
using System.Collections.Generic;

namespace Hexad.Client;

/// <summary>
/// The one reader of the stream of changes, for all tools. A reply may end at any entry, so only an empty page ends a range. Each method
/// returns a page as an array of entries, or an error reply.
/// </summary>
/// <param name="name">That of the stream, with its suffixes.</param>
/// <param name="call">Sends a command, and repeats it as its tool sees fit.</param>
public sealed class ChangeStream(string name, Func<string[], Reply> call)
{
    private const int PageCount = 10_000;

    public static string PositionOf(Reply entry) => entry.Elements[0].Text;

    /// <summary>What <see cref="Read"/> sends, for a caller that parses the reply itself.</summary>
    public static string[] ReadCommand(string stream, string after, int blockMs) =>
        blockMs > 0 ? ["XREAD", "BLOCK", $"{blockMs}", "STREAMS", stream, after] : ["XREAD", "STREAMS", stream, after];

    /// <summary>The entries after a position, and one of progress. The nodes count the caller as a reader that has this position.</summary>
    public Reply Read(string after, int blockMs)
    {
        Reply reply = call(ReadCommand(name, after, blockMs));
        return reply.IsError ? reply : reply.IsNull ? Reply.Aggregate(ReplyKind.Array, [])
            : reply is { Kind: ReplyKind.Map, Elements: [_, var mapped] } ? mapped
            : reply.Elements is [{ Elements: [_, var entries] }] ? entries
            : Reply.Scalar(ReplyKind.Error, "ERR The reply to XREAD is not that of the stream of changes");
    }

    /// <summary>The pages between two bounds of XRANGE. An error is the last. The caller counts as no reader.</summary>
    public IEnumerable<Reply> Between(string start, string end, int pageCount = PageCount)
    {
        while (call(["XRANGE", name, start, end, "COUNT", $"{pageCount}"]) is var page && (page.IsError || page.Elements.Count > 0))
        {
            yield return page;
            if (page.IsError) yield break;
            start = $"({PositionOf(page.Elements[^1])}";
        }
    }

    /// <summary>The same up to the present, which ends also while clients write.</summary>
    public IEnumerable<Reply> UntilNow(string start) => Read("$", blockMs: 0) switch
    {
        { IsError: true } error => [error],
        { Elements: [.., var now] } => Between(start, PositionOf(now)),
        _ => [Reply.Scalar(ReplyKind.Error, "The log of changes is off.")],
    };
}
