using System;

namespace Hexad.Serving.Seam;

/// <summary>The options for TLS when the work was submitted. Paths may be relative to the working directory of the node.</summary>
public sealed record TlsSettings
{
    public string? CertificateFile { get; init; }

    public string? KeyFile { get; init; }

    public string? KeyPassword { get; init; }

    /// <summary>The certificate for connections that this node opens; null: <see cref="CertificateFile"/>.</summary>
    public string? ClientCertificateFile { get; init; }

    public string? ClientKeyFile { get; init; }

    public string? ClientKeyPassword { get; init; }

    /// <summary>The certificate for clients that ask for one of its names.</summary>
    public string? SniCertificateFile { get; init; }

    public string? SniKeyFile { get; init; }

    public string? DhParametersFile { get; init; }

    public string? AuthorityFile { get; init; }

    public string? AuthorityFolder { get; init; }

    public Options.TlsClientAuth ClientAuthentication { get; init; }

    /// <summary>Whether the certificates of other nodes are verified.</summary>
    public bool ConnectsToNodes { get; init; }

    public string? Protocols { get; init; }

    public string? Ciphers { get; init; }

    public string? CipherSuites { get; init; }

    public bool PrefersServerCiphers { get; init; }

    public bool AllowsResumption { get; init; }

    public int SessionCacheEntries { get; init; }

    public int SessionSeconds { get; init; }
}

/// <summary>What INFO shows of a certificate: its serial number in hexadecimal digits, when it expires, and its whole lifetime.</summary>
public sealed record TlsCertificate(string Serial, long ExpiresAtSeconds, long LifetimeSeconds);

/// <summary>
/// Loads certificates and keys. If that succeeds, new connections use them, and sessions of earlier ones cannot be resumed any more.
/// Existing connections stay as they are.
/// </summary>
public sealed class TlsWork : Work
{
    public required TlsSettings Settings { get; init; }

    /// <summary>Whether nothing is done if the files have the same content as the last time.</summary>
    public bool OnlyIfChanged { get; init; }

    /// <summary>Set by the host: why the settings cannot be used; null if they are used now.</summary>
    public string? Error { get; set; }

    /// <summary>Set by the host: whether <see cref="OnlyIfChanged"/> was set and nothing has changed.</summary>
    public bool IsUnchanged { get; set; }

    /// <summary>Set by the host: the certificate of this node.</summary>
    public TlsCertificate? Server { get; set; }

    /// <summary>Set by the host: that of <see cref="TlsSettings.ClientCertificateFile"/>, if there is one.</summary>
    public TlsCertificate? Client { get; set; }

    /// <summary>Set by the host: that of <see cref="TlsSettings.SniCertificateFile"/>, if there is one.</summary>
    public TlsCertificate? Sni { get; set; }

    /// <summary>Set by the host: that of the trusted authority which expires first.</summary>
    public TlsCertificate? Authority { get; set; }

    /// <summary>The state of the host for the work.</summary>
    public object? HostState { get; set; }
}

/// <summary>The names in the verified TLS certificate of a client.</summary>
/// <param name="CommonName">The common name (CN) of its subject; null if there is none.</param>
/// <param name="Uris">The URIs among its alternative names.</param>
public sealed record PeerNames(string? CommonName, string[] Uris);
