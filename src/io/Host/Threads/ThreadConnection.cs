// A connection as its I/O thread sees it. No other thread touches this object.
//
//   socket ─▶ (decrypt) ─▶ a block, for the node              or, in a relay, ─▶ (encrypt) ─▶ the partner's own queue
//   socket ◀─ loans                                           without TLS: sent from the node's segments
//   socket ◀─ own queue ◀─ encrypt ◀─ loans                   with TLS
//
// A loan gets its receipt when the kernel has all of it, encrypted or not. Until then the node counts it as output of the client.
using System;
using System.Collections.Generic;

using Hexad.Host.Loop;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Tls;
using Hexad.Wire;

namespace Hexad.Host.Threads;

/// <summary>Receives, sends, decrypts and encrypts for one connection.</summary>
internal sealed class ThreadConnection(Handover handover, IoThread thread, ThreadableSockets sockets, SegmentPool pool)
{
    // What follows a read, besides the errors of the system, which are negative.
    private const int GoesOn = 1, Ends = 0, TlsFails = int.MinValue;

    private readonly int _socket = handover.Socket;
    private readonly LinkState _state = handover.State;
    private readonly TlsConnection? _tls = handover.Tls;
    private readonly RelayedBytes? _relayed = handover.Relayed;
    private readonly List<Order> _loans = [];
    private readonly OutputQueue _own = new(pool);

    // How much of the loans, from the first one on, has been sent or encrypted.
    private int _doneBytes;

    // What OpenSSL has written by itself since the own queue was last empty.
    private int _alertBytes;
    private int _relayEnd = GoesOn;
    private long _lastNotice, _noticeBefore;
    private bool _mayHaveInput, _mustReadAll, _hasInputEnded, _isOver, _isReceiptAwaited, _isLingering;

    /// <summary>The connection that gets its input, in a relay.</summary>
    internal ThreadConnection? Partner { get; set; }

    /// <summary>Whether the node wants its input.</summary>
    internal bool IsReading { get; set; } = true;

    /// <summary>Whether its socket was full at the last attempt.</summary>
    internal bool AwaitsRoom { get; private set; }

    /// <summary>Whether the end of the stream is to follow its output.</summary>
    internal bool EndsOutput { get; set; }

    internal bool IsListedToReceive { get; set; }

    internal bool IsListedToSend { get; set; }

    /// <summary>Whether its socket should be read.</summary>
    internal bool WantsToReceive => _mayHaveInput && MayReceive;

    // A relay reads when the partner has sent everything, so that it keeps one read at most. It reports an orderly end only when it
    // has no output left: the node would take that for delivered.
    private bool MayReceive => IsReading && !_hasInputEnded
        && (Partner is null || (!_isOver && Partner is { _isOver: false, _own.IsEmpty: true } && (_relayEnd != Ends || _own.IsEmpty)));

    /// <summary>Whether the node has yet to take two reads: one connection must not fill all blocks.</summary>
    internal bool IsAhead(long released) => _noticeBefore > released;

    /// <summary>Notes an event of its socket.</summary>
    internal void Ready(ReadySocket ready)
    {
        _mayHaveInput |= ready.Input;
        _mustReadAll |= (ready.What & Readiness.More) != 0;
        // A relay finds the failure behind the bytes that it still has to pass on.
        if ((ready.What & Readiness.Failed) != 0 && (!IsReading || _hasInputEnded)) Fail(LinkFault.Reset);
    }

    internal void Lend(in Order loan) => _loans.Add(loan);

    /// <summary>Has the next receipt wake the node's thread, or the last one if no other will follow.</summary>
    internal void WakeAtReceipt()
    {
        _isReceiptAwaited = _loans.Count > 0;
        if (!_isReceiptAwaited) thread.Hasten();
    }

    /// <summary>Reads once, into the block of the node.</summary>
    internal void Receive(InputBlocks blocks)
    {
        int length = Read(blocks.Block.AsSpan(blocks.Used), out int end);
        if (length > 0)
        {
            _noticeBefore = _lastNotice;
            _lastNotice = thread.Notify(new Notice(NoticeKind.Received, _state, blocks.Block, blocks.Used, length));
            blocks.Advance(length, _lastNotice);
        }

        if (end <= 0) End(end);
    }

    /// <summary>Reads once, and sends that to the partner.</summary>
    internal void Relay(Span<byte> buffer)
    {
        if (_relayEnd <= 0)
        {
            End(_relayEnd);
            return;
        }

        int length = Read(buffer, out _relayEnd);
        if (length > 0) Partner!.Pass(buffer[..length]);
        // The end is reported at the next turn, when the bytes before it have left.
        _mayHaveInput |= _relayEnd <= 0;
    }

    /// <summary>Sends until nothing is left or the socket is full.</summary>
    internal void Send()
    {
        bool hasRoom = true;
        while (!_isOver && hasRoom && (hasRoom = SendOwn()))
        {
            GiveReceipts();
            if (_loans.Count == 0) break;
            if (_tls is null) hasRoom = SendLoans();
            else EncryptLoans();
        }

        if (_isOver) return;
        if (_tls is null) GiveReceipts();
        if (!hasRoom || AwaitsRoom) sockets.WatchChanges(_socket, output: AwaitsRoom = !hasRoom);
        if (hasRoom && EndsOutput)
        {
            EndsOutput = false;
            sockets.EndOutput(_socket);
        }

        if (Partner is null) return;
        thread.ListToReceive(Partner);
        thread.ListToReceive(this);
    }

    /// <summary>Ends the stream behind its output, all of which has had its receipt.</summary>
    internal void Linger()
    {
        if (_isOver) return;
        (_isLingering, EndsOutput) = (true, true);
        _tls?.End();
        if (_tls is not null) TlsLinks.CollectAll(_tls, _own);
        Send();
    }

    /// <summary>Sends what the socket takes now, and closes it.</summary>
    internal void Close(bool isWhole)
    {
        Send();
        if (_isLingering) sockets.DiscardInput(_socket);
        else if (_tls is not null && isWhole && !_isOver && _own.IsEmpty && _loans.Count == 0)
        {
            _tls.End();
            TlsLinks.CollectAll(_tls, _own);
            SendOwn();
        }

        Leave();
        _tls?.Dispose();
        sockets.Close(_socket);
    }

    /// <summary>Gives the connection back to the node's thread, with what has been encrypted and not sent.</summary>
    internal void Return()
    {
        var back = new Handover(_socket, _state, _tls) { Unsent = _own.ToArray() };
        Leave();
        thread.Notify(new Notice(NoticeKind.Returned, _state, back));
    }

    /// <summary>Reports that the connection is broken. It sends nothing more, and a client's socket is still read to its end.</summary>
    internal void Fail(LinkFault fault)
    {
        if (_isOver) return;
        _isOver = true;
        Notify(NoticeKind.Failed, fault);
    }

    private void Notify(NoticeKind kind, LinkFault fault) =>
        thread.Notify(new Notice(kind, _state, fault == LinkFault.Tls ? _tls!.Fault : null, (int)fault));

    // Returns the length of the plain text. The input goes on after it if end is positive.
    private int Read(Span<byte> plain, out int end)
    {
        Span<byte> buffer = _tls is null ? plain : thread.Encrypted[..(plain.Length - TlsConnection.DecryptionRoomBytes)];
        int got = end = sockets.Receive(_socket, buffer);
        _mayHaveInput = got == buffer.Length || (got > 0 && _mustReadAll);
        if (got == SocketLayer.WouldBlock) (_mustReadAll, end) = (false, GoesOn);
        return got <= 0 ? 0 : _tls is null ? got : Decrypt(buffer[..got], plain, ref end);
    }

    private int Decrypt(ReadOnlySpan<byte> received, Span<byte> plain, ref int end)
    {
        int length = _tls!.Decrypt(received, plain, out int last);
        if (last <= 0) _alertBytes += TlsLinks.CollectAll(_tls, _own);
        if (last == TlsConnection.Failed || _alertBytes > TlsLinks.MaxUnreadBytes) end = TlsFails;
        else if (last == TlsConnection.Closed) end = Ends;
        if (!_own.IsEmpty && !AwaitsRoom) thread.ListToSend(this);
        return length;
    }

    private void End(int end)
    {
        _hasInputEnded = true;
        _isOver |= end != Ends;
        Notify(NoticeKind.InputEnded, end switch
        {
            Ends => LinkFault.ClosedByPeer,
            TlsFails => LinkFault.Tls,
            _ => ((SystemError)(-end)).Fault(),
        });
    }

    private void Pass(ReadOnlySpan<byte> bytes)
    {
        _relayed?.Add(bytes.Length);
        if (_tls is null) _own.Write(bytes);
        while (_tls is not null && !bytes.IsEmpty && !_isOver) bytes = bytes[Encrypt(bytes)..];
        Send();
    }

    // These two return whether the socket has taken everything.
    private bool SendOwn()
    {
        while (!_own.IsEmpty)
        {
            ReadOnlySpan<byte> part = _own.FirstPart;
            int sent = Taken(sockets.Send(_socket, part));
            if (sent > 0) _own.Consume(sent);
            if (sent < part.Length) return false;
        }

        _alertBytes = 0;
        _relayed?.NoteAllSent();
        return true;
    }

    private bool SendLoans()
    {
        Span<NativeBytes> parts = stackalloc NativeBytes[ThreadedLinks.MaxLoans];
        int count = Math.Min(_loans.Count, parts.Length), offered = 0;
        for (int i = 0; i < count; i++)
        {
            int skipped = i == 0 ? _doneBytes : 0;
            parts[i] = new NativeBytes(_loans[i].Address + skipped, _loans[i].Length - skipped);
            offered += parts[i].Length;
        }

        int sent = Taken(count == 1 ? sockets.Send(_socket, parts[0].Span) : sockets.Send(_socket, parts[..count]));
        _doneBytes += sent;
        return sent == offered;
    }

    private int Taken(int result)
    {
        if (result < 0 && result != SocketLayer.WouldBlock) Fail(((SystemError)(-result)).Fault());
        return Math.Max(result, 0);
    }

    private void EncryptLoans()
    {
        int skipped = _doneBytes;
        foreach (Order loan in _loans)
        {
            for (ReadOnlySpan<byte> rest = new NativeBytes(loan.Address, loan.Length).Span[skipped..]; !rest.IsEmpty;)
            {
                if (_isOver || _own.Length >= TlsLinks.EncryptedBytesAtOnce) return;
                int part = Encrypt(rest);
                _doneBytes += part;
                rest = rest[part..];
            }

            skipped = 0;
        }
    }

    // Encrypts one record; returns how much of the bytes that is.
    private int Encrypt(ReadOnlySpan<byte> bytes)
    {
        int part = Math.Min(bytes.Length, TlsConnection.RecordBytes);
        if (_tls!.Write(bytes[..part])) TlsLinks.Collect(_tls, _own, part + TlsConnection.OverheadBytes);
        else Fail(LinkFault.Tls);
        return part;
    }

    private void GiveReceipts()
    {
        int count = 0;
        for (; count < _loans.Count && _loans[count].Length <= _doneBytes; count++) GiveReceipt(_loans[count]);
        _loans.RemoveRange(0, count);
    }

    private void GiveReceipt(in Order loan)
    {
        int done = Math.Min(_doneBytes, loan.Length);
        _doneBytes -= done;
        thread.Notify(new Notice(NoticeKind.Sent, _state, loan.Payload, done, loan.Length));
        if (_isReceiptAwaited) thread.Hasten();
        _isReceiptAwaited = false;
    }

    // Closing a socket does not take it out of epoll while something else refers to it, such as a child process before its exec.
    private void Leave()
    {
        sockets.Forget(_socket);
        _isOver = _hasInputEnded = true;
        foreach (Order loan in _loans) GiveReceipt(loan);
        _loans.Clear();
        _own.Clear();
    }
}
