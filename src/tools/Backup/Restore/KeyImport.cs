using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// Transfers all keys of a server to the nodes of a cluster that own their slots. Keys are moved with MIGRATE, which connects the servers
/// to each other, or copied through this machine with DUMP and RESTORE. A large value travels alone, and reaches the cluster in parts.
/// </summary>
public sealed class KeyImport(ClusterRequest request, ClusterMap map, ClusterLog log, PlanRun run)
{
    private const int ExampleCount = 10;

    // Other connections take memory meanwhile, such as that of the backup, which reads the restored values.
    private const int ReserveBytes = 2 << 20;

    // A node keeps up to this part of its maxmemory free for maxmemory-clients, and evicts keys for that.
    private const int ClientRoomDivisor = 16;

    // MIGRATE host port "" database timeout
    private const int MigrateOptionsAt = 6;
    private static readonly byte[] Dump = "DUMP"u8.ToArray(), Restore = "RESTORE"u8.ToArray(), Forever = "0"u8.ToArray();
    private static readonly byte[] Replace = "REPLACE"u8.ToArray(), Absolute = "ABSTTL"u8.ToArray();
    private readonly ClusterNode?[] _owners = map.Owners();
    private readonly List<byte[]> _differing = [];
    private readonly HashSet<ClusterNode> _neverEvicting = [];
    private ClusterClock? _clock;
    private KeyGroups _groups = KeyGroups.None;

    /// <summary>Whether keys are moved instead of copied.</summary>
    public bool Moves { get; init; }

    /// <summary>Whether existing keys are no error and keep their values, as those that an interrupted run has copied.</summary>
    public bool KeepsExisting { get; init; }

    /// <summary>
    /// Whether the source is a <see cref="DumpServer"/>. Then a key keeps the timestamp at which it expires. Otherwise it keeps its time to
    /// live, which allows for a source whose clock differs from that of the cluster.
    /// </summary>
    public bool IsOfDump { get; init; }

    /// <summary>Takes the number of keys that have been looked at.</summary>
    public Action<long> Advance { get; set; } = run.Advance;

    /// <summary>Is called before each batch of keys is sent.</summary>
    internal Action? BeforeBatch { get; init; }

    /// <summary>The number of keys of a dump that were left out, since they have expired by the clock of the cluster.</summary>
    public long ExpiredCount { get; private set; }

    /// <summary>Whether a key is transferred.</summary>
    public Func<ReadOnlySpan<byte>, bool> IsWanted { get; set; } = static _ => true;

    /// <summary>Whether the import failed because a node is at its maxmemory.</summary>
    public bool IsOutOfMemory { get; private set; }

    /// <summary>How the operator makes room in the cluster.</summary>
    internal string MemoryAdvice => map.Nodes[0].IsSingleShard ? "Raise maxmemory" : "Raise maxmemory or add shards";

    /// <summary>Whether the import failed because the cluster has a key already.</summary>
    public bool FoundExisting { get; private set; }

    /// <summary>The number of keys that have been transferred.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The number of those that the cluster had already, and has kept.</summary>
    public long KeptCount { get; private set; }

    /// <summary>The number of the written keys that an <see cref="OpenKeyMove"/> owns.</summary>
    public long ParkedCount { get; private set; }

    /// <summary>
    /// With <c>only-missing</c>: the number of kept keys whose payloads differ. For a large set or hash, that may be only the order.
    /// </summary>
    public long DifferingCount { get; private set; }

    /// <summary>The first of them.</summary>
    public IReadOnlyList<byte[]> Differing => _differing;

    /// <summary>Takes each of them.</summary>
    internal Action<byte[]>? OnDifference { get; set; }

    /// <summary>Takes each key that is left out because it has expired.</summary>
    internal Action<byte[]>? OnExpiration { get; set; }

    /// <summary>Whether the transfer stops, as if the cluster were full, before a primary would evict keys for it.</summary>
    internal bool AvoidsEviction { get; init; }

    /// <summary>False once all primaries are known to refuse writes at their limit, or to have none.</summary>
    internal bool WatchesMemory => AvoidsEviction && _neverEvicting.Count < Targets.Length;

    private ClusterNode[] Targets => field ??= [.. _owners.OfType<ClusterNode>().Distinct()];

    /// <summary>If it is set, the transfer stops when a node that gets keys evicts. The caller prints that error.</summary>
    internal Evictions? StopsAt { get; init; }

    /// <summary>
    /// Transfers the keys of databases to the same ones of the cluster; false after an error, which is printed. The state file stays for
    /// the next run, unless the error is an existing key.
    /// </summary>
    public bool Run(ClusterNode source, List<int> databases, StateFile state)
    {
        if (!Prepare()) return false;
        state.Write([]);
        if (databases.TrueForAll(database => source.InDatabase(database, () => RunSelected(source, database)))) return true;
        if (FoundExisting) state.Delete();
        return false;
    }

    /// <summary>Reads the cluster's key groups and clock, which a transfer needs; false after an error, which is printed.</summary>
    internal bool Prepare()
    {
        if (GroupState.Of(map.Nodes[0]) is not { } cluster) return false;
        _groups = cluster.Groups;
        if (IsOfDump) _clock = new ClusterClock(map.Nodes[0]);
        return true;
    }

    private bool RunSelected(ClusterNode source, int database)
    {
        bool sendsParts = source.TryRequest(out Reply known, out _, "COMMAND", "INFO", "RESTORE-PART")
            && known.Elements is [{ IsNull: false }];
        return WarnOfSplitRules(source) && (IsOfDump ? new DumpCopy(this, source, database, request.Replace).Run()
            : KeyScan.Run(source, page => Transfer(source, database, sendsParts, [.. page.Where(key => IsWanted(key))])));
    }

    internal ClusterNode OwnerOf(ReadOnlySpan<byte> key) => _owners[_groups.SlotOf(key).Value]!;

    /// <summary>Transfers keys of any size, a few at a time.</summary>
    internal bool Transfer(ClusterNode source, int database, bool sendsParts, byte[][] keys) =>
        (Moves && sendsParts ? new long[keys.Length] : SlotLoads.SizesOf(source, keys)) is { } sizes
        && keys.Zip(sizes).GroupBy(value => OwnerOf(value.First))
            .All(values => Transfer(new Route(source, values.Key, database, sendsParts), values));

    /// <summary>The RESTORE for a key with a reply of PEXPIRETIME or PTTL; null if it has expired.</summary>
    private byte[][]? CommandFor(byte[] key, long expiryMs, byte[] payload)
    {
        if (HasExpired(key, expiryMs)) return null;
        byte[][] command = expiryMs < 0 ? [Restore, key, Forever, payload]
            : IsOfDump ? [Restore, key, .. Words($"{expiryMs}"), payload, Absolute] : [Restore, key, .. Words($"{expiryMs}"), payload];
        return request.Replace ? [.. command, Replace] : command;
    }

    /// <summary>Counts the replies to such commands, while their database is selected; false after an error, which is printed.</summary>
    internal bool Count(
        ClusterNode target, List<Reply> replies, Func<int, (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Payload)> valueAt)
    {
        IEnumerable<int> existing = Enumerable.Range(0, replies.Count).Where(i => IsExisting(replies[i]));
        IEnumerable<(byte[], byte[])> refused = existing.Select(valueAt).Select(static it => (it.Key.ToArray(), it.Payload.ToArray()));
        if (request.OnlyMissing && !Compare(target, [.. refused])) return false;
        ParkedCount += Enumerable.Range(0, replies.Count).Count(i => !replies[i].IsError && OpenKeyMove.Owns(valueAt(i).Key.Span));
        List<Reply> refusals = replies.FindAll(reply => reply.IsError && !Accepts(IsExisting(reply)));
        KeptCount += replies.Count(IsExisting) - refusals.Count(IsExisting);
        KeyCount += replies.Count - refusals.Count;
        if (refusals.Count == 0) return true;
        IsOutOfMemory |= refusals.Exists(IsFull);
        log.Bad($"Node {target.Address} replied with error:\n{refusals[0].Text}");
        return false;
    }

    /// <summary>Also counts such a key. To RESTORE, 0 would mean that it never expires.</summary>
    internal bool HasExpired(ReadOnlySpan<byte> key, long expiryMs)
    {
        if (expiryMs is not (0 or -2) && _clock?.HasPassed(expiryMs) != true) return false;
        ExpiredCount++;
        OnExpiration?.Invoke(key.ToArray());
        return true;
    }

    /// <summary>Whether every primary can take values of this size without evicting; null after an error, which is printed.</summary>
    internal bool? FitsEverywhere(long bytes)
    {
        foreach (ClusterNode target in Targets)
            if (Fits(target, bytes) is not true and var fits) return fits;
        return true;
    }

    private bool? Fits(ClusterNode target, long bytes)
    {
        if (!AvoidsEviction || _neverEvicting.Contains(target)) return true;
        if (!target.Ask(out Reply memory, "INFO", "memory")) return null;
        long limitBytes = InfoText.Number(memory.Text, "maxmemory");
        long usedBytes = InfoText.Number(memory.Text, "used_memory") - InfoText.Number(memory.Text, "mem_not_counted_for_evict");
        if (limitBytes == 0 || InfoText.Field(memory.Text, "maxmemory_policy") == "noeviction") return _neverEvicting.Add(target);
        // For a moment, the node has both the requests and their values.
        return usedBytes + (2 * bytes) + ReserveBytes <= limitBytes - (limitBytes / ClientRoomDivisor);
    }

    // Returns false after an error, which is printed.
    private bool HasRoom(ClusterNode target, long bytes)
    {
        if (Fits(target, bytes) is not { } fits) return false;
        if (fits) return true;
        IsOutOfMemory = true;
        log.Bad($"Node {target.Address} is close to its maxmemory, and would evict keys that may be newer than the backup.");
        return false;
    }

    private bool WarnOfSplitRules(ClusterNode source)
    {
        if (map.Nodes[0].IsSingleShard || !source.TryRequest(out Reply known, out _, "COMMAND", "INFO", "TS.INFO")
            || known.Elements is not [{ IsNull: false }]) return true;
        if (IsOfDump && source.Ask(out Reply contents, "DEBUG", "DUMP-CONTENTS") && contents.Find("time-series")!.Integer == 0) return true;
        // Redis 5 can have time series, but its SCAN has no TYPE.
        if (!source.TryRequest(out _, out _, "SCAN", "0", "TYPE", "string")) return true;
        // A warning must not need a right that the transfer does not need.
        if (SeriesRule.SplitBy(_groups, source, skipsRefused: true) is not { } rules) return false;
        foreach (SeriesRule rule in rules.Where(rule => IsWanted(rule.Source) || IsWanted(rule.Destination)))
            log.Warn($"*** The compaction rule {rule} is not in force in this cluster, where these keys have two slots.");
        return true;
    }

    private static byte[][] Words(params string[] words) => Array.ConvertAll(words, Encoding.ASCII.GetBytes);

    private bool Transfer(Route route, IEnumerable<(byte[] Key, long Bytes)> values)
    {
        ILookup<bool, (byte[] Key, long Bytes)> byIsLarge = values.ToLookup(static value => value.Bytes > ValueParts.WholeBytes);
        foreach ((byte[] Key, long Bytes)[] some in byIsLarge[false].Chunk(Math.Max(1, request.Pipeline)))
        {
            byte[][] batch = Array.ConvertAll(some, static value => value.Key);
            if (!HasRoom(route.Target, some.Sum(static value => value.Bytes))) return false;
            if (!(Moves ? Move(route, batch) : Copy(route, batch)) || Evicts(route)) return false;
            Advance(batch.Length);
        }

        foreach ((byte[] key, long bytes) in byIsLarge[true])
        {
            if (!HasRoom(route.Target, bytes)) return false;
            // A payload can be larger than its value in memory.
            bool isDone = !Moves ? Copy(route, [key])
                : bytes > ValueParts.LimitOf(route.Target) / 2 ? CopyAndDelete(route, key) : Move(route, [key]);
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
        byte[][] command = SlotMover.MigrateCommand(request, route.Target.Endpoint, route.Database, keys, request.Replace);
        if (route.Source.Call(Moves ? command : [.. command[..MigrateOptionsAt], .. Words("COPY"), .. command[MigrateOptionsAt..]])
            is not { } reply) return false;
        if (reply.IsError)
        {
            if (!Accepts(isExisting: ForeignText.ErrorOf(reply.Text) == KnownError.KeyOnTarget))
            {
                log.Bad($"Source {route.Source.Address} replied with error:\n{reply.Text}");
                return false;
            }

            KeptCount += keys.Length;
            if (request.OnlyMissing) Array.ForEach(keys, NoteDifference);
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
        BeforeBatch?.Invoke();
        byte[][] expiry = Words(IsOfDump ? "PEXPIRETIME" : "PTTL");
        byte[][][] questions = [.. keys.SelectMany(key => (byte[][][])[[Dump, key], [.. expiry, key]])];
        // DUMP refuses a payload of 2 GB, and MIGRATE has no limit. But the source may not know how to reach a cluster with TLS.
        bool mayMigrate = keys.Length == 1 && route.SendsParts && request.Credentials.Tls is null;
        if (source.CallAll(questions, error => mayMigrate && error.StartsWith("ERR "u8)) is not { } values) return false;
        if (values.Exists(static value => value.IsError))
            return (!values[1].IsError && HasExpired(keys[0], values[1].Integer)) || Migrate(route, keys);
        // The key may have expired before either question.
        List<byte[][]> commands = [.. keys.Zip(values.Chunk(2)).Where(static it => !it.Second[0].IsNull)
            .Select(it => CommandFor(it.First, it.Second[1].Integer, it.Second[0].Bytes)).OfType<byte[][]>()];
        if (!target.InDatabase(route.Database, () => RestoreAll(target, commands) is { } replies
            && Count(target, replies, i => (commands[i][1], commands[i][3])))) return false;
        Report(target, keys);
        return true;
    }

    private List<Reply>? RestoreAll(ClusterNode target, List<byte[][]> commands)
    {
        if (commands.TrueForAll(static restore => restore[3].Length <= ValueParts.WholeBytes)) return target.CallAll(commands, IsAccepted);
        var replies = new List<Reply>();
        foreach (byte[][] restore in commands)
        {
            if (ValueParts.Restore(target, restore, IsAccepted, log) is not { } reply) return null;
            replies.Add(reply);
        }

        return replies;
    }

    // The arguments of each RESTORE that has found its key.
    private bool Compare(ClusterNode target, List<(byte[] Key, byte[] Payload)> refused)
    {
        List<byte[][]> dumps = refused.ConvertAll(static restore => (byte[][])[Dump, restore.Key]);
        // A value that is too large for DUMP differs from one that was not.
        if (target.CallAll(dumps, static error => error.StartsWith("ERR "u8)) is not { } present) return false;
        for (int i = 0; i < refused.Count; i++)
        {
            // If a client has deleted the key meanwhile, the backup's version has still not arrived.
            bool differs = present[i].IsNull ? request.KeepConflicts
                : !ValueOf(present[i].Bytes).SequenceEqual(ValueOf(refused[i].Payload));
            if (differs) NoteDifference(refused[i].Key);
        }

        return true;
    }

    private void NoteDifference(byte[] key)
    {
        OnDifference?.Invoke(key);
        if (DifferingCount++ < ExampleCount) _differing.Add(key);
    }

    private static ReadOnlySpan<byte> ValueOf(byte[] payload) => payload.AsSpan(0, Math.Max(0, payload.Length - ValueParts.FooterBytes));

    private static bool IsExisting(Reply reply) => reply.IsError && reply.StartsWith("BUSYKEY"u8);

    private static bool IsFull(Reply reply) => reply.IsError && reply.StartsWith("OOM "u8);

    // These are reported when the other keys of the batch have been counted.
    internal static bool IsAccepted(Reply error) => IsFull(error) || IsExisting(error);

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
        if (log.Console.OutputIsTerminal || request.Json || request.Command != "import") return;
        foreach (byte[] key in keys) log.Line($"Migrating {LosslessUtf8.GetString(key)} to {target.Address}: OK");
    }

    /// <summary><paramref name="SendsParts"/>: whether MIGRATE of the source sends a large value in parts, as that of Hexad does.</summary>
    private sealed record Route(ClusterNode Source, ClusterNode Target, int Database, bool SendsParts);
}
