using System.IO;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>How a renewed certificate of the operator reaches a machine.</summary>
public enum RenewalWay
{
    /// <summary>The operator overwrites <c>own.crt</c> and <c>own.key</c>.</summary>
    ByHand,

    /// <summary>The service reads the files where they are renewed.</summary>
    ByService,

    /// <summary>Only root may read those, so a hook of certbot copies them to <c>own.crt</c> and <c>own.key</c>.</summary>
    ByHook,
}

/// <summary>The files in which the operator has a certificate. Links in the paths are not resolved, since renewals change them.</summary>
public sealed record CertificateSource(RenewalWay Way, string CertificateFile, string KeyFile)
{
    /// <summary>The certificates of a file, without any key.</summary>
    public static string CertificatesIn(string file) => PemFile.CertificatesIn(TextOf(file));

    /// <summary>The certificate, its chain and its key as one text.</summary>
    public string Read() => CertificatesIn(CertificateFile) + PemFile.KeysIn(TextOf(KeyFile));

    private static string TextOf(string file)
    {
        string text = PemFile.Read(Files.ReadAllBytes(file));
        return PemFile.FaultOf(text) is { } fault ? throw new IOException($"{file} {fault}.") : text;
    }
}
