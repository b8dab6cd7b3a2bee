// The commit offset waits for a member that lags too far. That slows down a client that waits for its replies, but not a bulk load, which
// sends without waiting. Its writes would pile up in the memory of the member with the slowest disk.
//
// So while too much is not committed, a client that writes is not read on, and TCP slows it down. Clients that only read are not
// stopped. The calls of other nodes have a window of their own.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Bounds the writes that wait for a disk, with <c>cluster-durable-commit majority</c>.</summary>
internal sealed class WriteThrottle(NodeState node, ServingModule serving)
{
    private const long MaxUncommittedBytes = 4 << 20;

    private readonly List<Link> _stopped = [];

    /// <summary>Whether clients that write are to be stopped.</summary>
    public bool IsFull => serving.Commit.Gate is { IsOn: true } gate && node.Options.ClusterDurableCommit == CommitQuorum.Majority
        && gate.StreamEnd - Math.Max(gate.Committed, gate.TermStart) > MaxUncommittedBytes;

    /// <summary>Stops reading from a client that has written.</summary>
    public void Stop(Link link)
    {
        if (link.IsStoppedFor(ReadingStop.UnsafeWrites)) return;
        link.SetReading(node.Host, ReadingStop.UnsafeWrites, reading: false);
        _stopped.Add(link);
    }

    /// <summary>Reads from the stopped clients again, if there is room.</summary>
    public void Resume()
    {
        if (_stopped.Count == 0 || IsFull) return;
        foreach (Link link in _stopped) link.SetReading(node.Host, ReadingStop.UnsafeWrites, reading: true);
        _stopped.Clear();
    }
}
