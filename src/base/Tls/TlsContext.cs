using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;

using Hexad.Core;

namespace Hexad.Tls;

/// <summary>The settings of one side of TLS connections.</summary>
public sealed record TlsContextOptions
{
    /// <summary>Whether it accepts connections.</summary>
    public bool IsServer { get; init; }

    /// <summary>The file with its certificate, and those between it and the authority.</summary>
    public string? CertificateFile { get; init; }

    public string? KeyFile { get; init; }

    public string? KeyPassword { get; init; }

    /// <summary>A second certificate of a server, for clients that ask for one of its names (SNI).</summary>
    public string? SniCertificateFile { get; init; }

    public string? SniKeyFile { get; init; }

    /// <summary>The file with the certificates of trusted authorities.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>The directory with the certificates of trusted authorities, whose names are their hashes (<c>openssl rehash</c>).</summary>
    public string? AuthorityFolder { get; init; }

    /// <summary>Whether the authorities that this machine trusts are trusted, too.</summary>
    public bool TrustsSystem { get; init; }

    /// <summary>Whether the certificate of the server is verified. Only for clients: a server decides that for each connection.</summary>
    public bool VerifiesServer { get; init; } = true;

    /// <summary>Names of versions, separated by spaces; null: 1.2 and 1.3.</summary>
    public string? Protocols { get; init; }

    public string? Ciphers { get; init; }

    public string? CipherSuites { get; init; }

    public bool PrefersServerCiphers { get; init; }

    public string? DhParametersFile { get; init; }

    /// <summary>Whether clients can resume sessions.</summary>
    public bool AllowsResumption { get; init; }

    /// <summary>The number of sessions that are kept for that; 0: no limit.</summary>
    public int SessionCacheEntries { get; init; }

    public int SessionSeconds { get; init; }

    /// <summary>The same with the second certificate in place of the first; null if there is none.</summary>
    internal TlsContextOptions? ForSni() => !IsServer || SniCertificateFile is null ? null
        : this with { CertificateFile = SniCertificateFile, KeyFile = SniKeyFile, SniCertificateFile = null };
}

/// <summary>
/// Certificates, keys and rules for new connections. It cannot be changed: new settings need another one. Connections keep what
/// they need of it, so it can be disposed at any time. Sessions can be resumed only with the context that has created them.
/// </summary>
public abstract class TlsContext : IDisposable
{
    private static readonly string[] Versions = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];

    /// <summary>False in the native program for Linux, which SslStream would make 3 MB larger (<c>src/Hexad/Native.targets</c>).</summary>
    [FeatureSwitchDefinition("Hexad.Tls.HasSslStream")]
    internal static bool HasSslStream => !AppContext.TryGetSwitch("Hexad.Tls.HasSslStream", out bool has) || has;

    /// <summary>Its own certificate, or null. Any thread may read it, also after <see cref="Dispose"/>.</summary>
    public abstract CertificateInfo? Certificate { get; }

    /// <summary>That of <see cref="TlsContextOptions.SniCertificateFile"/>, or null.</summary>
    public abstract CertificateInfo? SniCertificate { get; }

    /// <summary>Reads the files of <paramref name="options"/>.</summary>
    /// <exception cref="TlsException">That failed, an option is invalid, or OpenSSL is missing.</exception>
    public static TlsContext Create(TlsContextOptions options)
    {
        if (Platform.IsNative) return OpenSslContext.Load(options);
        if (HasSslStream) return PortableContext.Load(options);
        throw new TlsException($"This program has TLS only on the native host. Unset {Platform.Variable}, or use a build for .NET.");
    }

    /// <inheritdoc/>
    public abstract void Dispose();

    internal abstract TlsConnection Accept(PeerCheck check);

    internal abstract TlsConnection Connect(string? serverName);

    /// <summary>The minor numbers of the versions in <see cref="TlsContextOptions.Protocols"/>.</summary>
    private protected static int[] VersionsIn(string protocols) =>
        Array.ConvertAll(protocols.Split(' ', StringSplitOptions.RemoveEmptyEntries), static name =>
            Array.FindIndex(Versions, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var version ? version
            : throw new TlsException("Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'."));
}

/// <summary>What INFO shows of a certificate.</summary>
public sealed record CertificateInfo(string Serial, long StartsAtSeconds, long ExpiresAtSeconds)
{
    /// <summary>The certificates in a PEM file.</summary>
    public static List<CertificateInfo> Read(string file)
    {
        if (Platform.IsNative) return OpenSslCertificates.Read(file);
        if (TlsContext.HasSslStream) return PortableCertificates.Read(file);
        throw new TlsException("This program has TLS only on the native host.");
    }
}

/// <summary>The names in the verified certificate of a peer.</summary>
/// <param name="CommonName">The common name (CN) of its subject; null if there is none.</param>
/// <param name="Uris">The URIs among its alternative names.</param>
public sealed record CertificateNames(string? CommonName, string[] Uris);
