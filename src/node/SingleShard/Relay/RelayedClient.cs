using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>On the primary: a client that another member relays.</summary>
public sealed class RelayedClient(ClusterNode relay, string token, Endpoint address)
{
    /// <summary>That member.</summary>
    public ClusterNode Relay => relay;

    /// <summary>The address of the client.</summary>
    public Endpoint Address => address;

    /// <summary>The last <see cref="IRelay.DeliveredTo"/> that the relay has reported.</summary>
    public long DeliveredTo { get; set; }

    public bool HasRelayRestarted => Relay.Services?.RelayToken != Token;

    /// <summary>The secret of the relay, which is another one after each start.</summary>
    internal string Token => token;

    /// <summary>Whether the process of the relay has ended, or does not answer.</summary>
    internal bool IsRelayLost => Relay.IsMissing || Relay.Link is not { Up: true } || HasRelayRestarted;

    internal bool HasRelayLivedAfter(MonotonicMs time) => Relay.HeardAt > time && !IsRelayLost;
}
