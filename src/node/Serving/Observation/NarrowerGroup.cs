using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// Keeps an advised group out of the others in its namespace. Beside a group for <c>app:rank:</c>, the keys <c>app:jobs:1</c> and
/// <c>app:log:1</c> get <c>app:jobs:</c> and <c>app:log:</c> in place of <c>app:</c>.
/// </summary>
internal static class NarrowerGroup
{
    private const int MaxPrefixes = 8;

    /// <summary>Null if the wide group overlaps no unrelated one, or if longer prefixes would be many or contain ids.</summary>
    public static KeyGroup? Find(KeyGroup wide, IReadOnlyList<byte[]> keys, KeyGroups present)
    {
        byte[][] unrelated = [.. present.All.Except(keys.Select(key => present.GroupOf(key))).SelectMany(static group => group!.Prefixes)
            .Where(prefix => wide.Prefixes.Any(own => Covers(own, prefix)))];
        if (unrelated.Length == 0) return null;
        List<byte[]> prefixes = [];
        foreach (byte[] key in keys.Where(key => !prefixes.Exists(prefix => Covers(prefix, key))))
        {
            if (prefixes.Count == MaxPrefixes || PrefixOf(key, wide, unrelated) is not { } prefix) return null;
            prefixes.RemoveAll(longer => Covers(prefix, longer));
            prefixes.Add(prefix);
        }

        string text = $"{wide.Name}={string.Join(',', prefixes.Select(static prefix => KeyGroup.Escape(prefix)))}";
        if (!KeyGroups.TryParse(text, out KeyGroups? narrow, out _)) return null;
        return keys.All(key => narrow.GroupOf(key) is not null) ? narrow.All[0] : null;
    }

    private static bool Covers(byte[] prefix, byte[] key) => prefix.Length == 0 ? key.Length == 0 : key.AsSpan().StartsWith(prefix);

    // It ends with the first segment in which the key differs from all unrelated prefixes.
    private static byte[]? PrefixOf(byte[] key, KeyGroup wide, byte[][] unrelated)
    {
        byte[]? shortest = wide.Prefixes.FirstOrDefault(prefix => Covers(prefix, key));
        int common = unrelated.Max(prefix => prefix.AsSpan().CommonPrefixLength(key));
        if (shortest is null || common < shortest.Length) return shortest;
        int separator = key.AsSpan(common).IndexOfAny(":_-./"u8), end = separator < 0 ? key.Length : common + separator + 1;
        bool isUnfit = end > KeyGroups.MaxPrefixBytes || key.AsSpan(common..end).ContainsAnyInRange((byte)'0', (byte)'9');
        return isUnfit ? null : key[..end];
    }
}
