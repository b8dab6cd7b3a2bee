using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// The keys of a <see cref="KeyMove"/>. A parked one is named <c>{{NUMBER}moving:KEY</c>. Its hash tag begins with a brace, so it is in no
/// group, and the number gives it the new slot of the key. The methods return false after an error, which is printed.
/// </summary>
internal sealed class ParkedKeys(ClusterMap map, GroupMove move, ClusterLog log)
{
    private const string Infix = "}moving:", DiscardedSuffix = "}moved";
    private const int BatchBytes = 8 << 20, SeriesAtOnce = 64;

    private readonly ClusterNode?[] _owners = map.Owners();
    private readonly byte[]?[] _prefixOfSlot = new byte[SlotIndex.Count][];
    private readonly List<(ClusterNode Source, int Database, byte[][] Keys)> _copied = [];
    private int _nextNumber;

    /// <summary>Whether a name that begins with two braces is that of a parked or a discarded key.</summary>
    public static bool IsTemporaryName(ReadOnlySpan<byte> name)
    {
        ReadOnlySpan<byte> rest = name[2..].TrimStart("0123456789"u8);
        return rest.StartsWith(Bytes(Infix)) || Ascii.Equals(rest, DiscardedSuffix);
    }

    /// <summary>Copies all originals. None is deleted before, since that would end the compaction rules of others.</summary>
    public bool Copy() => ForOriginals((source, database, keys) =>
    {
        _copied.Add((source, database, keys));
        return InBatches(source, keys, batch => Copy(source, database, batch));
    });

    /// <summary>Deletes those that this run has copied.</summary>
    public bool DeleteOriginals() => _copied.TrueForAll(it => it.Source.InDatabase(it.Database, () => Discard(it.Source, it.Keys)));

    /// <summary>Deletes an original that an interrupted run has only renamed.</summary>
    public bool DeleteDiscarded() => Scan($"{{{{*{DiscardedSuffix}", name => name.AsSpan().SequenceEqual(DiscardedName(SlotIndex.Of(name))),
        static (node, _, names) => Delete(node, names));

    /// <summary>Deletes the copies whose originals exist.</summary>
    public bool DeleteCopies() => ForOriginals((source, database, keys) => keys.GroupBy(TargetOf)
        .All(some => At(some.Key, source, database, () => Delete(some.Key, some.Select(ParkedName)))));

    /// <summary>Creates the originals of all parked keys again, where these groups place them.</summary>
    public bool CopyBack(KeyGroups present) => ForParked((source, database, names) => InBatches(source, names, batch =>
        Dump(source, batch, OriginalName) is { } commands && commands.GroupBy(command => _owners[present.SlotOf(command[1]).Value]!)
            .All(some => At(some.Key, source, database, () => Restore(some.Key, some)))));

    /// <summary>Deletes all parked keys, after <see cref="CopyBack"/>.</summary>
    public bool DeleteParked() => ForParked(static (node, _, names) => Delete(node, names));

    /// <summary>Whether no key has a parked name.</summary>
    public bool AreAllGone() => ForParked(static (_, _, _) => false);

    /// <summary>A key can exist again if the keys were not closed, as after a restore into a running cluster. Then it is newer.</summary>
    public bool PutBack() => ForParked((node, _, all) =>
    {
        if (node.CallAll(Array.ConvertAll(all, static name => Command("TYPE", name))) is not { } types) return false;
        ILookup<bool, byte[]> isSeries = all.Zip(types).ToLookup(static it => it.Second.Text == "TSDB-TYPE", static it => it.First);
        if (!isSeries[true].Chunk(SeriesAtOnce).All(some => RestoreSeries(node, some))) return false;
        byte[][] names = [.. isSeries[false]];
        // A key may have expired since the scan.
        byte[][][] renames = Array.ConvertAll(names, static name => Command("RENAMENX", name, OriginalName(name)));
        if (node.CallAll(renames, IsNoSuchKey) is not { } replies) return false;
        byte[][] outdated = [.. names.Where((_, i) => replies[i] is { IsError: false, Integer: 0 })];
        if (outdated is [var first, ..])
            log.Warn($"*** {outdated.Length} keys exist again and keep their values, such as {QuotedText.Quote(OriginalName(first))}.");
        return Delete(node, outdated);
    });

    private static bool IsNoSuchKey(Reply error) => error.StartsWith("ERR no such key"u8);

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static byte[][] Command(string name, params byte[][] arguments) => [Bytes(name), .. arguments];

    private static byte[] OriginalName(byte[] parked) => parked[(Array.IndexOf(parked, (byte)'}') + Infix.Length)..];

    private static bool Delete(ClusterNode node, IEnumerable<byte[]> keys) =>
        node.CallAll([.. keys.Select(static key => Command("UNLINK", key))]) is not null;

    private static bool InBatches(ClusterNode source, byte[][] keys, Func<byte[][], bool> take)
    {
        if (SlotLoads.SizesOf(source, keys) is not { } sizes) return false;
        long bytes = 0;
        return keys.Zip(sizes).GroupBy(it => (bytes += it.Second) / BatchBytes, static it => it.First).All(batch => take([.. batch]));
    }

    // The source has the database selected already, and must keep it.
    private static bool At(ClusterNode target, ClusterNode source, int database, Func<bool> action) =>
        target == source ? action() : target.InDatabase(database, action);

    // The commands that create those of the keys that still exist under other names; null after an error.
    private static IEnumerable<byte[][]>? Dump(ClusterNode source, byte[][] keys, Func<byte[], byte[]> nameOf) =>
        source.CallAll([.. keys.SelectMany(static key => (byte[][][])[Command("PEXPIRETIME", key), Command("DUMP", key)])])
            ?.Chunk(2).Zip(keys, static (replies, key) => (Key: key, Deadline: Math.Max(0, replies[0].Integer), Payload: replies[1]))
            .Where(static it => !it.Payload.IsNull)
            .Select(it => Command("RESTORE", nameOf(it.Key), Bytes($"{it.Deadline}"), it.Payload.Bytes, Bytes("ABSTTL")));

    private bool Copy(ClusterNode source, int database, byte[][] keys) => Dump(source, keys, ParkedName) is { } commands
        && commands.GroupBy(command => TargetOf(command[1]), static command => (byte[][])[.. command, Bytes("REPLACE")])
            .All(some => At(some.Key, source, database, () => Restore(some.Key, some)));

    // RENAME would remove their compaction rules, which are not in force under parked names.
    private bool RestoreSeries(ClusterNode node, byte[][] names) =>
        Dump(node, names, OriginalName) is { } commands && Restore(node, commands) && Delete(node, names);

    private bool Restore(ClusterNode target, IEnumerable<byte[][]> commands)
    {
        static bool Exists(Reply error) => error.StartsWith("BUSYKEY"u8);
        ILookup<bool, byte[][]> isLarge = commands.ToLookup(static command => command[3].Length > ValueParts.WholeBytes);
        return target.CallAll([.. isLarge[false]], Exists) is not null
            && isLarge[true].All(command => target.Restore(command, Exists) is not null);
    }

    private ClusterNode TargetOf(byte[] key) => _owners[move.Target.SlotOf(key).Value]!;

    // A standby knows of no move, and would notify its listeners of a deletion under the key's own name.
    private bool Discard(ClusterNode source, byte[][] keys)
    {
        List<byte[][]> commands = [];
        foreach (byte[] key in keys)
        {
            byte[] discarded = DiscardedName(move.Former.SlotOf(key));
            commands.Add(Command("RENAMENX", key, discarded));
            commands.Add(Command("UNLINK", discarded));
        }

        return source.CallAll(commands, IsNoSuchKey) is not null;
    }

    private byte[] DiscardedName(SlotIndex slot) => [.. PrefixOf(slot.Value).AsSpan(..^Infix.Length), .. Bytes(DiscardedSuffix)];

    private byte[] ParkedName(byte[] key) => [.. PrefixOf(move.Target.SlotOf(key).Value), .. key];

    private byte[] PrefixOf(int slot)
    {
        while (_prefixOfSlot[slot] is null)
        {
            byte[] prefix = Bytes($"{{{{{_nextNumber++}{Infix}");
            _prefixOfSlot[SlotIndex.Of(prefix).Value] ??= prefix;
        }

        return _prefixOfSlot[slot]!;
    }

    private bool ForOriginals(Func<ClusterNode, int, byte[][], bool> take)
    {
        static IEnumerable<KeyGroup> Only(KeyGroups one, KeyGroups other) => one.All.Where(it => $"{other.Find(it.Name)}" != $"{it}");
        string[] prefixes = [.. Only(move.Former, move.Target).Concat(Only(move.Target, move.Former))
            .SelectMany(static group => group.PrefixText.Split(',')).Distinct()];
        // The prefix can also be in a hash tag. Without an escape, it has no character that a pattern treats specially.
        return Scan(prefixes is [{ Length: > 0 } only] && !only.Contains('%') ? $"*{only}*" : "*", key => move.Moves(key), take);
    }

    private bool ForParked(Func<ClusterNode, int, byte[][], bool> take) =>
        Scan($"{{{{*{Infix}*", name => name.AsSpan().SequenceEqual(ParkedName(OriginalName(name))), take);

    // Full batches, since each write of a durable shard waits for its replicas.
    private bool Scan(string pattern, Func<byte[], bool> isWanted, Func<ClusterNode, int, byte[][], bool> take) =>
        map.Masters.Where(static node => node.Slots.Count + node.View.Importing.Count > 0).All(node => node.InEachDatabase(database =>
        {
            const int BatchKeys = 2000;
            List<byte[]> keys = [];
            return KeyScan.Run(node, page =>
            {
                keys.AddRange(page.Where(isWanted));
                return keys.Count < BatchKeys || Flush();
            }, "MATCH", pattern, "COUNT", $"{BatchKeys}") && Flush();

            bool Flush()
            {
                byte[][] batch = [.. keys];
                keys.Clear();
                return batch.Length == 0 || take(node, database, batch);
            }
        }));
}
