using System;
using System.IO;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Processes;

/// <summary>A certificate authority with a folder of its own, where it puts the certificates that tests ask for.</summary>
public sealed class Certificates : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _authority;
    private int _serial;
    private (string Certificate, string Key)? _server;

    public Certificates(string name = "Test CA")
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(100));
        File.WriteAllText(Authority, _authority.ExportCertificatePem());
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("hexad-certificates-").FullName;

    /// <summary>The file with the certificate of the authority.</summary>
    public string Authority => Path.Combine(Folder, "ca.crt");

    /// <summary>The options that give a server its certificate and this authority.</summary>
    public string[] ServerOptions
    {
        get
        {
            // Once: a server that has just been started may be reading the files.
            (string certificate, string key) = _server ??= Issue("server");
            return ["--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file", Authority];
        }
    }

    /// <summary>Makes a certificate and its key; returns the files. An earlier one of this name is replaced.</summary>
    public (string Certificate, string Key) Issue(string name, string? uri = null, double validDays = 30, string? password = null,
        string? commonName = null, string? host = null)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = new X500DistinguishedNameBuilder();
        subject.AddOrganizationName("Test");
        subject.AddCommonName(commonName ?? name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name + ".example");
        if (IPAddress.TryParse(host, out IPAddress? address)) names.AddIpAddress(address);
        else if (host is not null) names.AddDnsName(host);
        if (uri is not null) names.AddUri(new Uri(uri));
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 issued = request.Create(_authority, DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(validDays), [1, (byte)(++_serial >> 8), (byte)_serial]);
        (string certificate, string keyFile) = (Path.Combine(Folder, name + ".crt"), Path.Combine(Folder, name + ".key"));
        File.WriteAllText(certificate, issued.ExportCertificatePem());
        File.WriteAllText(keyFile, password is null ? key.ExportPkcs8PrivateKeyPem() : key.ExportEncryptedPkcs8PrivateKeyPem(password,
            new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000)));
        return (certificate, keyFile);
    }

    public void Dispose()
    {
        _authority.Dispose();
        _key.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
