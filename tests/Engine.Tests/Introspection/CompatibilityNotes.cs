using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>
/// What is known beside the tables: why a column differs, what two servers define differently.
/// From data/compatibility.tsv and data/replies.tsv, whose lines begin with their kind.
/// </summary>
internal sealed class CompatibilityNotes
{
    private readonly string[][] _lines =
    [
        .. (Conversation.Data("compatibility.tsv") + Conversation.Data("replies.tsv")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(l => l.Split('\t')),
    ];

    /// <summary>Where COMMAND says something else than the recorded table on purpose: command, column, reason.</summary>
    public IEnumerable<string[]> Excuses => Of("excuse");

    /// <summary>Options of other servers that have no effect: names, reason.</summary>
    public IEnumerable<string[]> Options => Of("option");

    /// <summary>What Redis and Valkey define differently: what, in Redis, in Valkey, here.</summary>
    public IEnumerable<string[]> Doubles => Of("double");

    /// <summary>What a command does in another way here: command, text.</summary>
    public IEnumerable<string[]> Differences => Of("differs");

    /// <summary>Where a reply differs from that of Redis 8.8 on purpose: what, in Redis, here.</summary>
    public IEnumerable<string[]> Replies => Of("reply");

    private IEnumerable<string[]> Of(string kind) => _lines.Where(l => l[0] == kind).Select(l => l[1..]);
}
