// Costs: five calls of OpenSSL for a request and its reply, and a copy of each record on both ways. The input buffer grows to the longest
// part that is fed, the output buffer to what is written before it is taken: keep both at the length of a record.
using System;
using System.Net;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Tls;

/// <summary>A connection of the native host: OpenSSL reads from and writes to two memory buffers.</summary>
internal sealed unsafe class OpenSslConnection : TlsConnection
{
    private readonly bool _isServer;
    private nint _ssl;
    private nint _input;
    private nint _output;
    private nint _sniContext;
    private bool _hasBadName;

    private OpenSslConnection(OpenSslContext context, bool isServer)
    {
        _isServer = isServer;
        _ssl = OpenSsl.New(context.Handle);
        Invariant.That(_ssl != 0);
        _input = OpenSsl.NewBuffer(OpenSsl.MemoryBuffers());
        _output = OpenSsl.NewBuffer(OpenSsl.MemoryBuffers());
        Invariant.That(_input != 0 && _output != 0);
        OpenSsl.SetBuffers(_ssl, _input, _output);
    }

    internal static TlsConnection OfServer(OpenSslContext context, PeerCheck check)
    {
        var connection = new OpenSslConnection(context, isServer: true);
        int mode = check switch
        {
            PeerCheck.None => OpenSsl.VerifyNone,
            PeerCheck.Optional => OpenSsl.VerifyPeer,
            _ => OpenSsl.VerifyRequired,
        };
        OpenSsl.SetVerificationOf(connection._ssl, mode, 0);
        // A resumed session is not checked again, and all ports share the context. So it resumes only under the check that it has passed.
        byte scope = (byte)mode;
        int isScoped = OpenSsl.SetSessionScopeOf(connection._ssl, &scope, 1);
        Invariant.That(isScoped == 1);
        OpenSsl.BeServer(connection._ssl);
        if (context.Sni is null) return connection;
        // A reload may dispose of the context before the hello is read.
        connection._sniContext = context.Sni.Handle;
        OpenSsl.KeepContext(connection._sniContext);
        int result = OpenSsl.Attach(connection._ssl, 0, connection._sniContext);
        Invariant.That(result == 1);
        return connection;
    }

    /// <summary>OpenSSL calls it with a client's hello, if the server has a second certificate.</summary>
    [UnmanagedCallersOnly]
    internal static int ChooseCertificate(nint ssl, nint alert, nint argument)
    {
        nint second = OpenSsl.Attached(ssl, 0);
        byte* name = OpenSsl.RequestedName(ssl, 0);
        bool matches = name != null && OpenSsl.HasHost(OpenSsl.OwnCertificate(second), name, 0, 0, 0) == 1;
        return matches && OpenSsl.ChangeContext(ssl, second) != 0 ? OpenSsl.NameAccepted : OpenSsl.NameIgnored;
    }

    internal static TlsConnection OfClient(OpenSslContext context, string? serverName)
    {
        var connection = new OpenSslConnection(context, isServer: false);
        if (serverName is not null) OpenSsl.Control(connection._ssl, OpenSsl.CtrlSetServerName, 0, serverName);
        OpenSsl.BeClient(connection._ssl);
        return connection;
    }

    public override bool IsResumed => OpenSsl.IsResumed(_ssl) == 1;

    public override bool HasInput => OpenSsl.LengthOf(_input) > 0;

    public override int OutputLength => (int)OpenSsl.LengthOf(_output);

    public override void RequireName(string host) => _hasBadName = IsBadName(host) || OpenSsl.SetExpectedHost(_ssl, host) != 1;

    public override bool ServerHasName(string host)
    {
        nint certificate = IsBadName(host) ? 0 : OpenSsl.PeerCertificate(_ssl);
        if (certificate == 0) return false;
        byte[] name = IPAddress.TryParse(host, out IPAddress? address) ? address.GetAddressBytes() : LosslessUtf8.GetBytes(host);
        int result;
        fixed (byte* start = name)
        {
            result = address is null ? OpenSsl.HasHost(certificate, start, (nuint)name.Length, 0, 0)
                : OpenSsl.HasAddress(certificate, start, (nuint)name.Length, 0);
        }

        OpenSsl.FreeCertificate(certificate);
        return result == 1;
    }

    public override void OmitTickets() => OpenSsl.SetTicketCountOf(_ssl, 0);

    public override void Feed(ReadOnlySpan<byte> received)
    {
        fixed (byte* start = received)
        {
            long taken = OpenSsl.Fill(_input, start, received.Length);
            Invariant.That(taken == received.Length);
        }
    }

    public override int Take(Span<byte> target)
    {
        fixed (byte* start = target) return Math.Max(0, OpenSsl.Take(_output, start, target.Length));
    }

    public override HandshakeState Handshake()
    {
        if (_hasBadName)
        {
            Fault = "no certificate can have that host name";
            return HandshakeState.Failed;
        }

        int result = OpenSsl.Handshake(_ssl);
        if (result == 1) return CheckPeer() ? HandshakeState.Done : HandshakeState.Failed;
        if (OpenSsl.ErrorOf(_ssl, result) == OpenSsl.ErrorWantRead) return HandshakeState.Waits;
        Fault = ReasonOfFailure();
        return HandshakeState.Failed;
    }

    public override int Read(Span<byte> plain)
    {
        Invariant.That(plain.Length >= RecordBytes);
        int result;
        fixed (byte* start = plain) result = OpenSsl.Read(_ssl, start, plain.Length);
        if (result > 0) return result;
        int error = OpenSsl.ErrorOf(_ssl, result);
        if (error == OpenSsl.ErrorWantRead) return NeedsInput;
        if (error == OpenSsl.ErrorClosed) return Closed;
        Fault = OpenSslErrors.TakeReason();
        return Failed;
    }

    public override bool Write(ReadOnlySpan<byte> plain)
    {
        int result;
        fixed (byte* start = plain) result = OpenSsl.Write(_ssl, start, plain.Length);
        if (result == plain.Length) return true;
        Fault = OpenSslErrors.TakeReason();
        return false;
    }

    public override void End()
    {
        if (OpenSsl.End(_ssl) < 0) OpenSsl.ClearErrors();
    }

    public override void Dispose()
    {
        if (_ssl != 0) OpenSsl.Free(_ssl);
        if (_sniContext != 0) OpenSsl.FreeContext(_sniContext);
        _ssl = _input = _output = _sniContext = 0;
    }

    // OpenSSL takes an empty name for none, and one with a leading dot for all names below it.
    private static bool IsBadName(string host) => host is "" or ['.', ..] || host.Contains('\0');

    // A resumed session was verified when it began. Its certificate may have expired since.
    private bool CheckPeer()
    {
        nint certificate = OpenSsl.PeerCertificate(_ssl);
        if (certificate == 0) return true;
        bool isValid = !IsResumed || OpenSsl.CompareToNow(OpenSsl.ExpiryOf(certificate)) > 0;
        if (!isValid) Fault = "the certificate of the resumed session has expired";
        else if (_isServer && OpenSsl.VerificationOf(_ssl) == 0) Peer = OpenSslCertificates.NamesOf(certificate);
        OpenSsl.FreeCertificate(certificate);
        return isValid;
    }

    private string ReasonOfFailure()
    {
        string reason = OpenSslErrors.TakeReason();
        long verification = OpenSsl.VerificationOf(_ssl);
        return verification == 0 ? reason : $"{reason} ({Marshal.PtrToStringUTF8((nint)OpenSsl.VerificationText(verification))})";
    }
}
