using System;
using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>The keys whose changes a client is notified of.</summary>
public enum TrackingMode
{
    /// <summary>Those that it has read.</summary>
    Reads,

    /// <summary>Those that it has read right after CLIENT CACHING YES.</summary>
    OptIn,

    /// <summary>Those that it has read, but not right after CLIENT CACHING NO.</summary>
    OptOut,

    /// <summary>All that begin with one of its prefixes.</summary>
    Broadcast,
}

/// <summary>
/// A client with CLIENT TRACKING ON. Its number names it among the tracked keys: what it has read before CLIENT TRACKING OFF is forgotten
/// step by step, and must not be mistaken for what it reads after the next ON.
/// </summary>
public sealed class TrackedClient(Session session, long number)
{
    private MemberPositions _keys;
    private MemberPositions _prefixes;

    public Session Session => session;
    public long Number => number;
    public TrackingMode Mode { get; set; }

    /// <summary>NOLOOP: it is not notified of its own changes.</summary>
    public bool SkipsOwn { get; set; }

    /// <summary>The client that gets its messages; 0: itself.</summary>
    public long Redirection { get; set; }

    /// <summary>Whether the client that should get its messages is gone.</summary>
    public bool IsRedirectionBroken { get; set; }

    /// <summary>Whether it has ended, or has turned tracking off.</summary>
    public bool IsGone => session.Tracking != this;

    /// <summary>The keys that it has read, and that have not changed since.</summary>
    public ref MemberPositions Keys => ref _keys;

    /// <summary>Invalidations that wait for replies from other nodes, which may have older values; null if there are none.</summary>
    public List<byte[]>? Postponed { get; set; }

    /// <summary>On <c>primary-port</c>: whether it has been notified to drop all copies, and has sent no request since.</summary>
    public bool HasDroppedAll { get; set; }

    /// <summary>On <c>primary-port</c>: whether it has asked to track the keys of a script.</summary>
    public bool TracksScripts { get; set; }

    /// <summary>Its prefixes.</summary>
    public ref MemberPositions Prefixes => ref _prefixes;

    /// <summary>Whether its user has a right to all keys.</summary>
    public bool MayHearOfAllKeys => session.User is not { } user || user.AllowsAllKeys;

    /// <summary>Whether its user has a right to this key. The names of others are secret.</summary>
    public bool MayHearOf(ReadOnlySpan<byte> key) => session.User is not { } user || user.KnowsKey(key);

    /// <summary>Whether the keys are tracked that its present command reads.</summary>
    public bool Remembers => Mode switch
    {
        TrackingMode.Reads => true,
        TrackingMode.OptIn => HasChosen,
        TrackingMode.OptOut => !HasChosen,
        _ => false,
    };

    /// <summary>Whether CLIENT CACHING has chosen for its present command.</summary>
    public bool HasChosen => (session.Flags & SessionFlags.ChoseCaching) != 0;
}
