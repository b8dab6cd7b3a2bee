using Hexad.Search;
using Hexad.Search.Aggregation;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.AGGREGATE or FT.HYBRID.</summary>
internal sealed class AggregateQuery(bool isHybrid) : IndexQuery
{
    private QueryContext? _context;
    private PipelineRequest? _request;
    private AggregateMerge? _merge;
    private long _beganNs;

    public override Query? Scored => _request!.Scored;

    public override Scorer? Scorer => _request!.Scorer;

    public override long? TimeoutMs => _request!.Options.TimeoutMs;

    private NodeState Node => _context!.Module.Node;

    private Cursors Cursors => _context!.Module.Cursors;

    private AggregateMerge Merge => _merge ??= new(_request!, Cursors.Memory, Node.SeededRandom.Next());

    public override string? Parse(QueryContext context)
    {
        (_context, _beganNs) = (context, context.Module.Node.Host.Ticks());
        var options = new QueryOptions(context.Settings) { Profiles = context.Profiles };
        string? error = isHybrid
            ? HybridRequest.Parse(context.Definition, options, context.Arguments, out _request)
            : AggregateRequest.Parse(context.Definition, options, context.Arguments, out _request);
        error ??= options.CheckFormat(context.Definition, context.Resp3);
        return context.Profiles && _request?.Cursor is not null ? "FT.PROFILE does not support cursor" : error;
    }

    public override ShardRun Begin(Shard shard) =>
        new Run(new AggregateRun(_request!, shard.Index, shard.Scope, shard.Statistics, new(Cursors.Memory, Node.SeededRandom.Next()))
        {
            IsAlone = shard.Scope.Slots is null,
        });

    public override bool Add(byte[] part) => Merge.Add(part);

    public override void Add(ShardRun local) => _merge = ((Run)local).Inner.HandOver(Cursors.Memory);

    public override bool Finish(ref SliceBudget budget)
    {
        if (!Merge.Step(ref budget)) return false;
        Error = Merge.Error
            ?? (_request!.Cursor is null ? null : Cursors.Refusal(_context!.Definition.Name, Merge.Results.Count));
        return true;
    }

    public override void Reply(ReplyWriter reply)
    {
        // These say which query of FT.HYBRID was cut short.
        if (Merge.Warnings.Count > 0) Warnings.Remove(SearchErrors.TimeoutWarning);
        Warnings.AddRange(Merge.Warnings);
        Profiles.AddRange(Merge.Profiles);
        if (_request!.Cursor is not null) ReplyWithCursors(reply, _request.Cursor);
        else if (isHybrid) Merge.Results[0].WriteHybrid(reply, Warnings, (Node.Host.Ticks() - _beganNs) / 1e6);
        else Merge.Results[0].Write(reply, int.MaxValue, Warnings);
    }

    public override void Dispose()
    {
        _merge?.Dispose();
        base.Dispose();
    }

    private void ReplyWithCursors(ReplyWriter reply, CursorOptions options)
    {
        Cursor[] cursors = [.. Merge.Results.ConvertAll(result => Cursors.Open(_context!, result, options, Warnings))];
        Merge.Results.Clear();
        if (!isHybrid)
        {
            Cursors.Read(cursors[0], 0, reply);
            return;
        }

        reply.Map(3);
        reply.Simple("SEARCH"u8);
        reply.Integer(cursors[0].Id);
        reply.Simple("VSIM"u8);
        reply.Integer(cursors[1].Id);
        AggregateResult.WriteWarnings(reply, "warnings"u8, Warnings);
    }

    private sealed class Run(AggregateRun run) : ShardRun
    {
        public AggregateRun Inner => run;

        public override string? Error => run.Error;

        public override bool Step(ref SliceBudget budget) => run.Step(ref budget);

        public override void Stop() => run.Stop();

        public override byte[] ToBytes() => run.ToBytes();

        public override void Dispose()
        {
            run.Dispose();
            base.Dispose();
        }
    }
}
