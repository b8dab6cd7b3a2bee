using System;
using System.Collections.Generic;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Client;

/// <summary>
/// A cluster's own certificate authority (CA). Its certificates have what strict verifiers demand: alternative names, key usages, and
/// identifiers of both keys. All keys are ECDSA P-256.
/// </summary>
public sealed class CertificateAuthority
{
    /// <summary>The lifetime of a machine's certificate.</summary>
    public const int CertificateDays = 365;

    internal const string ServerUsage = "1.3.6.1.5.5.7.3.1", ClientUsage = "1.3.6.1.5.5.7.3.2";
    private const int AuthorityYears = 20;

    // A client whose clock is behind must accept a new certificate.
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    private CertificateAuthority(X509Certificate2 certificate)
    {
        using ECDsa key = certificate.GetECDsaPrivateKey() ?? throw new CryptographicException("The authority has no ECDSA key.");
        CertificatePem = certificate.ExportCertificatePem() + "\n";
        Pem = CertificatePem + key.ExportPkcs8PrivateKeyPem() + "\n";
        (Name, Expiration) = (certificate.Subject, certificate.NotAfter);
    }

    /// <summary>The certificate and the private key. It is a secret.</summary>
    public string Pem { get; }

    /// <summary>The certificate alone, for clients.</summary>
    public string CertificatePem { get; }

    /// <summary>The subject, which no other authority has.</summary>
    public string Name { get; }

    public DateTimeOffset Expiration { get; }

    public static CertificateAuthority Create(DateTimeOffset now)
    {
        using ECDsa key = NewKey();
        var request = new CertificateRequest($"CN=Hexad CA {Convert.ToHexString(Ambient.RandomBytes(6))}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using X509Certificate2 signed = Sign(request, request.SubjectName, key, now - Backdating, now.AddYears(AuthorityYears));
        using X509Certificate2 certificate = signed.CopyWithPrivateKey(key);
        return new CertificateAuthority(certificate);
    }

    /// <summary>Reads a <see cref="Pem"/>.</summary>
    /// <exception cref="CryptographicException">The text is no certificate with its key.</exception>
    public static CertificateAuthority Parse(string pem)
    {
        using X509Certificate2 certificate = TlsFiles.WithKey(pem, pem);
        return new CertificateAuthority(certificate);
    }

    /// <summary>The SHA-256 fingerprint of the first certificate in a text.</summary>
    /// <exception cref="CryptographicException">The text has no certificate.</exception>
    public static byte[] HashOf(string certificatePem)
    {
        using var certificate = X509Certificate2.CreateFromPem(certificatePem);
        return certificate.GetCertHash(HashAlgorithmName.SHA256);
    }

    /// <summary>Whether a certificate can have this name: an IP address, or a host name that may begin with <c>*.</c>.</summary>
    public static bool IsName(string name) => IPAddress.TryParse(name, out _)
        || IsHostName(name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name);

    /// <summary>Returns a new certificate for servers and clients, followed by that of the authority and by the new private key.</summary>
    /// <exception cref="CryptographicException">The authority is not valid at this time, or a name is invalid.</exception>
    public string Issue(IEnumerable<string> names, DateTimeOffset now)
    {
        using X509Certificate2 issuer = TlsFiles.WithKey(Pem, Pem);
        DateTimeOffset start = issuer.NotBefore, from = now - Backdating, until = now.AddDays(CertificateDays);
        if (now < start || now >= Expiration)
            throw new CryptographicException($"The authority is valid from {start:u} until {Expiration:u}, but the clock shows {now:u}.");
        using ECDsa key = NewKey();
        var request = new CertificateRequest("CN=Hexad machine", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerUsage), new Oid(ClientUsage)], critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        request.CertificateExtensions.Add(AlternativeNames(names));
        using ECDsa issuerKey = issuer.GetECDsaPrivateKey()!;
        using X509Certificate2 issued =
            Sign(request, issuer.SubjectName, issuerKey, from > start ? from : start, until < Expiration ? until : Expiration);
        return $"{issued.ExportCertificatePem()}\n{CertificatePem}{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    // A certificate has the ASCII form, which not every name of a URI has.
    private static bool IsHostName(string name)
    {
        try
        {
            return Uri.CheckHostName(name) == UriHostNameType.Dns && new IdnMapping().GetAscii(name).Length > 0;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    private static ECDsa NewKey() => Ambient.Host?.Keys.CreateKey() ?? ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static X509Certificate2 Sign(
        CertificateRequest request, X500DistinguishedName issuer, ECDsa key, DateTimeOffset from, DateTimeOffset until)
    {
        X509SignatureGenerator signer = Ambient.Host?.Keys.SignerOf(key) ?? X509SignatureGenerator.CreateForECDsa(key);
        byte[] serial = [1, .. Ambient.RandomBytes(15)];
        return request.Create(issuer, signer, from, until, serial);
    }

    private static X509Extension AlternativeNames(IEnumerable<string> names)
    {
        var builder = new SubjectAlternativeNameBuilder();
        foreach (string name in names)
        {
            if (!IsName(name)) throw new CryptographicException($"'{name}' is neither a host name nor an IP address.");
            if (IPAddress.TryParse(name, out IPAddress? address)) builder.AddIpAddress(address);
            else builder.AddDnsName(name);
        }

        return builder.Build();
    }
}
