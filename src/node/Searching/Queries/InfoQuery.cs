using System;
using Hexad.Search;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.INFO: the sums of all shards. It does not wait for a build, whose progress it shows.</summary>
internal sealed class InfoQuery : IndexQuery
{
    private QueryContext? _context;
    private IndexFigures? _sum;

    /// <summary>For how long no shard has searched the index or added to it.</summary>
    public long IdleMs { get; private set; } = long.MaxValue;

    public override bool ReadsDocuments => false;

    public override bool MayBePartial => false;

    public override string? Parse(QueryContext context)
    {
        _context = context;
        return null;
    }

    public override ShardRun Begin(Shard shard)
    {
        LiveIndex live = shard.Live;
        var figures = IndexFigures.Of(shard.Index, shard.Scope);
        (figures.IsIndexing, figures.PercentIndexed, figures.Uses) = (!live.IsComplete, live.Progress, live.QueryCount);
        figures.WaitsForMemory = live.IsNewBuild && live.LacksMemory;
        figures.Cursors = _context!.Module.Cursors.CountOf(live.Entry.Name);
        figures.CursorLimit = _context.Module.Node.Options.SearchIndexCursorLimit;
        long idleMs = live.WasUsed ? 0 : _context!.Module.Node.Now.Monotonic - live.UsedAt;
        return new FinishedRun(new TaggedWriter().Number(idleMs).Bytes(figures.ToBytes()).ToArray());
    }

    public override bool Add(byte[] part)
    {
        var reader = new TaggedReader(part);
        IdleMs = Math.Min(IdleMs, reader.Number());
        if (IndexFigures.FromBytes(reader.Bytes()) is not { } figures) return false;
        _sum?.Add(figures);
        _sum ??= figures;
        return true;
    }

    public override void Reply(ReplyWriter reply) => InfoReply.Write(reply, _context!.Definition, _sum!);
}
