using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.PROFILE index SEARCH|AGGREGATE|HYBRID [LIMITED] QUERY …: that query, and what it has cost on each shard.</summary>
internal sealed class ProfileQuery : IndexQuery
{
    private IndexQuery? _inner;
    private NodeState? _node;
    private long _beganNs;

    public override Query? Scored => _inner!.Scored;

    public override Scorer? Scorer => _inner!.Scorer;

    public override long? TimeoutMs => _inner!.TimeoutMs;

    public override string? Parse(QueryContext context)
    {
        (_node, _beganNs) = (context.Module.Node, context.Module.Node.Host.Ticks());
        IReadOnlyList<byte[]> arguments = context.Arguments;
        string kind = LosslessUtf8.GetString(arguments[0]).ToLowerInvariant();
        _inner = kind is "search" or "aggregate" or "hybrid" ? QueryKinds.Create("ft." + kind) : null;
        if (_inner is null) return "No `SEARCH`, `AGGREGATE` or `HYBRID` provided";
        int at = Ascii.EqualsIgnoreCase(arguments[1], "LIMITED"u8) ? 2 : 1;
        if (at + 1 >= arguments.Count || !Ascii.EqualsIgnoreCase(arguments[at], "QUERY"u8)) return "The QUERY keyword is expected";
        return _inner.Parse(context with { Arguments = [.. arguments.Skip(at + 1)], Profiles = true });
    }

    public override ShardRun Begin(Shard shard) => shard.Rights.AllowAll(shard.Index.Definition.Prefixes, KeyAccess.Read)
        ? _inner!.Begin(shard)
        : new FinishedRun([], SearchErrors.MayNotProfile);

    public override bool Add(byte[] part) => _inner!.Add(part);

    public override void Add(ShardRun local) => _inner!.Add(local);

    public override bool Finish(ref SliceBudget budget)
    {
        bool isDone = _inner!.Error is not null || _inner.Finish(ref budget);
        Error = _inner.Error;
        return isDone;
    }

    public override void Reply(ReplyWriter reply)
    {
        _inner!.Warnings.AddRange(Warnings);
        ProfileReply.Begin(reply);
        _inner.Reply(reply);
        ProfileReply.End(reply, _inner.Profiles, (_node!.Host.Ticks() - _beganNs) / 1e6, Warnings);
    }

    public override void Dispose()
    {
        _inner?.Dispose();
        base.Dispose();
    }
}
