using System.Collections.Generic;
using System.Linq;

namespace Hexad.Core;

/// <summary><c>cluster_key_groups</c> of INFO, which may repeat the name of a group for each of its prefixes.</summary>
public static class KeyGroupsField
{
    public static KeyGroups Read(string? value)
    {
        IEnumerable<string> words = (value ?? "").Split(';').Select(static word => word.Split('=', 2))
            .GroupBy(static pair => pair[0], static pair => pair[^1]).Select(static group => $"{group.Key}={string.Join(',', group)}");
        return KeyGroups.TryParse(string.Join(';', words), out KeyGroups? groups, out _) ? groups : KeyGroups.None;
    }

    /// <summary>The groups as <c>name=prefix;name=prefix</c>.</summary>
    public static string WithoutCommas(KeyGroups groups) => string.Join(
        ';', groups.All.SelectMany(static group => group.Prefixes.Select(prefix => $"{group.Name}={KeyGroup.Escape(prefix)}")));
}
