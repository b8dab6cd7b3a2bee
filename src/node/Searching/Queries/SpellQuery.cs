using Hexad.Search.Spelling;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.SPELLCHECK. Its reply has no room for a warning, so it is complete or an error.</summary>
internal sealed class SpellQuery : IndexQuery
{
    private readonly SpellCheck _check = new();

    public override bool MayBePartial => false;

    public override string? Parse(QueryContext context) =>
        _check.Parse(context.Definition, context.Settings, context.Arguments, context.Catalog.Dictionary);

    public override ShardRun Begin(Shard shard) => new Run(new SpellRun(_check, shard.Index, shard.Scope));

    public override bool Add(byte[] part) => _check.Add(part);

    public override bool Finish(ref SliceBudget budget)
    {
        bool isDone = _check.Finish(ref budget);
        Error = _check.Error;
        return isDone;
    }

    public override void Reply(ReplyWriter reply) => _check.Write(reply);

    private sealed class Run(SpellRun run) : ShardRun
    {
        public override string? Error => run.Error;

        public override bool Step(ref SliceBudget budget) => run.Step(ref budget);

        public override byte[] ToBytes() => run.ToBytes();
    }
}
