using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>
/// Lets --cluster-cut-over go on beside a former replica that stays a primary, such as one that was detached as a spare copy. It never does
/// so if a sentinel watches that server, or if the writers have moved there.
/// </summary>
internal sealed class RivalCheck(SourceServer source, ClusterRequest request, ClusterLog log)
{
    // A failover by hand ends within this time, and sentinels reconnect.
    private const int WatchMs = 10_000;

    private readonly HashSet<string> _ignoredRuns = [], _writtenRuns = [], _formerlyWrittenRuns = [];
    private readonly Dictionary<string, SourceInfo> _lastByRun = [];
    private SourceInfo? _lastPrimary;
    private long? _watchEndMs;

    /// <summary>Whether it is too early to decide.</summary>
    public bool IsWatching { get; private set; }

    public SourceView WithoutIgnored(SourceView view) => view with
    {
        Shards = [.. view.Shards.Select(shard => shard with { Rivals = [.. shard.Rivals.Where(it => !_ignoredRuns.Contains(it.RunId))] })],
    };

    /// <summary>The rivals that have taken their first writes since they were first reviewed. Each is returned once.</summary>
    public List<SourceInfo> NewlyWritten(SourceView view)
    {
        List<SourceInfo> written = [];
        foreach (SourceInfo rival in view.Shards.SelectMany(static shard => shard.Rivals))
        {
            if (_writtenRuns.Contains(rival.RunId) || !_lastByRun.TryGetValue(rival.RunId, out SourceInfo? before)) continue;
            _lastByRun[rival.RunId] = rival;
            if (!ClientWrites.Between(source, before, rival)) continue;
            _writtenRuns.Add(rival.RunId);
            written.Add(rival);
        }

        return written;
    }

    /// <summary>Checks each observation while the cut-over waits, and returns it without the servers that are ignored.</summary>
    /// <exception cref="ImportException">The operator has declined.</exception>
    public SourceView Review(SourceView view, SourceCopy copy)
    {
        view = WithoutIgnored(view);
        if (request.Import.ChoosesWay || view is not { Kind: SourceKind.Server, Shards: [{ Primary: { } primary, Rivals.Count: > 0 } one] }
            || copy.PositionIn(one) is null)
        {
            (_lastPrimary, _watchEndMs, IsWatching) = (null, null, false);
            return view;
        }

        IsWatching = Ambient.NowMs < (_watchEndMs ??= Ambient.NowMs + WatchMs);
        // Writers may still be moving in the first half.
        if (primary.UnsavedChanges > _lastPrimary?.UnsavedChanges && Ambient.NowMs > _watchEndMs - WatchMs / 2)
            _writtenRuns.Add(primary.RunId);
        _lastPrimary = primary;
        foreach (SourceInfo rival in one.Rivals)
            if (_lastByRun.TryAdd(rival.RunId, rival) && ClientWrites.SincePromotion(source, rival)) _formerlyWrittenRuns.Add(rival.RunId);
        foreach (SourceInfo rival in NewlyWritten(view)) log.Note($"*** Clients write to {rival.Address}.");
        bool haveWritersMoved = one.Rivals.Any(it => _writtenRuns.Contains(it.RunId)
            || (_formerlyWrittenRuns.Contains(it.RunId) && !_writtenRuns.Contains(primary.RunId)));
        if (IsWatching || haveWritersMoved || one.Rivals.Any(HasSentinel)) return view;
        foreach (SourceInfo rival in one.Rivals)
            log.Warn($"*** {rival.Address} is a primary too. It stays open, and the cluster gets only the writes of {primary.Address}.");
        if (!Question.IsAcceptedIfAsked(request, log, "Cut over all the same? (type 'yes' to accept): "))
            throw new ImportException("Nothing was changed.");
        _ignoredRuns.UnionWith(one.Rivals.Select(static rival => rival.RunId));
        return WithoutIgnored(view);
    }

    private bool HasSentinel(SourceInfo server)
    {
        try
        {
            return source.Call(server.Address, "PUBSUB", "NUMSUB", "__sentinel__:hello").Elements is [_, { Integer: > 0 }];
        }
        catch (ConnectionException)
        {
            // The login may lack that command. Then any subscriber may be a sentinel.
            return InfoText.Number(server.Text, "pubsub_channels") > 0;
        }
    }
}
