using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>What a cluster has, as its application reads it.</summary>
internal sealed class Contents
{
    public const string Index = "docs", Library = "shared", Counter = "visits";

    /// <summary>Such as <c>w17 in set:2:0</c>.</summary>
    public List<string> Parts { get; } = [];

    /// <summary>What else a copy must have alike.</summary>
    private List<string> Properties { get; } = [];

    public static Contents Of(ClusterLife life, Endpoint endpoint)
    {
        Key[] keys = life.Ledger.Keys;
        string[][] commands =
        [
            ["GET", Counter], ["FUNCTION", "LIST", "LIBRARYNAME", Library, "WITHCODE"], ["FT._LIST"],
            .. keys.SelectMany(static key => (string[][])[["SELECT", $"{key.Database}"], key.Read]),
        ];
        using var caller = new Caller(life.World, "operator");
        Reply replies = Reply.Null();
        ClusterLife.Eventually(Rule.NoFalseOk, 30_000,
            () => (replies = caller.Pipeline(endpoint, commands)).IsError ? $"{endpoint} serves no reads: {replies.Text}" : null);
        string[] texts = [.. replies.Elements.Select(static reply => string.Join(' ', Caller.Words(reply)).ReplaceLineEndings(" "))];
        var contents = new Contents();
        contents.Properties.AddRange($"the counter at '{texts[0]}'", $"the library '{texts[1]}'", $"the index '{texts[2]}'");
        foreach ((int index, Key key) in keys.Index())
            contents.Parts.AddRange(Key.WritesIn(texts[4 + (2 * index)]).Select(name => $"{name} in {key.Name}"));
        return contents;
    }

    /// <summary>Says how this copy differs from its original; null if it does not.</summary>
    public string? DifferenceFrom(Contents original) =>
        original.Parts.Except(Parts).Concat(original.Properties.Except(Properties)).FirstOrDefault() is { } lacking ? $"lacks {lacking}"
        : Parts.Count > original.Parts.Count ? $"also has {Parts.Except(original.Parts).FirstOrDefault("a write twice")}" : null;
}
