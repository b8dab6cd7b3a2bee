using System;

namespace Hexad.Serving;

/// <summary>Messages for subscribers, which calls cause and whose order among replies matters.</summary>
public interface IMessages
{
    /// <summary>Memory of channels and subscriptions.</summary>
    long MemoryBytes { get; }

    /// <summary>Publishes a keyspace notification.</summary>
    void Notify(string what, ReadOnlySpan<byte> key, int database);

    /// <summary>Publishes a message to the subscribers of this node.</summary>
    void Notify(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message);

    /// <summary>What PUBLISH would reply on <c>primary-port</c>.</summary>
    long CountOnAllNodes(ReadOnlySpan<byte> channel, bool isSharded);

    /// <summary>A command has its reply: the messages that it has caused for its own client follow.</summary>
    void CommandEnded(Session session);
}
