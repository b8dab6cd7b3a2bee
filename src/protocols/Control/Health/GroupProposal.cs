using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// The key groups that give related keys one slot. Prefixes that meet in a call, or overlap, get one group; unrelated ones get their own,
/// and so may be on different shards. A present group is extended, and keeps its name; several are merged into the first.
/// All prefixes are escaped.
/// </summary>
public sealed class GroupProposal(KeyGroups present)
{
    private const int MaxNameLength = 32;

    private readonly KeyGroups _present = present;
    private KeyGroups _target = present;

    /// <summary>The groups that are new or extended.</summary>
    public KeyGroup[] Changes => [.. _target.All.Where(group => $"{group}" != $"{_present.Find(group.Name)}")];

    /// <summary>All groups, with these changes.</summary>
    public KeyGroups Target => _target;

    public static string[] PrefixesOf(KeyGroup group) => group.PrefixText.Split(',');

    /// <summary>The groups whose prefixes this one has, or shorter ones.</summary>
    public static KeyGroup[] PartsOf(KeyGroup group, KeyGroups others) => [.. others.All.Where(other => HasAll(group, PrefixesOf(other)))];

    /// <summary>The group of <see cref="Target"/> that has all these prefixes, or null.</summary>
    public KeyGroup? GroupOf(string[] prefixes) => prefixes.Length == 0 ? null : _target.All.FirstOrDefault(it => HasAll(it, prefixes));

    /// <summary>Whether the changes give a group some keys of these prefixes, but not all.</summary>
    public bool Divides(string[] prefixes) => GroupOf(prefixes) is null && Changes.Any(group => Overlaps(group, prefixes));

    /// <summary>A proposal that also joins these prefixes; null if there is none.</summary>
    public GroupProposal? With(string[] prefixes)
    {
        var next = new GroupProposal(_present) { _target = _target };
        return GroupOf(prefixes) is not null || next.TryJoin(prefixes) ? next : null;
    }

    /// <summary>False if that would exceed a limit of groups, or change nothing for these keys.</summary>
    public bool TryJoin(string[] prefixes)
    {
        if (prefixes.Length == 0 || _present.All.Any(group => HasAll(group, prefixes))) return false;
        if (_target.All.Any(group => HasAll(group, prefixes))) return true;
        KeyGroup[] joined = [.. _target.All.Where(group => Overlaps(group, prefixes)).OrderByDescending(IsPresent)];
        // The first prefix determines the slot, so the keys of a present group stay where they are.
        string[] all = [.. joined.SelectMany(PrefixesOf), .. prefixes];
        IEnumerable<string> shortest = all.Select(prefix => all.Where(other => Covers(other, prefix)).MinBy(static it => it.Length)!);
        string union = $"{joined.FirstOrDefault()?.Name ?? NewName(prefixes)}={string.Join(',', shortest.Distinct())}";
        if (!KeyGroups.TryParse($"{string.Join(';', _target.All.Except(joined))};{union}", out KeyGroups? changed, out _)) return false;
        _target = changed;
        return true;
    }

    private static bool Covers(string prefix, string other) =>
        prefix.Length == 0 ? other.Length == 0 : other.StartsWith(prefix, StringComparison.Ordinal);

    private static bool HasAll(KeyGroup group, string[] prefixes) =>
        prefixes.All(prefix => PrefixesOf(group).Any(own => Covers(own, prefix)));

    private static bool Overlaps(KeyGroup group, string[] prefixes) =>
        PrefixesOf(group).Any(own => prefixes.Any(prefix => Covers(own, prefix) || Covers(prefix, own)));

    private bool IsPresent(KeyGroup group) => _present.Find(group.Name) is not null;

    private string NewName(string[] prefixes)
    {
        string word = KeyGroups.Known.All.FirstOrDefault(known => HasAll(known, prefixes))?.Name
            ?? string.Concat(prefixes[0].TrimStart('_', ':').TakeWhile(char.IsAsciiLetterOrDigit).Take(MaxNameLength));
        if (word is "" or KeyGroups.KnownWord) word = "group";
        string name = word;
        for (int number = 2; (_target.Find(name) ?? _present.Find(name)) is not null; number++) name = $"{word}{number}";
        return name;
    }
}
