using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The TLS options that nodes need for an operator's own certificate.</summary>
internal static class CertificateOptions
{
    public const string Sni = "tls-sni-cert-file";

    /// <summary>The options that follow from the certificate in use.</summary>
    public static (string Name, string Value)[] Of(MachineDirectory machine)
    {
        OwnCertificate own = machine.Certificates.Own;
        // A public certificate that is damaged must not keep the nodes from starting.
        if (own.IsPublic) return own.CanBeLoaded() ? [(Sni, own.AcceptedFile)] : [];
        TlsFiles ofCluster = machine.Certificates.Files;
        return CertificateFacts.Of(own.Accepted) is { IsForClients: false }
            ? [("tls-client-cert-file", ofCluster.CertificateFile), ("tls-client-key-file", ofCluster.KeyFile)] : [];
    }
}
