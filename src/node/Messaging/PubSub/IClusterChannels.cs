using System;

namespace Hexad.Messaging;

/// <summary>Carries published messages to the other nodes of a cluster.</summary>
public interface IClusterChannels
{
    /// <summary>Sends a message to all other nodes, or to those of this shard.</summary>
    void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool sharded);

    /// <summary>Whether a slot belongs to this node's shard.</summary>
    bool IsOfShard(int slot);
}
