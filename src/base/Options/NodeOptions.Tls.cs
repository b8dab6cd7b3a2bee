// Options: encryption.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("tls-port", 0, Live = true, Updates = OptionUpdates.Tls | OptionUpdates.Cluster | OptionUpdates.ProcessTitle, Max = 65535,
        Help = "TCP port for TLS client connections. 0 means that the node does not listen for them.")]
    public partial int TlsPort { get; set; }

    [Option("tls-cert-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "File with the TLS certificate of this node.")]
    public partial string? TlsCertFile { get; set; }

    [Option("tls-key-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "File with the private key of the certificate in tls-cert-file.")]
    public partial string? TlsKeyFile { get; set; }

    [Option("tls-key-file-pass", null, Live = true, Updates = OptionUpdates.Tls, Sensitive = true,
        Help = "Passphrase of the private key in tls-key-file.")]
    public partial string? TlsKeyFilePass { get; set; }

    [Option("tls-client-cert-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "File with the TLS certificate that this node uses when it connects to other nodes. Empty means tls-cert-file.")]
    public partial string? TlsClientCertFile { get; set; }

    [Option("tls-client-key-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "File with the private key of the certificate in tls-client-cert-file.")]
    public partial string? TlsClientKeyFile { get; set; }

    [Option("tls-client-key-file-pass", null, Live = true, Updates = OptionUpdates.Tls, Sensitive = true,
        Help = "Passphrase of the private key in tls-client-key-file.")]
    public partial string? TlsClientKeyFilePass { get; set; }

    [Option("tls-sni-cert-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true, Sample = "",
        Help = "Hexad only. File with a second certificate, for clients that ask for one of its host names (SNI).")]
    public partial string? TlsSniCertFile { get; set; }

    [Option("tls-sni-key-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true, Sample = "",
        Help = "Hexad only. File with the private key of the certificate in tls-sni-cert-file. Empty means that file.")]
    public partial string? TlsSniKeyFile { get; set; }

    // A machine's service has kept a new certificate from this node, whose metrics then have the finding.
    [Option("tls-cert-refused", false, Live = true, Hidden = true)]
    public partial bool TlsCertRefused { get; set; }

    [Option("metrics-tls-only", false, Live = true,
        Help = "Hexad only. Whether the dashboard and /metrics refuse requests without TLS. A node with TLS speaks both HTTPS and HTTP at "
            + "metrics-port. The probes stay open to both.")]
    public partial bool MetricsTlsOnly { get; set; }

    [Option("tls-dh-params-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "File with Diffie-Hellman parameters, which only old versions of OpenSSL need.")]
    public partial string? TlsDhParamsFile { get; set; }

    [Option("tls-ca-cert-file", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "File with the certificates of the certificate authorities (CAs) that this node trusts.")]
    public partial string? TlsCaCertFile { get; set; }

    [Option("tls-ca-cert-dir", null, Live = true, Updates = OptionUpdates.Tls, Volatile = true,
        Help = "Directory with the certificates of the certificate authorities (CAs) that this node trusts.")]
    public partial string? TlsCaCertDirectory { get; set; }

    [Option("tls-auth-clients", TlsClientAuth.Yes, Live = true, Updates = OptionUpdates.Tls,
        Help = "Whether clients must present a TLS certificate: yes, no, or optional (it is verified if there is one).")]
    public partial TlsClientAuth TlsAuthClients { get; set; }

    [Option("tls-auth-clients-user", TlsUserField.Off, Live = true,
        Help = "Field of a client's TLS certificate with the name of its ACL user: CN (common name), URI (the first that names a user), or "
            + "off. The client needs no password then. Without such a user, or if it is off, the client is the default user, who may have "
            + "more rights.")]
    public partial TlsUserField TlsAuthClientsUser { get; set; }

    [Option("tls-auto-reload-interval", 0, Live = true, Updates = OptionUpdates.TlsInterval,
        Help = "Interval in seconds at which the node checks whether certificates and keys have changed, and loads them again. 0 means "
            + "never: they are loaded again by CONFIG SET and the signal SIGHUP.")]
    public partial int TlsAutoReloadSeconds { get; set; }

    [Option("tls-replication", false, Live = true, Updates = OptionUpdates.Tls,
        Help = "Whether a replica uses TLS to connect to its primary.")]
    public partial bool TlsReplication { get; set; }

    [Option("tls-cluster", false, Live = true, Updates = OptionUpdates.Tls | OptionUpdates.Cluster,
        Help = "Whether this node uses TLS on the cluster bus.")]
    public partial bool TlsCluster { get; set; }

    [Option("tls-protocols", null, Live = true, Updates = OptionUpdates.Tls,
        Help = "TLS versions to allow, such as \"TLSv1.2 TLSv1.3\". Empty means the default versions.")]
    public partial string? TlsProtocols { get; set; }

    [Option("tls-ciphers", null, Live = true, Updates = OptionUpdates.Tls,
        Help = "Ciphers to allow for TLS 1.2 and older. Empty means the default ciphers.")]
    public partial string? TlsCiphers { get; set; }

    [Option("tls-ciphersuites", null, Live = true, Updates = OptionUpdates.Tls,
        Help = "Cipher suites to allow for TLS 1.3. Empty means the default cipher suites.")]
    public partial string? TlsCipherSuites { get; set; }

    [Option("tls-prefer-server-ciphers", false, Live = true, Updates = OptionUpdates.Tls,
        Help = "Whether the server's order of preference for ciphers applies, instead of the client's.")]
    public partial bool TlsPreferServerCiphers { get; set; }

    [Option("tls-session-caching", true, Live = true, Updates = OptionUpdates.Tls,
        Help = "Whether clients can resume earlier TLS sessions, which makes connecting faster.")]
    public partial bool TlsSessionCaching { get; set; }

    [Option("tls-session-cache-size", 20480, Live = true, Updates = OptionUpdates.Tls,
        Help = "Maximum number of TLS sessions that are kept for clients to resume. 0 means no limit.")]
    public partial int TlsSessionCacheEntries { get; set; }

    [Option("tls-session-cache-timeout", 300, Live = true, Updates = OptionUpdates.Tls,
        Help = "Seconds after which a TLS session can no longer be resumed.")]
    public partial int TlsSessionCacheSeconds { get; set; }
}
