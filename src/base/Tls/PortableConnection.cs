using System;
using System.ComponentModel;
using System.Formats.Asn1;
using System.IO;
using System.Linq;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;
using Hexad.Core;

namespace Hexad.Tls;

/// <summary>A connection of the portable host: an SslStream on a <see cref="MemoryTransport"/>.</summary>
internal sealed class PortableConnection : TlsConnection
{
    private readonly MemoryTransport _transport = new();
    private readonly SslStream _stream;
    private readonly PeerCheck _check;
    private readonly bool _namesPeer;
    private readonly Func<SslStream, RemoteCertificateValidationCallback, Task> _authenticate;
    private Task? _handshake;
    private Task<int>? _read;
    private byte[]? _plain;
    private string? _distrust, _requiredName;

    internal PortableConnection(PeerCheck check, bool namesPeer, Func<SslStream, RemoteCertificateValidationCallback, Task> authenticate)
    {
        (_check, _namesPeer, _authenticate) = (check, namesPeer, authenticate);
        _stream = new SslStream(_transport);
    }

    public override bool IsResumed => false;

    // SslStream does not show what it has buffered, so there may be input until it asks for more.
    public override bool HasInput => !_transport.NeedsInput;

    public override int OutputLength => _transport.OutputLength;

    public override void RequireName(string host) => _requiredName = host;

    public override bool ServerHasName(string host) => _stream.RemoteCertificate is { } certificate && HasName(certificate, host);

    public override void Feed(ReadOnlySpan<byte> received) => _transport.Feed(received);

    public override int Take(Span<byte> target) => _transport.Take(target);

    public override HandshakeState Handshake()
    {
        try
        {
            if (!_transport.Advance(_handshake ??= _authenticate(_stream, Verify))) return HandshakeState.Waits;
            _handshake.GetAwaiter().GetResult();
            return HandshakeState.Done;
        }
        catch (Exception e) when (Note(e))
        {
            return HandshakeState.Failed;
        }
    }

    public override int Read(Span<byte> plain)
    {
        Invariant.That(plain.Length >= RecordBytes);
        try
        {
            if (!_transport.Advance(_read ??= _stream.ReadAsync(_plain ??= new byte[RecordBytes]).AsTask())) return NeedsInput;
            int length = _read.GetAwaiter().GetResult();
            if (length == 0) return Closed;
            _read = null;
            _plain.AsSpan(0, length).CopyTo(plain);
            return length;
        }
        catch (Exception e) when (Note(e))
        {
            return Failed;
        }
    }

    public override bool Write(ReadOnlySpan<byte> plain)
    {
        try
        {
            _stream.Write(plain);
            return true;
        }
        catch (Exception e) when (Note(e))
        {
            return false;
        }
    }

    public override void End()
    {
        if (_handshake is not { IsCompletedSuccessfully: true }) return;
        try
        {
            _stream.ShutdownAsync().GetAwaiter().GetResult();
        }
        catch (Exception e) when (Note(e))
        {
            // The connection has failed before, and its peer has the alert.
        }
    }

    public override void Dispose() => _stream.Dispose();

    private static bool HasName(X509Certificate certificate, string host) =>
        Uri.CheckHostName(host) != UriHostNameType.Unknown && ((X509Certificate2)certificate).MatchesHostname(host);

    // Whether a peer can cause an exception; then it is the fault.
    private bool Note(Exception failure)
    {
        if (failure is not (AuthenticationException or IOException or InvalidOperationException or NotSupportedException
            or CryptographicException or Win32Exception or AsnContentException)) return false;
        Fault = _distrust ?? failure.GetBaseException().Message;
        return true;
    }

    private bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (_check == PeerCheck.None) return true;
        if (certificate is null)
        {
            if (_check == PeerCheck.Required) _distrust = "peer did not return a certificate";
        }
        else if ((errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) != SslPolicyErrors.None)
        {
            _distrust = $"certificate verify failed ({string.Join(", ", chain?.ChainStatus.Select(static each => each.Status) ?? [])})";
        }
        else if (_requiredName is { } name && !HasName(certificate, name))
        {
            _distrust = "certificate verify failed (hostname mismatch)";
        }
        else if (_namesPeer)
        {
            Peer = PortableCertificates.NamesOf((X509Certificate2)certificate);
        }

        return _distrust is null;
    }
}
