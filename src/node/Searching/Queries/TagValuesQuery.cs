using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Search;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.TAGVALS: the union of the tags of all shards.</summary>
internal sealed class TagValuesQuery : IndexQuery
{
    private readonly SortedSet<byte[]> _values = new(Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b)));
    private string _field = "";

    public override bool MayBePartial => false;

    public override string? Parse(QueryContext context)
    {
        _field = LosslessUtf8.GetString(context.Arguments[0]);
        return null;
    }

    public override ShardRun Begin(Shard shard) => TagValues.Of(shard.Index, _field, shard.Scope, out List<byte[]> values) is { } error
        ? new FinishedRun([], error)
        : new FinishedRun(new TaggedWriter().Arguments(values).ToArray());

    public override bool Add(byte[] part)
    {
        var reader = new TaggedReader(part);
        _values.UnionWith(reader.Arguments());
        return reader.IsDone;
    }

    public override void Reply(ReplyWriter reply)
    {
        reply.Set(_values.Count);
        foreach (byte[] value in _values) reply.Bulk(value);
    }
}
