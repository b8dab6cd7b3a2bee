using System;
using Hexad.Structures;

namespace Hexad.OneServer;

/// <summary>A large value in a dry run. It holds only the elements that commands have used, and leaves the rest in the original.</summary>
internal abstract class PartialValue
{
    /// <summary>Whether it has lost its last element, which deletes its key.</summary>
    public abstract bool IsGone { get; }

    /// <summary>Null for a type whose writes are not followed.</summary>
    public static PartialValue? Of(ObjectType type, string key, OverlayStore store) => type switch
    {
        ObjectType.List => new PartialList(key, store),
        ObjectType.Hash or ObjectType.Set or ObjectType.SortedSet => new PartialMembers(type, key, store),
        ObjectType.Stream => new PartialStream(key, store),
        _ => null,
    };

    /// <summary>The reply in RESP2 to a call whose name is in upper case and whose key comes first; null if it is unknown.</summary>
    public abstract string? Run(string[] call);

    /// <summary>Where the scratch keyspace has the elements. The name of the key itself has its placeholder.</summary>
    protected static string ExcerptName(string key) => "{\0excerpt}" + key;

    /// <summary>The positions that two indexes select, as for LRANGE. The end is exclusive. Null if one is no integer.</summary>
    protected static (long Start, long End)? RangeOf(string first, string last, long count)
    {
        if (ReplyText.NumberOf(first) is not { } from || ReplyText.NumberOf(last) is not { } to) return null;
        long start = Math.Clamp(from < 0 ? from + count : from, 0, count);
        return (start, Math.Max(start, Math.Min(to < 0 ? to + count : to, count - 1) + 1));
    }
}
