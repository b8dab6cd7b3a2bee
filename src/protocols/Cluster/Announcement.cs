namespace Hexad.Cluster;

/// <summary>What a node announces besides the address and the ports that other nodes use.</summary>
public sealed record Announcement
{
    public string Hostname { get; init; } = "";
    public string HumanName { get; init; } = "";

    /// <summary>The name of its machine; empty: its address.</summary>
    public string Machine { get; init; } = "";

    /// <summary>The name of its availability zone; empty if it has none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The address for clients that have connected over IPv4; empty: the one that nodes use.</summary>
    public string ClientAddressV4 { get; init; } = "";

    /// <summary>The same for clients that have connected over IPv6.</summary>
    public string ClientAddressV6 { get; init; } = "";

    /// <summary>The port for clients; 0: the one that nodes use.</summary>
    public int ClientPort { get; init; }

    /// <summary>The port for clients that use TLS.</summary>
    public int ClientTlsPort { get; init; }
}
