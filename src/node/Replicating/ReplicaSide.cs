// Long file: the states of one link and the steps between them.
// This node as a replica: its link to the primary.
//
//   Waits ─▶ Connecting ─▶ Handshake ─┬─ +CONTINUE ───────────────────────▶ Connected
//     ▲                               └─ +FULLRESYNC ─▶ Transfer ─▶ Loading ─▶ Connected
//     └── link lost, timeout, error ◀───────────────────────────────────────────┘
//
// A Hexad primary also sends the stream while the snapshot is transferred and loaded. It is spooled, and applied in small parts afterwards.
// If the link is lost when the snapshot has arrived, loading and applying continue, and the replica connects again from the offset it has
// then.
//
// After a network partition an old connection resumes late: TCP doubles the pause between two retransmissions, so half a minute without a
// network can cost another half afterwards. The acknowledgements that a replica sends once a second detect this: if the primary's machine
// does not acknowledge them (on the TCP level) for a few seconds, the link is closed, and new connections are tried until one succeeds. The
// timeout does not apply during a snapshot, which would have to start again.
//
// The old data is kept until the new has arrived completely, unless there is none, or the options ask for loading it directly from the
// link.
// Commands of the stream are counted and passed on to other replicas after they have been applied. One that fails is not: StreamErrors.
using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>The state of the link to the primary.</summary>
public enum FollowStage
{
    /// <summary>The node is not a replica.</summary>
    None,

    /// <summary>Waiting for the next attempt.</summary>
    Waits,

    /// <summary>Connecting.</summary>
    Connecting,

    /// <summary>Exchanging REPLCONF and PSYNC.</summary>
    Handshake,

    /// <summary>Receiving a snapshot.</summary>
    Transfer,

    /// <summary>Loading the received snapshot.</summary>
    Loading,

    /// <summary>Receiving the replication stream.</summary>
    Connected,
}

/// <summary>The link of this node to its primary.</summary>
public sealed class ReplicaSide : ILinkOwner, IStreamTarget
{
    // A process that is being killed still accepts connections for a moment, and resets them.
    private const int FirstRetryMs = 20;
    private const int FastRetryMs = 250;
    private const int RetryMs = 1000;
    private const int FastRetries = 8;

    // A member of a durable shard is often refused until a record is decided.
    private const int MemberRetryMs = 50;
    private const int MemberRetries = 40;

    // Long enough for two SYN packets, which TCP sends a second apart. The third would follow two seconds later; a new connection is
    // faster.
    private const int ConnectTimeoutMs = 2000;
    private const int AckTimeoutMs = 3000;

    // A primary checks once a second whether its next ping is due.
    private const int PingSlackMs = 2000;

    // How much of the spooled stream is applied before clients are served again.
    private const int SpoolPartBytes = 256 * 1024;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly TlsModule _tls;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly CommandEncoder _acknowledgement = new();
    private Session? _ownSession;
    private Link? _link;
    private Handshake? _handshake;
    private IncomingSnapshot? _intake;
    private StreamApplier? _applier;
    private SpooledStream? _spool;
    private readonly List<Session> _promoters = [];
    private byte[] _spoolPart = [];
    private bool _readingStopped;
    private MonotonicMs _retryAt = new(long.MaxValue);
    private MonotonicMs _lastInteraction;
    private MonotonicMs _downSince;
    private int _attempts;
    private long _lastLinkNumber;
    private readonly StreamErrors _errors;
    private bool _primaryIsOld;
    private bool _isAdmitted;
    private readonly FullCopies _copies = new();
    private int? _missingDatabase;
    private long _changesBeforeTransaction;
    private int _databaseBeforeTransaction;

    internal ReplicaSide(
        NodeState node, ServingModule serving, TlsModule tls, Functions functions, Scripts scripts, StorageModule storage,
        ReplicationModule replication)
    {
        _node = node;
        _serving = serving;
        _tls = tls;
        _functions = functions;
        _storage = storage;
        _replication = replication;
        _errors = new StreamErrors(node, serving, scripts);
        serving.Sessions.Ended += SessionEnded;
    }

    /// <summary>The state of the link.</summary>
    public FollowStage Stage { get; private set; }

    /// <summary>The address of the primary.</summary>
    public string Host { get; private set; } = "";

    /// <summary>The port of the primary.</summary>
    public int Port { get; private set; }

    /// <summary>The id of the primary in a cluster; otherwise empty.</summary>
    public string PrimaryId { get; private set; } = "";

    /// <summary>The other end of the link to the primary, if there is one.</summary>
    internal Endpoint? PrimaryAddress => _link?.Remote;

    /// <summary>Whether the node receives the replication stream.</summary>
    public bool IsLinkUp => Stage == FollowStage.Connected;

    /// <summary>Whether it receives the stream as a member of a durable shard, whose confirmations count.</summary>
    internal bool IsAdmitted => _isAdmitted && IsLinkUp;

    /// <summary>Whether the node receives the stream and the last ping is not overdue.</summary>
    public bool IsInTouch => IsLinkUp && _node.Now.Monotonic - _lastInteraction <= Options.ReplPingPeriodSeconds * 1000L + PingSlackMs;

    /// <summary>Whether the node has synchronized with a primary since it started.</summary>
    public bool HasSynchronised { get; private set; }

    /// <summary>The data has been removed for a snapshot that is not loaded yet.</summary>
    internal void DataIsGone() => HasSynchronised = false;

    /// <summary>The database that the stream has selected. This node may lack it.</summary>
    public int StreamDatabase
    {
        get => _missingDatabase ?? CommandSession.Db.Index;
        internal set
        {
            _missingDatabase = _node.Databases.Has(value) ? null : value;
            CommandSession.Db = _node.Databases[_missingDatabase is null ? value : 0];
        }
    }

    /// <summary>Whether this node could not use what the primary has sent, and has not loaded a snapshot since.</summary>
    internal bool NeedsFullCopy => _copies.IsNeeded;

    /// <summary>Milliseconds since the last data from the primary, or, with the link down, since it was lost.</summary>
    public long AgeMs => _node.Now.Monotonic - (IsLinkUp ? _lastInteraction : _downSince);

    internal MonotonicMs NextWake =>
        IsCatchingUp ? _node.Now.Monotonic + 1 : Stage == FollowStage.Waits ? _retryAt : new MonotonicMs(long.MaxValue);

    /// <inheritdoc/>
    public bool MayApply =>
        !_errors.HasPanicked && (CommandSession.Flags & SessionFlags.Blocked) == 0 && !_storage.Persistence.IsReloading
            && !_serving.Pause.HoldsStream;

    private NodeOptions Options => _node.Options;

    /// <summary>Whether the snapshot has been loaded, and the stream that arrived meanwhile has not been applied yet.</summary>
    public bool IsCatchingUp => _spool is not null && _applier is not null;


    /// <summary>Whether the primary refused the last connection: no process listens there.</summary>
    public bool IsRefused { get; private set; }

    // Runs the commands of the stream. Created when first needed, and again for each link, since CLIENT LIST shows it with its address.
    private Session CommandSession => _ownSession ??= AsPrimary(_serving.Sessions.AddInternal());

    /// <summary>Changes the primary or its address.</summary>
    internal void Follow(string host, int port, string id)
    {
        Disconnect();
        Host = host;
        Port = port;
        PrimaryId = id;
        _attempts = 0;
        _copies.PrimaryChanged();
        if (Stage is FollowStage.None || _downSince.Value == 0) _downSince = _node.Now.Monotonic;
        Stage = FollowStage.Waits;
        _retryAt = _node.Now.Monotonic;
        SetStale();
    }

    /// <summary>Ends replication.</summary>
    internal void Stop()
    {
        if (_spool is not null)
            _node.Host.Log(LogLevel.Warning,
                $"{_spool.Length} bytes that the master has sent are discarded, since this node was told to lead");
        Disconnect();
        _copies.Completed();
        Stage = FollowStage.None;
        Host = "";
        Port = 0;
    }

    /// <summary>The node has joined or left a durable shard: what it has said in a handshake no longer holds.</summary>
    internal void MembershipChanged()
    {
        _isAdmitted = false;
        if (Stage == FollowStage.Handshake) Reconnect();
    }

    /// <summary>Ends the stream or the handshake, and connects again. A snapshot that is on its way goes on.</summary>
    internal void Reconnect()
    {
        if (Stage is not (FollowStage.Handshake or FollowStage.Connected) && !IsCatchingUp) return;
        Disconnect();
        Fail("");
    }

    /// <summary>The node has loaded its own data, or there was none: the first attempt may begin.</summary>
    internal void DataIsReady()
    {
        if (Stage == FollowStage.Waits) Connect();
    }

    /// <summary>Makes this node a primary when it has applied all that it has received. The session gets its reply then.</summary>
    internal void LeadWhenCaughtUp(Session session)
    {
        session.Wait();
        _promoters.Add(session);
    }

    internal void Tick()
    {
        if (IsCatchingUp) ApplySpooled();
        if (Stage == FollowStage.Waits && _node.Now.Monotonic >= _retryAt) Connect();
        ResumeStream();
    }

    internal void EndBatch()
    {
        if (_applier is { Pending: > 0 }) ResumeStream();
        // A new primary is contacted at once, not at the next tick.
        if (Stage == FollowStage.Waits && _attempts == 0) Connect();
    }

    /// <summary>Once a second: timeouts and the acknowledgement.</summary>
    internal void Cron()
    {
        SetStale();
        // It is not the primary that is silent.
        if (_readingStopped) _lastInteraction = _node.Now.Monotonic;
        long timeoutMs = Options.ReplTimeoutSeconds * 1000L;
        // Nothing is sent while a reply is due, so a machine that has restarted goes unnoticed. The shard has a copy less meanwhile.
        if (Stage == FollowStage.Handshake && _replication.Member.IsJoined) timeoutMs = Math.Min(timeoutMs, AckTimeoutMs);
        bool silent = _node.Now.Monotonic - _lastInteraction > timeoutMs;
        switch (Stage)
        {
            case FollowStage.Connecting or FollowStage.Handshake when silent:
                Fail("Timeout connecting to the MASTER...");
                break;
            case FollowStage.Transfer when silent:
                Fail("Timeout receiving bulk data from MASTER... If the problem persists try to set the 'repl-timeout' parameter in " +
                    "redis.conf to a larger value.");
                break;
            case FollowStage.Connected when silent:
                Fail("MASTER timeout: no data nor PING received...");
                break;
            case FollowStage.Connected:
                Acknowledge();
                break;
            case FollowStage.Transfer or FollowStage.Loading when _link is not null:
                // Keeps the link alive while there is nothing to acknowledge.
                _link.Output.Write("\n"u8);
                _serving.Commit.Send(_link);
                break;
        }
    }

    /// <summary>Sends the replication offset to the primary.</summary>
    internal void Acknowledge()
    {
        if (_link is null || !IsLinkUp || _primaryIsOld) return;
        _acknowledgement.Clear();
        bool confirms = _replication.Member.TryConfirm();
        _acknowledgement.Begin((_storage.Aof.IsComplete ? 5 : 3) + (confirms ? 4 : 0));
        _acknowledgement.Add("REPLCONF"u8);
        _acknowledgement.Add("ACK"u8);
        _acknowledgement.Add(_replication.Offset.Value);
        if (_storage.Aof.IsComplete)
        {
            _acknowledgement.Add("FACK"u8);
            _acknowledgement.Add(_storage.Aof.Writer.SyncedOffset.Value);
        }

        if (confirms) _replication.Member.AddConfirmation(_acknowledgement);
        _link.Output.Write(_acknowledgement.Bytes);
        _serving.Commit.Send(_link);
    }

    /// <inheritdoc/>
    public void Opened(Link link)
    {
        Log("Non blocking connect for SYNC fired the event.");
        IsRefused = false;
        Stage = FollowStage.Handshake;
        _lastInteraction = _node.Now.Monotonic;
        link.KeepAliveSeconds = Options.TcpKeepaliveSeconds;
        _node.Host.SetAckTimeout(link, AckTimeoutMs);
        ReplicationHistory history = _replication.History;
        bool canContinue = _replication.HasPast && !_copies.IsNeeded;
        int port = Options.ReplicaAnnouncePort != 0 ? Options.ReplicaAnnouncePort
            : Options.TlsReplication && Options.TlsPort != 0 ? Options.TlsPort : Options.Port;
        _handshake = new Handshake(new Introduction(
            Options.MasterUser ?? "", Options.MasterAuth ?? "", port, Options.ReplicaAnnounceIp ?? "",
            canContinue ? history.Id : default, history.Offset + 1, long.MaxValue,
            PrimaryId, _replication.Failover.Asks)
        {
            Claim = _replication.Member.Claim,
            Features = Features.Own.ToString(),
        });
        _handshake.Begin();
        SendHandshake();
    }

    /// <inheritdoc/>
    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        _lastInteraction = _node.Now.Monotonic;
        _node.Statistics.ReplicationBytesIn += bytes.Length;
        while (bytes.Length > 0 && ReferenceEquals(link, _link))
        {
            int used = bytes.Length;
            switch (Stage)
            {
                case FollowStage.Handshake:
                    Introduce(bytes, out used);
                    break;
                case FollowStage.Transfer:
                    _intake!.Receive(bytes, out used);
                    break;
                case FollowStage.Loading:
                    Spool(bytes);
                    break;
                case FollowStage.Connected when _spool is not null:
                    // Behind what has not been applied yet.
                    Spool(bytes);
                    break;
                case FollowStage.Connected:
                    Stream(bytes);
                    break;
            }

            bytes = bytes[used..];
        }
    }

    /// <inheritdoc/>
    public void Drained(Link link)
    {
    }

    /// <inheritdoc/>
    public void Closed(Link link, LinkFault fault)
    {
        if (!ReferenceEquals(link, _link)) return;
        _link = null;
        IsRefused = fault == LinkFault.Refused;
        Fail(Stage switch
        {
            FollowStage.Connecting => $"Error condition on socket for SYNC: {fault.Text()}",
            FollowStage.Transfer => "I/O error trying to sync with MASTER: connection lost",
            FollowStage.Connected => "Connection with master lost.",
            _ => $"Connection with master lost during the replication handshake: {fault.Text()}",
        });
    }

    /// <inheritdoc/>
    public string? WhyNot(in Arguments call) => _errors.WhyNot(call);

    /// <inheritdoc/>
    public string? Apply(in Arguments call, int size)
    {
        if (SelectedDatabase.IsSelect(call, out int database))
        {
            StreamDatabase = database;
            return null;
        }

        if (_missingDatabase is { } missing && SelectedDatabase.IsUsedBy(_node.Commands.Find(call)))
            return _errors.LacksDatabase(missing, call);
        Session session = CommandSession;
        session.LastActive = _node.Now.Monotonic;
        long changes = _serving.Services.Changes, ofClients = _node.Statistics.ClientCommands;
        string? fault = _errors.Watch(session, call, size);
        _node.Statistics.CountAsNodeCommands(ofClients);
        if (fault is not null) LeaveHistoryIfChanged(changes);
        return fault;
    }

    /// <inheritdoc/>
    public void BeginTransaction()
    {
        (_changesBeforeTransaction, _databaseBeforeTransaction) = (_serving.Services.Changes, StreamDatabase);
        _serving.KeyWaits.IsHeld = true;
        _storage.Aof.Writer.BeginTransaction();
        _serving.Monitors.Feed(CommandSession, "MULTI"u8);
    }

    /// <inheritdoc/>
    public void AbandonTransaction()
    {
        StreamDatabase = _databaseBeforeTransaction;
        LeaveHistoryIfChanged(_changesBeforeTransaction);
        EndTransaction();
    }

    /// <inheritdoc/>
    public void Applied(ReadOnlySpan<byte> unit)
    {
        _replication.Append(unit);
        if (TermMarker.TryRead(unit, out TermMarker marker)) _replication.History.Marker = marker;
        if (_serving.KeyWaits.IsHeld) EndTransaction();
    }

    private void EndTransaction()
    {
        _serving.Monitors.Feed(CommandSession, "EXEC"u8);
        _serving.KeyWaits.IsHeld = false;
        _storage.Aof.Writer.EndTransaction();
        _serving.KeyWaits.Serve();
    }

    // Data with half of a transaction or a script belongs to no offset of the primary's history. Nobody may continue from it: neither this
    // node after a restart, nor another replica after a failover.
    private void LeaveHistoryIfChanged(long changesBefore)
    {
        if (_serving.Services.Changes != changesBefore) _replication.History.Renew(_node.SeededRandom);
    }

    /// <summary>The state as ROLE shows it.</summary>
    internal string RoleName => Stage switch
    {
        FollowStage.Waits => "connect",
        FollowStage.Connecting => "connecting",
        FollowStage.Handshake => "handshake",
        FollowStage.Transfer or FollowStage.Loading => "sync",
        FollowStage.Connected => "connected",
        _ => "none",
    };

    /// <summary>Lines of INFO replication about the primary.</summary>
    internal void AddInfo(InfoText text)
    {
        MonotonicMs now = _node.Now.Monotonic;
        bool transfers = Stage is FollowStage.Transfer or FollowStage.Loading;
        text.Line("master_host", Host);
        text.Line("master_port", Port);
        text.Line("master_link_status", IsInTouch ? "up" : "down");
        text.Line("master_last_io_seconds_ago", IsLinkUp ? (now - _lastInteraction) / 1000 : -1);
        text.Line("master_sync_in_progress", transfers);
        text.Line("slave_read_repl_offset", _replication.Offset.Value + (_applier?.Pending ?? 0) + (_spool?.Length ?? 0));
        text.Line("slave_repl_offset", _replication.Offset.Value);
        if (transfers && _intake is { } intake)
        {
            long total = intake.TotalBytes;
            text.Line("master_sync_total_bytes", total);
            text.Line("master_sync_read_bytes", intake.ReceivedBytes);
            text.Line("master_sync_left_bytes", total - intake.ReceivedBytes);
            text.Fraction("master_sync_perc", total == 0 ? 0 : intake.ReceivedBytes * 100.0 / total);
            text.Line("master_sync_last_io_seconds_ago", (now - _lastInteraction) / 1000);
        }

        if (!IsInTouch) text.Line("master_link_down_since_seconds", !IsLinkUp && _downSince.Value == 0 ? -1 : AgeMs / 1000);
        _copies.AddInfo(text, now);
        text.Line("slave_priority", Options.ReplicaPriority);
        text.Line("slave_read_only", Options.ReplicaReadOnly);
        text.Line("replica_announced", Options.ReplicaAnnounced);
    }

    /// <summary>The snapshot has been loaded; the stream follows.</summary>
    internal void SnapshotLoaded(ReplicationId history, ReplicationOffset offset, int streamDatabase, TermMarker marker)
    {
        _intake = null;
        _copies.Completed();
        Log("MASTER <-> REPLICA sync: Finished with success");
        _replication.Adopt(history, offset, marker);
        _replication.Member.DataReplaced(isLoaded: true);
        StreamDatabase = streamDatabase;
        if (_link is not null)
        {
            Joined();
            return;
        }

        if (_spool is null) HasSynchronised = true;
        else _applier = new StreamApplier(this);
        Stage = FollowStage.Waits;
        _retryAt = _node.Now.Monotonic;
        LinkChanged();
    }

    /// <summary>The snapshot could not be received; or, with <paramref name="isUnreadable"/>, what it contains cannot be loaded.</summary>
    internal void SnapshotFailed(string why, bool isUnreadable)
    {
        _intake = null;
        if (isUnreadable) Refuse(why);
        else Fail(why);
    }

    /// <summary>The snapshot has been received completely and is being loaded.</summary>
    internal void SnapshotReceived() => Stage = FollowStage.Loading;

    /// <summary>Back-pressure: pauses reading while the loader or the disk is behind.</summary>
    internal void SetReading()
    {
        bool stops = _intake is { IsBehind: true } || _spool is { IsBehind: true };
        if (_link is null || stops == _readingStopped) return;
        _readingStopped = stops;
        _link.SetReading(_node.Host, ReadingStop.Owner, !stops);
    }

    private void Connect()
    {
        if (_replication.Member.IsStopped || _storage.Persistence.IsReloading)
        {
            _retryAt = _node.Now.Monotonic + FastRetryMs;
            return;
        }

        if (!_storage.Persistence.IsReady || IsCatchingUp || !_tls.IsReady) return;
        _attempts++;
        _readingStopped = false;
        _lastInteraction = _node.Now.Monotonic;
        Log($"Connecting to MASTER {Host}:{Port}");
        Stage = FollowStage.Connecting;
        _link = new Link(LinkKind.Primary, _node.Segments)
        {
            Number = ++_lastLinkNumber,
            Remote = new Endpoint(Host, Port),
            Local = _node.Source,
            UsesTls = Options.TlsReplication,
            ConnectTimeoutMs = Math.Min(ConnectTimeoutMs, Options.ReplTimeoutSeconds * 1000),
            Owner = this,
        };
        _node.Host.Connect(_link);
        Log("MASTER <-> REPLICA sync started");
    }

    private void Introduce(ReadOnlySpan<byte> bytes, out int used)
    {
        HandshakeOutcome outcome = _handshake!.Receive(bytes, out used);
        foreach (string remark in _handshake.Warnings) Log(remark);
        _handshake.Warnings.Clear();
        SendHandshake();
        _isAdmitted = _handshake.IsOfMember;
        switch (outcome)
        {
            case HandshakeOutcome.Continues:
                Continue(_handshake);
                break;
            case HandshakeOutcome.SendsSnapshot:
                BeginTransfer(_handshake);
                break;
            case HandshakeOutcome.TryLater or HandshakeOutcome.Failed:
                Fail(_handshake.Fault);
                _replication.Failover.Abort("Failover target rejected psync request");
                break;
        }

        if (_replication.Failover.Asks && (outcome is HandshakeOutcome.Continues or HandshakeOutcome.SendsSnapshot))
            _replication.Failover.Accepted();
    }

    private void Continue(Handshake handshake)
    {
        Log("Successful partial resynchronization with master.");
        ReplicationId before = _replication.History.Id;
        if (!handshake.History.IsNone && handshake.History != before)
        {
            _replication.History.ContinueAs(handshake.History);
            Log($"Master replication ID changed to {handshake.History}");
            _replication.Primary.DropAll();
        }

        _primaryIsOld = false;
        Joined();
    }

    private void BeginTransfer(Handshake handshake)
    {
        if (_storage.Persistence.IsReloading)
        {
            Fail("The snapshot of the master is requested again when this node has reloaded its own data.");
            return;
        }

        _primaryIsOld = handshake.UsesSync;
        Log(handshake.UsesSync ? "Retrying with SYNC..." : $"Full resync from master: {handshake.History}:{handshake.Offset}");
        Stage = FollowStage.Transfer;
        _node.Host.SetAckTimeout(_link!, 0);
        _intake = new IncomingSnapshot(_node, _serving, _functions, _storage, _replication, this, handshake.History, handshake.Offset);
    }

    private void Joined()
    {
        _handshake = null;
        _applier = new StreamApplier(this);
        if (_spool is { Length: 0 }) _spool = null;
        Keyspace.Database selected = CommandSession.Db;
        _ownSession = AsPrimary(_serving.Sessions.Add(_link!));
        _ownSession.Db = selected;
        // This class stays the owner of the link.
        _link!.Owner = this;
        Stage = FollowStage.Connected;
        _node.Host.SetAckTimeout(_link, AckTimeoutMs);
        // Until then, the node is not eligible.
        HasSynchronised = _spool is null;
        _attempts = 0;
        _downSince = default;
        _lastInteraction = _node.Now.Monotonic;
        SetReading();
        LinkChanged();
        Acknowledge();
    }

    /// <summary>Keeps bytes of the stream that cannot be applied yet.</summary>
    internal void Spool(ReadOnlySpan<byte> bytes)
    {
        ulong limit = Options.ClientOutputBufferLimits.Replica.HardBytes;
        _spool ??= new SpooledStream(_node, _storage, limit is 0 or > long.MaxValue ? long.MaxValue : (long)limit, Spooled);
        _spool.Append(bytes);
        SetReading();
    }

    private void Spooled(string? fault)
    {
        if (fault is null)
        {
            SetReading();
            return;
        }

        // A part of the stream is missing.
        Disconnect();
        Fail($"Failed to keep the stream of the master in a temporary file: {fault}");
    }

    // Applies the next part of what has been spooled. Without a link, the replica connects again when all has been applied.
    private void ApplySpooled()
    {
        SpooledStream? spool = _spool;
        for (int done = 0; spool is { Next.Length: > 0 } && done < SpoolPartBytes && MayApply;)
        {
            // A copy, since a command may end replication and free the spool.
            ReadOnlySpan<byte> next = spool.Next;
            if (_spoolPart.Length < next.Length) _spoolPart = new byte[next.Length];
            next.CopyTo(_spoolPart);
            int length = next.Length;
            spool.Consume(length);
            done += length;
            Stream(_spoolPart.AsSpan(0, length));
            if (!ReferenceEquals(spool, _spool)) return;
        }

        if (spool is { Length: 0 }) CaughtUp();
        SetReading();
    }

    private void CaughtUp()
    {
        EndSpool();
        _spoolPart = [];
        HasSynchronised = true;
        if (_link is null) _applier = null;
        if (_promoters.Count == 0) return;
        Session[] promoters = [.. _promoters];
        _promoters.Clear();
        _replication.Lead();
        foreach (Session session in promoters) session.EndWait(static reply => reply.Ok());
    }

    private void EndSpool()
    {
        _spool?.Dispose();
        _spool = null;
    }

    private void Stream(ReadOnlySpan<byte> bytes)
    {
        // A primary that is a replica itself sends empty lines as keepalives between commands. They do not count as part of the stream.
        StreamApplier applier = _applier!;
        if (applier.Pending == 0)
            while (bytes.Length > 0 && bytes[0] == '\n') bytes = bytes[1..];
        applier.Receive(bytes);
        EndIfFailed(applier);
    }

    private void ResumeStream()
    {
        if (_applier is not { } applier) return;
        applier.Resume();
        EndIfFailed(applier);
    }

    private void EndIfFailed(StreamApplier applier)
    {
        // What was applied may have given this node another primary: then there is no applier any more.
        if (applier.Fault.Length == 0 || !ReferenceEquals(applier, _applier)) return;
        EndSpool();
        Refuse(applier.Fault, "== CRITICAL == This replica cannot continue the stream of its master, and will copy all data: ");
        if (!_errors.HasDiskPanic) _replication.Member.DataDiffers("a command of its primary has failed");
    }

    private static Session AsPrimary(Session session)
    {
        session.Flags = SessionFlags.Primary;
        return session;
    }

    // CLIENT KILL closes the session and its link.
    private void SessionEnded(Session session)
    {
        if (!ReferenceEquals(session, _ownSession) || !ReferenceEquals(session.Link, _link)) return;
        _link = null;
        Fail("Connection with master lost.");
    }

    private void SendHandshake()
    {
        byte[] bytes = _handshake!.TakeOutput();
        if (bytes.Length == 0 || _link is null) return;
        _link.Output.Write(bytes);
        _serving.Commit.Send(_link);
    }

    private void Fail(string why)
    {
        bool wasUp = IsLinkUp;
        if (why.Length > 0) _node.Host.Log(wasUp ? LogLevel.Notice : LogLevel.Warning, why);
        bool isLoading = Stage == FollowStage.Loading && _intake is not null;
        // What has arrived is still good.
        if (isLoading || IsCatchingUp) CloseLink();
        else Disconnect();
        if (wasUp || _downSince.Value == 0) _downSince = _node.Now.Monotonic;
        if (isLoading)
        {
            LinkChanged();
            return;
        }

        Stage = FollowStage.Waits;
        _retryAt = _node.Now.Monotonic + _attempts switch
        {
            0 => 0,
            <= 2 => FirstRetryMs,
            <= MemberRetries when _replication.Member.IsJoined => MemberRetryMs,
            <= FastRetries => FastRetryMs,
            _ => RetryMs,
        };
        if (_attempts == 0) _attempts = 1;
        LinkChanged();
    }

    // This node cannot use what the primary sends.
    private void Refuse(string why, string headline = "")
    {
        string reason = StreamErrors.OneLine(why);
        _node.Host.Log(LogLevel.Warning, headline + reason);
        Fail("");
        _retryAt = _copies.Require(reason, _node.Now.Monotonic);
    }

    // The cluster tells the other nodes at once: how fast they replace a dead primary rests on it.
    private void LinkChanged()
    {
        SetStale();
        _replication.Shard?.TickSoon();
    }

    private void Disconnect()
    {
        CloseLink();
        _intake?.Cancel();
        _intake = null;
        _handshake = null;
        // The part of an incomplete command that has arrived is requested again.
        _applier = null;
        EndSpool();
        foreach (Session session in _promoters) session.EndWait(static reply => reply.Error("ERR Replication has changed meanwhile."u8));
        _promoters.Clear();
    }

    private void CloseLink()
    {
        if (IsLinkUp) _downSince = _node.Now.Monotonic;
        Link? link = _link;
        _link = null;
        EndSession();
        if (link is not null) _node.Host.Close(link, CloseMode.Now);
    }

    // The stream continues on the next link, with the selected database.
    private void EndSession()
    {
        if (_ownSession?.Link is null) return;
        Session listed = _ownSession;
        _ownSession = AsPrimary(_serving.Sessions.AddInternal());
        _ownSession.Db = listed.Db;
        _serving.Sessions.Remove(listed);
    }

    internal void SetStale() => _node.Set(NodeConditions.Stale, Stage != FollowStage.None && !IsLinkUp && !Options.ReplicaServeStaleData);

    private void Log(string text) => _node.Host.Log(LogLevel.Notice, text);
}
