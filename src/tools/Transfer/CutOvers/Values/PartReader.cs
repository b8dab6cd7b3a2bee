// How a large value is read in pieces. Each type divides its value into parts that have names:
//
//   set, sorted set, hash    its members or fields     a write names the parts that it changes, so only those are read again
//   stream                   the ids of its entries    the same
//   string, list             offsets of fixed ranges   a write can shift all parts, so the whole value is read again
//
// The source lists the names, and both sides get the same questions about them. Parts that only the cluster has show in the summary.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>Sends commands about one key to one side. A reply may be an error if the key has another type there, or is missing.</summary>
internal delegate Reply[] AskSide(params SourceCommand[] questions);

internal abstract class PartReader(SourceKey key)
{
    protected SourceKey Key => key;

    /// <summary>The command that counts its elements, or the bytes of a string.</summary>
    public abstract string LengthCommand { get; }

    /// <summary>Null for a type that can only be read whole.</summary>
    public static PartReader? For(string type, SourceKey key, bool hasFieldDeadlines) => type switch
    {
        "set" => new SetReader(key),
        "zset" => new SortedSetReader(key),
        "hash" => new HashReader(key, hasFieldDeadlines),
        "stream" => new EntryReader(key),
        "list" => new RangeReader(key, "LLEN", "LRANGE"),
        "string" => new RangeReader(key, "STRLEN", "GETRANGE"),
        _ => null,
    };

    /// <summary>The names of all parts that exist during the whole scan, in pieces of about <paramref name="count"/> elements.</summary>
    public abstract IEnumerable<byte[][]> Scan(AskSide source, long length, int count);

    /// <summary>What a side has for each name.</summary>
    public abstract Reply[] Read(AskSide side, byte[][] names);

    /// <summary>Names among which are all parts that a write changes or adds; null if it may change any.</summary>
    public virtual IEnumerable<byte[]>? NamesIn(SourceCommand write) => null;

    /// <summary>What is compared besides the parts. It covers the removals that name no part.</summary>
    public virtual Reply[] Summarize(AskSide side) => side(Key.Command(LengthCommand));

    public virtual bool AreEqual(Reply one, Reply other) => AreSame(one, other);

    public static bool AreSame(Reply one, Reply other) => one.IsNull == other.IsNull && one.Bytes.AsSpan().SequenceEqual(other.Bytes)
        && one.Elements.Count == other.Elements.Count && one.Elements.Zip(other.Elements).All(static it => AreSame(it.First, it.Second));

    protected static Reply Joined(params IEnumerable<Reply> replies) => Reply.Aggregate(ReplyKind.Array, [.. replies]);

    /// <summary>An error stands for all names.</summary>
    protected static Reply[] Each(Reply reply, byte[][] names) =>
        reply.Elements.Count == names.Length ? [.. reply.Elements] : Array.ConvertAll(names, _ => reply);

    protected SourceCommand Question(string name, string rest) => Key.Command(name, SourceCommand.Words(rest));
}
