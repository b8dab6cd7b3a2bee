using System;
using System.Globalization;
using System.Linq;
using System.Numerics;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;

namespace Hexad.Serving;

/// <summary>
/// INFO keysizes: how many strings of a database have which length, and how many collections have which number of elements.
/// <code>
///   db0_distrib_lists_items:0=1,2=5,1K=3      5 lists have 2 or 3 elements, 3 have 1024 to 2047
/// </code>
/// Redis counts with each write. Here, writes cost nothing: the sizes are read from up to <see cref="MaxKeys"/> keys. The order of keys in
/// the tables is random, so these stand for the others, and the numbers of a larger database are estimates.
/// </summary>
public static class KeySizes
{
    private const int MaxKeys = 10_000;
    private static readonly DataType[] Types = [.. DataTypes.All.Where(type => type.SizesName is not null)];

    /// <summary>Adds the lines of a database.</summary>
    public static void AddInfo(InfoText text, Database db)
    {
        var sample = new Sample(db, new long[Types.Length, 65]);
        db.Visit(ref sample);
        for (int type = 0; type < Types.Length; type++)
        {
            var groups = new StringBuilder();
            for (int group = 0; group < 65; group++)
            {
                if (sample.Counts[type, group] == 0) continue;
                long keys = (long)Math.Round((double)sample.Counts[type, group] * db.KeyCount / sample.KeyCount);
                groups.Append(groups.Length == 0 ? "" : ",").Append(CultureInfo.InvariantCulture, $"{Label(group)}={keys}");
            }

            if (groups.Length > 0) text.Line($"db{db.Index}_distrib_{Types[type].SizesName}", groups.ToString());
        }
    }

    // Group 0 is for size 0, group n for sizes from 2 to the power of n - 1 on.
    private static string Label(int group)
    {
        if (group == 0) return "0";
        int power = group - 1;
        string unit = power < 10 ? "" : "KMGTPE"[power / 10 - 1].ToString();
        return (1 << power % 10).ToString(CultureInfo.InvariantCulture) + unit;
    }

    private struct Sample(Database db, long[,] counts) : IEntryVisitor
    {
        public readonly long[,] Counts => counts;

        public int KeyCount { get; private set; }

        public bool Visit(EntryRef entry)
        {
            KeyCount++;
            int type = Array.FindIndex(Types, t => t.Type == entry.Type);
            if (type >= 0) counts[type, 64 - BitOperations.LeadingZeroCount((ulong)Types[type].SizeOf(db, entry))]++;
            return KeyCount < MaxKeys;
        }
    }
}
