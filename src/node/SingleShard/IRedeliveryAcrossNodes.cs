using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>What <see cref="Redelivery"/> needs in a sharded cluster, where workers are on other nodes, and lists can leave.</summary>
public interface IRedeliveryAcrossNodes
{
    /// <summary>
    /// The node of the worker that the running pop is for, its id there, and its session here if it has one. Null if the pop is not to be
    /// remembered.
    /// </summary>
    (ClusterNode Origin, long ClientId, Session? Forwarded)? WorkerOf(Session running, bool mayBlock);

    /// <summary>Whether this node may write a key at this moment.</summary>
    bool MayWrite(byte[] key);

    /// <summary>Puts an element back as soon as the owner of its key can. The expiry applies if that creates the list.</summary>
    void PutBackLater(int database, byte[] key, bool atHead, byte[] element, UnixMs? expiry);
}
