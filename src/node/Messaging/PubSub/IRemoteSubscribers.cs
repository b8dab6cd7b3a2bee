using System;
using Hexad.Serving;

namespace Hexad.Messaging;

/// <summary>The subscribers of other nodes as last reported, for clients that see the cluster as one server.</summary>
public interface IRemoteSubscribers
{
    /// <summary>The number of those that have subscribed to a channel by its name.</summary>
    long CountSubscribers(ChannelKind kind, ReadOnlySpan<byte> channel);

    /// <summary>The number of those that get a message, also through patterns.</summary>
    long CountReceivers(ReadOnlySpan<byte> channel, bool isSharded);
}
