using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>
/// Transfers all keys of a server to the nodes of a cluster that own their slots. Keys are moved with MIGRATE, which connects the servers
/// to each other, or copied through this machine with DUMP and RESTORE. A large value travels alone, and reaches the cluster in parts.
/// </summary>
internal sealed class KeyImport(ClusterRequest request, ClusterMap map, ClusterLog log, PlanRun run)
{
    private static readonly byte[] Dump = "DUMP"u8.ToArray(), Restore = "RESTORE"u8.ToArray(), Forever = "0"u8.ToArray();
    private static readonly byte[] Replace = "REPLACE"u8.ToArray();
    private readonly ClusterNode?[] _owners = map.Owners();
    private KeyGroups _groups = KeyGroups.None;

    /// <summary>Whether keys are moved instead of copied.</summary>
    public bool Moves { get; init; }

    /// <summary>Whether existing keys are no error and keep their values, as those that an interrupted run has copied.</summary>
    public bool KeepsExisting { get; init; }

    /// <summary>Takes the number of keys that have been looked at.</summary>
    public Action<long> Advance { get; init; } = run.Advance;

    /// <summary>Whether the import failed because a node is at its maxmemory.</summary>
    public bool IsOutOfMemory { get; private set; }

    /// <summary>Whether the import failed because the cluster has a key already.</summary>
    public bool FoundExisting { get; private set; }

    /// <summary>The number of keys that have been transferred.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The number of those that the cluster had already, and has kept.</summary>
    public long KeptCount { get; private set; }

    /// <summary>If it is set, the transfer stops when a node that gets keys evicts. The caller prints that error.</summary>
    public Evictions? StopsAt { get; init; }

    /// <summary>
    /// Transfers the keys of databases to the same ones of the cluster; false after an error, which is printed. The state file stays for
    /// the next run, unless the error is an existing key.
    /// </summary>
    public bool Run(ClusterNode source, List<int> databases, StateFile state)
    {
        if (GroupState.Of(map.Nodes[0]) is not { } cluster) return false;
        _groups = cluster.Groups;
        state.Write([]);
        if (databases.TrueForAll(database => source.InDatabase(database, () => RunSelected(source, database)))) return true;
        if (FoundExisting) state.Delete();
        return false;
    }

    private bool RunSelected(ClusterNode source, int database)
    {
        bool sendsParts = source.TryRequest(out Reply known, out _, "COMMAND", "INFO", "RESTORE-PART")
            && known.Elements is [{ IsNull: false }];
        return new SplitRules(map, _groups, log).Warn(source, static _ => true)
            && KeyScan.Run(source, page => Transfer(source, database, sendsParts, page));
    }

    private bool Transfer(ClusterNode source, int database, bool sendsParts, byte[][] keys) =>
        (Moves && sendsParts ? new long[keys.Length] : SlotLoads.SizesOf(source, keys)) is { } sizes
        && keys.Zip(sizes).GroupBy(value => _owners[_groups.SlotOf(value.First).Value]!)
            .All(values => Transfer(new Route(source, values.Key, database, sendsParts), values));

    // A key keeps its time to live, which allows for a source whose clock differs from that of the cluster.
    private byte[][] CommandFor(byte[] key, long ttlMs, byte[] payload) =>
        [Restore, key, ttlMs < 0 ? Forever : Words($"{ttlMs}")[0], payload, .. request.Replace ? [Replace] : Array.Empty<byte[]>()];

    // To RESTORE, 0 would mean that it never expires.
    private static bool HasExpired(Reply ttl) => ttl is { IsError: false, Integer: 0 or -2 };

    // False after an error, which is printed.
    private bool Count(ClusterNode target, List<Reply> replies)
    {
        List<Reply> refusals = replies.FindAll(reply => reply.IsError && !Accepts(IsExisting(reply)));
        KeptCount += replies.Count(IsExisting) - refusals.Count(IsExisting);
        KeyCount += replies.Count - refusals.Count;
        if (refusals.Count == 0) return true;
        IsOutOfMemory |= refusals.Exists(IsFull);
        log.Bad($"Node {target.Address} replied with error:\n{refusals[0].Text}");
        return false;
    }

    private static byte[][] Words(params string[] words) => Array.ConvertAll(words, Encoding.ASCII.GetBytes);

    private bool Transfer(Route route, IEnumerable<(byte[] Key, long Bytes)> values)
    {
        ILookup<bool, (byte[] Key, long Bytes)> byIsLarge = values.ToLookup(static value => value.Bytes > ValueParts.WholeBytes);
        foreach ((byte[] Key, long Bytes)[] some in byIsLarge[false].Chunk(Math.Max(1, request.Pipeline)))
        {
            byte[][] batch = Array.ConvertAll(some, static value => value.Key);
            if (!(Moves ? Move(route, batch) : Copy(route, batch)) || Evicts(route)) return false;
            Advance(batch.Length);
        }

        foreach ((byte[] key, long bytes) in byIsLarge[true])
        {
            // A payload can be larger than its value in memory.
            bool isDone = !Moves ? Copy(route, [key])
                : bytes > ValueParts.LimitOf(route.Target.CallEach) / 2 ? CopyAndDelete(route, key) : Move(route, [key]);
            if (!isDone || Evicts(route)) return false;
            Advance(1);
        }

        return true;
    }

    private bool Evicts(Route route) => StopsAt?.HaveBegunOn(route.Target) == true;

    // A source whose TLS is not that of the cluster cannot connect to it.
    private bool Move(Route route, byte[][] keys) => request.FromCredentials.Tls == request.Credentials.Tls
        ? Migrate(route, keys) : Array.TrueForAll(keys, key => CopyAndDelete(route, key));

    private bool Migrate(Route route, byte[][] keys)
    {
        byte[][] command = SlotMover.MigrateCommand(request, route.Target.Endpoint, route.Database, keys, request.Replace, copy: !Moves);
        if (route.Source.Call(command) is not { } reply) return false;
        if (reply.IsError)
        {
            if (!Accepts(isExisting: ForeignText.ErrorOf(reply.Text) == KnownError.KeyOnTarget))
            {
                log.Bad($"Source {route.Source.Address} replied with error:\n{reply.Text}");
                return false;
            }

            KeptCount += keys.Length;
        }

        if (reply.Text != "NOKEY") KeyCount += keys.Length;
        Report(route.Target, keys);
        return true;
    }

    // MIGRATE of Redis would send one RESTORE. A key that a client changes meanwhile stays at the source, and only there.
    private bool CopyAndDelete(Route route, byte[] key)
    {
        long before = KeyCount;
        byte[][] unlink = [.. Words("UNLINK"), key];
        if (route.Source.CallAll([[.. Words("WATCH"), key]]) is null || !Copy(route, [key])) return false;
        if (KeyCount == before) return route.Source.Do("UNWATCH");
        if (route.Source.CallAll([Words("MULTI"), unlink, Words("EXEC")]) is not { } replies) return false;
        if (!replies[^1].IsNull) return true;
        KeyCount = before;
        return route.Target.InDatabase(route.Database, () => route.Target.CallAll([unlink]) is not null);
    }

    private bool Copy(Route route, byte[][] keys)
    {
        (ClusterNode source, ClusterNode target) = (route.Source, route.Target);
        byte[][][] questions = [.. keys.SelectMany(key => (byte[][][])[[Dump, key], [.. Words("PTTL"), key]])];
        // DUMP refuses a payload of 2 GB, and MIGRATE has no limit. But the source may not know how to reach a cluster with TLS.
        bool mayMigrate = keys.Length == 1 && route.SendsParts && request.Credentials.Tls is null;
        if (source.CallAll(questions, error => mayMigrate && error.StartsWith("ERR "u8)) is not { } values) return false;
        if (values.Exists(static value => value.IsError)) return HasExpired(values[1]) || Migrate(route, keys);
        // The key may have expired before either question.
        List<byte[][]> commands = [.. keys.Zip(values.Chunk(2)).Where(static it => !it.Second[0].IsNull && !HasExpired(it.Second[1]))
            .Select(it => CommandFor(it.First, it.Second[1].Integer, it.Second[0].Bytes))];
        if (!target.InDatabase(route.Database, () => RestoreAll(target, commands) is { } replies && Count(target, replies)))
            return false;
        Report(target, keys);
        return true;
    }

    private List<Reply>? RestoreAll(ClusterNode target, List<byte[][]> commands)
    {
        if (commands.TrueForAll(static restore => restore[3].Length <= ValueParts.WholeBytes)) return target.CallAll(commands, IsAccepted);
        var replies = new List<Reply>();
        foreach (byte[][] restore in commands)
        {
            if (target.Restore(restore, IsAccepted) is not { } reply) return null;
            replies.Add(reply);
        }

        return replies;
    }

    private static bool IsExisting(Reply reply) => reply.IsError && reply.StartsWith("BUSYKEY"u8);

    private static bool IsFull(Reply reply) => reply.IsError && reply.StartsWith("OOM "u8);

    // These are reported when the other keys of the batch have been counted.
    private static bool IsAccepted(Reply error) => IsFull(error) || IsExisting(error);

    // A move must not delete a value that the cluster has not taken.
    private bool Accepts(bool isExisting)
    {
        bool keeps = KeepsExisting && !Moves;
        FoundExisting |= isExisting && !keeps;
        return isExisting && keeps;
    }

    /// <summary>As redis-cli: a line for each key. A terminal shows the progress instead.</summary>
    private void Report(ClusterNode target, byte[][] keys)
    {
        if (log.Console.OutputIsTerminal || request.Json) return;
        foreach (byte[] key in keys) log.Line($"Migrating {LosslessUtf8.GetString(key)} to {target.Address}: OK");
    }

    /// <summary><paramref name="SendsParts"/>: whether MIGRATE of the source sends a large value in parts, as that of Hexad does.</summary>
    private sealed record Route(ClusterNode Source, ClusterNode Target, int Database, bool SendsParts);
}
