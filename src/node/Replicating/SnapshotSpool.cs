// A snapshot for replicas that need its length before the first byte: those that do not support end marks, and all of them with
// "repl-diskless-sync no". It is written to a file first, from which it is sent to each replica at its own pace.
//
//   pages ─▶ temp-repl-RUN-N.rdb ─▶ whole ─▶ length and pieces ─▶ each replica's link ─▶ deleted
//
// In memory there are never more than a few pieces, however large the data.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>One such file and those that read it.</summary>
internal sealed class SnapshotSpool : IReplicaTransfer
{
    private const long MaxWaitingBytes = 8L << 20;
    private const int PieceBytes = 1 << 20;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly TemporaryFile _file;
    private readonly List<Reader> _readers = [];
    private readonly Action<IReplicaTransfer> _whenOver;
    private bool _complete;
    private bool _over;

    /// <param name="node">The node.</param>
    /// <param name="whenOver">Told when nobody reads it any more.</param>
    public SnapshotSpool(
        NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication, Action<IReplicaTransfer> whenOver)
    {
        _node = node;
        _serving = serving;
        _storage = storage;
        _replication = replication;
        _whenOver = whenOver;
        _file = new TemporaryFile(node, storage, "repl", Written);
    }

    /// <inheritdoc/>
    public long WaitingBytes => _file.WaitingBytes;

    /// <inheritdoc/>
    public bool IsFull => _file.WaitingBytes >= MaxWaitingBytes;

    /// <inheritdoc/>
    public bool IsGone => _over || _readers.TrueForAll(static reader => reader.Session.IsClosing);

    /// <summary>Adds a replica.</summary>
    public void Add(Replica replica, Session session)
    {
        replica.WaitsForFile = true;
        _readers.Add(new Reader(replica, session));
    }

    /// <inheritdoc/>
    public void Take(ReadOnlyMemory<byte> bytes) => _file.Append(bytes);

    /// <inheritdoc/>
    public void Complete()
    {
        _complete = true;
        if (_file.IsWritten) Send();
    }

    /// <inheritdoc/>
    public void Abort(string why)
    {
        foreach (Reader reader in _readers)
        {
            if (reader.Session.IsClosing) continue;
            _node.Host.Log(LogLevel.Warning, $"SYNC failed for replica {reader.Replica.KnownAddress}:{reader.Replica.Port}: {why}");
            _serving.Sessions.Close(reader.Session, CloseMode.Now);
        }

        End();
    }

    /// <inheritdoc/>
    public void Changed(Session session)
    {
        if (_over || !_complete || !_file.IsWritten) return;
        foreach (Reader reader in _readers)
            if (ReferenceEquals(reader.Session, session)) ReadOn(reader);
        LookWhetherOver();
    }

    private void Written(string? fault)
    {
        if (fault is not null) Abort($"write error: {fault}");
        else if (_complete && _file.IsWritten) Send();
        else _storage.Persistence.Advance();
    }

    private void Send()
    {
        foreach (Reader reader in _readers)
        {
            reader.Replica.WaitsForFile = false;
            if (reader.Session.IsClosing) continue;
            reader.Replica.ProgressAt = _node.Now.Monotonic;
            reader.Output = new SnapshotOutput(_node, _replication, reader.Replica, reader.Session, _file.Length);
            ReadOn(reader);
        }

        LookWhetherOver();
    }

    private void ReadOn(Reader reader)
    {
        if (reader.Reads || reader.IsDone || reader.Session.IsClosing) return;
        reader.Reads = true;
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.Read,
            Path = _file.Path,
            Offset = reader.Offset,
            MaxBytes = (int)Math.Min(PieceBytes, _file.Length - reader.Offset),
            WhenDone = work => HasRead(reader, (FileWork)work),
        });
    }

    private void HasRead(Reader reader, FileWork work)
    {
        reader.Reads = false;
        if (_over) return;
        if (!reader.Session.IsClosing) Pass(reader, work);
        LookWhetherOver();
    }

    private void Pass(Reader reader, FileWork work)
    {
        if (work.Fault != FileFault.None || work.Result.Length == 0)
        {
            string error = work.Fault == FileFault.None ? "premature EOF" : work.Error;
            _node.Host.Log(LogLevel.Warning, $"Read error sending DB to replica: {error}");
            _serving.Sessions.Close(reader.Session, CloseMode.Now);
            return;
        }

        reader.Offset += work.Result.Length;
        reader.Replica.ProgressAt = _node.Now.Monotonic;
        Link link = reader.Session.Link!;
        reader.Output!.Write(work.Result);
        // The next piece is read when this one has left.
        if (!reader.IsDone && reader.Offset < _file.Length) link.WantsDrained = true;
        bool isOver = reader.Offset >= _file.Length;
        if (isOver) reader.Output.End();
        _serving.Commit.SendIndependent(link);
        if (!isOver) return;
        reader.IsDone = true;
        _replication.Primary.SnapshotSent(reader.Replica, reader.Session, reader.Output.EndsInMark);
    }

    private void LookWhetherOver()
    {
        if (!_over && _complete && _readers.TrueForAll(static reader => reader.IsDone || reader.Session.IsClosing)) End();
    }

    private void End()
    {
        if (_over) return;
        _over = true;
        _file.Delete();
        _whenOver(this);
    }

    private sealed class Reader(Replica replica, Session session)
    {
        public Replica Replica { get; } = replica;

        public Session Session { get; } = session;

        public SnapshotOutput? Output { get; set; }

        public long Offset { get; set; }

        public bool Reads { get; set; }

        public bool IsDone { get; set; }
    }
}
