using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>On the primary: a client that another member relays.</summary>
/// <param name="Relay">That member.</param>
/// <param name="Token">Its secret, which is another one after each start.</param>
/// <param name="Address">The address of the client.</param>
internal sealed record RelayedClient(ClusterNode Relay, string Token, Endpoint Address)
{
    /// <summary>Whether the process of the relay has ended, or does not answer.</summary>
    public bool IsRelayLost => Relay.IsMissing || Relay.Link is not { Up: true } || HasRelayRestarted;

    public bool HasRelayRestarted => Relay.Services?.RelayToken != Token;

    public bool HasRelayLivedAfter(MonotonicMs time) => Relay.HeardAt > time && !IsRelayLost;
}
