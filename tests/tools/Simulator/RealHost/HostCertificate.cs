using System;
using System.IO;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Simulator.RealHost;

/// <summary>The certificate of the node, which is its own CA. RSA's signatures have one length, so a seed repeats its schedule.</summary>
internal static class HostCertificate
{
    private static readonly Lazy<string> Pem = new(Create);

    /// <summary>Writes it and its key to one file, and returns the path.</summary>
    public static string WriteTo(string directory)
    {
        string path = Path.Combine(directory, "node.pem");
        File.WriteAllText(path, Pem.Value);
        return path;
    }

    private static string Create()
    {
        using var key = RSA.Create(2048);
        var name = new X500DistinguishedName("CN=node");
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 certificate = request.Create(name, X509SignatureGenerator.CreateForRSA(key, RSASignaturePadding.Pkcs1),
            DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200), serialNumber: [1]);
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }
}
