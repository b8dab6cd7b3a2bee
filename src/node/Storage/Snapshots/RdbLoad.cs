// Loads an RDB file from wherever it comes: pieces in, keys in the databases out.
//
//   Feed ─▶ [pieces] ─▶ worker decodes ─▶ batch ─▶ databases        while a batch is stored, the next piece is decoded
//
// It does not empty the databases first, nor clean up after a half-loaded file: both are up to the caller.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Storage;

/// <summary>One file being loaded.</summary>
public sealed class RdbLoad
{
    private const int FetchedAhead = 8;
    private const int MaxBatchBytes = 512 * 1024;
    private const int MaxBatchElements = 4096;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly Action<string?> _whenOver;
    private readonly Queue<byte[]> _pieces = new();
    private readonly ValueBuilder _large;
    private readonly RareWarnings _warnings = new();
    private RdbBatch _next = new();
    private RdbBatch _other = new();
    private bool _decoding;
    private bool _ended;
    private bool _hasExpired;
    private bool? _keepsAllKeys;
    private FunctionLibraries? _libraries;
    private IIndexLoad? _indexes;
    private DecodeWork? _delayed;
    private long _delayUs;

    /// <param name="node">The node.</param>
    /// <param name="whenOver">Told how it ended: null, or what was wrong with the file.</param>
    public RdbLoad(NodeState node, ServingModule serving, Functions functions, StorageModule storage, Action<string?> whenOver)
    {
        _node = node;
        _serving = serving;
        _functions = functions;
        _storage = storage;
        _whenOver = whenOver;
        Decoder = new RdbDecoder
        {
            ChecksChecksum = node.Options.RdbChecksum && !storage.Damage.IsTolerant,
            MaxBatchBytes = MaxBatchBytes,
            MaxBatchElements = MaxBatchElements,
        };
        _large = new ValueBuilder(serving.Services);
    }

    /// <summary>The aux fields of the file.</summary>
    public RdbDecoder Decoder { get; }

    /// <summary>Whether it is over, well or not.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Bytes that were fed and not decoded yet.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>Bytes that have been loaded.</summary>
    public long LoadedBytes { get; private set; }

    /// <summary>Keys that have been loaded.</summary>
    public long KeysLoaded { get; private set; }

    /// <summary>Keys that were past their expiry, whether they were left out or will expire now.</summary>
    public long KeysExpired { get; private set; }

    /// <summary>
    /// Whether keys that are past their expiry are left out: not on a replica, whose primary will say DEL. If the file names a replication
    /// history they stay as well, and expire like any other: replicas that continue this history have them, too, and need the DEL.
    /// </summary>
    public bool DropsExpired { get; init; }

    /// <summary>Whether the databases are empty when it begins, and whether keys that exist are replaced.</summary>
    public ReloadSteps Steps { get; init; } = ReloadSteps.Flush;

    /// <summary>Whether it only finds out if this node can read the file: the node's keys and functions do not change.</summary>
    public bool OnlyChecks { get; init; }

    /// <summary>The databases that are filled; null: the node's own.</summary>
    public Database[]? Into { get; init; }

    /// <summary>Called when a piece has been loaded, so that more may be fed.</summary>
    public Action? WhenHungry { get; init; }

    /// <summary>The next piece of the file; the array is the loader's from now on.</summary>
    public void Feed(byte[] piece)
    {
        if (IsOver) return;
        _pieces.Enqueue(piece);
        WaitingBytes += piece.Length;
        Advance();
    }

    /// <summary>There are no more pieces.</summary>
    public void End()
    {
        _ended = true;
        Advance();
    }

    /// <summary>Gives up; nothing is reported.</summary>
    public void Cancel()
    {
        IsOver = true;
        _pieces.Clear();
        _large.Dispose();
        _indexes?.Dispose();
        Release();
    }

    private void Advance()
    {
        if (_decoding || IsOver || TryDecode() || !_ended) return;
        Over("Short read or OOM loading DB. Unrecoverable error, aborting now: unexpected EOF reading RDB file");
    }

    private bool TryDecode()
    {
        byte[]? piece = [];
        if (!Decoder.IsPaused && !_pieces.TryDequeue(out piece)) return false;
        _decoding = true;
        _node.Host.Submit(new DecodeWork(Decoder, piece, _next)
        {
            Worker = Worker.Compute,
            WhenDone = work => Decoded((DecodeWork)work),
        });
        (_next, _other) = (_other, _next);
        return true;
    }

    /// <summary>When a delay ends.</summary>
    public MonotonicMs DelayedUntil { get; private set; }

    /// <summary>Continues after a delay; see <see cref="Decoded"/>.</summary>
    public void Resume()
    {
        if (_delayed is not { } work) return;
        if (!IsOver && _node.Options.KeyLoadDelayUs > 0 && _node.Now.Monotonic < DelayedUntil) return;
        _delayed = null;
        _storage.Persistence.DelayedLoad = null;
        Store(work);
    }

    // key-load-delay is for tests that need loading to last.
    private void Decoded(DecodeWork work)
    {
        foreach (RdbRecord record in work.Batch) _delayUs += record.IsLast ? _node.Options.KeyLoadDelayUs : 0;
        if (_node.Options.KeyLoadDelayUs <= 0 || _delayUs < 1000)
        {
            Store(work);
            return;
        }

        DelayedUntil = _node.Now.Monotonic + _delayUs / 1000;
        _delayUs %= 1000;
        _delayed = work;
        _storage.Persistence.DelayedLoad = this;
    }

    private void Store(DecodeWork work)
    {
        _decoding = false;
        if (IsOver)
        {
            Release();
            return;
        }

        WaitingBytes -= work.PieceLength;
        LoadedBytes += work.PieceLength;
        bool isPieceDone = !Decoder.IsPaused;
        if (work.Outcome == RdbOutcome.NeedMore) TryDecode();
        string? fault = Store(work.Batch);
        if (fault is not null || work.Outcome == RdbOutcome.Faulty) Over(fault ?? Decoder.Fault);
        else if (work.Outcome == RdbOutcome.Finished) Over(null);
        else
        {
            if (isPieceDone) WhenHungry?.Invoke();
            Advance();
        }
    }

    private string? Store(RdbBatch batch)
    {
        foreach (string name in batch.EmptyNames) _node.Host.Log(LogLevel.Notice, $"Loading RDB, skipping empty key: {name}");
        string? fault = StoreLibraries(batch);
        foreach (SearchRecord record in batch.SearchRecords) fault ??= Indexes.Add(record);
        if (fault is not null) return fault;
        // The places of the next keys are fetched into the cache meanwhile.
        RdbBatch.Enumerator ahead = batch.GetEnumerator();
        for (int i = 0; i < FetchedAhead; i++) Fetch(ref ahead);
        foreach (RdbRecord record in batch)
        {
            Fetch(ref ahead);
            // A cluster node has written what was on its way to it. It belongs to the node that it came from.
            if (Databases.IsHidden(record.Database) && !_node.Databases.Has(record.Database)) continue;
            if (!_node.Databases.Has(record.Database))
            {
                fault = OnlyChecks
                    ? $"it has keys in database {record.Database}, and this node has {_node.Databases.VisibleCount} databases"
                    : "Data file was created with a Redis server configured to handle more than " +
                        $"{_node.Databases.VisibleCount} databases: it has keys in database {record.Database}";
                break;
            }

            if (!AdmitGroups() && (fault = WhyMisplaced(record.Key, Decoder.Facts.KeyGroups, _node)) is not null) break;
            if (!OnlyChecks) fault = record.Type == ObjectType.Json ? StoreJson(record) : Store(record);
            if (fault is not null) break;
        }

        batch.Clear();
        return fault;
    }

    /// <summary>Why a key of a file cannot be loaded, or null. Its slot here may be another shard's, where no client finds it.</summary>
    internal static string? WhyMisplaced(ReadOnlySpan<byte> key, KeyGroups ofFile, NodeState node) =>
        ofFile.SlotOf(key) == node.KeySlots.Of(key) ? null
            : $"The file was written with the key groups '{ofFile}'. This node has '{node.KeySlots.Groups}', which give the key "
                + $"'{RdbDecoder.Printable(key)}' another hash slot. {node.Options.Advice.Restore} copies a file to the right shards";

    // The file names its groups before its first key.
    private bool AdmitGroups() =>
        _keepsAllKeys ??= Decoder.Facts.KeyGroups.Equals(_node.KeySlots.Groups) || _storage.PlacesFreely(Decoder.Facts.KeyGroups);

    private void Fetch(ref RdbBatch.Enumerator next)
    {
        if (next.MoveNext() && next.Current is var record && _node.Databases.Has(record.Database)) Target(record).Prefetch(record.Key);
    }

    private Database Target(RdbRecord record) =>
        Into is null ? _node.Databases[record.Database] : Into[_node.Databases.PositionOf(record.Database)];

    private bool IsFirstData => (Steps & ReloadSteps.Flush) != 0;

    private IIndexLoad Indexes => _indexes ??= _storage.Indexes.BeginLoad(takesImages: !OnlyChecks);

    private bool Merges => (Steps & ReloadSteps.Merge) != 0;

    private FunctionLibraries Libraries => _libraries ??= IsFirstData ? new FunctionLibraries() : _functions.Libraries.Copy();

    private string? StoreLibraries(RdbBatch batch)
    {
        foreach (byte[] source in batch.Libraries)
            if (_functions.Load(source, Libraries, replaces: Merges, isTrusted: true, out _) is { } error)
                return $"Failed to load a library of functions: {error}";
        return null;
    }

    /// <summary>A record as the loading of values takes it.</summary>
    public static ValuePart PartOf(RdbRecord record) =>
        new(record.Type, record.Encoding, record.Value, record.IsFirst, record.IsLast, record.ItemCount)
        {
            ExpandedBytes = record.ExpandedBytes,
        };

    private string? Store(RdbRecord record)
    {
        bool expires = record.TryGetExpiry(out UnixMs expiry);
        if (record.IsFirst) _hasExpired = expires && DropsExpired && expiry <= _node.Now.Wall;
        KeysExpired += _hasExpired && record.IsFirst ? 1 : 0;
        // The file says this before its first key.
        if (_hasExpired && Decoder.Facts is { HasReplication: false, Records.Count: 0 }) return null;

        Database db = Target(record).With(ExpiredKeys.Ignore);
        bool isWhole = record.IsFirst && record.IsLast;
        if (!isWhole && !_large.TryAdd(db, PartOf(record))) return Inconsistent(record);
        if (!record.IsLast) return null;
        Lifetime lifetime = expires ? Lifetime.Until(expiry) : Lifetime.Forever;
        // Storing a string replaces what is there: the number of keys tells, without a look-up.
        long keyCount = db.KeyCount;
        bool mayExist = !isWhole || record.Type != ObjectType.String || !IsFirstData;
        if (mayExist && db.PeekRaw(record.Key).Found && !(Merges && db.Delete(record.Key))) return Duplicated(record);
        if (!isWhole) _large.Store(db, record.Key, lifetime);
        else if (!ValueLoading.TryLoad(_serving.Services, db, record.Key, lifetime, PartOf(record))) return Inconsistent(record);
        if (!mayExist && db.KeyCount == keyCount) return Duplicated(record);
        bool lfu = _node.Databases.Eviction.IsLfu;
        if (lfu && record.TryGetFrequency(out int frequency)) db.SetFrequency(db.PeekRaw(record.Key), frequency);
        else if (!lfu && record.TryGetIdle(out long idle)) db.SetIdleSeconds(db.PeekRaw(record.Key), idle);
        KeysLoaded += _hasExpired ? 0 : 1;
        return null;
    }

    // A replica must not confirm other numbers than its primary has. A file has to open, since it may be all that there is.
    private string? StoreJson(RdbRecord record)
    {
        long rounded = JsonPlan.RoundedIntegersOf(_node.Databases);
        if (Store(record) is { } fault) return fault;
        if (JsonPlan.RoundedIntegersOf(_node.Databases) == rounded) return null;
        string text = DescribeRounding(record.Key, record.Database);
        bool isFromPrimary = _storage.Persistence.IsReady && _storage.DataHistory.IsReplica;
        if (isFromPrimary && _node.Options.PropagationErrorBehavior != Options.PropagationError.Ignore) return text;
        if (_warnings.Take(_node.Now.Monotonic, text) is { } warning) _node.Host.Log(LogLevel.Warning, warning);
        return null;
    }

    /// <summary>The message about a JSON document that has lost digits.</summary>
    public static string DescribeRounding(ReadOnlySpan<byte> key, int database) =>
        $"The JSON document '{RdbDecoder.Printable(key)}' in database {database} has an integer beyond 64 bits, which Hexad rounds to a " +
        "double. To keep its digits, store it as a string on the old server";

    /// <summary>The fault of a value that cannot be loaded.</summary>
    public static string Inconsistent(RdbRecord record) => $"Bad data format: the value of '{RdbDecoder.Printable(record.Key)}' in " +
        $"database {record.Database}: {DataType.Of(record.Type).Fault}";

    private static string Duplicated(RdbRecord record) =>
        $"The key '{RdbDecoder.Printable(record.Key)}' in database {record.Database} is duplicated";

    private void Over(string? fault)
    {
        if (fault is null && Decoder.HasWrongChecksum) _ = _storage.Damage.TryTolerate("The snapshot has a wrong checksum.");
        if (fault is null && !OnlyChecks && IsFirstData) fault = _storage.BesideKeys.Load(Decoder.Facts);
        if (fault is null && !_storage.Persistence.IsReady)
        {
            // The base of a log may have no key.
            _ = AdmitGroups();
            _storage.GroupsOfFiles = Decoder.Facts.KeyGroups;
        }

        // The file has all libraries, as it has all keys.
        if (fault is null && !OnlyChecks) _functions.Replace(Libraries);
        if (fault is null && !OnlyChecks) Indexes.Install(keepsOthers: !IsFirstData);
        Cancel();
        _whenOver(fault);
    }

    // The worker may still be using them.
    private void Release()
    {
        if (_decoding) return;
        Decoder.Dispose();
        _next.Dispose();
        _other.Dispose();
    }

    private sealed class DecodeWork(RdbDecoder decoder, byte[] piece, RdbBatch batch) : Computation
    {
        public int PieceLength => piece.Length;

        public RdbBatch Batch => batch;

        public RdbOutcome Outcome { get; private set; }

        public override void Run() => Outcome = decoder.Decode(piece, batch);
    }
}
