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
            // Large values take the connections for themselves.
            byte[][] large = LargeKeysOf(page);
            if (large.Length > 0 && !(Settle() && import.Transfer(source, database, sendsParts: true, large))) return false;
            if (cursor != "0" && !Request(cursor)) return false;
            int count = Sort(page);
            if (!Settle() || !Send()) return false;
            import.Advance(count - large.Length);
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

    private byte[][] LargeKeysOf(IReadOnlyList<Reply> page)
    {
        List<byte[]> large = [];
        ForEach(page, key =>
        {
            if (IsLarge(key) && import.IsWanted(key.Name)) large.Add(key.Name.ToArray());
        });
        return [.. large];
    }

    // Returns the number of keys in the page.
    private int Sort(IReadOnlyList<Reply> page)
    {
        foreach (RestoreBatch batch in _next.Values) batch.Clear();
        int count = 0;
        ForEach(page, key =>
        {
            count++;
            if (IsLarge(key) || !import.IsWanted(key.Name) || import.HasExpired(key.Name, key.DeadlineMs)) return;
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
        if (!_next.All(it => it.Value.Count == 0 || import.HasRoom(it.Key, it.Value.Bytes.Length))) return false;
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
