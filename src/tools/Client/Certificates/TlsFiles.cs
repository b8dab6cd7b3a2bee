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
            using X509Certificate2 certificate = WithKey(Files.ReadAllText(CertificateFile), Files.ReadAllText(KeyFile));
            DateTimeOffset from = certificate.NotBefore, until = certificate.NotAfter;
            if (now < from || now > until) return $"{CertificateFile} is valid from {from:u} until {until:u}, but the clock shows {now:u}.";
            if (!Allows(certificate, CertificateAuthority.ServerUsage) || !Allows(certificate, CertificateAuthority.ClientUsage))
                return $"{CertificateFile} needs the extended key usages serverAuth and clientAuth, since nodes connect to each other.";
            string[] own = NamesOf(certificate);
            if (names.FirstOrDefault(name => !own.Contains(name) && !Matches(certificate, name)) is { } missing)
                return $"{CertificateFile} lacks the alternative name {missing}. It has: {string.Join(", ", own.DefaultIfEmpty("none"))}.";
            return WhyUntrusted(certificate, now);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return $"Cannot use {CertificateFile} with the key {KeyFile} and the authority {AuthorityFile}: {e.Message}";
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

    private static bool Matches(X509Certificate2 certificate, string name) =>
        Uri.CheckHostName(name) != UriHostNameType.Unknown && certificate.MatchesHostname(name, allowCommonName: false);

    private static bool Allows(X509Certificate2 certificate, string usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(usages => usages.EnhancedKeyUsages[usage] is not null);

    private string? WhyUntrusted(X509Certificate2 certificate, DateTimeOffset now)
    {
        using var chain = new X509Chain();
        X509ChainPolicy policy = chain.ChainPolicy;
        (policy.TrustMode, policy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
        (policy.DisableCertificateDownloads, policy.VerificationTime) = (true, now.UtcDateTime);
        policy.CustomTrustStore.ImportFromPem(Files.ReadAllText(AuthorityFile));
        policy.ExtraStore.ImportFromPem(Files.ReadAllText(CertificateFile));
        return chain.Build(certificate) ? null : $"{CertificateFile} does not lead to a root certificate in {AuthorityFile}: "
            + $"{string.Join("; ", chain.ChainStatus.Select(static status => status.StatusInformation.Trim()))}.";
    }
}
