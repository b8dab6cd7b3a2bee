using System;
using System.Collections.Generic;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>
/// A snapshot on its way to a replica as it is made. All replicas that get it share its pieces, and a link has only what
/// its socket will take soon: replicas that do not read cost little, however many there are.
/// </summary>
internal sealed class SnapshotToReplica : IReplicaTransfer
{
    private const long MaxWaitingBytes = 4L << 20;
    private const int MaxPartBytes = 256 * 1024;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ReplicationModule _replication;
    private readonly Replica _replica;
    private readonly Session _session;
    private readonly Action<IReplicaTransfer> _whenOver;
    private readonly SnapshotOutput _output;
    private readonly Queue<ReadOnlyMemory<byte>> _pieces = new();
    private int _sentOfFirst;
    private long _waitingBytes;
    private bool _isComplete;

    public SnapshotToReplica(
        NodeState node, ServingModule serving, ReplicationModule replication, Replica replica, Session session,
        Action<IReplicaTransfer> whenOver)
    {
        _node = node;
        _serving = serving;
        _replication = replication;
        _replica = replica;
        _session = session;
        _whenOver = whenOver;
        _output = new SnapshotOutput(node, replication, replica, session, length: 0);
    }

    /// <inheritdoc/>
    public long WaitingBytes => _waitingBytes;

    /// <inheritdoc/>
    public bool IsFull => _waitingBytes >= MaxWaitingBytes;

    /// <inheritdoc/>
    public bool IsGone => _session.IsClosing;

    /// <inheritdoc/>
    public void Take(ReadOnlyMemory<byte> bytes)
    {
        _pieces.Enqueue(bytes);
        _waitingBytes += bytes.Length;
        Feed();
    }

    /// <inheritdoc/>
    public void Complete()
    {
        _isComplete = true;
        Feed();
    }

    /// <inheritdoc/>
    public void Abort(string why)
    {
        if (IsGone) return;
        _node.Host.Log(LogLevel.Warning, $"SYNC failed for replica {_replica.KnownAddress}:{_replica.Port}: {why}");
        _serving.Sessions.Close(_session, CloseMode.Now);
    }

    /// <inheritdoc/>
    public void Changed(Session session)
    {
        if (ReferenceEquals(session, _session)) Feed();
    }

    private void Feed()
    {
        if (IsGone)
        {
            _whenOver(this);
            return;
        }

        Link link = _session.Link!;
        link.FeedBytes = _replication.Primary.FeedBytes;
        while (link.Output.Length < link.FeedBytes && _pieces.TryPeek(out ReadOnlyMemory<byte> first))
        {
            int part = Math.Min(first.Length - _sentOfFirst, MaxPartBytes);
            _output.Write(first.Span.Slice(_sentOfFirst, part));
            _waitingBytes -= part;
            _sentOfFirst += part;
            if (_sentOfFirst < first.Length) continue;
            _pieces.Dequeue();
            _sentOfFirst = 0;
        }

        bool isOver = _isComplete && _pieces.Count == 0;
        if (isOver) _output.End();
        link.WantsDrained = _pieces.Count > 0;
        _serving.Commit.SendIndependent(link);
        if (!isOver) return;
        _whenOver(this);
        _replication.Primary.SnapshotSent(_replica, _session, _output.EndsInMark);
    }
}
