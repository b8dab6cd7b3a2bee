using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>An element that a worker has taken. On the primary, the output of <paramref name="link"/> ends with its reply.</summary>
public sealed class TakenElement(int database, byte[] key, bool atHead, byte[] text, long order, Link? link)
{
    /// <summary>On the primary: the link of the worker's session, if it has one here.</summary>
    public Link? Link { get; } = link;

    /// <summary>The position behind its reply in the output of that link.</summary>
    public long ReplyEnd { get; } = link?.Output.Written ?? 0;

    /// <summary>When its window began.</summary>
    public MonotonicMs SentAt { get; internal set; }

    /// <summary>On the primary: the client, if it is relayed.</summary>
    public RelayedClient? Client { get; internal set; }

    /// <summary>On a primary of a sharded cluster: the node of the client. It has to outlive the reply, as a relay has.</summary>
    public ClusterNode? Origin { get; internal set; }

    /// <summary>The id that the client has there.</summary>
    public long OriginClientId { get; internal set; }

    /// <summary>Whether that node has reported that the reply has arrived.</summary>
    public bool IsConfirmedByOrigin { get; set; }

    /// <summary>When the client's connection ended.</summary>
    public MonotonicMs? EndedAt { get; internal set; }

    /// <summary>When its list was to expire at the time of the pop; null for never.</summary>
    internal UnixMs? Expiry { get; init; }

    internal int Database => database;

    internal byte[] Key => key;

    internal bool AtHead => atHead;

    internal byte[] Text => text;

    internal long Order => order;

    /// <summary>Whether the relay has outlived the connection. It may still report that the client's side has broken.</summary>
    internal bool HasClientLeft { get; set; }

    internal bool IsReplyDropped => Link?.Output.Written < ReplyEnd;

    internal bool IsReplyWaiting => Link?.Output.Sent < ReplyEnd && !IsReplyDropped;
}
