using System;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A certificate with its key, as PEM.</summary>
internal sealed record IssuedCertificate(string Certificate, string Key, string Serial);

/// <summary>The authority of a company, or a public one, in the simulator.</summary>
internal sealed class OutsideAuthority
{
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2";

    public CertificateAuthority Root { get; } = CreateRoot();

    /// <summary>Issues a certificate for 90 days, by default only for servers.</summary>
    public IssuedCertificate Issue(string name, int daysLeft = 89, params string[] usages)
    {
        IKeySource keys = Ambient.Host!.Keys;
        using var issuer = X509Certificate2.CreateFromPem(Root.Pem, Root.Pem);
        using ECDsa key = keys.CreateKey(), issuerKey = issuer.GetECDsaPrivateKey()!;
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(name, out IPAddress? address)) names.AddIpAddress(address);
        else names.AddDnsName(name);
        var allowed = new OidCollection();
        foreach (string usage in usages is [] ? [ServerAuth] : usages) allowed.Add(new Oid(usage));
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(allowed, critical: false));
        DateTimeOffset end = Ambient.Time.GetUtcNow().AddDays(daysLeft);
        byte[] serial = [1, .. Ambient.RandomBytes(8)];
        var signer = new RepeatableSigner(issuerKey, keys);
        using X509Certificate2 issued = request.Create(issuer.SubjectName, signer, end.AddDays(-90), end, serial);
        return new IssuedCertificate(issued.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n", issued.SerialNumber);
    }

    private static CertificateAuthority CreateRoot()
    {
        IKeySource keys = Ambient.Host!.Keys;
        using ECDsa key = keys.CreateKey();
        var request = new CertificateRequest($"CN=Outside {Convert.ToHexString(Ambient.RandomBytes(6))}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        DateTimeOffset start = Ambient.Time.GetUtcNow().AddYears(-1);
        byte[] serial = [1];
        using X509Certificate2 root =
            request.Create(request.SubjectName, new RepeatableSigner(key, keys), start, start.AddYears(9), serial);
        return CertificateAuthority.Parse($"{root.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
    }
}
