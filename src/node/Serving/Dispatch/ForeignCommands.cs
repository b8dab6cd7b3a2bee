using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Serving;

/// <summary>
/// Commands and ACL categories that Redis 8.8, with the modules that come with it, or Valkey 9.1 have, and Hexad lacks. A configuration
/// that names them, in an ACL rule or in rename-command, is valid here: the rule is kept, and allows or denies nothing.
/// </summary>
public static class ForeignCommands
{
    private static readonly HashSet<string> Categories = new(["search", "timeseries"], StringComparer.OrdinalIgnoreCase);

    private static readonly (string Prefix, string Names)[] Families =
    [
        ("ft.", "_list add aggregate aliasadd aliasdel aliasupdate alter config create cursor del dictadd dictdel dictdump drop dropindex "
            + "explain explaincli get hybrid info mget profile search spellcheck sugadd sugdel sugget suglen synadd syndump synupdate "
            + "tagvals"),
        ("_ft.", "config debug"),
        ("ts.", "add alter create createrule decrby del deleterule get incrby info madd mget mrange mrevrange queryindex range revrange"),
    ];

    private static readonly HashSet<string> Names = new(
        Families.SelectMany(family => family.Names.Split(' ').Select(name => family.Prefix + name)),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether this is the name of such a command.</summary>
    public static bool Has(string name) => Names.Contains(name);

    /// <summary>The feature that a command belongs to, if Hexad lacks all of it; else null.</summary>
    public static string? FeatureOf(string name) =>
        name.TrimStart('_').StartsWith("ft.", StringComparison.OrdinalIgnoreCase) ? "search"
        : name.StartsWith("ts.", StringComparison.OrdinalIgnoreCase) ? "time series"
        : null;

    /// <summary>Whether this is the name of such a category, without '@'.</summary>
    public static bool HasCategory(string name) => Categories.Contains(name);
}
