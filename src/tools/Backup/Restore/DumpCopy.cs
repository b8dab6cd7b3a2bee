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
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

internal sealed class DumpCopy(KeyImport import, ClusterNode source, int database, bool replaces)
{
    private const int FirstPageKeys = 10, MaxPageKeys = 8192, PageBytes = 4 << 20;

    // DUMP-SCAN ends a page when its values take this much memory. Their payloads are compressed, and can be far smaller.
    private const int MaxPageMemoryBytes = 16 << 20;

    // The primaries whose replies to their batch of _sent have not been read.
    private readonly List<ClusterNode> _awaited = [];
    private Dictionary<ClusterNode, RestoreBatch> _sent = [], _next = [];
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
            if (HasRoomForPage() is not { } hasRoom) return false;
            // Large values take the connections for themselves. Close to an eviction all do, since their sizes are then looked up.
            Func<DumpedKey, bool> isMeasured = hasRoom ? static key => IsLarge(key) : static _ => true;
            byte[][] measured = KeysOf(page, isMeasured);
            if (measured.Length > 0 && !(Settle() && import.Transfer(source, database, sendsParts: true, measured))) return false;
            if (cursor != "0" && !Request(cursor)) return false;
            int count = Sort(page, isMeasured);
            if (!Settle() || !Send()) return false;
            import.Advance(count - measured.Length);
        }

        return true;
    }

    private static bool IsLarge(in DumpedKey key) => key.Payload.Length is 0 or > ValueParts.WholeBytes;

    private static void ForEach(IReadOnlyList<Reply> page, Action<DumpedKey> take)
    {
        foreach (Reply keys in page.Skip(1))
        {
            for (ReadOnlySpan<byte> rest = keys.Bytes; !rest.IsEmpty;)
            {
                var key = DumpedKey.Read(rest);
                take(key);
                rest = rest[key.Length..];
            }
        }
    }

    private bool Request(string cursor) => source.TrySend(["DEBUG", "DUMP-SCAN", cursor, $"{_pageKeys}"]);

    // Null after an error.
    private bool? HasRoomForPage() => !import.WatchesMemory ? true : Settle() ? import.FitsEverywhere(MaxPageMemoryBytes) : null;

    private byte[][] KeysOf(IReadOnlyList<Reply> page, Func<DumpedKey, bool> isChosen)
    {
        List<byte[]> chosen = [];
        ForEach(page, key =>
        {
            if (isChosen(key) && import.IsWanted(key.Name)) chosen.Add(key.Name.ToArray());
        });
        return [.. chosen];
    }

    // Returns the number of keys in the page.
    private int Sort(IReadOnlyList<Reply> page, Func<DumpedKey, bool> isMeasured)
    {
        foreach (RestoreBatch batch in _next.Values) batch.Clear();
        int count = 0;
        ForEach(page, key =>
        {
            count++;
            if (isMeasured(key) || !import.IsWanted(key.Name) || import.HasExpired(key.Name, key.DeadlineMs)) return;
            ClusterNode owner = import.OwnerOf(key.Name);
            if (!_next.TryGetValue(owner, out RestoreBatch? batch)) _next[owner] = batch = new RestoreBatch(replaces);
            batch.Add(key);
        });
        long bytes = page.Sum(static part => (long)part.Bytes.Length);
        _pageKeys = (int)Math.Clamp((long)count * PageBytes / bytes, FirstPageKeys, Math.Min(2 * _pageKeys, MaxPageKeys));
        return count;
    }

    private bool Send()
    {
        import.BeforeBatch?.Invoke();
        (_sent, _next) = (_next, _sent);
        foreach ((ClusterNode target, RestoreBatch batch) in _sent.Where(static it => it.Value.Count > 0))
        {
            if ((database != 0 && !target.Do("SELECT", $"{database}")) || !target.SendAll(batch.Bytes)) return false;
            _awaited.Add(target);
        }

        return true;
    }

    // Reads the replies of all primaries, also after an error of one: they are asked more afterwards.
    private bool Settle()
    {
        ClusterNode[] targets = [.. _awaited];
        _awaited.Clear();
        return targets.Count(target => target.ReceiveAll(_sent[target].Count, KeyImport.IsAccepted) is { } replies
            && import.Count(target, replies, _sent[target].ValueAt) && (database == 0 || target.Do("SELECT", "0"))) == targets.Length;
    }
}
