// Replication: the role of the node, its replication history and the backlog.
//
//   primary:  command ─▶ propagation ─▶ BacklogSink ─▶ backlog ─▶ PrimarySide ─▶ replicas' links
//   replica:  link ─▶ ReplicaSide ─▶ applied ─▶ backlog ─▶ PrimarySide ─▶ its own replicas
//
// Both sides always exist: a replica may have replicas itself, and a primary may become a replica.
using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>Replication of one node.</summary>
public sealed class ReplicationModule : IModule, IDataHistory, IMemoryUser
{
    private const int CronMs = 1000;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private MonotonicMs _nextCron;
    private bool _historyIsFromFile;
    private bool _isDataGone;
    private ReplicationPlace _loaded;

    public ReplicationModule(
        NodeState node, ServingModule serving, TlsModule tls, Functions functions, Scripts scripts, StorageModule storage)
    {
        _node = node;
        _serving = serving;
        _storage = storage;
        History = new ReplicationHistory(node.SeededRandom);
        Primary = new PrimarySide(node, serving, storage, this);
        Replica = new ReplicaSide(node, serving, tls, functions, scripts, storage, this);
        Member = new ShardMember(node, storage, this);
        Confirmations = new ConfirmationTimes(node, serving);
        Kept = new KeptData(node, functions, storage, this);
        Waits = new WaitTable(node, serving, storage, this);
        Failover = new PlannedFailover(node, serving, this);
        serving.Sinks.Add(new BacklogSink(this, node.Names));
    }

    /// <summary>This node in its cluster; null outside cluster mode.</summary>
    public IShardMembership? Shard { get; set; }

    long IMemoryUser.MemoryBytes => Backlog?.Capacity ?? 0;

    long IMemoryUser.UncountedBytes => Primary.SessionBytes + (Backlog?.ExcessBytes ?? 0);

    (int Rank, int MemberCount) IDataHistory.RankInShard => Member.IsJoined && Shard is { } shard ? shard.RankInShard() : (0, 1);

    Backlog? IDataHistory.StreamAfter(in ReplicationPlace place) =>
        Backlog is { } backlog && History.Contains(place.Id, place.Offset + 1) && backlog.Keeps(place.Offset)
        && backlog.End - place.Offset <= backlog.Size ? backlog : null;

    void IDataHistory.LogAdvanced() => Waits.Acknowledged();

    void IDataHistory.Reloading() => Member.LeaveHistory("its data is loaded again");

    void IDataHistory.Replacing() => Member.DataDiffers("its data is replaced by that of its files");

    // A member has left the history of its shard at the start, and keeps its term.
    void IDataHistory.WritesGivenUp()
    {
        if (Member.IsJoined) return;
        History.Renew(_node.SeededRandom);
        Primary.DropAll();
    }

    /// <summary>The replication ID and offset of the data.</summary>
    public ReplicationHistory History { get; }

    /// <summary>The last part of the stream; null until it is needed.</summary>
    public Backlog? Backlog { get; private set; }

    /// <summary>The replicas of this node.</summary>
    public PrimarySide Primary { get; }

    /// <summary>The primary of this node.</summary>
    public ReplicaSide Replica { get; }

    /// <summary>What kind of server that primary is.</summary>
    internal PrimarySoftware Software { get; } = new();

    /// <summary>This node as a member of a durable shard.</summary>
    public ShardMember Member { get; }

    /// <summary>How long its replicas take to confirm writes.</summary>
    public ConfirmationTimes Confirmations { get; }

    /// <summary>The data that this member gives up after a takeover.</summary>
    public KeptData Kept { get; }

    /// <summary>Clients in WAIT.</summary>
    public WaitTable Waits { get; }

    /// <summary>The FAILOVER command.</summary>
    public PlannedFailover Failover { get; }

    /// <summary>Whether the node is a replica.</summary>
    public bool IsReplica { get; private set; }

    /// <summary>Length of the stream so far, without the SELECTs that belong to no call.</summary>
    internal long CommandBytes => History.Offset.Value - SelectBytes;

    /// <summary>Length of all SELECTs that this node has added to the stream.</summary>
    internal long SelectBytes { get; set; }

    /// <summary>The database that the stream has selected; -1 if the next command has to be preceded by SELECT.</summary>
    public int StreamDatabase { get; internal set; } = -1;

    /// <summary>Number of replicas that the cluster knows of, online or not; 0 outside cluster mode.</summary>
    public int ExpectedReplicas { get; set; }

    /// <summary>The replication offset of the data.</summary>
    public ReplicationOffset Offset => History.Offset;

    /// <summary>Whether another node may know the replication history of the data. False for a new node.</summary>
    internal bool HasPast => Backlog is not null && (History.Offset.Value > 0 || _historyIsFromFile || Replica.HasSynchronised);

    /// <summary>Whether the data is as its files had it, and this node has neither followed nor led since.</summary>
    internal bool IsAsLoaded => _historyIsFromFile && !Replica.HasSynchronised;

    /// <summary>Where the data is in the replication history; without an id if no other node can know it.</summary>
    public ReplicationPlace Place =>
        new(HasPlace ? History.Id : default, History.Offset, Math.Max(0, IsReplica ? Replica.StreamDatabase : StreamDatabase))
        {
            Member = HasPlace ? Member.Note : default,
        };

    // The place of emptied memory is not that of the log, which still has the data. And a file without the commands that have failed must
    // not pass for one that has them.
    private bool HasPlace => Backlog is not null && !_isDataGone && (Member.IsJoined || !_storage.Aof.HasFailedCommands);

    /// <summary>The state that the cluster needs.</summary>
    public ReplicationStatus Status => new(
        History.Id, History.Offset, IsReplica && Replica.IsInTouch, IsReplica ? Replica.AgeMs : 0,
        Replica.HasSynchronised || _storage.Persistence.HasLoaded,
        !_storage.Persistence.IsReady, IsReplica && Replica.IsRefused,
        (_node.Conditions & (uint)(NodeConditions.DiskFailed | NodeConditions.AofFailed)) != 0,
        _storage.OpenMigrations is { IsStoringImport: true });

    /// <summary><see cref="Status"/> with the place of the loaded files: without what was deleted since.</summary>
    public ReplicationStatus StatusOfFiles => _loaded.Id.IsNone ? Status : Status with { History = _loaded.Id, Offset = _loaded.Offset };

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            MonotonicMs next = Replica.NextWake < Waits.NextWake ? Replica.NextWake : Waits.NextWake;
            if (Primary.NextWake < next) next = Primary.NextWake;
            if (Failover.NextWake < next) next = Failover.NextWake;
            return _nextCron < next ? _nextCron : next;
        }
    }

    /// <inheritdoc/>
    public void Start()
    {
        _nextCron = _node.Now.Monotonic + CronMs;
        if (_node.Options.ReplicaOf.Host is { } host) Follow(host, _node.Options.ReplicaOf.Port);
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Replica.Tick();
        Waits.Tick();
        Failover.Tick();
        if (_node.Now.Monotonic >= _nextCron)
        {
            _nextCron = _node.Now.Monotonic + CronMs;
            Cron();
        }

        Primary.Tick();
    }

    /// <summary>A batch of inputs has been processed: output is sent next.</summary>
    public void EndBatch()
    {
        Replica.EndBatch();
        Member.EndBatch();
        Waits.EndBatch();
        Primary.EndBatch();
    }

    /// <summary>
    /// Makes the node a replica, or changes its primary or that primary's address. Data is synchronized partially or replaced.
    /// In a cluster, the primary has an <paramref name="id"/>, since nodes can exchange their addresses.
    /// </summary>
    public void Follow(string address, int port, string id = "")
    {
        if (IsReplica && Replica.Host == address && Replica.Port == port && Replica.PrimaryId == id) return;
        if (!_node.Options.ClusterEnabled) _node.Options.ReplicaOf = ReplicaSource.To(address, port);
        BecomeReplica();
        // The replicas of a replica stay connected: if the new primary continues the same history, they notice nothing.
        Replica.Follow(address, port, id);
    }

    /// <summary>Makes the node a replica without a primary and without replicas.</summary>
    internal void Detach()
    {
        BecomeReplica();
        Primary.DropAll();
        Replica.Stop();
        Replica.SetStale();
    }

    private void BecomeReplica()
    {
        bool wasPrimary = !IsReplica;
        IsReplica = true;
        _node.Set(NodeConditions.Replica, true);
        _node.Set(NodeConditions.FewReplicas, false);
        if (wasPrimary)
        {
            Waits.RoleChanged();
            if (!_node.IsDurableMember) _serving.Commit.FailUnloggedWrites();
            _serving.Handover.RoleChanged();
            NeedBacklog();
            Primary.DropAll();
        }
    }

    /// <summary>Makes the node a primary, with the data that it has. A member of a durable shard becomes one only with a term.</summary>
    public void Lead()
    {
        if (!IsReplica || Member.IsJoined) return;
        BeginHistory();
        Primary.CountGood();
    }

    /// <summary>Continues the history as its primary, under a new replication ID.</summary>
    internal void BeginHistory()
    {
        Replica.Stop();
        Kept.BecomesPrimary();
        if (_isDataGone) BeginLogAnew();
        IsReplica = false;
        if (!_node.Options.ClusterEnabled) _node.Options.ReplicaOf = ReplicaSource.None;
        _node.Set(NodeConditions.Replica, false);
        _node.Set(NodeConditions.Stale, false);
        _historyIsFromFile = false;
        History.Branch(_node.SeededRandom);
        NeedBacklog();
        // Replicas have to learn the new replication ID. They resynchronize partially with the old one, so this is quick.
        Primary.DropAll();
        StreamDatabase = -1;
        Primary.NoReplicasSince = _node.Now.Monotonic;
        _node.Host.Log(LogLevel.Notice,
            $"Setting secondary replication ID to {History.Id2}, valid up to offset: {History.SecondOffset}. New replication ID is " +
                $"{History.Id}");
    }

    // New writes must not follow the old data in the log: the next start would apply them to it.
    private void BeginLogAnew()
    {
        _isDataGone = false;
        _storage.Aof.KeepFiles();
        _storage.Aof.DataReplaced();
    }

    /// <summary>Updates what replication derives from options.</summary>
    public void OptionsChanged()
    {
        if (Backlog is { } backlog) backlog.Size = _node.Options.BacklogSizeBytes;
        Primary.CountGood();
        Replica.SetStale();
    }

    /// <summary>Starts another replication history, which no other node can continue.</summary>
    public void ChangeHistory()
    {
        if (!Member.LeaveHistory("its replication ID has been changed")) History.Renew(_node.SeededRandom);
    }

    /// <summary>Creates the backlog if there is none; true if it did.</summary>
    internal bool NeedBacklog()
    {
        if (Backlog is not null) return false;
        Backlog = new Backlog(History.Offset, _node.Options.BacklogSizeBytes);
        return true;
    }

    /// <summary>Frees the backlog and starts a new replication history.</summary>
    internal void DropBacklog()
    {
        Backlog?.Dispose();
        Backlog = null;
        History.Renew(_node.SeededRandom);
    }

    /// <summary>The data is now that of this offset of this history. The old backlog is useless.</summary>
    internal void Adopt(ReplicationId id, ReplicationOffset offset, TermMarker marker)
    {
        (_historyIsFromFile, _isDataGone) = (false, false);
        Waits.DataReplaced();
        History.Adopt(id, offset);
        History.Marker = marker;
        Backlog?.Dispose();
        Backlog = new Backlog(offset, _node.Options.BacklogSizeBytes);
    }

    /// <summary>
    /// The data has been removed for a snapshot that is not loaded yet. Until it is, the node must not claim its old offset: neither to a
    /// primary for a partial resynchronization, nor in an election.
    /// </summary>
    internal void DataIsGone()
    {
        Kept.MemoryIsEmptied();
        (_historyIsFromFile, _isDataGone) = (false, true);
        Backlog?.Dispose();
        Backlog = null;
        Waits.DataReplaced();
        History.Adopt(new ReplicationId(_node.SeededRandom.Id()), default);
        Replica.DataIsGone();
        Member.DataReplaced();
        _storage.Persistence.DataIsGone();
    }

    /// <summary>A primary has saved its data and ends: replicas that are behind will need the end of the stream.</summary>
    public void SaveBacklog(Action then)
    {
        // Any member of a durable shard may be the next primary.
        bool isNeeded = !IsReplica || (Member.IsStopped && Replica.Stage is FollowStage.None or FollowStage.Waits);
        if (!isNeeded || Backlog is null or { Length: 0 }) then();
        else new BacklogFile(_node, _storage).Save(Backlog, Place with { Member = default }, then);
    }

    /// <summary>Appends bytes to the stream.</summary>
    internal void Append(ReadOnlySpan<byte> bytes)
    {
        Invariant.That(IsReplica || !_historyIsFromFile);
        if (Primary.Screen.AnyLimited) Primary.Screen.DropWhoDoesNotKnow(bytes);
        Invariant.That(Backlog!.End == History.Offset);
        Backlog.Append(bytes);
        History.Advance(bytes.Length);
        Primary.HasNews = true;
    }

    /// <summary>
    /// Counts bytes of the primary's stream that mean something else to Hexad. No replica may get them from this node, now or after a
    /// takeover: the backlog begins behind them, so one that lacks them takes a full copy.
    /// </summary>
    internal void Withhold(int length)
    {
        foreach (Replica replica in new List<Replica>(Primary.Table.All))
        {
            Primary.Drop(replica, $"Disconnecting replica {PrimarySide.Name(replica)}: it needs a full copy, since a JSON write of "
                + $"{Software.Json.Name} has another result on Hexad");
        }

        History.Advance(length);
        Backlog!.Dispose();
        Backlog = new Backlog(History.Offset, _node.Options.BacklogSizeBytes);
    }

    /// <summary>Adds a command to the stream that has not been executed here (DEBUG REPLICATE).</summary>
    public void Inject(ReadOnlySpan<byte> encoded)
    {
        if (IsReplica || Backlog is null) return;
        OwnHistory();
        Append(encoded);
    }

    /// <summary>
    /// Called before a primary writes to the stream or sends its replication ID: a history that was loaded from a file belongs to the node
    /// that wrote the file, so it continues under a new ID.
    /// </summary>
    internal void OwnHistory()
    {
        if (!_historyIsFromFile || IsReplica) return;
        _historyIsFromFile = false;
        History.Branch(_node.SeededRandom);
        StreamDatabase = -1;
    }

    /// <summary>The metadata for an RDB file of the current data.</summary>
    public RdbFacts DescribeData()
    {
        ReplicationPlace place = Place;
        return new RdbFacts
        {
            ServerVersion = Versions.Redis,
            CreatedAtSeconds = _node.Now.Wall.Value / 1000,
            UsedMemoryBytes = _node.Databases.UsedBytes,
            ReplicationId = place.Id,
            ReplicationOffset = place.Offset,
            StreamDatabase = place.Database,
            Member = place.Member.Text,
        };
    }

    /// <summary>A snapshot has ended: another one may begin.</summary>
    public void SnapshotOver() => Primary.MayBegin = true;

    /// <summary>The lines of INFO replication.</summary>
    public void AddInfo(InfoText text, Session? reader)
    {
        bool disownsRole = _node.DisownsPrimaryRole || reader?.SeesStandby == true;
        text.Line("role", IsReplica || disownsRole ? "slave" : "master");
        if (IsReplica) Replica.AddInfo(text);
        else if (disownsRole) UnknownPrimary.AddInfo(text, Offset);
        Primary.AddInfo(text);
        text.Line("master_failover_state", Failover.StateName);
        text.Id("master_replid", History.Id.Value);
        text.Id("master_replid2", History.Id2.Value);
        text.Line("master_repl_offset", History.Offset.Value);
        text.Line("second_repl_offset", History.SecondOffset.Value);
        text.Line("repl_backlog_active", Backlog is not null);
        text.Line("repl_backlog_size", _node.Options.BacklogSizeBytes);
        text.Line("repl_backlog_first_byte_offset", Backlog is null ? 0 : Backlog.KeptFrom.Value + 1);
        text.Line("repl_backlog_histlen", Backlog is null ? 0 : Backlog.End - Backlog.KeptFrom);
    }

    private void Cron()
    {
        Replica.Cron();
        Primary.Cron();
        Kept.Cron();
    }

    /// <summary>
    /// The node has loaded its data, or there was none. Files that name a place in a replication history let the node continue from there,
    /// as a replica or as a primary; <paramref name="saved"/> is the stream before this place, or null.
    /// </summary>
    public void DataIsReady(ReplicationPlace place, Backlog? saved)
    {
        if (!place.Id.IsNone && Backlog is null or { Length: 0 } && !Replica.HasSynchronised)
        {
            // Data beyond the place is in no history that others know, and a replica that lacks a write has to copy everything. The
            // term and the offset still show that a stale replica has less.
            bool differs = place.IsPassed || (place.IsIncomplete && IsReplica);
            Adopt(differs ? History.Id : place.Id, place.Offset, place.Member.Marker);
            if (!differs && !place.IsIncomplete) ResumeLoggedStream();
            if (saved is not null && !differs) (Backlog, saved) = (saved, Backlog);
            (_historyIsFromFile, _loaded) = (!differs, place);
            Replica.StreamDatabase = place.Database;
            Primary.NoReplicasSince = _node.Now.Monotonic;
        }

        saved?.Dispose();
        _storage.Aof.LoadedStream?.Dispose();
        Member.DataIsReady(place);
        if (Member.IsJoined) Kept.DataIsReady();
        Replica.DataIsReady();
    }

    private void ResumeLoggedStream()
    {
        if (_storage.Aof.LoadedStream?.Take(History.Id, History.Offset) is not var (backlog, history)) return;
        Backlog!.Dispose();
        Backlog = backlog;
        History.TakePast(history);
        _node.Host.Log(LogLevel.Notice,
            $"Restored the replication backlog ({backlog.Length} bytes) from the append only file: replicas that are behind can continue.");
    }
}
