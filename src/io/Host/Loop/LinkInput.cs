// The way of a connection's input to the node.
//
//   socket ─▶ leased buffer ─▶ (decrypted into a second one) ─┬─▶ the node
//   I/O thread ─▶ its block ──────────────────────────────────┴─▶ held, while the node cannot take it ─▶ leased buffer ─▶ the node
//
// What one read returns is delivered whole, or held whole. A script that these bytes start may therefore let the next read in: nothing
// of the earlier one is left behind, in a buffer or in OpenSSL. The end of the input waits behind the held bytes.
using System;

using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Loop;

/// <summary>Reads open connections, and delivers their bytes and their end in order, for <see cref="Links"/>.</summary>
internal sealed class LinkInput(Links links, SocketLayer sockets, NodeInputs node, SegmentPool pool)
{
    /// <summary>Whether the bytes of ordinary clients are held although the node reads. Reports deliver them afterwards.</summary>
    internal bool HoldsRequests { get; set; }

    /// <summary>Handles an event of a socket that the loop has.</summary>
    internal void Ready(LinkState state, ReadySocket ready)
    {
        if (!state.Reading)
        {
            bool isBroken = (ready.What & Readiness.Failed) != 0 && (state.Phase == LinkPhase.Ending || !state.HasOutputEnded);
            if (isBroken) links.Endings.Break(state, LinkFault.Reset);
            return;
        }

        if (!ready.Input || !state.ReadsSocket) return;
        using LeasedBuffer buffer = pool.Buffers.Lease();
        Span<byte> room = buffer.Bytes.AsSpan(0, state.Tls is null ? BufferPool.ReadBytes : TlsLinks.ReadBytes);
        Take(state, room, sockets.Receive(state.Socket, room), ready.What);
    }

    /// <summary>Handles the result of a read into <paramref name="room"/>.</summary>
    internal void Take(LinkState state, ReadOnlySpan<byte> room, int result, Readiness what)
    {
        if (result <= 0)
        {
            if (result != SocketLayer.WouldBlock) End(state, result == 0 ? LinkFault.ClosedByPeer : ((SystemError)(-result)).Fault());
            return;
        }

        if (state.Tls is null) Deliver(state, room[..result]);
        else links.Tls.Receive(state, room[..result]);

        // The next wait reports the rest, after the replies to these requests have been sent.
        bool hasMore = result == room.Length || (what & Readiness.More) != 0;
        if (hasMore && state is { Phase: LinkPhase.Open, ReadsSocket: true }) links.Watch(state);
    }

    /// <summary>Gives plain bytes to the node, or holds them.</summary>
    internal void Deliver(LinkState state, ReadOnlySpan<byte> bytes)
    {
        if (state.Phase != LinkPhase.Open || bytes.IsEmpty) return;
        bool isNext = state is { Reading: true, HasHeldBytes: false };
        if (isNext && MayDeliver(state))
        {
            node.Received(state.Link!, bytes);
            return;
        }

        (state.Link!.HeldInput ??= new OutputQueue(pool)).Write(bytes);
        if (!isNext) return;
        Resume(state);
        // An I/O thread would read on.
        if (state.Port is not null) links.Watch(state);
    }

    /// <summary>Nothing follows the bytes so far. The cause is <see cref="LinkFault.ClosedByPeer"/>, or an error.</summary>
    internal void End(LinkState state, LinkFault cause)
    {
        state.HasFoundEnd = true;
        if (cause != LinkFault.ClosedByPeer) links.Endings.Break(state, cause);
        DeliverEnd(state);
    }

    /// <summary>The node reads again. The socket does not report what has been taken from it, so a report does.</summary>
    internal void Resume(LinkState state)
    {
        if (!state.ReadsSocket) links.Queue(new Report(ReportKind.Received, state, null, state.Link, default, null));
    }

    /// <summary>Delivers the next part of the held bytes, or the end behind them.</summary>
    internal void DeliverHeld(LinkState state)
    {
        if (state is not { Phase: LinkPhase.Open, Reading: true }) return;
        if (state.Link!.HeldInput is not { IsEmpty: false } held)
        {
            DeliverEnd(state);
            return;
        }

        if (!MayDeliver(state))
        {
            Resume(state);
            return;
        }

        // The bytes are copied: in the middle of a script that they start, the queue can grow or be cleared.
        using LeasedBuffer buffer = pool.Buffers.Lease();
        int length = 0;
        for (int part; (part = Math.Min(held.FirstPart.Length, BufferPool.ReadBytes - length)) > 0; length += part)
        {
            held.FirstPart[..part].CopyTo(buffer.Bytes.AsSpan(length));
            held.Consume(part);
        }

        Resume(state);
        links.Watch(state);
        node.Received(state.Link, buffer.Bytes.AsSpan(0, length));
    }

    private bool MayDeliver(LinkState state) => !(HoldsRequests && state.Link!.CarriesRequests) && node.TryAdmitBytes();

    private void DeliverEnd(LinkState state)
    {
        if (state is { Phase: LinkPhase.Open, Reading: true, HasFoundEnd: true, HasHeldBytes: false }) links.Endings.EndInput(state);
    }
}
