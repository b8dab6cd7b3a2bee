using System.Collections.Generic;
using Hexad.Search;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.SEARCH: each shard finds its best documents, and the coordinator merges them.</summary>
internal sealed class SearchQuery : IndexQuery
{
    private readonly List<SearchPart> _parts = [];
    private SearchRequest? _request;

    public override Query? Scored => _request!.NeedsStatistics ? _request.Query : null;

    public override long? TimeoutMs => _request!.Options.TimeoutMs;

    public override string? Parse(QueryContext context)
    {
        string? error = SearchRequest.Parse(context.Definition, context.Settings, context.Arguments, out _request);
        _request?.Options.Profiles = context.Profiles;
        return error;
    }

    public override ShardRun Begin(Shard shard) =>
        new Run(new SearchRun(shard.Index, _request!, shard.Scope, shard.Statistics) { IsAlone = shard.Scope.Slots is null });

    public override bool Add(byte[] part)
    {
        if (SearchPart.FromBytes(part) is not { } read) return false;
        _parts.Add(read);
        return true;
    }

    public override void Add(ShardRun local) => _parts.Add(((Run)local).Result);

    public override void Reply(ReplyWriter reply)
    {
        SearchPart merged = SearchPart.Merge(_request!, _parts);
        foreach (string warning in Warnings)
            if (!merged.Warnings.Contains(warning)) merged.Warnings.Add(warning);
        Profiles.AddRange(merged.Profiles);
        SearchReply.Write(reply, _request!, merged);
    }

    private sealed class Run(SearchRun run) : ShardRun
    {
        public SearchPart Result => run.Result;

        public override string? Error => run.Error;

        public override bool Step(ref SliceBudget budget) => run.Step(ref budget);

        public override void Stop() => run.Stop();

        public override byte[] ToBytes() => run.Result.ToBytes();

        public override void Dispose()
        {
            run.Dispose();
            base.Dispose();
        }
    }
}
