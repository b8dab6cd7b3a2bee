using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Calls;

/// <summary>
/// One end of a connection for calls: writes frames, and cuts its input into frames. Nothing on it waits for the commit point, which
/// replies and responses have passed before. The two ends of a node's connection to itself have no link.
/// </summary>
internal abstract class Connection(NodeState node, ServingModule serving, Peers peers, ClusterNode peer, Link? link) : ILinkOwner
{
    private readonly OutputQueue _output = link?.Output ?? new OutputQueue(node.Segments);
    private readonly InputBuffer _input = new();
    private readonly FieldWriter _payload = new();

    // Long messages take turns, and leave the buffer short for the frames of others.
    private readonly Queue<LongMessage> _long = new();
    private bool _awaitsFlush;
    private long _sentStamp;

    public ClusterNode Peer => peer;

    public bool IsClosed { get; private set; }

    /// <summary>Whether it has open calls, or sessions of clients.</summary>
    public abstract bool IsInUse { get; }

    /// <summary>For how long nothing has come while it was in use. A pause of this node does not count.</summary>
    public int SilentMs { get; set; }

    public bool IsInTlsHandshake => link is { IsInHandshake: true };

    public bool HasOutput => !_output.IsEmpty || _long.Count > 0;

    public long UnsentBytes => _output.Length;

    /// <summary>The long messages that have not been written whole.</summary>
    protected (int Count, long Bytes) Queued { get; private set; }

    protected NodeState Node => node;

    protected ServingModule Serving => serving;

    protected Link? Link => link;

    public void Write(Frame frame, ReadOnlySpan<byte> payload = default)
    {
        Invariant.That(payload.Length <= Frame.MaxPayloadBytes);
        if (IsClosed) return;
        WriteHeader(frame, payload.Length);
        _output.Write(payload);
        FlushLater();
    }

    public void Write(Frame frame, int number) => Write(frame, NewPayload().Int32(number).Written);

    /// <summary>An empty writer for the payload of the next frame.</summary>
    public FieldWriter NewPayload() => _payload.Clear();

    public void WriteText(Frame frame, string text)
    {
        byte[] bytes = LosslessUtf8.GetBytes(text);
        Write(frame, bytes.AsSpan(0, Math.Min(bytes.Length, Frame.MaxPayloadBytes)));
    }

    /// <summary>Sends an RPC request or response of any length: a header, and then a body that must not change any more.</summary>
    public void WriteMessage(Frame frame, ReadOnlySpan<byte> header, params ReadOnlySpan<ReadOnlyMemory<byte>> body)
    {
        if (IsClosed) return;
        if (header.Length + LengthOf(body) is <= Frame.MaxPayloadBytes and int length)
        {
            WriteHeader(frame, length);
            _output.Write(header);
            foreach (ReadOnlyMemory<byte> piece in body) _output.Write(piece.Span);
        }
        else
        {
            Queue<ReadOnlyMemory<byte>> payloads = [];
            foreach (ReadOnlyMemory<byte> piece in (ReadOnlySpan<ReadOnlyMemory<byte>>)[header.ToArray(), .. body])
                for (int at = 0; at < piece.Length; at += Frame.MaxPayloadBytes)
                    payloads.Enqueue(piece.Slice(at, Math.Min(piece.Length - at, Frame.MaxPayloadBytes)));
            var message = new LongMessage(frame, payloads, header.Length + LengthOf(body));
            _long.Enqueue(message);
            CountQueued(1, message.Bytes);
        }

        FlushLater();
    }

    /// <summary>Sends no more of a long message.</summary>
    public void DropMessage(int id)
    {
        for (int left = _long.Count; left > 0; left--)
        {
            LongMessage message = _long.Dequeue();
            if (message.Frame.Id != id) _long.Enqueue(message);
            else CountQueued(-1, -message.Bytes);
        }
    }

    /// <summary>Passes what has been written to the host.</summary>
    public void Flush()
    {
        while (_output.Length < Frame.WindowBytes && _long.TryDequeue(out LongMessage message))
        {
            bool isLast = message.Unsent.Count == 1;
            Write(isLast ? message.Frame : message.Frame.Continued(), message.Unsent.Dequeue().Span);
            if (!isLast) _long.Enqueue(message);
            else CountQueued(-1, -message.Bytes);
        }

        _awaitsFlush = false;
        serving.ClientMemory.Transit.NoteOutput(_output);
        if (link is null || IsClosed) return;
        link.WantsDrained = _long.Count > 0;
        serving.Commit.SendIndependent(link);
    }

    /// <summary>Passes what has been written to the other end within this node.</summary>
    public void DeliverTo(Connection other)
    {
        while (!_output.IsEmpty)
        {
            ReadOnlySpan<byte> part = _output.FirstPart;
            other.Receive(part);
            _output.Consume(part.Length);
        }

        if (_long.Count > 0) FlushLater();
    }

    public void Close(string reason)
    {
        if (IsClosed) return;
        Invariant.That(link is not null);
        link.Close(node.Host, CloseMode.Now);
        End(reason);
    }

    public virtual void Opened(Link link) => Invariant.Unreachable("the link was accepted");

    public virtual void Received(Link link, ReadOnlySpan<byte> bytes) => Receive(bytes);

    public void Drained(Link link) => FlushLater();

    public void Closed(Link link, LinkFault fault)
    {
        if (!IsClosed) End($"the connection has ended ({fault})");
    }

    protected static int LengthOf(ReadOnlySpan<ReadOnlyMemory<byte>> pieces)
    {
        int length = 0;
        foreach (ReadOnlyMemory<byte> piece in pieces) length += piece.Length;
        return length;
    }

    /// <summary>Handles a frame; false if it breaks the protocol.</summary>
    protected abstract bool Take(Frame frame, ReadOnlySpan<byte> payload);

    protected abstract void Ended(string reason);

    /// <summary>A long message has been written whole, or dropped.</summary>
    protected virtual void MessageLeft()
    {
    }

    private void CountQueued(int count, long bytes)
    {
        Queued = (Queued.Count + count, Queued.Bytes + bytes);
        serving.ClientMemory.Transit.Charge(bytes);
        if (count < 0) MessageLeft();
    }

    private void WriteHeader(Frame frame, int payloadBytes)
    {
        if (serving.ChangeLog is { } log && log.LastStamp > _sentStamp) WriteStamp(log.LastStamp);
        frame.Write(_output.Reserve(Frame.HeaderBytes), payloadBytes);
        _output.Advance(Frame.HeaderBytes);
    }

    private void WriteStamp(long stamp)
    {
        _sentStamp = stamp;
        if (link is null) return;
        Span<byte> payload = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(payload, stamp);
        Write(new Frame(FrameKind.Stamp, 0), payload);
    }

    private bool TakeAny(Frame frame, ReadOnlySpan<byte> payload) => frame.Kind != FrameKind.Stamp ? Take(frame, payload)
        : BinaryPrimitives.TryReadInt64LittleEndian(payload, out long stamp) && serving.ChangeLog?.TryHear(stamp) != false;

    private void FlushLater()
    {
        if (_awaitsFlush) return;
        _awaitsFlush = true;
        peers.FlushLater(this);
    }

    private void End(string reason)
    {
        IsClosed = true;
        _long.Clear();
        CountQueued(-Queued.Count, -Queued.Bytes);
        _input.Release();
        Ended(reason);
    }

    private void Receive(ReadOnlySpan<byte> bytes)
    {
        SilentMs = 0;
        // Only a frame that has begun in an earlier read is copied: first its header, then its payload.
        while (_input.Length > 0 && !bytes.IsEmpty)
        {
            int payloadBytes = 0;
            if (_input.Length >= Frame.HeaderBytes) Frame.Read(_input.Waiting, out payloadBytes);
            int taken = Math.Min(bytes.Length, Frame.HeaderBytes + payloadBytes - _input.Length);
            _input.Append(bytes[..taken]);
            bytes = bytes[taken..];
            if (TakeWhole(_input.Waiting) > 0) _input.Clear();
        }

        int used = TakeWhole(bytes);
        if (!IsClosed) _input.Append(bytes[used..]);
    }

    private int TakeWhole(ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        while (!IsClosed && bytes.Length - used >= Frame.HeaderBytes)
        {
            Frame frame = Frame.Read(bytes[used..], out int length);
            bool isValid = (uint)length <= Frame.MaxPayloadBytes && frame.Slot is >= -1 and < SlotIndex.Count;
            if (isValid && bytes.Length - used - Frame.HeaderBytes < length) break;
            if (isValid && TakeAny(frame, bytes.Slice(used + Frame.HeaderBytes, length)))
            {
                used += Frame.HeaderBytes + length;
                continue;
            }

            peers.Warn($"Node {peer.Id} has sent an invalid frame ({frame.Kind}) on its connection for calls, which is closed");
            Close("it has sent an invalid frame");
        }

        return used;
    }

    private readonly record struct LongMessage(Frame Frame, Queue<ReadOnlyMemory<byte>> Unsent, int Bytes);
}
