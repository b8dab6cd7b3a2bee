using System;
using System.Text;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Replicating;

/// <summary>
/// Writes a snapshot to the link of a replica, in the form that the replica understands (see <see cref="SnapshotReceiver"/>).
///
/// A Hexad replica gets the stream in between, as many bytes of it as of the snapshot, until it has <see cref="Replica.SpoolBytes"/> of
/// them. After the snapshot, the stream continues at once. Other replicas get it only when they have loaded the snapshot. Until then this
/// node keeps it, and has to disconnect a replica for which it keeps too much: that one would have to start again, possibly for ever.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="replica">The replica.</param>
/// <param name="session">Its session.</param>
/// <param name="length">The length of the snapshot; 0 if it is unknown.</param>
internal sealed class SnapshotOutput(NodeState node, ReplicationModule replication, Replica replica, Session session, long length)
{
    private readonly bool _isInParts = replica.SpoolBytes > 0 && !replica.Has(ReplicaCapabilities.SnapshotOnly | ReplicaCapabilities.Sync);
    private byte[] _mark = [];
    private long _streamedBytes;
    private bool _hasBegun;

    /// <summary>Whether the replica looks for a mark in the last bytes received: nothing may follow before it has acknowledged.</summary>
    public bool EndsInMark => _mark.Length > 0;

    /// <summary>Writes the next bytes of the snapshot.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (!_hasBegun) Begin();
        if (_isInParts)
        {
            WriteStream(bytes.Length);
            Line($"+{bytes.Length}");
        }

        session.Link!.Output.Write(bytes);
    }

    /// <summary>Ends the snapshot.</summary>
    public void End()
    {
        if (!_hasBegun) Begin();
        if (_isInParts) Line(".");
        else session.Link!.Output.Write(_mark);
    }

    private void Begin()
    {
        _hasBegun = true;
        if (_isInParts)
        {
            Line($"$PARTS:{length}");
        }
        else if (length > 0)
        {
            Line($"${length}");
        }
        else
        {
            string mark = node.SeededRandom.Id().ToString();
            _mark = Encoding.ASCII.GetBytes(mark);
            Line($"$EOF:{mark}");
        }
    }

    private void WriteStream(long maxBytes)
    {
        Backlog backlog = replication.Backlog!;
        long left = Math.Min(maxBytes, replica.SpoolBytes - _streamedBytes);
        while (left > 0 && replica.Position < backlog.End)
        {
            ReadOnlySpan<byte> part = backlog.From(replica.Position);
            part = part[..(int)Math.Min(part.Length, left)];
            Line($"*{part.Length}");
            session.Link!.Output.Write(part);
            node.Statistics.ReplicationBytesOut += part.Length;
            replica.Position += part.Length;
            _streamedBytes += part.Length;
            left -= part.Length;
        }
    }

    private void Line(string text) => session.Link!.Output.Write(Encoding.ASCII.GetBytes(text + "\r\n"));
}
