using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>What a node has to change to have the users and the shared options of another.</summary>
/// <param name="Options">The options that CONFIG SET can change, with their new values.</param>
/// <param name="OtherOptions">Those that need a restart, are secrets of the bus, or are hidden.</param>
/// <param name="Users">The users that are missing or have other rules, as lines of ACL LIST.</param>
/// <param name="SurplusUsers">The names of those that the other node lacks.</param>
internal sealed record ConfigDifference(
    KeyValuePair<string, string>[] Options, string[] OtherOptions, string[] Users, string[] SurplusUsers)
{
    public bool IsEmpty => Options.Length + OtherOptions.Length + Users.Length + SurplusUsers.Length == 0;

    /// <summary>Names, and no values: some are passwords.</summary>
    public string Text => Joined(Listed("users", Users.Select(NameIn).Concat(SurplusUsers)),
        Listed("options", Options.Select(static option => option.Key).Concat(OtherOptions)));

    /// <summary>What copy-config changes, with the new values that are no secrets.</summary>
    public string Changes => Joined(Listed("users", Users.Select(NameIn)), Listed("users to be deleted", SurplusUsers),
        Listed("options", Options.Select(static option =>
            OptionComparison.IsSecret(option.Key) ? option.Key : $"{option.Key} {Invocation.Word(option.Value)}")));

    /// <summary>The users to set after the options. A new requirepass replaces all passwords of the default user.</summary>
    public IEnumerable<string> UsersToSet => Options.Any(static option => option.Key == "requirepass") ? Users.Union(DefaultUser) : Users;

    /// <summary>The options for which both nodes have a path, but not the same one. That counts as no difference.</summary>
    public string[] OwnPaths { get; private init; } = [];

    private string[] DefaultUser { get; init; } = [];

    /// <summary>Null if a node does not show its users or options.</summary>
    public static ConfigDifference? Of(ClusterNode node, ClusterNode model, out string fault)
    {
        if (Read(model, out fault) is not var (wantedOptions, wantedUsers) || Read(node, out fault) is not var (options, users))
            return null;
        ILookup<bool, KeyValuePair<string, string>> byLiveness = wantedOptions
            .Where(wanted => options.TryGetValue(wanted.Key, out string? value) && Differ(wanted.Key, value, wanted.Value))
            .OrderBy(static wanted => wanted.Key, StringComparer.Ordinal)
            .ToLookup(static wanted => wanted.Value != OptionComparison.Hidden && OptionComparison.CanBeCopied(wanted.Key));

        HashSet<string> present = [.. users.Select(node.MeaningOf)];
        return new ConfigDifference([.. byLiveness[true]], [.. byLiveness[false].Select(static option => option.Key)],
            [.. wantedUsers.Where(line => !present.Contains(node.MeaningOf(line)))],
            [.. users.Select(NameIn).Except(wantedUsers.Select(NameIn))])
        {
            DefaultUser = [.. wantedUsers.Where(static line => NameIn(line) == "default")],
            OwnPaths = [.. options.Keys.Where(name => SharedOptions.IsPath(name) && options[name].Length > 0
                && wantedOptions.GetValueOrDefault(name) is [_, ..] path && path != options[name])],
        };
    }

    /// <summary>The name in a line of ACL LIST: <c>user name rule…</c>.</summary>
    public static string NameIn(string line) => line.Split(' ')[1];

    // Of a hidden secret, all that is known is that it is set. Each machine may keep a file in another place.
    private static bool Differ(string name, string first, string second) =>
        first == OptionComparison.Hidden || second == OptionComparison.Hidden || SharedOptions.IsPath(name)
            ? (first.Length == 0) != (second.Length == 0) : first != second;

    private static string Joined(params string[] parts) => string.Join("; ", parts.Where(static part => part.Length > 0));

    private static string Listed(string kind, IEnumerable<string> names) =>
        string.Join(", ", names) is { Length: > 0 } text ? $"{kind}: {text}" : "";

    private static (Dictionary<string, string> Options, HashSet<string> Users)? Read(ClusterNode node, out string fault)
    {
        if (!node.TryRequest(out Reply config, out fault, "CONFIG", "GET", "*")
            || !node.TryRequest(out Reply list, out fault, "ACL", "LIST"))
            return null;
        Dictionary<string, string> options = [];
        for (int i = 0; i + 1 < config.Elements.Count; i += 2)
            if (SharedOptions.Has(config.Elements[i].Text)) options[config.Elements[i].Text] = config.Elements[i + 1].Text;
        return (options, [.. list.Elements.Select(static line => line.Text)]);
    }
}
