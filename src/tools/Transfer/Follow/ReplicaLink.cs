using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Wire.Resp;

namespace Hexad.Transfer;

/// <summary>
/// One connection to the source as its replica. What arrives goes to temporary files first, so that the source need not buffer it while
/// the cluster is slower. It acknowledges no offset: WAIT and FAILOVER at the source must not count this tool as a copy.
/// A source that shuts down would wait for that in vain, so the link then takes the last writes and disconnects.
/// </summary>
internal sealed class ReplicaLink(SourceServer source, SourceInfo primary) : ISnapshotSink, IStreamTarget, IDisposable
{
    private const int SilenceMs = 60_000, AcknowledgeMs = 500, MaxReadsAtOnce = 4096, RoundBytes = 512 * 1024, MaxLineBytes = 4096;

    private readonly Connection _connection = source.Connect(primary.Address);
    private readonly ShutdownWatch _shutdown = new(timeoutMs => source.Connect(primary.Address, timeoutMs));
    private readonly Spool _stream = new();
    private readonly byte[] _buffer = new byte[RoundBytes];
    private SnapshotReceiver? _receiver;
    private SourcePosition? _after;
    private bool _isSnapshotRead, _hasAnnouncedVersion;
    private byte[] _reply = [];
    private List<SourceCommand> _commands = [];
    private long _heardAtMs = Ambient.NowMs, _acknowledgeAtMs, _receivedOffset;

    /// <summary>The RDB file before the stream; null if the source continues an earlier stream.</summary>
    public Spool? Snapshot { get; private set; }

    /// <summary>Whether the source has agreed to PSYNC.</summary>
    public bool IsAccepted => Position.ReplicationId.Length > 0;

    /// <summary>Its error for PSYNC, or null.</summary>
    public string? Refusal { get; private set; }

    public bool AwaitsSnapshot => _receiver is not null;

    /// <summary>The end of what <see cref="TakeCommands"/> has returned. It is never within a transaction.</summary>
    public SourcePosition Position { get; private set; } = new("", 0, 0);

    /// <summary>Why nothing more arrives, or null.</summary>
    public string? Failure { get; private set; }

    public bool HasBytes => _stream.Length > 0;

    bool IStreamTarget.MayApply => true;

    // A snapshot that nobody reads yet has to fit whole.
    private bool HasRoom => AwaitsSnapshot ? !_isSnapshotRead || Snapshot!.HasRoom : _stream.HasRoom;

    private StreamApplier Parser => field ??= new StreamApplier(this);

    /// <summary>Before the request: the present state of the server that has accepted this connection.</summary>
    public SourceInfo Describe() => SourceServer.Describe(_connection);

    /// <summary>Asks for the stream after a position, or for a snapshot. Returns the error of the source, or null.</summary>
    public string? Begin(SourcePosition? after)
    {
        Request(after);
        while (!IsAccepted && Failure is null) Receive(AcknowledgeMs);
        return IsAccepted ? null : Refusal ?? throw new ConnectionException(ConnectionFault.Refused, Failure!);
    }

    /// <summary>The same without waiting: a server may delay its reply for seconds, so that replicas can share the snapshot.</summary>
    public void Request(SourcePosition? after)
    {
        // Older servers refuse these, and work without them. Hexad and Valkey send newer types only to a replica that knows them.
        _connection.Call("REPLCONF", "capa", "eof", "capa", "psync2",
            "capa", "hexad", "capa", $"features={RdbSplitter.KnownFeatures}", "capa", "original-names");
        _hasAnnouncedVersion = !_connection.Call("REPLCONF", "version", "9.0.0").IsError;
        _connection.Write("PSYNC", after?.ReplicationId ?? "?", $"{after?.Offset + 1 ?? -1}");
        _connection.Flush();
        _after = after;
    }

    /// <summary>Stores what has arrived, and keeps the connection alive.</summary>
    public void Receive(int waitMs = 0)
    {
        waitMs = Math.Min(waitMs, ShutdownWatch.EveryMs);
        try
        {
            for (int i = 0; i < MaxReadsAtOnce && Failure is null && HasRoom && _connection.WaitReadable(i == 0 ? waitMs : 0); i++)
                Store(_connection.ReadRaw(int.MaxValue));
            if (Failure is null && _shutdown.Poll() is { } lastOffset) LeaveAt(lastOffset);
            if (!HasRoom) _heardAtMs = Ambient.NowMs;
            if (Ambient.NowMs - _heardAtMs > SilenceMs) End("the server is unresponsive");
            if (Failure is not null || !IsAccepted || AwaitsSnapshot || Ambient.NowMs < _acknowledgeAtMs) return;
            _acknowledgeAtMs = Ambient.NowMs + AcknowledgeMs;
            _connection.Write("REPLCONF", "ACK", "0");
            _connection.Flush();
        }
        catch (ConnectionException e)
        {
            End(e.Message);
        }
    }

    public void End(string reason) => Failure ??= reason;

    /// <summary>The next bytes of the snapshot that have arrived.</summary>
    public ReadOnlySpan<byte> ReadSnapshot(Span<byte> buffer)
    {
        _isSnapshotRead = true;
        return Snapshot!.Read(buffer);
    }

    public void DropSnapshot()
    {
        Snapshot?.Dispose();
        Snapshot = null;
    }

    /// <summary>Sets the database that the stream has selected.</summary>
    public void Select(int database) => Position = Position with { Database = database };

    /// <summary>The next commands of the stream, with whole transactions.</summary>
    public List<SourceCommand> TakeCommands()
    {
        _commands = [];
        Parser.Receive(_stream.Read(_buffer));
        return Parser.Fault.Length == 0 ? _commands
            : throw new ImportException($"The stream of the source is damaged: {Parser.Fault}.", ImportFault.FailedWrite);
    }

    public void Dispose()
    {
        _connection.Dispose();
        _shutdown.Dispose();
        _stream.Dispose();
        Snapshot?.Dispose();
    }

    void ISnapshotSink.Payload(ReadOnlySpan<byte> bytes) => Snapshot!.Write(bytes);

    void ISnapshotSink.Stream(ReadOnlySpan<byte> bytes) => StoreStream(bytes);

    ApplyOutcome IStreamTarget.Apply(in Arguments call, int size)
    {
        var command = new SourceCommand(Position.Database, new byte[call.Count][]);
        for (int i = 0; i < call.Count; i++) command.Arguments[i] = call[i].ToArray();
        string name = command.Name;
        if (name == "SELECT" && call.Count == 2) Select(CNumber.Int32(command.Keyword(1)));
        else if (name is not ("PING" or "REPLCONF" or "PUBLISH" or "SPUBLISH" or "SCRIPT")) _commands.Add(command);
        return ApplyOutcome.Applied;
    }

    void IStreamTarget.BeginTransaction()
    {
    }

    void IStreamTarget.Applied(ReadOnlySpan<byte> unit) => Position = Position with { Offset = Position.Offset + unit.Length };

    private void Store(ReadOnlySpan<byte> bytes)
    {
        _heardAtMs = Ambient.NowMs;
        if (!IsAccepted) bytes = TakeReply(bytes);
        if (!IsAccepted) return;
        int used = 0;
        SnapshotProgress progress = _receiver?.Receive(bytes, out used) ?? SnapshotProgress.Complete;
        if (progress == SnapshotProgress.Faulty) End(_receiver!.Fault);
        if (progress != SnapshotProgress.Complete) return;
        _receiver = null;
        if (used < bytes.Length) StoreStream(bytes[used..]);
    }

    private void StoreStream(ReadOnlySpan<byte> bytes)
    {
        _stream.Write(bytes);
        _receivedOffset += bytes.Length;
    }

    // A snapshot or a full spool could take longer than the source may wait. Then it is copied again after its restart.
    private void LeaveAt(long lastOffset)
    {
        if (IsAccepted && !AwaitsSnapshot && HasRoom && _receivedOffset < lastOffset) return;
        End("it is shutting down");
        _connection.Dispose();
    }

    // Returns the bytes after the reply to PSYNC. Empty lines before it keep the connection alive.
    private ReadOnlySpan<byte> TakeReply(ReadOnlySpan<byte> bytes)
    {
        if (_reply.Length == 0) bytes = bytes.TrimStart((byte)'\n');
        int end = bytes.IndexOf((byte)'\n') + 1;
        _reply = [.. _reply, .. end > 0 ? bytes[..end] : bytes];
        if (end == 0 && _reply.Length < MaxLineBytes) return [];
        string line = Encoding.Latin1.GetString(_reply).TrimEnd();
        if (line.Split(' ') is ["+FULLRESYNC", var id, var offset, ..])
            (Position, Snapshot, _receiver) = (new(id, CNumber.Integer(offset), 0), new Spool(), new SnapshotReceiver(this));
        else if (_after is null || line.Split(' ') is not ["+CONTINUE", .. var rest]) End(Refusal = line.TrimStart('-'));
        else Position = rest is [var next, ..] ? _after with { ReplicationId = next } : _after;
        _receivedOffset = Position.Offset;
        if (IsAccepted && primary.IsValkey && _hasAnnouncedVersion) WithdrawVersion();
        return bytes[end..];
    }

    // Valkey's CLUSTER SETSLOT fails unless all replicas of version 8 or later acknowledge it. The snapshot's format is chosen by now.
    // A replica must cause no reply, and GETACK suppresses that.
    private void WithdrawVersion()
    {
        _connection.Write("REPLCONF", "version", "7.2.0", "GETACK", "*");
        _connection.Flush();
    }
}
