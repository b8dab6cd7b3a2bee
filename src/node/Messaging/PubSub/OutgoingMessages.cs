// Messages for the subscribers of other nodes. Like those for this node's, they leave after the writes before them:
//
//   PUBLISH ─▶ open ─▶ (end of the batch: its script or transaction has ended) waits for an offset ─▶ (committed) the cluster bus
//
// Outside a durable shard there is no offset to wait for. A message that has nothing to wait for is not copied.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Messaging;

/// <summary>Holds messages back from the cluster bus while the writes before them may still be lost.</summary>
internal sealed class OutgoingMessages
{
    private const int HighestLimitBytes = 1 << 30;

    // Counts for each message, so that empty ones have a limit, too.
    private const int OverheadBytes = 16;
    private const int KeptBytes = 1 << 20;

    private readonly ServingModule _serving;
    private readonly IClusterChannels _cluster;
    private readonly Queue<(int NameBytes, int MessageBytes, bool IsSharded)> _messages = new();
    private readonly Queue<(int Count, long Offset)> _batches = new();
    private byte[] _bytes = [];
    private int _start;
    private int _end;
    private int _openCount;

    public OutgoingMessages(ServingModule serving, IClusterChannels cluster)
    {
        (_serving, _cluster) = (serving, cluster);
        serving.Commit.UncommittedFailed += DropUncommitted;
    }

    /// <summary>The number of messages that wait.</summary>
    public int Count => _messages.Count;

    /// <summary>The bytes that wait.</summary>
    public long Bytes => _end - _start + ((long)_messages.Count * OverheadBytes);

    /// <summary>The most bytes that may wait: each connection of the cluster bus takes a copy of them at once.</summary>
    public static long LimitBytes(Propagation propagation) => Math.Min(HighestLimitBytes, propagation.AssuredBytes);

    /// <summary>Sends a message now or later. False if it has to wait, and there is no room for it.</summary>
    public bool TryAdd(ReadOnlySpan<byte> name, ReadOnlySpan<byte> message, bool isSharded)
    {
        ReplyGate gate = _serving.Commit.Gate;
        if (_messages.Count == 0 && !_serving.Atomic.IsRunning && gate.IsCommitted(gate.StreamEnd))
        {
            _cluster.Publish(name, message, isSharded);
            return true;
        }

        if (Bytes + name.Length + message.Length + OverheadBytes > LimitBytes(_serving.Services.Propagation)) return false;
        Span<byte> room = Append(name.Length + message.Length);
        name.CopyTo(room);
        message.CopyTo(room[name.Length..]);
        _messages.Enqueue((name.Length, message.Length, isSharded));
        _openCount++;
        return true;
    }

    /// <summary>All writes so far have been propagated: sends what may leave.</summary>
    public void EndBatch()
    {
        if (_messages.Count == 0) return;
        if (_openCount > 0) _batches.Enqueue((_openCount, _serving.Commit.Gate.StreamEnd));
        _openCount = 0;
        SendCommitted();
        if (_messages.Count == 0) Clear();
    }

    private void SendCommitted()
    {
        while (_batches.Count > 0 && _serving.Commit.Gate.IsCommitted(_batches.Peek().Offset))
        {
            for (int left = _batches.Dequeue().Count; left > 0; left--)
            {
                (int nameBytes, int messageBytes, bool isSharded) = _messages.Dequeue();
                _cluster.Publish(_bytes.AsSpan(_start, nameBytes), _bytes.AsSpan(_start + nameBytes, messageBytes), isSharded);
                _start += nameBytes + messageBytes;
            }
        }
    }

    private void DropUncommitted()
    {
        SendCommitted();
        Clear();
    }

    private void Clear()
    {
        _messages.Clear();
        _batches.Clear();
        _start = _end = _openCount = 0;
        if (_messages.Capacity > KeptBytes / OverheadBytes) _messages.TrimExcess();
        if (_bytes.Length > KeptBytes) _bytes = [];
    }

    // The buffer is at most half full after a move, so each byte is moved a constant number of times on average.
    private Span<byte> Append(int length)
    {
        if (length > _bytes.Length - _end)
        {
            int waiting = _end - _start;
            long wanted = Math.Min(2L * (waiting + length), Array.MaxLength);
            byte[] target = wanted > _bytes.Length ? new byte[wanted] : _bytes;
            _bytes.AsSpan(_start, waiting).CopyTo(target);
            (_bytes, _start, _end) = (target, 0, waiting);
        }

        _end += length;
        return _bytes.AsSpan(_end - length, length);
    }
}
