using System;
using System.IO;
using System.Linq;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;

namespace Hexad.Tls;

/// <summary>
/// A context of the portable host, for SslStream. The system chooses the ciphers, and sessions are not resumed. As with OpenSSL, a peer is
/// trusted for its authority, whatever its name is, and nothing is downloaded.
/// </summary>
internal sealed class PortableContext : TlsContext
{
    private const string BadAuthority = "Failed to configure CA certificate(s) file/directory";

    private readonly TlsContextOptions _options;
    private readonly SslProtocols _protocols;
    private readonly SslStreamCertificateContext? _identity, _sniIdentity;
    private readonly X509Certificate2Collection _authorities = [];

    private PortableContext(TlsContextOptions options)
    {
        _options = options;
        _protocols = ProtocolsOf(options.Protocols);
        if (options.CertificateFile is { } certificate)
            _identity = Identity(certificate, options.KeyFile ?? certificate, options.KeyPassword);
        if (options.ForSni() is { CertificateFile: { } second })
            _sniIdentity = Identity(second, options.SniKeyFile ?? second, options.KeyPassword);
        if (options.AuthorityFile is { } file) _authorities.AddRange(PortableCertificates.Load(file, BadAuthority));
        if (options.AuthorityFile is not null && _authorities.Count == 0) throw new TlsException($"{BadAuthority}: no certificate found");
        if (options.AuthorityFolder is not { } folder) return;
        foreach (string found in HashedFiles(folder)) _authorities.AddRange(PortableCertificates.Load(found, BadAuthority));
    }

    public override CertificateInfo? Certificate => _identity is null ? null : PortableCertificates.InfoOf(_identity.TargetCertificate);

    public override CertificateInfo? SniCertificate =>
        _sniIdentity is null ? null : PortableCertificates.InfoOf(_sniIdentity.TargetCertificate);

    internal static TlsContext Load(TlsContextOptions options)
    {
        if (OperatingSystem.IsMacOS() && ProtocolsOf(options.Protocols) == SslProtocols.Tls13)
            throw new TlsException("On macOS, .NET has no TLS 1.3. Add TLSv1.2 to tls-protocols.");
        string? lacking = options switch
        {
            { Ciphers: not null } => "tls-ciphers",
            { CipherSuites: not null } => "tls-ciphersuites",
            { DhParametersFile: not null } => "tls-dh-params-file",
            { PrefersServerCiphers: true } => "tls-prefer-server-ciphers",
            _ => null,
        };
        return lacking is null ? new PortableContext(options)
            : throw new TlsException($"The option {lacking} needs Linux: on the portable host, the system chooses the ciphers.");
    }

    // Open connections may still use the certificates, so the garbage collector frees them.
    public override void Dispose()
    {
    }

    internal override TlsConnection Accept(PeerCheck check) => new PortableConnection(check, namesPeer: true, (stream, verify) =>
        stream.AuthenticateAsServerAsync((_, hello, _, _) => ValueTask.FromResult(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = IdentityFor(hello.ServerName),
            ClientCertificateRequired = check != PeerCheck.None,
            EnabledSslProtocols = _protocols,
            AllowTlsResume = false,
            AllowRenegotiation = false,
            CertificateChainPolicy = Policy(),
            RemoteCertificateValidationCallback = verify,
        }), state: null));

    internal override TlsConnection Connect(string? serverName) =>
        new PortableConnection(_options.VerifiesServer ? PeerCheck.Required : PeerCheck.None, namesPeer: false, (stream, verify) =>
            stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = serverName ?? "",
                ClientCertificateContext = _identity,
                EnabledSslProtocols = _protocols,
                AllowTlsResume = false,
                AllowRenegotiation = false,
                CertificateChainPolicy = Policy(),
                RemoteCertificateValidationCallback = verify,
            }));

    private SslStreamCertificateContext? IdentityFor(string name) =>
        Uri.CheckHostName(name) == UriHostNameType.Dns && _sniIdentity?.TargetCertificate.MatchesHostname(name) == true
            ? _sniIdentity : _identity;

    private X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (_options.TrustsSystem && _authorities.Count == 0) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(_authorities);
        return policy;
    }

    // SslProtocols has two bits for each version, from 0xC0 on.
#pragma warning disable CA5397 // The versions are those that tls-protocols names.
    private static SslProtocols ProtocolsOf(string? protocols) => protocols is null ? SslProtocols.None
        : (SslProtocols)VersionsIn(protocols).Aggregate(0, static (all, version) => all | (0xC0 << (2 * version)));
#pragma warning restore CA5397

    // OpenSSL uses only the files with names such as 1a2b3c4d.0.
    private static string[] HashedFiles(string folder) =>
        Directory.Exists(folder) ? Array.FindAll(Directory.GetFiles(folder, "????????.*"), static file =>
            Path.GetFileName(file) is { Length: > 9 } name && name[..8].All(char.IsAsciiHexDigit) && name[9..].All(char.IsAsciiDigit)) : [];

    private static SslStreamCertificateContext Identity(string certificate, string key, string? password)
    {
        string failed = "Failed to load certificate: " + certificate;
        X509Certificate2Collection chain = PortableCertificates.Load(certificate, failed);
        if (chain.Count == 0) throw new TlsException($"{failed}: no certificate found");
        chain.RemoveAt(0);
        try
        {
            string certificateText = PortableCertificates.TextOf(certificate), keyText = PortableCertificates.TextOf(key);
            bool isEncrypted = keyText.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
            X509Certificate2 own = isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(certificateText, keyText, password)
                : X509Certificate2.CreateFromPem(certificateText, keyText);
            return SslStreamCertificateContext.Create(OperatingSystem.IsWindows() ? WithStoredKey(own) : own, chain, offline: true);
        }
        catch (Exception e) when (PortableCertificates.IsBadFile(e))
        {
            throw new TlsException($"Failed to load private key: {key}: {e.Message}");
        }
    }

    // The TLS of Windows cannot use a key that is only in the memory of this process. The copy has it in the user's profile until it is
    // disposed, and no finalizer runs when the process ends.
    private static X509Certificate2 WithStoredKey(X509Certificate2 inMemory)
    {
        using (inMemory)
        {
            X509Certificate2 stored = X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), null);
            AppDomain.CurrentDomain.ProcessExit += (_, _) => stored.Dispose();
            return stored;
        }
    }
}
