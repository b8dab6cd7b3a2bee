using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Equal values can have different payloads, as by the order of a hash table. So the temporary server gets those of the cluster too,
/// in an empty database, and digests both.
/// </summary>
internal static class ValueComparison
{
    /// <summary>Compares values with those in the server's selected database; null after an error, which is printed.</summary>
    public static bool[]? AreEqual(
        ClusterNode source, int database, List<(byte[] Key, Reply Payload, long DeadlineMs)> present, ClusterLog log)
    {
        if (present.Count == 0) return [];
        if (!source.Ask(out Reply info, "INFO", "keyspace")) return null;
        List<int> used = InfoText.Databases(info.Text);
        int spareDatabase = Enumerable.Range(0, used.Count + 1).Except(used).First();
        byte[][] keys = [.. present.Select(static it => it.Key)];
        ILookup<bool, byte[][]> byIsLarge = present.ToLookup(static it => it.Payload.Bytes.Length > ValueParts.WholeBytes,
            static it => new[] { Word("RESTORE"), it.Key, Word($"{Math.Max(0, it.DeadlineMs)}"), it.Payload.Bytes, Word("ABSTTL") });
        // A payload that it refuses leaves no key, and so differs.
        if (ValueDigests.Of(source, keys) is not { } saved || !source.Do("SELECT", $"{spareDatabase}")
            || source.CallAll([.. byIsLarge[false]], static _ => true) is null
            || byIsLarge[true].Any(restore => ValueParts.Restore(source, restore, static _ => true, log) is null)
            || ValueDigests.Of(source, keys) is not { } now || !source.Do("FLUSHDB") || !source.Do("SELECT", $"{database}")) return null;
        // The digests of other types leave out parameters.
        return [.. saved.Zip(now, static (a, b) => a == b && a.Type is "string" or "list" or "set" or "zset" or "hash" or "stream")];
    }

    private static byte[] Word(string text) => Encoding.ASCII.GetBytes(text);
}
