// The commit offset waits for a member that lags too far. That slows down a client that waits for its replies, but not a bulk load, which
// sends without waiting. Its writes would pile up in the memory of the member with the slowest disk.
//
// So while too much is not committed, a client that writes is not read on, and TCP slows it down. Clients that only read are not
// stopped. The calls of other nodes have a window of their own.
//
// Writes that are not stopped here can keep the limit exceeded for any time. So a client is read again when its own writes are committed.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Bounds the writes that wait for a disk, with <c>cluster-durable-commit majority</c>.</summary>
internal sealed class WriteThrottle(NodeState node, ServingModule serving)
{
    private const long MaxUncommittedBytes = 4 << 20;

    // Each has the end of the stream after its last write.
    private readonly Dictionary<Link, long> _stopped = [];

    /// <summary>Whether clients that write are to be stopped.</summary>
    public bool IsFull => serving.Commit.Gate is { IsOn: true } gate && node.Options.ClusterDurableCommit == CommitQuorum.Majority
        && gate.StreamEnd - Math.Max(gate.Committed, gate.TermStart) > MaxUncommittedBytes;

    /// <summary>Stops reading from a client that has written.</summary>
    public void Stop(Link link)
    {
        // One that waits for a key writes nothing more, and only reading shows when it has left.
        if (link.Owner is Session { WaitsFor: KeyWaits }) return;
        if (!link.IsStoppedFor(ReadingStop.UnsafeWrites)) link.SetReading(node.Host, ReadingStop.UnsafeWrites, reading: false);
        _stopped[link] = serving.Commit.Gate.StreamEnd;
    }

    /// <summary>Reads again from all stopped clients if there is room, and otherwise from those whose writes are committed.</summary>
    public void Resume()
    {
        if (_stopped.Count == 0) return;
        long resumedTo = IsFull ? serving.Commit.Gate.Committed : long.MaxValue;
        foreach ((Link link, long offset) in _stopped)
        {
            if (offset > resumedTo) continue;
            link.SetReading(node.Host, ReadingStop.UnsafeWrites, reading: true);
            _stopped.Remove(link);
        }
    }
}
