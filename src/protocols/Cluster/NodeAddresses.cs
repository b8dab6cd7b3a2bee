using Hexad.Options;

namespace Hexad.Cluster;

/// <summary>Where a node can be reached, as its options say: what it announces to others.</summary>
public static class NodeAddresses
{
    extension(NodeOptions options)
    {
        /// <summary>The port for clients that others should use.</summary>
        public int AnnouncedPort => options.ClusterAnnouncePort != 0 ? options.ClusterAnnouncePort : options.Port;

        /// <summary>The TLS port for clients that others should use.</summary>
        public int AnnouncedTlsPort => options.ClusterAnnounceTlsPort != 0 ? options.ClusterAnnounceTlsPort : options.TlsPort;

        /// <summary>The bus port that others should use.</summary>
        public int AnnouncedBusPort => options.ClusterAnnounceBusPort != 0 ? options.ClusterAnnounceBusPort : options.BusPort;

        /// <summary>What this node announces besides its address and ports.</summary>
        public Announcement Announced => new()
        {
            Hostname = options.ClusterAnnounceHostname ?? "",
            HumanName = options.ClusterAnnounceHumanName ?? "",
            Machine = options.ClusterMachine ?? "",
            Zone = ZoneText.Shorten(options.AvailabilityZone),
            ClientAddressV4 = options.ClusterAnnounceClientIpV4 ?? "",
            ClientAddressV6 = options.ClusterAnnounceClientIpV6 ?? "",
            ClientPort = options.ClusterAnnounceClientPort,
            ClientTlsPort = options.ClusterAnnounceClientTlsPort,
        };
    }
}
