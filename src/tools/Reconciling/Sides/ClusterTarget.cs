using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Reconciling;

/// <summary>The primaries of a cluster, which own all slots. It never reconnects.</summary>
public sealed class ClusterTarget(IReadOnlyList<Shard> shards, KeyGroups groups, Func<long> clock) : ITargetKeys
{
    // Other connections take memory meanwhile, such as that of the backup, which reads the restored values.
    private const int ReserveBytes = 2 << 20;

    // A node keeps up to this part of its maxmemory free for maxmemory-clients, and evicts keys for that.
    private const int ClientRoomDivisor = 16;

    private const int HistoryDigits = 12;

    private static readonly byte[] Exists = Shard.Word("EXISTS"), Deadline = Shard.Word("PEXPIRETIME"), DumpWord = Shard.Word("DUMP");
    private static readonly byte[] Memory = Shard.Word("MEMORY"), Usage = Shard.Word("USAGE"), Unlink = Shard.Word("UNLINK");

    private readonly int[] _owners =
        [.. Enumerable.Range(0, SlotIndex.Count).Select(slot => shards.Index().First(it => it.Item.Slots.Has(slot)).Index)];

    private readonly HashSet<int> _neverEvicting = [];
    private readonly Stack<RestoreBatch> _spareBatches = [];

    public int ShardCount => shards.Count;

    public long UnixMs => clock();

    public int ShardOf(ReadOnlySpan<byte> name) => shards.Count == 1 ? 0 : _owners[groups.SlotOf(name).Value];

    public long? RoomOf(int shard)
    {
        if (_neverEvicting.Contains(shard)) return null;
        string info = shards[shard].Ask("INFO", "memory").Text;
        long limitBytes = InfoText.Number(info, "maxmemory");
        long usedBytes = InfoText.Number(info, "used_memory") - InfoText.Number(info, "mem_not_counted_for_evict");
        if (limitBytes > 0 && InfoText.Field(info, "maxmemory_policy") != "noeviction")
            return limitBytes - (limitBytes / ClientRoomDivisor) - ReserveBytes - usedBytes;
        _neverEvicting.Add(shard);
        return null;
    }

    /// <summary>The replication id and offset of each shard.</summary>
    public string Mark() => string.Join(',', Replication().Select(static info =>
        $"{HistoryIn(info, "master_replid")}:{InfoText.Number(info, "master_repl_offset")}"));

    /// <summary>As for PSYNC: a primary has the history, or had it up to that offset before its promotion.</summary>
    public bool HasWritesUntil(string mark)
    {
        (string History, long Offset)[] reached = [.. Replication().SelectMany(static info => ((string, long)[])
        [
            (HistoryIn(info, "master_replid"), InfoText.Number(info, "master_repl_offset")),
            (HistoryIn(info, "master_replid2"), InfoText.Number(info, "second_repl_offset") - 1),
        ])];
        return mark.Split(',').All(ofShard => ofShard.Split(':') is [[_, ..] history, var number]
            && long.TryParse(number, CultureInfo.InvariantCulture, out long offset)
            && Array.Exists(reached, it => it.History == history && it.Offset >= offset));
    }

    public long CountKeys() => shards.Select(static shard => shard.Ask("INFO", "keyspace").Text)
        .Sum(static info => InfoText.Databases(info).Sum(database => InfoText.KeyCount(info, database, "keys")));

    public IEnumerable<SourceKey> Scan(KeyScope scope) =>
        from shard in shards
        where scope.Slots?.Overlaps(shard.Slots.Bits) != false
        from database in InfoText.Databases(shard.Ask("INFO", "keyspace").Text)
        where scope.HasDatabase(database)
        from name in Scan(shard, database, scope.Patterns is [var only] ? [Shard.Word("MATCH"), only] : [])
        where scope.HasKey(name)
        select new SourceKey(database, name);

    // A server or a user may lack the commands for the details. Such a key has no deadline that equals another.
    public Presence?[] Find(int database, List<Entry> keys)
    {
        Reply[] counts = Ask(database, keys, static name => [Exists, name], mayFail: false);
        int[] present = [.. Enumerable.Range(0, keys.Count).Where(i => counts[i].Integer > 0)];
        List<Entry> asked = [.. present.Select(i => keys[i])];
        Reply[] deadlines = Ask(database, asked, static name => [Deadline, name], mayFail: true);
        Reply[] sizes = Ask(database, asked, static name => [Memory, Usage, name], mayFail: true);
        var found = new Presence?[keys.Count];
        foreach ((int i, Reply deadline, Reply size) in present.Zip(deadlines, sizes))
            found[i] = new Presence(deadline.IsError ? long.MinValue : deadline.Integer, size.Integer);
        return found;
    }

    // DUMP refuses a payload of 2 GB.
    public byte[][] Dump(int database, List<Entry> keys) =>
        Array.ConvertAll(Ask(database, keys, static name => [DumpWord, name], mayFail: true), static it => it.IsError ? [] : it.Bytes);

    public IWriteBatch Encode(int database, List<Entry> keys, bool replaces)
    {
        RestoreBatch batch = _spareBatches.TryPop(out RestoreBatch? spare) ? spare : new RestoreBatch(shards, _spareBatches.Push);
        batch.Fill(database, keys, replaces, groups, _owners);
        return batch;
    }

    public void Delete(IReadOnlyList<SourceKey> keys)
    {
        foreach (IGrouping<int, SourceKey> some in keys.GroupBy(static key => key.Database))
            Ask(some.Key, [.. some.Select(static key => new Entry(key.Name, -1, default))], static name => [Unlink, name], mayFail: false);
    }

    private static string HistoryIn(string info, string field) => string.Concat((InfoText.Field(info, field) ?? "").Take(HistoryDigits));

    private static IEnumerable<byte[]> Scan(Shard shard, int database, byte[][] filter)
    {
        for (string? cursor = null; cursor != "0";)
        {
            byte[][] command = [Shard.Word("SCAN"), Shard.Word(cursor ?? "0"), Shard.Word("COUNT"), Shard.Word(1000), .. filter];
            IReadOnlyList<Reply> page = shard.Require(shard.Call(database, [command])[0]).Elements;
            cursor = page[0].Text;
            foreach (Reply name in page[1].Elements) yield return name.Bytes;
        }
    }

    private IEnumerable<string> Replication() => shards.Select(static shard => shard.Ask("INFO", "replication").Text);

    private Reply[] Ask(int database, List<Entry> keys, Func<byte[], byte[][]> command, bool mayFail)
    {
        var replies = new Reply[keys.Count];
        foreach (IGrouping<int, int> own in Enumerable.Range(0, keys.Count).GroupBy(i => ShardOf(keys[i].Name.Span)))
        {
            Shard shard = shards[own.Key];
            foreach ((int i, Reply reply) in own.Zip(shard.Call(database, own.Select(i => command(keys[i].Name.ToArray())))))
                replies[i] = mayFail ? reply : shard.Require(reply);
        }

        return replies;
    }
}
