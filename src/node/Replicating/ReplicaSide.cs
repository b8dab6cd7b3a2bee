// This node as a replica: its link to the primary.
//
//   Waits ─▶ Connecting ─▶ Handshake ─┬─ +CONTINUE ───────────────────────▶ Connected
//     ▲                               └─ +FULLRESYNC ─▶ Transfer ─▶ Loading ─▶ Connected
//     └── link lost, timeout, error ◀───────────────────────────────────────────┘
//
// After a network partition an old connection resumes late: TCP doubles the pause between two retransmissions, so half a minute without a
// network can cost another half afterwards. The acknowledgements that a replica sends once a second detect this: if the primary's machine
// does not acknowledge them (on the TCP level) for a few seconds, the link is closed, and new connections are tried until one succeeds. The
// timeout does not apply during a snapshot, which would have to start again.
//
// The old data is kept until the new has arrived completely, unless there is none, or the options ask for loading it directly from the
// link.
using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Core;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>The link of this node to its primary.</summary>
public sealed class ReplicaSide : ILinkOwner
{
    // A process that is being killed still accepts connections for a moment, and resets them.
    private const int FirstRetryMs = 20, FirstRetries = 2;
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
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly TlsModule _tls;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly PrimaryDialog _dialog;
    private readonly StreamSession _commands;
    private readonly IncomingStream _stream;
    private Link? _link;
    private IncomingSnapshot? _intake;
    private readonly List<Session> _promoters = [];
    private bool _readingStopped;
    private MonotonicMs _retryAt = new(long.MaxValue);
    private MonotonicMs _lastInteraction;
    private MonotonicMs _downSince;
    private int _attempts;
    private long _refusalPauseMs;
    private long _lastLinkNumber;
    private readonly FullCopies _copies = new();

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
        _dialog = new PrimaryDialog(node, serving, storage, replication);
        _commands = new StreamSession(node, serving, scripts, storage, replication);
        _stream = new IncomingStream(node, storage, _commands, Spooled, StreamFailed);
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
    internal bool IsAdmitted => _dialog.IsAdmitted && IsLinkUp;

    /// <summary>Whether the node receives the stream and the last ping is not overdue.</summary>
    public bool IsInTouch => IsLinkUp && _node.Now.Monotonic - _lastInteraction <= Options.ReplPingPeriodSeconds * 1000L + PingSlackMs;

    /// <summary>Whether the node has synchronized with a primary since it started.</summary>
    public bool HasSynchronised { get; private set; }

    /// <summary>The data has been removed for a snapshot that is not loaded yet.</summary>
    internal void DataIsGone() => HasSynchronised = false;

    /// <summary>The database that the stream has selected. This node may lack it.</summary>
    public int StreamDatabase
    {
        get => _commands.Database;
        internal set => _commands.Database = value;
    }

    /// <summary>Whether this node could not use what the primary has sent, and has not loaded a snapshot since.</summary>
    internal bool NeedsFullCopy => _copies.IsNeeded;

    /// <summary>Milliseconds since the last data from the primary, or, with the link down, since it was lost.</summary>
    public long AgeMs => _node.Now.Monotonic - (IsLinkUp ? _lastInteraction : _downSince);

    internal MonotonicMs NextWake => _stream.IsCatchingUp ? _node.Now.Monotonic + 1
        : Stage == FollowStage.Waits && _storage.Persistence.IsReady && _tls.IsReady ? _retryAt : new MonotonicMs(long.MaxValue);

    private NodeOptions Options => _node.Options;

    /// <summary>What has arrived from the primary, and has not been applied.</summary>
    internal IncomingStream Stream => _stream;

    /// <summary>Whether the primary refused the last connection: no process listens there.</summary>
    public bool IsRefused { get; private set; }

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
        if (_stream.HasSpool)
            _node.Host.Log(LogLevel.Warning,
                $"{_stream.SpooledBytes} bytes that the master has sent are discarded, since this node was told to lead");
        Disconnect();
        _copies.Completed();
        Stage = FollowStage.None;
        Host = "";
        Port = 0;
    }

    /// <summary>The node has joined or left a durable shard: what it has said in a handshake no longer holds.</summary>
    internal void MembershipChanged()
    {
        _dialog.IsAdmitted = false;
        if (Stage == FollowStage.Handshake) Reconnect();
    }

    /// <summary>Ends the stream or the handshake, and connects again. A snapshot that is on its way goes on.</summary>
    internal void Reconnect()
    {
        if (Stage is not (FollowStage.Handshake or FollowStage.Connected) && !_stream.IsCatchingUp) return;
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
        if (_stream.IsCatchingUp) ApplySpooled();
        if (Stage == FollowStage.Waits && _node.Now.Monotonic >= _retryAt) Connect();
        _stream.Resume();
    }

    internal void EndBatch()
    {
        if (_stream.PendingBytes > 0) _stream.Resume();
        // A new primary is contacted at once, not at the next tick.
        if (Stage == FollowStage.Waits && _attempts == 0) Connect();
    }

    /// <summary>Once a second: timeouts and the acknowledgement.</summary>
    internal void Cron()
    {
        SetStale();
        // It is not the primary that is silent.
        if (_readingStopped) _lastInteraction = _node.Now.Monotonic;
        bool silent = _node.Now.Monotonic - _lastInteraction > Options.ReplTimeoutSeconds * 1000L;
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
            // Without it, a machine that has restarted would go unnoticed, and the shard would have a copy less until the timeout.
            case FollowStage.Handshake when _replication.Member.IsJoined:
            case FollowStage.Transfer or FollowStage.Loading when _link is not null:
                _dialog.KeepAlive(_link!);
                break;
        }
    }

    /// <summary>Sends the replication offset to the primary.</summary>
    internal void Acknowledge()
    {
        if (_link is not null && IsLinkUp) _dialog.Acknowledge(_link);
    }

    /// <inheritdoc/>
    public void Opened(Link link)
    {
        Log("Non blocking connect for SYNC fired the event.");
        IsRefused = false;
        Stage = FollowStage.Handshake;
        // A new primary may refuse the first attempts, and writes wait for this replica.
        _refusalPauseMs = _attempts <= FirstRetries ? 0 : RetryPace.PauseMs(link, dialedAt: _lastInteraction, _node.Now.Monotonic);
        _lastInteraction = _node.Now.Monotonic;
        link.KeepAliveSeconds = Options.TcpKeepaliveSeconds;
        _node.Host.SetAckTimeout(link, AckTimeoutMs);
        _dialog.Begin(link, PrimaryId, canContinue: _replication.HasPast && !_copies.IsNeeded && !_storage.Aof.HasFailedCommands);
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
                // Behind what has not been applied yet.
                case FollowStage.Loading:
                case FollowStage.Connected when _stream.HasSpool:
                    Spool(bytes);
                    break;
                case FollowStage.Connected:
                    _stream.Apply(bytes);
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
        text.Line("slave_read_repl_offset", _replication.Offset.Value + _stream.PendingBytes + _stream.SpooledBytes);
        text.Line("slave_repl_offset", _replication.Offset.Value);
        if (transfers) _intake?.AddInfo(text, silentMs: now - _lastInteraction);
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
        _replication.Member.DataReplaced();
        _replication.Kept.Copied();
        StreamDatabase = streamDatabase;
        if (_link is not null)
        {
            Joined();
            return;
        }

        if (_stream.HasSpool) _stream.Begin();
        else HasSynchronised = true;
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
        bool stops = _intake is { IsBehind: true } || _stream.IsBehind;
        if (_link is null || stops == _readingStopped) return;
        _readingStopped = stops;
        _link.SetReading(_node.Host, ReadingStop.Owner, !stops);
    }

    private void Connect()
    {
        if (_replication.Member.IsStopped || _storage.Persistence.IsReloading || _replication.Kept.IsBusy)
        {
            _retryAt = _node.Now.Monotonic + FastRetryMs;
            return;
        }

        if (!_storage.Persistence.IsReady || _stream.IsCatchingUp || !_tls.IsReady) return;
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
        Handshake handshake = _dialog.Handshake!;
        HandshakeOutcome outcome = _dialog.Receive(_link!, bytes, out used);
        switch (outcome)
        {
            case HandshakeOutcome.Continues:
                Continue(handshake);
                break;
            case HandshakeOutcome.SendsSnapshot:
                BeginTransfer(handshake);
                break;
            case HandshakeOutcome.TryLater or HandshakeOutcome.Failed:
                Fail(handshake.Fault);
                if (_retryAt - _node.Now.Monotonic < _refusalPauseMs) _retryAt = _node.Now.Monotonic + _refusalPauseMs;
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

        Joined();
    }

    private void BeginTransfer(Handshake handshake)
    {
        if (_storage.Persistence.IsReloading || !_replication.Kept.TryGiveUp(handshake.Began, handshake.BeganAtCut))
        {
            Fail("The snapshot of the master is requested again when this node has reloaded or saved its own data.");
            return;
        }

        Log(handshake.UsesSync ? "Retrying with SYNC..." : $"Full resync from master: {handshake.History}:{handshake.Offset}");
        Stage = FollowStage.Transfer;
        _storage.ArrivingValues.DropAll();
        _node.Host.SetAckTimeout(_link!, 0);
        _intake = new IncomingSnapshot(_node, _serving, _functions, _storage, _replication, this, handshake.History, handshake.Offset);
    }

    private void Joined()
    {
        _dialog.End();
        _stream.Begin();
        _stream.DropEmptySpool();
        _commands.Attach(_link!);
        // This class stays the owner of the link.
        _link!.Owner = this;
        Stage = FollowStage.Connected;
        _node.Host.SetAckTimeout(_link, AckTimeoutMs);
        // Until then, the node is not eligible.
        HasSynchronised = !_stream.HasSpool;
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
        _stream.Spool(bytes);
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
        if (_stream.ApplySpooled()) CaughtUp();
        SetReading();
    }

    private void CaughtUp()
    {
        HasSynchronised = true;
        if (_link is null) _stream.End();
        if (_promoters.Count == 0) return;
        Session[] promoters = [.. _promoters];
        _promoters.Clear();
        _replication.Lead();
        foreach (Session session in promoters) session.EndWait(static reply => reply.Ok());
    }

    private void StreamFailed(string fault)
    {
        Refuse(fault, "== CRITICAL == This replica cannot continue the stream of its master, and will copy all data: ");
        _replication.Member.DataDiffers("a command of its primary has failed");
    }

    // CLIENT KILL closes the session and its link.
    private void SessionEnded(Session session)
    {
        if (!_commands.Is(session) || !ReferenceEquals(session.Link, _link)) return;
        _link = null;
        Fail("Connection with master lost.");
    }

    private void Fail(string why)
    {
        bool wasUp = IsLinkUp;
        if (why.Length > 0) _node.Host.Log(wasUp ? LogLevel.Notice : LogLevel.Warning, why);
        bool isLoading = Stage == FollowStage.Loading && _intake is not null;
        // What has arrived is still good.
        if (isLoading || _stream.IsCatchingUp) CloseLink();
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
            <= FirstRetries => FirstRetryMs,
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
        _dialog.End();
        _stream.End();
        foreach (Session session in _promoters) session.EndWait(static reply => reply.Error("ERR Replication has changed meanwhile."u8));
        _promoters.Clear();
    }

    private void CloseLink()
    {
        if (IsLinkUp) _downSince = _node.Now.Monotonic;
        Link? link = _link;
        _link = null;
        _commands.Detach();
        link?.Close(_node.Host, CloseMode.Now);
    }

    internal void SetStale() => _node.Set(NodeConditions.Stale, Stage != FollowStage.None && !IsLinkUp && !Options.ReplicaServeStaleData);

    private void Log(string text) => _node.Host.Log(LogLevel.Notice, text);
}
