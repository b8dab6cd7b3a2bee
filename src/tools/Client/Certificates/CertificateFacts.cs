using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Client;

/// <summary>What the first certificate of a text is for. A usage counts only if its whole chain allows it.</summary>
public sealed record CertificateFacts(IReadOnlyList<string> Names, DateTimeOffset Expiration, bool IsForServers, bool IsForClients)
{
    public IEnumerable<string> HostNames => Names.Where(static name => !IPAddress.TryParse(name, out _));

    /// <summary>Null if the text has no certificate, or a damaged one.</summary>
    public static CertificateFacts? Of(string pem)
    {
        var chain = new X509Certificate2Collection();
        bool Allows(string usage) => chain.SelectMany(static each => each.Extensions.OfType<X509EnhancedKeyUsageExtension>())
            .All(usages => usages.EnhancedKeyUsages[usage] is not null);
        try
        {
            // .NET skips a damaged block, for which OpenSSL refuses the file.
            chain.ImportFromPem(pem);
            if (chain.Count == 0 || chain.Count != pem.AsSpan().Count("BEGIN CERTIFICATE-")) return null;
            return new CertificateFacts(TlsFiles.NamesOf(chain[0]), chain[0].NotAfter,
                Allows(CertificateAuthority.ServerUsage), Allows(CertificateAuthority.ClientUsage));
        }
        catch (CryptographicException)
        {
            return null;
        }
        finally
        {
            foreach (X509Certificate2 certificate in chain) certificate.Dispose();
        }
    }
}
