// One TLS connection, without a socket: OpenSSL reads from and writes to two memory buffers, and their owner moves the bytes.
//
//   socket ─▶ Feed ─▶ [input] ─▶ Read  ─▶ plain text
//   socket ◀─ Take ◀─ [output] ◀─ Write ◀─ plain text
//
// Only one thread may use it at a time. While Handshake runs on a worker, the worker owns it.
//
// Costs: five calls of OpenSSL for a request and its reply, and a copy of each record on both ways. The input buffer grows to the longest
// part that is fed, the output buffer to what is written before it is taken: keep both at the length of a record.
using System;
using System.Runtime.InteropServices;

using Hexad.Core;

namespace Hexad.Tls;

/// <summary>How far a handshake is.</summary>
public enum HandshakeState
{
    /// <summary>It needs bytes of the peer.</summary>
    Waits,

    /// <summary>Data can be exchanged.</summary>
    Done,

    /// <summary>It failed; see <see cref="TlsConnection.Fault"/>. The last output may explain that to the peer.</summary>
    Failed,
}

/// <summary>Whether the peer of an accepted connection must have a certificate.</summary>
public enum PeerCheck
{
    None,
    Optional,
    Required,
}

/// <summary>A TLS connection over memory buffers.</summary>
public sealed unsafe class TlsConnection : IDisposable
{
    /// <summary>The maximum length of the data in a record.</summary>
    public const int RecordBytes = 16 * 1024;

    /// <summary>The maximum by which a record is longer than its data.</summary>
    public const int OverheadBytes = 256;

    /// <summary>What <see cref="Read"/> returns when more bytes of the peer are needed.</summary>
    public const int NeedsInput = 0;

    /// <summary>What <see cref="Read"/> returns when the peer has ended the connection in order.</summary>
    public const int Closed = -1;

    /// <summary>What <see cref="Read"/> returns after an error; see <see cref="Fault"/>.</summary>
    public const int Failed = -2;

    private readonly bool _isServer;
    private nint _ssl;
    private nint _input;
    private nint _output;

    private TlsConnection(TlsContext context, bool isServer)
    {
        _isServer = isServer;
        _ssl = OpenSsl.New(context.Handle);
        Invariant.That(_ssl != 0);
        _input = OpenSsl.NewBuffer(OpenSsl.MemoryBuffers());
        _output = OpenSsl.NewBuffer(OpenSsl.MemoryBuffers());
        Invariant.That(_input != 0 && _output != 0);
        OpenSsl.SetBuffers(_ssl, _input, _output);
    }

    /// <summary>The server's side of a connection.</summary>
    public static TlsConnection Accept(TlsContext context, PeerCheck check)
    {
        var connection = new TlsConnection(context, isServer: true);
        int mode = check switch
        {
            PeerCheck.None => OpenSsl.VerifyNone,
            PeerCheck.Optional => OpenSsl.VerifyPeer,
            _ => OpenSsl.VerifyRequired,
        };
        OpenSsl.SetVerificationOf(connection._ssl, mode, 0);
        OpenSsl.BeServer(connection._ssl);
        return connection;
    }

    /// <summary>The client's side of a connection. <paramref name="serverName"/> is sent to the server (SNI), unless it is null.</summary>
    public static TlsConnection Connect(TlsContext context, string? serverName)
    {
        var connection = new TlsConnection(context, isServer: false);
        if (serverName is not null) OpenSsl.Control(connection._ssl, OpenSsl.CtrlSetServerName, 0, serverName);
        OpenSsl.BeClient(connection._ssl);
        return connection;
    }

    /// <summary>Why the handshake or <see cref="Read"/> has failed.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>The names of the peer, if it has sent a certificate and that was verified. Known when the handshake is done.</summary>
    public CertificateNames? Peer { get; private set; }

    /// <summary>Whether the handshake continued an earlier session.</summary>
    public bool IsResumed => OpenSsl.IsResumed(_ssl) == 1;

    /// <summary>Whether received bytes have not been decrypted yet.</summary>
    public bool HasInput => OpenSsl.LengthOf(_input) > 0;

    /// <summary>The number of bytes that <see cref="Take"/> can return.</summary>
    public int OutputLength => (int)OpenSsl.LengthOf(_output);

    /// <summary>Adds received bytes.</summary>
    public void Feed(ReadOnlySpan<byte> received)
    {
        fixed (byte* start = received)
        {
            long taken = OpenSsl.Fill(_input, start, received.Length);
            Invariant.That(taken == received.Length);
        }
    }

    /// <summary>Moves bytes to send into <paramref name="target"/>; returns their number.</summary>
    public int Take(Span<byte> target)
    {
        fixed (byte* start = target) return Math.Max(0, OpenSsl.Take(_output, start, target.Length));
    }

    /// <summary>Continues the handshake with what has been fed. This can take milliseconds.</summary>
    public HandshakeState Handshake()
    {
        int result = OpenSsl.Handshake(_ssl);
        if (result == 1) return CheckPeer() ? HandshakeState.Done : HandshakeState.Failed;
        if (OpenSsl.ErrorOf(_ssl, result) == OpenSsl.ErrorWantRead) return HandshakeState.Waits;
        Fault = ReasonOfFailure();
        return HandshakeState.Failed;
    }

    /// <summary>
    /// Decrypts the next record into <paramref name="plain"/>, which must have room for a whole one. Returns its length,
    /// <see cref="NeedsInput"/>, <see cref="Closed"/> or <see cref="Failed"/>.
    /// </summary>
    public int Read(Span<byte> plain)
    {
        Invariant.That(plain.Length >= RecordBytes);
        int result;
        fixed (byte* start = plain) result = OpenSsl.Read(_ssl, start, plain.Length);
        if (result > 0) return result;
        int error = OpenSsl.ErrorOf(_ssl, result);
        if (error == OpenSsl.ErrorWantRead) return NeedsInput;
        if (error == OpenSsl.ErrorClosed) return Closed;
        Fault = TlsException.TakeReason();
        return Failed;
    }

    /// <summary>
    /// Decrypts records while there are any, and room for another one. Returns the length of their data. <paramref name="last"/> is the
    /// last result of <see cref="Read"/>.
    /// </summary>
    public int ReadAll(Span<byte> plain, out int last)
    {
        int length = 0;
        do
        {
            last = Read(plain[length..]);
            length += Math.Max(0, last);
        }
        while (last > 0 && plain.Length - length >= RecordBytes && HasInput);
        return length;
    }

    /// <summary>Encrypts bytes, into one record if they fit. False after an error, such as an alert of the peer.</summary>
    public bool Write(ReadOnlySpan<byte> plain)
    {
        int result;
        fixed (byte* start = plain) result = OpenSsl.Write(_ssl, start, plain.Length);
        if (result == plain.Length) return true;
        Fault = TlsException.TakeReason();
        return false;
    }

    /// <summary>Adds the notification that no more data follows to the output.</summary>
    public void End()
    {
        if (OpenSsl.End(_ssl) < 0) OpenSsl.ClearErrors();
    }

    /// <summary>Frees its memory, including both buffers.</summary>
    public void Dispose()
    {
        if (_ssl != 0) OpenSsl.Free(_ssl);
        _ssl = _input = _output = 0;
    }

    // A resumed session was verified when it began. Its certificate may have expired since.
    private bool CheckPeer()
    {
        nint certificate = OpenSsl.PeerCertificate(_ssl);
        if (certificate == 0) return true;
        bool isValid = !IsResumed || OpenSsl.CompareToNow(OpenSsl.ExpiryOf(certificate)) > 0;
        if (!isValid) Fault = "the certificate of the resumed session has expired";
        else if (_isServer && OpenSsl.VerificationOf(_ssl) == 0) Peer = CertificateNames.Of(certificate);
        OpenSsl.FreeCertificate(certificate);
        return isValid;
    }

    private string ReasonOfFailure()
    {
        string reason = TlsException.TakeReason();
        long verification = OpenSsl.VerificationOf(_ssl);
        return verification == 0 ? reason : $"{reason} ({Marshal.PtrToStringUTF8((nint)OpenSsl.VerificationText(verification))})";
    }
}
