namespace Hexad.Options;

/// <summary>The port of the bus and the address of outgoing connections, as they follow from the options.</summary>
public static class LocalAddresses
{
    extension(NodeOptions options)
    {
        /// <summary>The port that the cluster bus listens on.</summary>
        public int BusPort =>
            options.ClusterPort != 0 ? options.ClusterPort : (options.TlsCluster ? options.TlsPort : options.Port) + 10_000;

        /// <summary>
        /// The address that this node's own connections leave from, so that others see where it is: bind-source-addr, else the only address
        /// of bind. Empty if there is neither.
        /// </summary>
        public string SourceAddress
        {
            get
            {
                if (!string.IsNullOrEmpty(options.BindSourceAddress)) return options.BindSourceAddress;
                string only = options.Bind.Addresses is [string address] ? address.TrimStart('-') : "";
                return only is "*" or "::*" or "0.0.0.0" or "::" ? "" : only;
            }
        }
    }
}
