// Copies a database of a temporary server to all primaries at once. Three things overlap:
//
//   the temporary server   makes page n + 2
//   this tool              sorts page n + 1 by primary
//   the primaries          store and commit page n
//
// Pages begin small and double, so that a refusal comes before much has been written.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

internal sealed class DumpCopy(KeyImport import, ClusterNode source, int database)
{
    private const int FirstPageKeys = 10, MaxPageKeys = 8192, PageBytes = 4 << 20;

    private Dictionary<ClusterNode, List<byte[][]>> _sent = [];
    private int _pageKeys = FirstPageKeys;

    /// <summary>Copies the selected database; false after an error, which is printed.</summary>
    public bool Run()
    {
        bool isSent = SendPages();
        return Settle() && isSent;
    }

    private bool SendPages()
    {
        if (!Request("0")) return false;
        for (string cursor = ""; cursor != "0";)
        {
            if (source.ReceiveAll(1) is not [{ Elements: var page }]) return false;
            cursor = page[0].Text;
            // Large values take the connections for themselves.
            List<byte[]> large = [];
            for (int i = 1; i < page.Count; i += 3)
                if (IsLarge(page[i + 2]) && import.IsWanted(page[i].Bytes)) large.Add(page[i].Bytes);
            if (large.Count > 0 && !(Settle() && import.Transfer(source, database, sendsParts: true, [.. large]))) return false;
            if (cursor != "0" && !Request(cursor)) return false;
            Dictionary<ClusterNode, List<byte[][]>> next = Sort(page);
            if (!Settle() || !Send(next)) return false;
            import.Advance((page.Count / 3) - large.Count);
        }

        return true;
    }

    private static bool IsLarge(Reply payload) => payload.IsNull || payload.Bytes.Length > ValueParts.WholeBytes;

    private bool Request(string cursor) => source.TrySend(["DEBUG", "DUMP-SCAN", cursor, $"{_pageKeys}"]);

    private Dictionary<ClusterNode, List<byte[][]>> Sort(IReadOnlyList<Reply> page)
    {
        Dictionary<ClusterNode, List<byte[][]>> batches = [];
        long bytes = 1;
        for (int i = 1; i < page.Count; i += 3)
        {
            (byte[] key, Reply deadline, Reply payload) = (page[i].Bytes, page[i + 1], page[i + 2]);
            bytes += key.Length + payload.Bytes.Length;
            if (IsLarge(payload) || !import.IsWanted(key)) continue;
            if (import.CommandFor(key, deadline.IsNull ? -1 : deadline.Integer, payload.Bytes) is not { } restore) continue;
            ClusterNode owner = import.OwnerOf(key);
            if (!batches.TryGetValue(owner, out List<byte[][]>? batch)) batches[owner] = batch = [];
            batch.Add(restore);
        }

        _pageKeys = (int)Math.Clamp(page.Count / 3L * PageBytes / bytes, FirstPageKeys, Math.Min(2 * _pageKeys, MaxPageKeys));
        return batches;
    }

    private bool Send(Dictionary<ClusterNode, List<byte[][]>> batches)
    {
        foreach ((ClusterNode target, List<byte[][]> commands) in batches)
        {
            if ((database != 0 && !target.Do("SELECT", $"{database}")) || !target.SendAll(commands)) return false;
            _sent[target] = commands;
        }

        return true;
    }

    // Reads the replies of all primaries, also after an error of one: they are asked more afterwards.
    private bool Settle()
    {
        (Dictionary<ClusterNode, List<byte[][]>> sent, _sent) = (_sent, []);
        return sent.Count(batch => batch.Key.ReceiveAll(batch.Value.Count, import.IsAccepted) is { } replies
            && import.Count(batch.Key, batch.Value, replies) && (database == 0 || batch.Key.Do("SELECT", "0"))) == sent.Count;
    }
}
