using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>What a node knows of the clients that it relays to the primary.</summary>
public interface IRelay
{
    /// <summary>The position for a client that has left in good order.</summary>
    const long Everything = long.MaxValue;

    /// <summary>Whether it relays any client now.</summary>
    bool HasClients { get; }

    /// <summary>The position in the primary's output for a client up to which that client's machine has acknowledged it.</summary>
    long DeliveredTo(Endpoint client);
}
