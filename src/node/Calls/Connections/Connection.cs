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
/// replies and answers have passed before. The two ends of a node's connection to itself have no link.
/// </summary>
internal abstract class Connection(NodeState node, ServingModule serving, Peers peers, ClusterNode peer, Link? link) : ILinkOwner
{
    private readonly OutputQueue _output = link?.Output ?? new OutputQueue(node.Segments);
    private readonly InputBuffer _input = new();

    // Long messages take turns, and leave the buffer short for the frames of others.
    private readonly Queue<(Frame Frame, ReadOnlyMemory<byte> Unsent)> _long = new();
    private bool _isListed;

    public ClusterNode Peer => peer;

    public bool IsClosed { get; private set; }

    /// <summary>Whether it has open calls, or sessions of clients.</summary>
    public abstract bool IsInUse { get; }

    /// <summary>For how long nothing has come while it was in use. A pause of this node does not count.</summary>
    public int SilentMs { get; set; }

    public bool HasOutput => !_output.IsEmpty || _long.Count > 0;

    public long UnsentBytes => _output.Length;

    protected NodeState Node => node;

    protected ServingModule Serving => serving;

    protected Link? Link => link;

    public void Write(Frame frame, ReadOnlySpan<byte> payload = default)
    {
        Invariant.That(payload.Length <= Frame.MaxPayloadBytes);
        if (IsClosed) return;
        frame.Write(_output.Reserve(Frame.HeaderBytes), payload.Length);
        _output.Advance(Frame.HeaderBytes);
        _output.Write(payload);
        List();
    }

    public void Write(Frame frame, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(payload, number);
        Write(frame, payload);
    }

    public void WriteText(Frame frame, string text)
    {
        byte[] bytes = LosslessUtf8.GetBytes(text);
        Write(frame, bytes.AsSpan(0, Math.Min(bytes.Length, Frame.MaxPayloadBytes)));
    }

    /// <summary>Sends an RPC request or response of any length.</summary>
    public void WriteMessage(Frame frame, ReadOnlyMemory<byte> message)
    {
        if (message.Length <= Frame.MaxPayloadBytes) Write(frame, message.Span);
        else if (!IsClosed) _long.Enqueue((frame, message));
        List();
    }

    /// <summary>Sends no more of a long message.</summary>
    public void DropMessage(int id)
    {
        for (int left = _long.Count; left > 0; left--)
            if (_long.Dequeue() is var message && message.Frame.Id != id) _long.Enqueue(message);
    }

    /// <summary>Passes what has been written to the host.</summary>
    public void Flush()
    {
        while (_output.Length < Frame.WindowBytes && _long.TryDequeue(out (Frame Frame, ReadOnlyMemory<byte> Unsent) message))
        {
            (Frame frame, ReadOnlyMemory<byte> unsent) = message;
            bool isLast = unsent.Length <= Frame.MaxPayloadBytes;
            if (isLast) Write(frame, unsent.Span);
            else Write(frame with { Flags = frame.Flags | FrameFlags.More }, unsent.Span[..Frame.MaxPayloadBytes]);
            if (!isLast) _long.Enqueue((frame, unsent[Frame.MaxPayloadBytes..]));
        }

        _isListed = false;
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

        if (_long.Count > 0) List();
    }

    public void Close(string reason)
    {
        if (IsClosed) return;
        Invariant.That(link is not null);
        node.Host.Close(link, CloseMode.Now);
        End(reason);
    }

    public virtual void Opened(Link link) => Invariant.Unreachable("the link was accepted");

    public virtual void Received(Link link, ReadOnlySpan<byte> bytes) => Receive(bytes);

    public void Drained(Link link) => List();

    public void Closed(Link link, LinkFault fault)
    {
        if (!IsClosed) End($"the connection has ended ({fault})");
    }

    /// <summary>Handles a frame; false if it breaks the protocol.</summary>
    protected abstract bool Take(Frame frame, ReadOnlySpan<byte> payload);

    protected abstract void Ended(string reason);

    private void List()
    {
        if (_isListed) return;
        _isListed = true;
        peers.FlushLater(this);
    }

    private void End(string reason)
    {
        IsClosed = true;
        _long.Clear();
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
            if (isValid && Take(frame, bytes.Slice(used + Frame.HeaderBytes, length)))
            {
                used += Frame.HeaderBytes + length;
                continue;
            }

            peers.Warn($"Node {peer.Id} has sent an invalid frame ({frame.Kind}) on its connection for calls, which is closed");
            Close("it has sent an invalid frame");
        }

        return used;
    }
}
