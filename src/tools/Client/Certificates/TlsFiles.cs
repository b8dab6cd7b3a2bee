using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Client;

/// <summary>The full paths of the PEM files with which the nodes and tools of a machine use TLS.</summary>
public sealed record TlsFiles(string CertificateFile, string KeyFile, string AuthorityFile)
{
    /// <summary>The lines for a node's configuration. The node notices new files by itself.</summary>
    public string Config => $"tls-cert-file {Quoted(CertificateFile)}\ntls-key-file {Quoted(KeyFile)}\n"
        + $"tls-ca-cert-file {Quoted(AuthorityFile)}\ntls-auto-reload-interval 60\n";

    /// <summary>Why nodes, or clients that connect to these names, would refuse the certificate; null if they accept it.</summary>
    public string? WhyUnfit(IEnumerable<string> names, DateTimeOffset now)
    {
        try
        {
            string pem = new CertificateSource(RenewalWay.ByHand, CertificateFile, KeyFile).Read();
            var check = new CertificateCheck(CertificateSource.CertificatesIn(AuthorityFile), AuthorityFile, names, now);
            if (check.Of(pem, CertificateFile).Reason is { } reason) return reason;
            return CertificateFacts.Of(pem) is { IsForClients: true } ? null
                : $"{CertificateFile} needs the extended key usages serverAuth and clientAuth, since nodes connect to each other.";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return $"Cannot use {CertificateFile} with the key {KeyFile} and the CA {AuthorityFile}: {e.Message}";
        }
    }

    internal static string[] NamesOf(X509Certificate2 certificate) =>
    [
        .. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(static a => a.ToString()))),
    ];

    internal static X509Certificate2 WithKey(string certificatePem, string keyPem)
    {
        try
        {
            return X509Certificate2.CreateFromPem(certificatePem, keyPem);
        }
        catch (ArgumentException e)
        {
            throw new CryptographicException("The key does not match the certificate.", e);
        }
    }

    private static string Quoted(string path) => $"\"{path.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n")}\"";
}
