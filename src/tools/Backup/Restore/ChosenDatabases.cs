using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The databases that a restore touches: those of its option <c>database</c>, or all.</summary>
internal static class ChosenDatabases
{
    /// <summary>Whether the option is absent, or a list of numbers.</summary>
    public static bool HasValidDatabases(this ClusterRequest request) => request.Databases is null || !NumbersIn(request).Contains(null);

    /// <summary>Null for all.</summary>
    public static HashSet<int>? ChosenNumbers(this ClusterRequest request) =>
        request.Databases is null ? null : [.. NumbersIn(request).OfType<int>()];

    /// <summary>Keys as examples in a message.</summary>
    public static string ToText(this IEnumerable<SourceKey> keys) =>
        string.Join(", ", keys.Select(static key => key.Database == 0 ? QuotedText.Quote(key.Name) : key.ToString()));

    public static bool Chooses(this ClusterRequest request, int database) =>
        request.Databases is null || NumbersIn(request).Contains(database);

    /// <summary>Whether a flush has emptied one of them.</summary>
    public static bool Chooses(this ClusterRequest request, Flush flush) => flush.Database is not { } database || request.Chooses(database);

    /// <summary>The number of a server's keys in them; -1 after an error, which is printed.</summary>
    public static long CountChosenKeys(this ClusterRequest request, ClusterNode server) => server.Ask(out Reply info, "INFO", "keyspace")
        ? InfoText.Databases(info.Text).Where(request.Chooses).Sum(database => InfoText.KeyCount(info.Text, database, "keys"))
        : -1;

    /// <summary>Passes over a cluster's matching keys in them; false after an error, which is printed.</summary>
    public static bool ScanChosenKeys(this ClusterRequest request, ClusterMap map, string pattern, Action<SourceKey> take)
    {
        return map.Masters.Where(static master => master.Slots.Count > 0).All(master => master.Ask(out Reply info, "INFO", "keyspace")
            && InfoText.Databases(info.Text).Where(request.Chooses)
                .All(database => master.InDatabase(database, () => KeyScan.Run(master, keys => Take(database, keys), "MATCH", pattern))));

        bool Take(int database, byte[][] keys)
        {
            foreach (byte[] key in keys) take(new SourceKey(database, key));
            return true;
        }
    }

    private static IEnumerable<int?> NumbersIn(ClusterRequest request) => request.Databases!.Split(',')
        .Select(static word => int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : (int?)null);
}
