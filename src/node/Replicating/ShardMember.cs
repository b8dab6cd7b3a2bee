// This node as a member of a durable shard: what the shard's rules need of its data and its replication stream.
//
//   replica                                                            primary
//   REPLCONF capa member=shard,node/life,position    PSYNC  ───────▶   IStreamRules.Admit
//                                                           ◀───────   +CONTINUE or +FULLRESYNC … began=position admitted
//                                                           ◀───────   … PING term=shard:term, the writes of the term
//   REPLCONF ACK applied CONFIRM offset LIFE life           ───────▶   IStreamRules.Confirmed
//
// A link belongs to one term, so an offset at or after the marker names its position. A replica confirms at the end of each iteration in
// which it may confirm more (MemberLife), and each confirmation grants the primary a read lease. A member that has no term is a replica,
// with or without a primary: it does not expire, evict or append anything.
using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>The data and the stream of a member. Until <see cref="Join"/>, it does nothing.</summary>
public sealed class ShardMember(NodeState node, StorageModule storage, ReplicationModule replication) : IMemberData
{
    private readonly MemberLife _life = storage.LifeFile.Life;
    private IStreamRules? _rules;
    private ShardId _shard;
    private NodeId _myself;
    private Position _marker;
    private Position _began;
    private Position _beganAtCut;
    private (Life Life, ReplicationOffset Offset) _sent;
    private MonotonicMs _grantedAt;
    private bool _isGranting;
    private bool _filesNameShard;

    /// <inheritdoc/>
    public bool IsLoaded => storage.Persistence.IsReady && !node.IsLoading;

    /// <inheritdoc/>
    public Life Life
    {
        get
        {
            if (_life.Life.IsNone && (storage.Persistence.IsReady || IsDamaged)) _life.Begin(Life.Next(node.SeededRandom));
            return _life.Life;
        }
    }

    /// <inheritdoc/>
    public bool IsLifeStored => _life.IsStored;

    /// <inheritdoc/>
    public Position Position => new(replication.History.Marker.TermOf(_shard), replication.Offset);

    /// <inheritdoc/>
    public DataState State => IsDamaged ? DataState.Damaged : !IsLoaded ? DataState.Loading : !Position.Term.IsNone ? DataState.Known
        : node.Databases.KeyCount == 0 ? DataState.Empty : DataState.Unknown;

    /// <inheritdoc/>
    public bool IsIncomplete { get; private set; }

    /// <inheritdoc/>
    public bool HasCutEnd { get; private set; }

    /// <inheritdoc/>
    public bool IsAsLoaded => replication.IsAsLoaded;

    /// <inheritdoc/>
    public ReplicationOffset Confirmable
    {
        get
        {
            if (IsLeading || replication.Replica.IsAdmitted) _life.Confirm(replication.Offset, storage.LifeFile.Log);
            return _life.Confirmed;
        }
    }

    /// <inheritdoc/>
    public ReplicationOffset CommittedWrite => Committed.Known.Offset;

    /// <inheritdoc/>
    public MonotonicMs GrantedUntil =>
        (_isGranting ? node.Now.Monotonic + 1 : _grantedAt > node.StartedAt.Monotonic ? _grantedAt : node.StartedAt.Monotonic)
        + ReadLease.GrantedMs;

    /// <inheritdoc/>
    public (long Bytes, MonotonicMs At) Arriving => replication.Replica.Stream.Arriving;

    /// <inheritdoc/>
    public FileState Log => storage.Aof.Writer.Appends;

    /// <inheritdoc/>
    public FileState LogSync => storage.Aof.Writer.Syncs;

    /// <inheritdoc/>
    public FileState FirstLoad => new(node.DataWorkCount + (storage.Persistence.IsReady || IsDamaged ? 0 : 1), node.DataWorkCount);

    /// <inheritdoc/>
    public bool CanConfirm => !_life.IsStored || Log.Error.Length == 0 || (storage.Aof.IsComplete && !storage.Aof.Writer.HasFailed);

    /// <inheritdoc/>
    public bool HasSnapshotFailed => (node.Conditions & (uint)NodeConditions.DiskFailed) != 0;

    /// <summary>Whether the node is a member of a durable shard.</summary>
    public bool IsJoined => _rules is not null;

    /// <summary>Whether the node saves its data for a shutdown, and neither confirms nor follows any more.</summary>
    internal bool IsStopped => IsJoined && _life.IsStopped;

    /// <summary>How far this member knows that writes are committed.</summary>
    internal CommittedWrites Committed { get; } = new(node);

    /// <summary>What files say about the data besides its place in the history.</summary>
    internal MemberNote Note => IsJoined ? new MemberNote(replication.History.Marker, _life.Life) : default;

    /// <summary>What this node says about itself to a primary; null if it is no member.</summary>
    internal MemberClaim? Claim => IsJoined ? new MemberClaim(_shard, new Member(_myself, Life), Position) : null;

    /// <summary>The number of replicas in the in-sync set; null if the node is no member.</summary>
    internal int? InSyncReplicas => _rules?.InSyncReplicas;

    private bool MayDiffer => node.Options
        is { ReplicaReadOnly: false } or { ReplicaIgnoreMaxMemory: false } or { PropagationErrorBehavior: PropagationError.Ignore };

    private bool MayConfirm => replication.Replica.IsAdmitted && _rules is { MayConfirm: true };

    private bool IsDamaged => storage.Damage.State == DamageState.Refused;

    private bool IsLeading => !_marker.Term.IsNone && !replication.IsReplica;

    /// <inheritdoc/>
    public void Join(ShardId shard, NodeId myself, IStreamRules rules)
    {
        Invariant.That(!IsJoined && !shard.IsNone);
        (_shard, _myself, _rules, node.IsDurableMember) = (shard, myself, rules, true);
        replication.History.KeepsEarlier = true;
        if (storage.Persistence.IsReady && _life.Life.IsNone) _life.Begin(Life.Next(node.SeededRandom));
        replication.Replica.MembershipChanged();
        // An offset says nothing about data that has changed outside the stream, so replication begins with a snapshot.
        bool differs = storage.Persistence.IsReady
            && (node.HasLocalWrites || storage.Aof.HasFailedCommands || (replication.IsReplica && MayDiffer));
        node.HasLocalWrites = false;
        if (differs || replication.IsReplica) replication.Primary.DropAll();
        if (differs) replication.History.Renew(node.SeededRandom);
    }

    /// <inheritdoc/>
    public void Leave()
    {
        (_shard, _rules, _marker, node.IsDurableMember) = (default, null, default, false);
        (IsIncomplete, _filesNameShard, _beganAtCut) = (false, false, default);
        replication.History.KeepsEarlier = false;
        Committed.Forget();
        _life.Begin(default);
        replication.Replica.MembershipChanged();
        replication.Primary.CountGood();
    }

    /// <inheritdoc/>
    public void Detach()
    {
        _marker = default;
        replication.Detach();
    }

    /// <inheritdoc/>
    public ReplicationOffset BeginTerm(Term term)
    {
        Invariant.That(IsJoined && IsLoaded && !term.IsNone);
        replication.BeginHistory();
        // An operator has accepted this data. The command that has failed must not end the life again at the next start.
        if ((IsIncomplete || storage.Aof.HasFailedCommands) && node.Options.AppendOnly) storage.Aof.Rewrite(atOnce: false);
        storage.Aof.AcceptFailedCommands();
        _began = new Position(term, replication.Offset);
        if (HasCutEnd) _beganAtCut = _began;
        (IsIncomplete, HasCutEnd) = (false, false);
        replication.History.Marker = new TermMarker(_shard, term);
        replication.Append(replication.History.Marker.Encode());
        _marker = new Position(term, replication.Offset);
        return _marker.Offset;
    }

    /// <inheritdoc/>
    public void NoteCommitted(Position position)
    {
        if (!IsLoaded || position.Term != Position.Term || position.Offset > replication.Offset) return;
        HasCutEnd = false;
        storage.TornEnd.Forget();
        if (IsLeading) Committed.Advance(position);
        else Committed.Raise(position);
        Committed.Store(_shard);
    }

    /// <inheritdoc/>
    public void Probe()
    {
        if (IsLeading) replication.Append("*1\r\n$4\r\nping\r\n"u8);
    }

    /// <summary>Adds a unit to a primary's stream that is no command for the append-only file.</summary>
    public void AppendNote(ReadOnlySpan<byte> unit)
    {
        Invariant.That(!replication.IsReplica);
        if (replication.Backlog is null) return;
        replication.OwnHistory();
        replication.Append(unit);
    }

    /// <summary>The data has changed outside the stream, so it also has no position any more.</summary>
    public void DataDiffers(string why)
    {
        if (LeaveHistory(why)) replication.History.Marker = default;
    }

    /// <summary>
    /// The data is in no history that others know, and the life is over. Its term and offset stay, so that a recovery can compare it with
    /// that of other members. Returns false, and does nothing, if the node is no member with data.
    /// </summary>
    public bool LeaveHistory(string why)
    {
        if (!IsJoined || !storage.Persistence.IsReady) return false;
        node.Host.Log(LogLevel.Warning, $"This member of a durable shard is out of sync until it has copied all data: {why}");
        replication.History.RenewKeepingMarker(node.SeededRandom);
        replication.Primary.DropAll();
        replication.Replica.Reconnect();
        BeginLife();
        return true;
    }

    /// <summary>A shutdown saves the data next, or has been cancelled. What is saved must include all that has been confirmed.</summary>
    public void SetStopped(bool isStopped)
    {
        _life.IsStopped = isStopped;
        if (IsStopped) replication.Replica.Reconnect();
    }

    /// <summary>The files have been loaded, or there were none.</summary>
    internal void DataIsReady(in ReplicationPlace place)
    {
        if (!IsJoined) return;
        (IsIncomplete, _filesNameShard) = (place.IsIncomplete, State == DataState.Known);
        HasCutEnd = storage.TornEnd.IsNoted;
        Committed.Load(_shard, replication.Offset);
        bool resumes = !place.IsPassed && !IsIncomplete && _life.TryResume(place.Member.Life, place.Offset, place.IsFromLog);
        if (!resumes) _life.Begin(Life.Next(node.SeededRandom));
        node.Host.Log(LogLevel.Notice, resumes
            ? "This member of a durable shard has found no sign that its files lack writes. It trusts that its disk keeps what it syncs."
            : "The files may lack writes that this member of a durable shard has confirmed. It cannot be elected before it has caught up.");
    }

    /// <summary>The data has made way for a snapshot, or is that of the snapshot.</summary>
    internal void DataReplaced()
    {
        (node.HasLocalWrites, IsIncomplete) = (false, false);
        if (IsJoined) BeginLife();
    }

    /// <summary>A transaction or script of the stream has failed after its first write. No election may choose such data.</summary>
    internal void AppliedInPart()
    {
        if (!IsJoined) return;
        IsIncomplete = true;
        BeginLife();
    }

    /// <summary>Stores the life, and confirms what has become confirmable.</summary>
    internal void EndBatch()
    {
        // The time of a step is read before its input, so only a later step knows a time after the bytes that were confirmed.
        if (_isGranting && node.Now.Monotonic > _grantedAt) (_grantedAt, _isGranting) = (node.Now.Monotonic, false);
        if (storage.Persistence.IsReady && (IsJoined || !_life.LifeInFile.IsNone)) storage.LifeFile.Update();
        if (!IsJoined) return;
        if (!_filesNameShard) NameShardInDump();
        replication.Primary.CountGood();
        if ((Life, Confirmable) != _sent && _life.HasConfirmed && MayConfirm) replication.Replica.Acknowledge();
    }

    /// <summary>Confirms what this replica may; false if its link does not count, or its promise or its life allows nothing.</summary>
    internal bool TryConfirm()
    {
        if (!MayConfirm) return false;
        _life.Confirm(replication.Offset, storage.LifeFile.Log);
        return _life.HasConfirmed;
    }

    /// <summary>Adds four arguments to an acknowledgement, after <see cref="TryConfirm"/>.</summary>
    internal void AddConfirmation(CommandEncoder acknowledgement)
    {
        if (_sent != (_life.Life, _life.Confirmed)) (_grantedAt, _isGranting) = (node.Now.Monotonic, true);
        _sent = (_life.Life, _life.Confirmed);
        acknowledgement.Add("CONFIRM"u8);
        acknowledgement.Add(_life.Confirmed.Value);
        acknowledgement.Add("LIFE"u8);
        acknowledgement.Add((long)_life.Life.Value);
    }

    /// <summary>Passes on the confirmation at the end of a replica's acknowledgement, if it has one.</summary>
    internal void ReadConfirmation(Replica replica, in Arguments call)
    {
        int at = call.Count - 4;
        if (!IsLeading || replica is not { IsAdmitted: true, Stage: ReplicaStage.Online, Claim: { } claim } || at < 3
            || !Ascii.EqualsIgnoreCase(call[at], "CONFIRM"u8) || !NumberText.TryInt64(call[at + 1], out long confirmed)
            || !NumberText.TryInt64(call[at + 3], out long life) || life == 0 || confirmed < 0 || confirmed > replica.Position.Value)
            return;
        var offset = new ReplicationOffset(confirmed);
        replication.Confirmations.Confirmed(replica, claim.Member.Node, offset);
        _rules!.Confirmed(
            claim.Member with { Life = new Life((ulong)life) }, new Position(offset >= _marker.Offset ? _marker.Term : default, offset));
    }

    /// <summary>
    /// The error for a replica that may not synchronize now, or null. SYNC and a snapshot alone are open to all: they are for backups and
    /// tools, which take part in no election.
    /// </summary>
    internal string? Refusal(Replica replica, ReadOnlySpan<byte> history, ReplicationOffset next)
    {
        if (replica.Claim is null && (!IsJoined || replica.Has(ReplicaCapabilities.SnapshotOnly))) return null;
        if (replica.Claim is not { } claim) return "NOMASTERLINK This shard is durable: only its members may replicate it";
        if (claim.Shard != _shard || !IsLeading) return "NOMASTERLINK This node is not the primary of that durable shard";
        if ((node.Conditions & (uint)NodeConditions.LogsChanges) != 0 && !replication.Primary.Reads(replica, Features.Changes))
            return "NOMASTERLINK The log of changes is on, which this member lacks. Upgrade it, or switch the log off";
        if (node.IsStandby && !replication.Primary.Reads(replica, Features.Changes))
            return "NOMASTERLINK This shard belongs to a standby, which this member does not know. Upgrade it";
        replication.Primary.DropLinksOf(claim.Member.Node);
        replica.IsAdmitted = _rules!.Admit(claim.Member, claim.Position, replication.Primary.CanContinue(replica, history, next));
        return replica.IsAdmitted ? null : "NOMASTERLINK The record of the shard does not admit this member yet";
    }

    /// <summary>What the reply to PSYNC ends with, if a snapshot follows.</summary>
    internal string SnapshotAdmission(Replica replica)
    {
        string cut = _beganAtCut.Term.IsNone ? "" : $" {MemberClaim.BeganAtCut}{_beganAtCut}";
        return replica.IsAdmitted ? $" {MemberClaim.Began}{_began}{cut}{replica.Admission}" : "";
    }

    /// <summary>Whether a replica that continues at this offset will know the term: it has seen the marker, or will get it.</summary>
    internal bool WillKnowTerm(Replica replica, ReplicationOffset from) =>
        !IsJoined || (replica.Claim is { } claim && (from < _marker.Offset || claim.Position.Term == _marker.Term));

    // A dump from before the shard has no term. After a crash nobody could rank its data, or tell that it belongs to this shard.
    private void NameShardInDump()
    {
        _filesNameShard = State == DataState.Known;
        if (_filesNameShard && !node.Options.AppendOnly && node.Databases.KeyCount > 0) storage.Persistence.DumpIsOld();
    }

    private void BeginLife()
    {
        _marker = default;
        _life.Begin(Life.Next(node.SeededRandom));
        _rules!.LifeEnded();
    }
}
