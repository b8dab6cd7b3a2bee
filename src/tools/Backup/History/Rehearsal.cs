using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Brings two successive snapshots to the stamp of the later one, as a restore would, and compares each slot's digest.</summary>
internal sealed class Rehearsal(HistoryFolder history, ClusterLog log)
{
    /// <summary>Prints the result.</summary>
    /// <exception cref="InvalidDataException">The data differs, or cannot be replayed.</exception>
    public void Run(HistorySpan span, HistorySnapshot earlier, HistorySnapshot later)
    {
        log.Step($">>> Replaying from {history.FolderOf(earlier)} to {history.FolderOf(later)}");
        (ulong[] replayed, ulong[] saved) = (DigestsOf(span, earlier, later.Stamp), DigestsOf(span, later, later.Stamp));
        if (Slots.Where(slot => replayed[slot] != saved[slot]) is { Count: > 0 } differing)
        {
            throw new InvalidDataException($"The replay of {history.FolderOf(earlier)} differs from {history.FolderOf(later)} in the slots "
                + $"{differing.Describe(',')}. Times between them may be restored with wrong values there.");
        }

        log.Line("The replay gives the data of the later snapshot.");
    }

    private static ulong HashOf(string text) => BitConverter.ToUInt64(Sha1Of(Encoding.Latin1.GetBytes(text)));

    private static byte[] Sha1Of(byte[] bytes)
    {
        byte[] digest = new byte[SHA1.HashSizeInBytes];
        SHA1.HashData(bytes, digest);
        return digest;
    }

    // Definitions count as slot 0.
    private static bool AddDefinitions(ClusterNode server, ulong[] digests)
    {
        if (!server.Ask(out Reply libraries, "FUNCTION", "LIST", "WITHCODE") || !server.Ask(out Reply indexes, "FT._DEFINITIONS"))
            return false;
        foreach (Reply definition in libraries.Elements.Select(static library => library.Elements[^1]).Concat(indexes.Elements))
            digests[0] += HashOf(ValueDigests.TextOf(definition));
        return true;
    }

    private static bool AddKeys(ClusterNode server, KeyGroups groups, ulong[] digests) => server.Ask(out Reply info, "INFO", "keyspace")
        && InfoText.Databases(info.Text).TrueForAll(database => server.InDatabase(database, () => KeyScan.Run(server, keys =>
        {
            if (ValueDigests.Of(server, keys) is not { } values) return false;
            foreach ((byte[] key, (_, string text)) in keys.Zip(values))
                digests[groups.SlotOf(key).Value] += HashOf($"{database} {Convert.ToHexString(key)} {text}");
            return true;
        })));

    private ulong[] DigestsOf(HistorySpan span, HistorySnapshot snapshot, long stamp)
    {
        using var replay = new Replay(history, span, stamp, log);
        List<string> faults = replay.Choose([snapshot]);
        if (faults.Count > 0) throw new InvalidDataException(faults[0]);
        replay.Fill();
        ulong[] digests = new ulong[Layout.SlotCount];
        bool isRead = replay.ForEachLoaded((dump, server) => (!dump.HasDefinitions || AddDefinitions(server, digests))
            && SearchDefinitions.DropFrom(server) && AddKeys(server, replay.Groups ?? DumpFacts.KeyGroupsOf(dump.Fetch()), digests));
        return isRead && replay.FailedDumps.Count == 0 ? digests
            : throw new InvalidDataException($"Not all changes after {history.FolderOf(snapshot)} can be replayed.");
    }
}
