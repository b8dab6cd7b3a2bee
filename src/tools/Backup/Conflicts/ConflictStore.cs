using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Finds the copies and receipts in a cluster, and sends commands to their primaries. Null follows a printed error.</summary>
internal sealed class ConflictStore(ClusterRequest request, ClusterMap map, KeyGroups groups)
{
    private readonly ClusterNode?[] _owners = map.Owners();

    private ClusterClock Clock => field ??= new ClusterClock(map.Nodes[0]);

    /// <summary>Scans the chosen databases.</summary>
    public (List<Conflict> Copies, List<Conflict> Receipts)? Read()
    {
        HashSet<Conflict> copies = [], receipts = [];
        return Scan($"{Conflict.Prefix}*", Take) ? (InOrder(copies), InOrder(receipts)) : null;

        void Take(SourceKey key)
        {
            string name = Conflict.TextOf(key.Name);
            if (Conflict.Parse(key.Database, name) is { } conflict) (name == conflict.Copy ? copies : receipts).Add(conflict);
        }

        static List<Conflict> InOrder(HashSet<Conflict> all) => [.. all.OrderBy(static it => it.Database)
            .ThenBy(static it => it.Key, StringComparer.Ordinal).ThenBy(static it => it.Version, StringComparer.Ordinal)];
    }

    /// <inheritdoc cref="ChosenDatabases.ScanChosenKeys"/>
    public bool Scan(string pattern, Action<SourceKey> take) => request.ScanChosenKeys(map, pattern, take);

    public SlotIndex SlotOf(string key) => groups.SlotOf(Conflict.BytesOf(key));

    /// <summary>Sends commands whose first argument is their key. A wrong type is returned as a reply.</summary>
    public Reply[]? Call(int database, params string[][] commands) => Call([.. commands.Select(words => (database, words))]);

    /// <summary>The same in several databases. The commands for one slot and database keep their order.</summary>
    public Reply[]? Call(List<(int Database, string[] Words)> commands)
    {
        var replies = new Reply[commands.Count];
        return Enumerable.Range(0, commands.Count)
            .GroupBy(i => (Owner: _owners[SlotOf(commands[i].Words[1]).Value]!, commands[i].Database))
            .All(some => some.Key.Owner.InDatabase(some.Key.Database, () => Send(some.Key.Owner, [.. some]))) ? replies : null;

        bool Send(ClusterNode owner, List<int> indexes)
        {
            List<byte[][]> own = indexes.ConvertAll(i => Conflict.Command(commands[i].Words));
            if (owner.CallAll(own, static error => error.StartsWith("WRONGTYPE"u8)) is not { } received) return false;
            foreach ((int i, Reply reply) in indexes.Zip(received)) replies[i] = reply;
            return true;
        }
    }

    /// <summary>Sends one command for the copy of each conflict.</summary>
    public Reply[]? CallOnCopies(string command, IEnumerable<Conflict> conflicts) =>
        Call([.. conflicts.Select(it => (it.Database, (string[])[command, it.Copy]))]);

    public bool StoreReceipt(Conflict conflict) => Call(conflict.Database, ["SET", conflict.Receipt, $"{Clock.UnixMs}"]) is not null;

    /// <summary>Those whose receipts are older than a time.</summary>
    public List<Conflict>? PutBackBefore(long? unixMs, List<Conflict> conflicts) => unixMs is null ? []
        : Call(conflicts.ConvertAll(static it => (it.Database, (string[])["GET", it.Receipt]))) is not { } times ? null
        : [.. conflicts.Where((_, i) => !times[i].IsNull && InfoFields.NumberIn(times[i].Text) < unixMs)];

    public bool UnlinkReceipts(List<Conflict> conflicts) =>
        Call(conflicts.ConvertAll(static it => (it.Database, (string[])["UNLINK", it.Receipt]))) is not null;
}
