using Hexad.Core;
using Hexad.Search;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.TAGVALS: the union of the tags of all shards.</summary>
internal sealed class TagValuesQuery : IndexQuery
{
    private readonly TagValues _tags = new();
    private string _field = "";

    public override bool MayBePartial => false;

    public override string? Parse(QueryContext context)
    {
        _field = LosslessUtf8.GetString(context.Arguments[0]);
        return null;
    }

    public override ShardRun Begin(Shard shard) => new Run(new TagValuesRun(shard.Index, _field, shard.Scope));

    public override bool Add(byte[] part)
    {
        _tags.Add(part);
        return true;
    }

    public override bool Finish(ref SliceBudget budget)
    {
        if (!_tags.Step(ref budget)) return false;
        if (_tags.IsMalformed) Error = SearchErrors.BadMessage;
        return true;
    }

    public override void Reply(ReplyWriter reply)
    {
        reply.Set(_tags.Values.Count);
        foreach (byte[] value in _tags.Values) reply.Bulk(value);
    }

    private sealed class Run(TagValuesRun run) : ShardRun
    {
        public override string? Error => run.Error;

        public override bool Step(ref SliceBudget budget) => run.Step(ref budget);

        public override byte[] ToBytes() => run.ToBytes();
    }
}
