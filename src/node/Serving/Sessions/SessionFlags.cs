using System;

namespace Hexad.Serving;

/// <summary>
/// What makes a session other than an ordinary one. An ordinary session has none, and then the dispatcher looks no further.
/// </summary>
[Flags]
public enum SessionFlags : uint
{
    None = 0,
    /// <summary>Must authenticate first.</summary>
    Unauthenticated = 1 << 0,
    /// <summary>READONLY: this replica serves reads of the slots of its primary.</summary>
    ReadOnly = 1 << 1,
    /// <summary>ASKING: the next command may touch a slot that is being imported.</summary>
    Asking = 1 << 2,
    /// <summary>MONITOR.</summary>
    Monitor = 1 << 3,
    /// <summary>CLIENT REPLY OFF.</summary>
    ReplyOff = 1 << 4,
    /// <summary>CLIENT REPLY SKIP was the last command: the next command gets no reply.</summary>
    ReplySkipNext = 1 << 5,
    /// <summary>This command gets no reply.</summary>
    ReplySkip = 1 << 6,
    /// <summary>CLIENT NO-EVICT on.</summary>
    NoEvict = 1 << 7,
    /// <summary>CLIENT NO-TOUCH on.</summary>
    NoTouch = 1 << 8,
    /// <summary>Waits for something and executes nothing until then.</summary>
    Blocked = 1 << 9,
    /// <summary>The connection to the primary of this node. Its commands get no replies.</summary>
    Primary = 1 << 10,
    /// <summary>A replica of this node.</summary>
    Replica = 1 << 11,
    /// <summary>Belongs to the node itself, and has no link.</summary>
    Internal = 1 << 12,
    /// <summary>Ends when its replies have left.</summary>
    Closing = 1 << 13,
    /// <summary>Came through the unix socket.</summary>
    Unix = 1 << 14,
    /// <summary>MULTI: calls are queued.</summary>
    Multi = 1 << 15,
    /// <summary>A watched key changed: EXEC will answer with null.</summary>
    DirtyWatch = 1 << 16,
    /// <summary>A call has been refused since MULTI: EXEC will fail.</summary>
    DirtyExec = 1 << 17,
    /// <summary>Has subscribed to something.</summary>
    PubSub = 1 << 18,
    /// <summary>Has used its share of this iteration: it continues in the next one.</summary>
    Yielded = 1 << 19,
    /// <summary>SCRIPT DEBUG YES: its next script is debugged, and its changes are dropped.</summary>
    DebugsCopy = 1 << 20,
    /// <summary>SCRIPT DEBUG SYNC: its next script is debugged, and its changes remain.</summary>
    DebugsInPlace = 1 << 21,
    /// <summary>Its user may not do everything: each call is checked.</summary>
    Restricted = 1 << 22,
    /// <summary>CLIENT CACHING has chosen whether the keys that this command reads are tracked.</summary>
    ChoseCaching = 1 << 23,
    /// <summary>CLIENT CAPA REDIRECT: it understands -REDIRECT, which a replica outside a cluster answers with.</summary>
    Redirects = 1 << 24,
    /// <summary>CLIENT IMPORT-SOURCE ON: in import mode, its calls are run as those of a primary are.</summary>
    ImportSource = 1 << 26,
    /// <summary>Its next request has run for a slice, and runs again: see <see cref="Session.Progress"/>.</summary>
    Unfinished = 1 << 25,

    /// <summary>Its CLIENT KILL on all nodes has matched itself: it is closed after the reply.</summary>
    KilledItself = 1 << 27,

    /// <summary>It has connected while the users of this node may be outdated.</summary>
    Unconfirmed = 1 << 28,

    /// <summary>CLIENT DURABILITY OFF: its replies do not wait for the in-sync members of a durable shard.</summary>
    SkipsCommit = 1 << 30,

    /// <summary>CLIENT CAPA CLUSTER: a tool. A single shard shows it that it is a cluster, and it may use closed slots.</summary>
    SeesCluster = 1 << 29,
}
