// The replicas of this node: how they synchronize, how they are fed, when they are disconnected.
//
//   REPLCONF… ─▶ PSYNC ─┬─ the backlog has what it lacks ─▶ +CONTINUE ─▶ Online
//                       └─ else ─▶ waits ─▶ snapshot begins ─▶ +FULLRESYNC, snapshot ─▶ loads ─▶ Online
//
// An online replica has no output buffer with the stream: at the end of each batch its link gets the next part of the backlog, little more
// than the socket accepts.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire;

namespace Hexad.Replicating;

/// <summary>The replicas of this node.</summary>
public sealed class PrimarySide : IReplicaSessions
{
    private const long MaxPartBytes = 256 * 1024;
    private const int CheckMs = 100;

    // Replicas acknowledge once a second.
    private const int SilentMs = 2000;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly Dictionary<long, (Replica Replica, Session Session)> _bySession = [];
    private readonly List<IReplicaTransfer> _transfers = [];
    private MonotonicMs _pingedAt;
    private ReplicationOffset _lagMark = new(-1);

    internal PrimarySide(NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication)
    {
        _node = node;
        _serving = serving;
        _storage = storage;
        _replication = replication;
        Screen = new ReplicaScreen(node, serving, storage, this);
        serving.Sessions.Ended += SessionEnded;
    }

    /// <summary>All replicas that have sent PSYNC.</summary>
    public ReplicaTable Table { get; } = new();

    int IReplicaSessions.Count => Table.Count;

    long IReplicaSessions.CommandBytes => _replication.CommandBytes;

    /// <summary>Memory of the replicas' sessions with their buffers.</summary>
    public long SessionBytes
    {
        get
        {
            long bytes = 0;
            foreach ((_, Session session) in _bySession.Values) bytes += SessionText.MemoryOf(session);
            return bytes;
        }
    }

    /// <summary>The same, and the part of the stream that is kept for slow replicas beyond <c>repl-backlog-size</c>.</summary>
    public long MemoryBytes => _bySession.Count == 0 ? 0 : SessionBytes + (_replication.Backlog?.ExcessBytes ?? 0);

    /// <summary>Whether the stream has new bytes for replicas.</summary>
    internal bool HasNews { get; set; }

    /// <summary>Keeps from them what they cannot read.</summary>
    internal ReplicaScreen Screen { get; }

    /// <summary>Whether every connected replica has these features.</summary>
    public bool AllRead(Commands.FeatureSet features) => Screen.AllRead(features);

    internal bool Reads(Replica replica, Commands.FeatureSet features) => features.Without(Screen.ReachOf(replica).Features).IsEmpty;

    /// <summary>Whether a snapshot for waiting replicas may be possible now.</summary>
    internal bool MayBegin { get; set; }

    /// <summary>How much output a replica's link may have before it is fed no more. That counts against its output buffer limits.</summary>
    internal long FeedBytes
    {
        get
        {
            OutputBufferLimit limit = _node.Options.ClientOutputBufferLimits.Replica;
            return Within(limit.HardBytes, Within(limit.SoftBytes, _serving.Dispatcher.Clock.FeedBytes));
            static long Within(ulong most, long bytes) => most == 0 ? bytes : Math.Min(bytes, Math.Max(MaxPartBytes, (long)(most / 4)));
        }
    }

    /// <summary>Since when there has been no replica.</summary>
    internal MonotonicMs NoReplicasSince { get; set; }

    internal MonotonicMs NextWake => Table.AnyWaits() ? _node.Now.Monotonic + CheckMs : new MonotonicMs(long.MaxValue);

    private int GoodReplicas =>
        _replication.Member.InSyncReplicas ?? Table.CountGood(_node.Now.Monotonic, _node.Options.MinReplicasMaxLagSeconds);

    /// <summary>The replica of a session; created when it first sends REPLCONF or PSYNC.</summary>
    internal Replica Of(Session session)
    {
        if (_bySession.TryGetValue(session.Id, out (Replica Replica, Session Session) known)) return known.Replica;
        var replica = new Replica(session.Id) { Address = session.Link?.Remote.Address ?? "" };
        _bySession.Add(session.Id, (replica, session));
        return replica;
    }

    /// <summary>The replica of a session, or null.</summary>
    internal Replica? Find(Session session) => _bySession.TryGetValue(session.Id, out (Replica Replica, Session Session) known)
        ? known.Replica : null;

    /// <summary>Whether <see cref="TryContinue"/> would succeed.</summary>
    internal bool CanContinue(Replica replica, ReadOnlySpan<byte> id, ReplicationOffset asked) =>
        HexId.TryParse(id, out HexId parsed) && _replication.History.Contains(new ReplicationId(parsed), asked)
        && CanFeed(replica, asked + -1);

    /// <summary>Tries a partial resynchronization from offset <paramref name="asked"/> of history <paramref name="id"/>.</summary>
    internal bool TryContinue(Session session, ReadOnlySpan<byte> id, ReplicationOffset asked)
    {
        Replica replica = Of(session);
        ReplicationHistory history = _replication.History;
        _replication.OwnHistory();
        bool known = HexId.TryParse(id, out HexId parsed);
        if (!known || !history.Contains(new ReplicationId(parsed), asked))
        {
            if (id.StartsWith("?"u8)) Log($"Full resync requested by replica {Name(replica)}");
            else
            {
                Log($"Partial resynchronization not accepted: Replication ID mismatch (Replica asked for " +
                    $"'{Encoding.Latin1.GetString(id)}' from {asked}, " +
                    $"my replication IDs are '{history.Id}' and '{history.Id2.Value}', the latter up to {history.SecondOffset})");
                _node.Statistics.RefusedPartialSyncs++;
            }

            return false;
        }

        var from = new ReplicationOffset(asked.Value - 1);
        if (_replication.Backlog is not { } backlog || !CanFeed(replica, from))
        {
            Log($"Unable to partial resync with replica {Name(replica)} for lack of backlog (Replica request was: {asked}).");
            _node.Statistics.RefusedPartialSyncs++;
            return false;
        }

        _node.Statistics.PartialSyncs++;
        Join(session, replica, ReplicaStage.Online);
        replica.Position = replica.Acknowledged = from;
        replica.AcknowledgedAt = _node.Now.Monotonic;
        string reply = replica.Has(ReplicaCapabilities.SecondHistory) ? $"+CONTINUE {history.Id}{replica.Admission}\r\n" : "+CONTINUE\r\n";
        session.Link!.Output.Write(Encoding.ASCII.GetBytes(reply));
        Log($"Partial resynchronization request from {Name(replica)} accepted. Sending {backlog.End - from} bytes of backlog starting " +
            $"from offset {asked}.");
        Feed(replica, session);
        _serving.Commit.Send(session.Link);
        CountGood();
        return true;
    }

    // What is kept for a slower replica is good for every other one.
    private bool CanFeed(Replica replica, ReplicationOffset from) => _replication.Backlog is { } backlog && backlog.Keeps(from)
        && Screen.ReachOf(replica).KnowsAll(backlog, from) && _replication.Member.WillKnowTerm(replica, from);

    /// <summary>Queues a replica for a snapshot.</summary>
    internal void AwaitSnapshot(Session session, bool old)
    {
        Replica replica = Of(session);
        if (old) replica.Capabilities |= ReplicaCapabilities.Sync;
        _node.Statistics.FullSyncs++;
        Join(session, replica, ReplicaStage.WaitingForSnapshot);
        replica.WaitingSince = replica.ProgressAt = _node.Now.Monotonic;
        _replication.OwnHistory();
        if (_replication.Backlog is null)
        {
            _replication.History.Renew(_node.SeededRandom);
            _replication.NeedBacklog();
            Log($"Replication backlog created, my new replication IDs are '{_replication.History.Id}' and " +
                $"'{_replication.History.Id2.Value}'");
        }

        MayBegin = true;
    }

    /// <summary>A replica has acknowledged an offset.</summary>
    internal void Acknowledge(Session session, ReplicationOffset offset)
    {
        if (Find(session) is not { } replica) return;
        if (offset >= replica.Acknowledged) replica.Acknowledged = offset;
        replica.AcknowledgedAt = _node.Now.Monotonic;
        if (replica.Stage == ReplicaStage.Loading && replica.Has(ReplicaCapabilities.EndMark)) GoOnline(replica, session);
        _replication.Waits.Acknowledged();
    }

    /// <summary>The whole snapshot has been written to the link of the replica.</summary>
    internal void SnapshotSent(Replica replica, Session session, bool marked)
    {
        Log($"Synchronization with replica {Name(replica)} succeeded");
        if (replica.Has(ReplicaCapabilities.SnapshotOnly))
        {
            Log($"RDB transfer completed, rdb only replica ({Name(replica)}) should be disconnected asap");
            _serving.Sessions.Close(session, CloseMode.AfterFlush);
            return;
        }

        replica.Stage = ReplicaStage.Loading;
        replica.AcknowledgedAt = _node.Now.Monotonic;
        // The replica looks for the end mark in the last bytes it received: nothing may follow before it has seen the mark.
        if (!marked) GoOnline(replica, session);
        else CountGood();
    }

    /// <summary>Disconnects all replicas, so that they synchronize again: the replication history has changed.</summary>
    public void DropAll()
    {
        foreach (Replica replica in new List<Replica>(Table.All))
            if (_bySession.TryGetValue(replica.Number, out (Replica Replica, Session Session) known))
                _serving.Sessions.Close(known.Session, CloseMode.AfterFlush);
    }

    /// <summary>Closes the earlier links of a member of a durable shard, which has opened another.</summary>
    internal void DropLinksOf(NodeId member)
    {
        foreach (Replica replica in new List<Replica>(Table.All))
            if (replica.Claim?.Member.Node == member) _serving.Sessions.Close(_bySession[replica.Number].Session, CloseMode.Now);
    }

    internal void Tick()
    {
        if (MayBegin || Table.AnyWaits()) BeginSnapshot();
    }

    internal void EndBatch()
    {
        if (MayBegin) BeginSnapshot();
        if (!_serving.Commit.Group.IsOn) FeedAll();
    }

    /// <summary>Sends the replicas what has been propagated.</summary>
    public void FeedAll()
    {
        if (!HasNews) return;
        HasNews = false;
        _replication.Confirmations.Sent(_replication.Offset);
        foreach ((Replica replica, Session session) in _bySession.Values)
            if (replica.Stage == ReplicaStage.Online) Feed(replica, session);
        Trim();
    }

    /// <summary>Once a second: pings, keepalives, timeouts, limits, and the end of an unused backlog.</summary>
    internal void Cron()
    {
        MonotonicMs now = _node.Now.Monotonic;
        foreach ((Replica replica, Session session) in new List<(Replica, Session)>(_bySession.Values)) Check(replica, session, now);
        if (Table.Count == 0) _pingedAt = now;
        if (!_replication.IsReplica && now - _pingedAt >= _node.Options.ReplPingPeriodSeconds * 1000L)
        {
            _pingedAt = now;
            if (!HoldsPings) _replication.Append("*1\r\n$4\r\nping\r\n"u8);
        }

        // Without a backlog the offset would stand still, and after a restart a replica of the cluster would seem to have more.
        if (Table.Count > 0 || _replication.ExpectedReplicas > 0 || _node.IsDurableMember) NoReplicasSince = now;
        long ttlMs = _node.Options.BacklogTtlSeconds * 1000L;
        if (_replication.Backlog is not null && !_replication.IsReplica && ttlMs > 0 && now - NoReplicasSince > ttlMs)
        {
            _replication.DropBacklog();
            Log($"Replication backlog freed after {ttlMs / 1000} seconds without connected replicas.");
        }

        CountGood();
        Trim();
        _replication.Waits.Acknowledged();
    }

    /// <summary>Lines of INFO replication about replicas.</summary>
    internal void AddInfo(InfoText text)
    {
        NodeOptions options = _node.Options;
        MonotonicMs now = _node.Now.Monotonic;
        text.Line("connected_slaves", Table.Count);
        // In Valkey, those that still lack the stream on their second connection. Hexad nodes have one for both.
        text.Line("replicas_waiting_psync", 0);
        if (options.MinReplicasToWrite > 0 && options.MinReplicasMaxLagSeconds > 0)
            text.Line("min_slaves_good_slaves", GoodReplicas);
        int index = 0;
        foreach (Replica replica in Table.All)
        {
            text.Line($"slave{index++}",
                $"ip={replica.KnownAddress},port={replica.Port},state={replica.StateName},offset={replica.Acknowledged}," +
                $"lag={replica.LagSeconds(now)}");
        }
    }

    /// <summary>
    /// Whether an online replica has not acknowledged all that was written before the first call. Replicas are asked for acknowledgements;
    /// the bytes of that request are not waited for.
    /// </summary>
    public bool AnyLags()
    {
        if (_replication.IsReplica) return false;
        bool first = _lagMark.Value < 0;
        if (first) _lagMark = _replication.Offset;
        foreach (Replica replica in Table.All)
        {
            if (replica.Stage != ReplicaStage.Online || replica.Acknowledged >= _lagMark) continue;
            if (first) _replication.Waits.RequestAcknowledgements();
            return true;
        }

        _lagMark = new ReplicationOffset(-1);
        return false;
    }

    /// <summary>
    /// Logs which replicas do not have everything when this node ends; <paramref name="hasWaited"/>: after <see cref="AnyLags"/>.
    /// </summary>
    public void LogLags(bool hasWaited)
    {
        if (_replication.IsReplica || Table.Count == 0) return;
        ReplicationOffset needed = hasWaited ? _lagMark : _replication.Offset;
        int inSync = 0;
        foreach (Replica replica in Table.All)
        {
            if (replica.Stage == ReplicaStage.Online && replica.Acknowledged >= needed) inSync++;
            else Log($"Lagging replica {Name(replica)} reported offset {_replication.Offset - replica.Acknowledged} behind master, " +
                $"lag={replica.LagSeconds(_node.Now.Monotonic)}, state={replica.StateName}.");
        }

        Log($"{inSync} of {Table.Count} replicas are in sync when shutting down.");
    }

    /// <summary>Counts the good replicas, and refuses writes if there are too few.</summary>
    internal void CountGood()
    {
        NodeOptions options = _node.Options;
        bool few = options.MinReplicasToWrite > 0 && options.MinReplicasMaxLagSeconds > 0 && !_replication.IsReplica
            && GoodReplicas < options.MinReplicasToWrite;
        _node.Set(NodeConditions.FewReplicas, few);
    }

    private void Join(Session session, Replica replica, ReplicaStage stage)
    {
        replica.Stage = stage;
        session.Flags |= SessionFlags.Replica;
        session.Link!.SendsFirst = true;
        if (replica.IsAdmitted) CommitPoint.NoteMember(session.Link);
        (Replica Replica, Session Session)? before = ConnectionBefore(replica);
        // The first replica is about to be sent something.
        if (Table.Count == 0) _pingedAt = _node.Now.Monotonic;
        Table.Add(replica);
        Screen.Update();
        if (before is { } old)
            Drop(old.Session, $"Replica {Name(replica)} has come back: its old connection, which has been silent, is closed");
    }

    /// <summary>
    /// The previous connection of a replica, if only the replica has noticed that it is broken: here it would look open until repl-timeout.
    /// Two replicas behind the same address and port both acknowledge; neither is disconnected.
    /// </summary>
    private (Replica Replica, Session Session)? ConnectionBefore(Replica replica)
    {
        if (replica.Port == 0) return null;
        foreach ((Replica Replica, Session Session) other in _bySession.Values)
        {
            bool same = other.Replica != replica && other.Replica.IsCounted && other.Replica.Port == replica.Port
                && other.Replica.KnownAddress == replica.KnownAddress;
            if (same && _node.Now.Monotonic - HeardAt(other.Replica, other.Session) > SilentMs) return other;
        }

        return null;
    }

    // A replica that is loading sends empty lines, which count like acknowledgements here.
    private static MonotonicMs HeardAt(Replica replica, Session session) =>
        session.LastActive > replica.AcknowledgedAt ? session.LastActive : replica.AcknowledgedAt;

    /// <summary>Disconnects a replica, and logs why.</summary>
    internal void Drop(Replica replica, string why) => Drop(_bySession[replica.Number].Session, why);

    private void GoOnline(Replica replica, Session session)
    {
        replica.Stage = ReplicaStage.Online;
        replica.AcknowledgedAt = _node.Now.Monotonic;
        Log($"Replica {Name(replica)} is online and continues from offset {replica.Position}");
        Feed(replica, session);
        CountGood();
    }

    private void BeginSnapshot()
    {
        // The writes of a running script would be in the snapshot, and again in the stream after it.
        Invariant.That(_serving.LongScripts.Running is null);
        MayBegin = false;
        NodeOptions options = _node.Options;
        if (_storage.Persistence.IsSnapshotting || _storage.Persistence.IsLoading || _storage.ArrivingValues.Count > 0) return;
        if (!Table.ShouldStartSnapshot(_node.Now.Monotonic, _replication.ExpectedReplicas, options.DisklessSyncDelaySeconds,
            options.DisklessSyncMaxReplicas) || !_storage.Persistence.ClaimWalk())
            return;
        Screen.RefuseWhoCannotLoad();
        var targets = new List<IReplicaTransfer>();
        var chosen = new List<(Replica, Session)>();
        bool? withData = null, isForTool = null;
        RdbForm? form = null;
        foreach (Replica replica in Table.All)
        {
            if (replica.Stage != ReplicaStage.WaitingForSnapshot) continue;
            bool wantsData = !replica.Has(ReplicaCapabilities.WithoutData);
            RdbForm reads = Screen.ReachOf(replica).Form(_storage.Persistence.WantedForm);
            if (wantsData != (withData ??= wantsData) || reads != (form ??= reads)) continue;
            // Only a snapshot for replicas has the shared settings.
            bool isTool = _node.SharesSettings && replica.Has(ReplicaCapabilities.SnapshotOnly);
            if (isTool != (isForTool ??= isTool)) continue;
            chosen.Add((replica, _bySession[replica.Number].Session));
        }

        if (chosen.Count == 0) return;
        // The stream that follows the snapshot must begin with SELECT.
        if (!_replication.IsReplica) _replication.StreamDatabase = -1;
        SnapshotSpool? spool = null;
        foreach ((Replica replica, Session session) in chosen)
        {
            // A backup is needed most when the disk is full.
            if ((options.DisklessSync || replica.Has(ReplicaCapabilities.SnapshotOnly)) && replica.Has(ReplicaCapabilities.EndMark))
                targets.Add(new SnapshotToReplica(_node, _serving, _replication, replica, session, TransferOver));
            else (spool ??= new SnapshotSpool(_node, _serving, _storage, _replication, TransferOver)).Add(replica, session);
        }

        if (spool is not null) targets.Add(spool);
        _transfers.AddRange(targets);

        RdbFacts facts = _replication.DescribeData();
        facts.IsForTool = chosen.TrueForAll(static it => it.Item1.Has(ReplicaCapabilities.SnapshotOnly));
        bool begun = _storage.Persistence.TryBeginSnapshot(facts, form ?? RdbForm.Lowest, withData ?? true, targets);
        Invariant.That(begun);
        foreach ((Replica replica, Session session) in chosen)
        {
            replica.Stage = ReplicaStage.ReceivingSnapshot;
            replica.Position = _replication.Offset;
            if (!replica.Has(ReplicaCapabilities.Sync))
                session.Link!.Output.Write(Encoding.ASCII.GetBytes(
                    $"+FULLRESYNC {_replication.History.Id} {_replication.Offset}{_replication.Member.SnapshotAdmission(replica)}\r\n"));
            _serving.Commit.Send(session.Link!);
        }

        Log($"Starting BGSAVE for SYNC with target: {(options.DisklessSync || spool is null ? "replicas sockets" : "disk")}");
    }

    private void TransferOver(IReplicaTransfer transfer) => _transfers.Remove(transfer);

    // Hands the link what the socket will take soon; the rest stays where it is, in the backlog.
    private void Feed(Replica replica, Session session)
    {
        Backlog backlog = _replication.Backlog!;
        OutputQueue output = session.Link!.Output;
        Invariant.That(backlog.End == _replication.Offset && backlog.Keeps(replica.Position));
        session.Link.FeedBytes = FeedBytes;
        while (output.Length < session.Link.FeedBytes && replica.Position < backlog.End)
        {
            ReadOnlySpan<byte> part = backlog.From(replica.Position);
            part = part[..(int)Math.Min(part.Length, MaxPartBytes)];
            output.Write(part);
            _node.Statistics.ReplicationBytesOut += part.Length;
            replica.Position += part.Length;
        }

        session.Link.WantsDrained = replica.Position < backlog.End;
        if (output.IsEmpty) return;
        // In a durable shard, replies wait for this node's file as for any member's, so that all of them can write at the same time.
        if (replica.IsAdmitted && _node.IsDurableMember) _serving.Commit.SendIndependent(session.Link);
        else _serving.Commit.SendStream(session.Link);
    }

    private void Trim() => _replication.Backlog?.Trim(Table.SlowestReader(_replication.Backlog.End));

    private void Check(Replica replica, Session session, MonotonicMs now)
    {
        long timeoutMs = _node.Options.ReplTimeoutSeconds * 1000L;
        MonotonicMs heardAt = HeardAt(replica, session);
        switch (replica.Stage)
        {
            case ReplicaStage.WaitingForSnapshot:
            case ReplicaStage.ReceivingSnapshot when replica.WaitsForFile:
                session.Link!.Output.Write("\n"u8);
                _serving.Commit.SendIndependent(session.Link);
                break;
            case ReplicaStage.ReceivingSnapshot when now - replica.ProgressAt > timeoutMs && !session.Link!.Output.IsEmpty:
                Drop(session, $"Disconnecting timedout replica (full sync): {Name(replica)}");
                return;
            case ReplicaStage.Online or ReplicaStage.Loading when !replica.Has(ReplicaCapabilities.Sync) && now - heardAt > timeoutMs:
                Drop(session, $"Disconnecting timedout replica (streaming sync): {Name(replica)}");
                return;
            case ReplicaStage.Online
                when IsStreamQuiet && replica.Has(ReplicaCapabilities.Hexad) && replica.Position == _replication.Offset:
                // An empty line keeps the connection alive. Only Hexad replicas know that it does not count for the offset.
                session.Link!.Output.Write("\n"u8);
                _serving.Commit.SendIndependent(session.Link);
                break;
        }

        CheckLimit(replica, session, now);
    }

    /// <summary>Whether nothing may be added to the stream now, not even PING: this node has lost its primary, or writes are
    /// paused.</summary>
    private bool IsStreamQuiet => _replication.IsReplica ? !_replication.Replica.IsLinkUp : HoldsPings;

    // A failover waits for replicas to reach a fixed offset, and the last snapshot before a shutdown must contain the whole history.
    private bool HoldsPings => (_node.Conditions & (uint)NodeConditions.Paused) != 0 || _node.IsStopping;

    private void CheckLimit(Replica replica, Session session, MonotonicMs now)
    {
        if (!replica.NeedsStream || _replication.Backlog is not { } backlog) return;
        OutputBufferLimit limit = _node.Options.ClientOutputBufferLimits.Replica;
        ulong waiting = (ulong)(backlog.End - replica.Position);
        // What is kept anyway costs nothing more.
        ulong kept = (ulong)backlog.Size;
        bool hard = limit.HardBytes > 0 && waiting > Math.Max(limit.HardBytes, kept);
        long addedBytes = (long)waiting - (long)kept;
        // A healthy replica needs a moment for one large value, so it gets until the next check.
        const int OverBudgetMs = 500;
        bool isOverBudget = _serving.Buffers.IsExceededBy(addedBytes);
        bool soft = isOverBudget || (limit.SoftBytes > 0 && waiting > Math.Max(limit.SoftBytes, kept));
        // Until its snapshot is complete, the stream for a replica only grows.
        bool isAtRisk = soft || (limit.HardBytes > 0 && waiting > limit.HardBytes / 4) || _serving.Buffers.IsExceededBy(4 * addedBytes);
        if (isAtRisk && replica.Stage == ReplicaStage.ReceivingSnapshot) _serving.Background.Snapshots.Hurry();
        if (!soft) replica.OverSoftLimitSince = default;
        else if (replica.OverSoftLimitSince.Value == 0) replica.OverSoftLimitSince = now;
        if (!hard && !(soft && now - replica.OverSoftLimitSince > (isOverBudget ? OverBudgetMs : limit.SoftSeconds * 1000))) return;
        _node.Statistics.OutputBufferDisconnections++;
        Drop(session, $"Client id={session.Id} addr={session.Link?.Remote} scheduled to be closed ASAP for overcoming of output buffer " +
            $"limits.");
    }

    private void Drop(Session session, string why)
    {
        _node.Host.Log(LogLevel.Warning, why);
        _serving.Sessions.Close(session, CloseMode.Now);
    }

    /// <summary>
    /// A replica has sent a command that has a reply. The connection carries the stream, so there is no place for one, and the replica
    /// would wait for it.
    /// </summary>
    public void DropForReply(Session session, CommandRow? row) =>
        Drop(session, $"Replica generated a reply to command '{row?.FullName ?? "<unknown>"}', disconnecting it: " +
            SessionText.Of(session));

    /// <summary>Logs an error that a replica would have got.</summary>
    public void LogError(CommandRow? row, string error)
    {
        _node.Statistics.UnexpectedErrorReplies++;
        _node.Host.Log(LogLevel.Warning, $"== CRITICAL == This master is sending an error to its replica: '-{error}' after processing " +
            $"the command '{row?.FullName ?? "<unknown>"}'");
    }

    /// <summary>All output of a session has been sent. A replica gets the next part of the stream or the snapshot.</summary>
    public void Drained(Session session)
    {
        if (Find(session) is not { } replica) return;
        replica.ProgressAt = _node.Now.Monotonic;
        if (replica.Stage == ReplicaStage.Online)
        {
            Feed(replica, session);
            Trim();
        }
        else
        {
            NotifyTransfers(session);
            _storage.Persistence.Advance();
        }
    }

    private void SessionEnded(Session session)
    {
        if (!_bySession.Remove(session.Id, out (Replica Replica, Session Session) known)) return;
        NotifyTransfers(session);
        if (!Table.Remove(known.Replica)) return;
        Trim();
        Screen.Update();
        Log($"Connection with replica {Name(known.Replica)} lost.");
        NoReplicasSince = _node.Now.Monotonic;
        CountGood();
    }

    private void NotifyTransfers(Session session)
    {
        foreach (IReplicaTransfer transfer in _transfers.ToArray()) transfer.Changed(session);
    }

    internal static string Name(Replica replica) => $"{replica.KnownAddress}:{replica.Port}";

    private void Log(string text) => _node.Host.Log(LogLevel.Notice, text);
}
