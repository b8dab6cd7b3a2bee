using System;
using System.Collections.Generic;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Search;

/// <summary>
/// A part of a query on one shard: the candidates that it has matched, and the number of matches that was expected of it.
/// </summary>
public sealed record QueryProfile(string Kind, string Term, long Count, long Size, IReadOnlyList<QueryProfile> Children)
{
    internal static QueryProfile Read(ref FieldReader from, int depth = 0)
    {
        var children = new List<QueryProfile>();
        var profile = new QueryProfile(from.Utf8Text(), from.Utf8Text(), from.Number(), from.Number(), children);
        int count = depth > 2 * SearchLimits.QueryDepth ? from.UpTo(0) : from.Count();
        while (children.Count < count && from.HasMore) children.Add(Read(ref from, depth + 1));
        return profile;
    }

    internal void Write(FieldWriter to)
    {
        to.Utf8Text(Kind);
        to.Utf8Text(Term);
        to.Number(Count);
        to.Number(Size);
        to.Number(Children.Count);
        foreach (QueryProfile child in Children) child.Write(to);
    }
}

/// <summary>The reply of FT.PROFILE, around that of the query. Parts of a query are counted, and only the whole is timed.</summary>
public static class ProfileReply
{
    public static void Begin(ReplyWriter reply)
    {
        if (!reply.Resp3)
        {
            reply.Array(2);
            return;
        }

        reply.Map(2);
        reply.Simple("Results"u8);
    }

    public static void End(ReplyWriter reply, IReadOnlyList<QueryProfile> shards, double totalMs, IReadOnlyList<string>? warnings = null)
    {
        if (reply.Resp3) reply.Simple("Profile"u8);
        reply.Map(2);
        reply.Named("Shards"u8).Array(shards.Count);
        foreach (QueryProfile shard in shards)
        {
            reply.Map(4);
            reply.Named("Total profile time"u8).Double(totalMs);
            reply.Named("Warning"u8).Words(warnings is [_, ..] ? warnings : ["None"]);
            Write(reply.Named("Iterators profile"u8), shard);
            reply.Named("Result processors profile"u8).Array(1);
            reply.Map(2);
            reply.Named("Type"u8).Simple("Index"u8);
            reply.Named("Counter"u8).Integer(shard.Count);
        }

        reply.Named("Coordinator"u8).Map(shards.Count > 1 ? 1 : 0);
        if (shards.Count > 1) reply.Named("Total Coordinator time"u8).Double(totalMs);
    }

    private static void Write(ReplyWriter reply, QueryProfile part)
    {
        reply.Map(3 + (part.Term.Length > 0 ? 1 : 0) + (part.Children.Count > 0 ? 1 : 0));
        reply.Named("Type"u8).Word(part.Kind);
        if (part.Term.Length > 0) reply.Named("Term"u8).Word(part.Term);
        reply.Named("Counter"u8).Integer(part.Count);
        reply.Named("Size"u8).Integer(part.Size);
        if (part.Children.Count > 0) reply.Named("Child iterators"u8).Array(part.Children.Count);
        foreach (QueryProfile child in part.Children) Write(reply, child);
    }
}
