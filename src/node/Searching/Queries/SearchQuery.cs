using Hexad.Search;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.SEARCH: each shard finds its best documents, and the coordinator merges them.</summary>
internal sealed class SearchQuery : IndexQuery
{
    private SearchRequest? _request;
    private SearchMerge? _merge;

    public override Query? Scored => _request!.NeedsStatistics ? _request.Query : null;

    public override Scorer? Scorer => _request!.Options.Scorer;

    public override long? TimeoutMs => _request!.Options.TimeoutMs;

    private SearchMerge Merge => _merge ??= new(_request!);

    public override string? Parse(QueryContext context)
    {
        string? error = SearchRequest.Parse(context.Definition, context.Settings, context.Arguments, out _request);
        _request?.Options.Profiles = context.Profiles;
        return error ?? _request!.Options.CheckFormat(context.Definition, context.Resp3);
    }

    public override ShardRun Begin(Shard shard) =>
        new Run(new SearchRun(shard.Index, _request!, shard.Scope, shard.Statistics) { IsAlone = shard.Scope.Slots is null });

    public override bool Add(byte[] part)
    {
        Merge.Add(part);
        return true;
    }

    public override void Add(ShardRun local) => Merge.Add(((Run)local).Result);

    public override bool Finish(ref SliceBudget budget)
    {
        if (!Merge.Step(ref budget)) return false;
        if (Merge.IsMalformed) Error = SearchErrors.BadMessage;
        return true;
    }

    public override void Reply(ReplyWriter reply)
    {
        Merge.Result.Warn(Warnings);
        Profiles.AddRange(Merge.Result.Profiles);
        SearchReply.Write(reply, _request!, Merge.Result);
    }

    public override void Dispose()
    {
        _merge?.Dispose();
        base.Dispose();
    }

    private sealed class Run(SearchRun run) : ShardRun
    {
        private bool _hasRun;

        public SearchPart Result => run.Result;

        public override long? ResultBytes => run.ResultBytes;

        public override string? Error => run.Error;

        public override bool Step(ref SliceBudget budget) =>
            (_hasRun = _hasRun || run.Step(ref budget)) && (run.IsAlone || Error is not null || Result.Pack(ref budget));

        public override void Stop() => run.Stop();

        public override byte[] ToBytes() => run.Result.ToBytes();

        public override void Dispose()
        {
            run.Dispose();
            base.Dispose();
        }
    }
}
