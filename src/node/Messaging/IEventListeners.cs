using System;
using Hexad.Serving;

namespace Hexad.Messaging;

/// <summary>The other nodes whose clients see the cluster as one server, and so have to hear what happens on this one.</summary>
public interface IEventListeners
{
    /// <summary>A keyspace notification of this primary, or a message for a shard channel that was published here.</summary>
    void Published(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool isSharded);

    /// <summary>Whether the keys that a session reads may be for a client that tracks them at its own node.</summary>
    bool MayTrack(Session reader);

    /// <summary>A key of this primary has changed. <paramref name="wasRead"/>: by such a session, since its last change.</summary>
    void KeyChanged(ReadOnlySpan<byte> key, bool wasRead, Session? by);

    /// <summary>Any key may have changed.</summary>
    void EverythingChanged();
}

/// <summary>Which clients of a node get an event.</summary>
internal enum Audience
{
    All,

    /// <summary>Those that see the cluster as one server: it comes from another node.</summary>
    Port,

    /// <summary>The others: a replica repeats what its primary has reported.</summary>
    Direct,
}

internal static class Audiences
{
    public static Audience OfOwnEvents(NodeState node) =>
        (node.Conditions & (uint)NodeConditions.Replica) != 0 ? Audience.Direct : Audience.All;

    public static bool Includes(this Audience audience, Session session) =>
        audience == Audience.All || audience == (session.Port is null ? Audience.Direct : Audience.Port);
}
