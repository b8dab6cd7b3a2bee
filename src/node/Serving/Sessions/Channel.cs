using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>Kinds of subscriptions.</summary>
public enum ChannelKind
{
    /// <summary>A channel of the whole cluster (SUBSCRIBE).</summary>
    Channel,

    /// <summary>A pattern over the names of such channels (PSUBSCRIBE).</summary>
    Pattern,

    /// <summary>A channel of one shard, bound to the slot of its name (SSUBSCRIBE).</summary>
    Shard,
}

/// <summary>The subscriptions of a session.</summary>
public sealed class Subscriptions
{
    private readonly MemberPositions[] _byKind = new MemberPositions[3];

    /// <summary>The session's positions in the queues of its channels of a kind.</summary>
    public ref MemberPositions Of(ChannelKind kind) => ref _byKind[(int)kind];

    /// <summary>Number of subscriptions of a kind.</summary>
    public int Count(ChannelKind kind) => _byKind[(int)kind].Count;

    /// <summary>The count in replies to (P|S)(UN)SUBSCRIBE: channels and patterns are counted together.</summary>
    public int AnsweredCount(ChannelKind kind) =>
        kind == ChannelKind.Shard ? Count(kind) : Count(ChannelKind.Channel) + Count(ChannelKind.Pattern);

    /// <summary>The number of all subscriptions.</summary>
    public int TotalCount => _byKind[0].Count + _byKind[1].Count + _byKind[2].Count;

    /// <summary>The length of their names together.</summary>
    public long NameBytes => _byKind[0].NameBytes + _byKind[1].NameBytes + _byKind[2].NameBytes;

    /// <summary>Whether there are none.</summary>
    public bool IsEmpty => TotalCount == 0;
}
