namespace Hexad.Cluster;

/// <summary>The addresses and ports of nodes as a client gets them, which depends on its own connection.</summary>
/// <param name="UsesTls">Whether it has connected with TLS: it gets the ports for that.</param>
/// <param name="UsesIpV6">Whether it has connected over IPv6: it gets the addresses that are announced to such clients.</param>
public readonly record struct ClientView(bool UsesTls, bool UsesIpV6)
{
    /// <summary>The address of a node.</summary>
    public string AddressOf(ClusterNode node)
    {
        string announced = UsesIpV6 ? node.Announced.ClientAddressV6 : node.Announced.ClientAddressV4;
        return announced.Length > 0 ? announced : node.Address;
    }

    /// <summary>The port of a node.</summary>
    public int PortOf(ClusterNode node) => UsesTls ? TlsPortOf(node) : PlainPortOf(node);

    /// <summary>The port without TLS.</summary>
    public static int PlainPortOf(ClusterNode node) => node.Announced.ClientPort != 0 ? node.Announced.ClientPort : node.Port;

    /// <summary>The port with TLS.</summary>
    public static int TlsPortOf(ClusterNode node) => node.Announced.ClientTlsPort != 0 ? node.Announced.ClientTlsPort : node.TlsPort;
}
