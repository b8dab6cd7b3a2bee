// Follows each primary of a source as its replica. The state is in the cluster, so it can be killed and started again at any time.
//
//   each second    looks at the source ─▶ CopyPlan ─▶ connects the streams that have no link
//   each round     receives ─▶ loads a snapshot, or applies the streams ─▶ stores the positions with the writes
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class Follower
{
    private const int ObserveMs = 1_000, ObserveTimeoutMs = 2_000, GatherMs = 10, PollMs = 20;
    private const int MaxFailedCopies = 3, ForgetsFailuresMs = 600_000;

    // Each costs the source a fork, and this machine a temporary file.
    private const int MaxSnapshots = 3;

    private readonly ImportTarget _target;
    private readonly SourceServer _source;
    private readonly ImportAdvice _advice;
    private readonly ClusterLog _log;
    private readonly FollowerStatus _status;
    private readonly MergedDefinitions _definitions;
    private readonly StreamMerger _merger;
    private readonly RestartCheck _restarts;
    private readonly List<ShardStream> _streams = [];
    private SourceView _view = new(SourceKind.Server, []);

    // A member that hangs must not hold the streams up, so another thread asks.
    private Task<SourceView>? _observation;
    private string? _loss;
    private long _observeAtMs, _loadedAtMs;
    private int _failedCopies;

    // The operator's consent to replace what the source has lost. It does not cover losses after the start.
    private bool _dropsCopy;

    public Follower(
        ImportTarget target, SourceServer source, ScratchServer scratch, ImportAdvice advice, ClusterRequest request, ClusterLog log)
    {
        (_target, _source, _advice, _log) = (target, source, advice, log);
        _status = new FollowerStatus(target, advice, log);
        _definitions = new MergedDefinitions(target, scratch, _streams);
        _merger = new StreamMerger(target, scratch, _definitions);
        _restarts = new RestartCheck(target, source, log);
        _dropsCopy = request.Import.DropsCopy;
    }

    private SourceCopy Copy => new([.. _streams.Select(static stream => stream.Copy)]);

    private Endpoint FirstPrimary => Copy.Members.FirstOrDefault()?.Address ?? _source.Typed;

    /// <summary>Returns when another command has opened the cluster.</summary>
    public void Run()
    {
        _target.Waiting = reason =>
        {
            ReceiveAll();
            if (reason is not null) _status.Wait(reason);
        };
        for (SourceCopy? failed = null; ;)
        {
            try
            {
                Begin(failed);
                while (true) Step();
            }
            catch (ImportException e) when (e.Fault != ImportFault.Fatal)
            {
                if (!IsWanted()) return;
                failed = Copy;
                CountFailure(e);
            }
            finally
            {
                _streams.ForEach(static stream => stream.Dispose());
                _streams.Clear();
            }
        }
    }

    private bool IsWanted()
    {
        bool wasImporting = _target.Shards[0].IsImporting;
        _target.Observe();
        if (_target.OwnRun is not { } own) return !wasImporting || _target.Shards[0].IsImporting;
        // A shard that has lost its data has no run.
        long run = _target.Shards[0].Mark.Run;
        return run == own || run == 0 ? _target.Shards[0].IsImporting
            : throw new ImportException("Another command has taken this import over, or cancels it.");
    }

    private void CountFailure(ImportException failure)
    {
        if (Ambient.NowMs - _loadedAtMs > ForgetsFailuresMs && Copy.IsComplete) _failedCopies = 0;
        if (failure.Fault == ImportFault.FailedWrite && ++_failedCopies == MaxFailedCopies)
        {
            // A failed batch erases the mark, and with it the history.
            Store(Spoiled(Copy));
            throw new ImportException($"{failure.Message} That has ended {MaxFailedCopies} copies in a row. {_advice.OtherWay}");
        }

        _log.Warn($"*** {failure.Message} All data is copied again.");
    }

    private static SourceCopy Spoiled(SourceCopy copy) =>
        new([.. copy.Shards.Select(static shard => shard with { State = CopyState.Missing, Definitions = [] })]);

    // The tool before this one can write until the claim. A cluster that imports nothing yet is claimed when a snapshot comes.
    private void Begin(SourceCopy? failed)
    {
        if (_target.Shards[0] is { IsImporting: true, Role.Source: { } stored }) _target.Claim(new Endpoint(stored.Host, stored.Port));
        SourceCopy copy = failed is { Shards.Count: > 0 } ? Spoiled(failed) : SourceCopy.ToContinue(_target.Shards);
        _streams.AddRange(copy.Shards.Select(static shard => new ShardStream(shard)));
        _merger.ForgetValues();
        Store();
        Adopt(_source.Observe(copy));
    }

    private void Step()
    {
        AwaitBytes();
        _streams.ForEach(static stream => stream.CheckLink());
        if (_target.OwnRun is null) ClaimIfAccepted();
        if (_target.OwnRun is not null && _streams.Find(static stream => stream.CanLoad) is { } ready) Load(ready);
        if (!_status.IsFollowing && _streams.TrueForAll(static stream => stream.IsStreaming)) _status.Show(_streams, _view, _loss);
        ApplyStreams();
        if (_observation is { IsCompleted: true }) Adopt(Ambient.ResultOf(_observation));
        if (_observation is not null || Ambient.NowMs < _observeAtMs) return;
        SourceCopy copy = Copy;
        _observation = Ambient.Start(() => _source.Observe(copy, ObserveTimeoutMs));
    }

    private void AwaitBytes()
    {
        if (!_streams.Exists(static stream => stream.CanLoad || stream is { IsStreaming: true, Link.HasBytes: true }))
        {
            ReplicaLink[] links = [.. _streams.Select(static stream => stream.Link).OfType<ReplicaLink>()];
            ReplicaLink? downloading = Array.Find(links, static link => link.AwaitsSnapshot);
            // Writes that arrive meanwhile share a commit.
            if (downloading is null) Ambient.Sleep(GatherMs);
            int waitMs = links.Length > 1 || _observation is not null ? PollMs : (int)Math.Max(0, _observeAtMs - Ambient.NowMs);
            if (links.Length == 0) Ambient.Sleep(waitMs);
            else (downloading ?? links[0]).Receive(waitMs);
        }

        ReceiveAll();
    }

    private void ReceiveAll() => _streams.ForEach(static stream => stream.Link?.Receive());

    private void ClaimIfAccepted()
    {
        if (_streams.Exists(static stream => stream.Link is { IsAccepted: true })) Claim();
        else if (_streams.TrueForAll(static it => it.Link is null) && _streams.Find(static it => it.IsRefused) is { Problem: var problem })
            throw new ImportException($"The source cannot be followed: {problem}. {_advice.OtherWay}");
    }

    private void Claim() => _target.Claim(FirstPrimary);

    private void Store()
    {
        if (_target.OwnRun is not null) Store(Copy);
    }

    private void Store(SourceCopy copy) => _target.Flush(copy.ToPosition());

    private void ApplyStreams()
    {
        List<ShardStream> ahead =
            _streams.FindAll(static it => it.IsStreaming && (it.Link!.HasBytes || it.Link.Position != it.Copy.Position));
        foreach (ShardStream stream in ahead)
        {
            UseRulesOf(stream.Primary!);
            _merger.Apply(stream);
        }

        if (ahead.Count > 0) Store();
    }

    private void UseRulesOf(SourceInfo primary)
    {
        if (_target.JsonVersion == primary.JsonVersion) return;
        _target.Flush();
        _target.JsonVersion = primary.JsonVersion;
    }

    private void Adopt(SourceView view)
    {
        (_observation, _observeAtMs) = (null, Ambient.NowMs + ObserveMs);
        if (_streams.Exists(static stream => stream.IsDraining)) return;
        if (view.Shards.Count > 1 && view.Primaries.Any(static primary => primary.HasKeyGroups))
            throw new ImportException($"A cluster with key groups cannot be followed. {_advice.OtherWay}");
        string? doubt = null;
        foreach (ShardStream stream in _streams) doubt ??= _dropsCopy ? null : _restarts.Review(stream, view);
        CopyPlan plan = CopyPlan.For(Copy, view, _dropsCopy);
        (_view, _loss, _dropsCopy) = (view, doubt is null ? plan.Loss : null, false);
        ShardStream[] next = [.. plan.Copies.Select(it => _streams.Find(old => ReferenceEquals(old.Copy, it.Former)) ?? new(it.Copy))];
        foreach (ShardStream gone in _streams.Except(next)) gone.Dispose();
        _streams.Clear();
        _streams.AddRange(next);
        foreach ((ShardStream stream, PlannedCopy planned) in next.Zip(plan.Copies)) stream.Adopt(planned);
        Store();
        // INFO and the advice of other commands name the address of the claim.
        if (_target.OwnRun is not null && _target.Shards[0].Role.Source is { } named
            && new Endpoint(named.Host, named.Port) != FirstPrimary) Claim();
        if (doubt is null) _status.Show(_streams, view, _loss);
        else _status.Wait(doubt);
        foreach ((ShardStream stream, PlannedCopy planned) in next.Zip(plan.Copies))
        {
            bool hasTurn = stream.Copy.State == CopyState.Following || next.Count(static it => it.AwaitsSnapshot) < MaxSnapshots;
            if (stream is { Link: null, IsSettled: true } && hasTurn && planned.Shard is { } shard) stream.Connect(_source, shard.Primary!);
        }
    }

    private void Load(ShardStream stream)
    {
        (ReplicaLink link, SourceInfo primary) = (stream.Link!, stream.Primary!);
        _log.Step($">>> Copying {primary.KeyCount} keys from {primary.Address}. The cluster refuses writes until the cut-over.");
        _status.ShowCopy(_view);
        UseRulesOf(primary);
        MakeRoom(stream);
        using var copy = new SnapshotCopy(_definitions.WriterFor(stream)) { IsWanted = key => stream.Owns(key.Name) };
        var progress = new Progress(_log, "keys", primary.KeyCount);
        long counted = 0;
        try
        {
            copy.Run(buffer => ReadSnapshot(link, buffer), _log, _ =>
            {
                progress.Advance(copy.KeyCount - counted);
                counted = copy.KeyCount;
                _status.ShowCopy(_view);
            });
            while (link.AwaitsSnapshot) AwaitSnapshot(link);
            stream.EndLoad(copy.StreamDatabase);
        }
        catch (ConnectionException e)
        {
            stream.Outdate($"{primary.Address}: {e.Message}");
        }
        catch (ImportException e) when (e.Fault == ImportFault.Fatal && primary is { IsValkey: true, Myself: not null })
        {
            // Its snapshot cannot be read if a migration has begun just before it.
            throw new ImportException(e.Message, ImportFault.FailedWrite);
        }

        _loadedAtMs = Ambient.NowMs;
        Store();
        // An observation from before the snapshot may not know its history.
        Adopt(_source.Observe(Copy, ObserveTimeoutMs));
    }

    // The new run comes after the mark and before the deletion, so a cut-over that has seen a whole copy cannot open the cluster.
    private void MakeRoom(ShardStream stream)
    {
        bool hasKeys = stream.Copy.Position is not null;
        bool isOnlyCopy = _streams.TrueForAll(other => other == stream || other.Copy.Position is null);
        stream.BeginLoad();
        Store();
        _merger.ForgetValues();
        if (isOnlyCopy)
        {
            _target.Restart();
            Store();
            return;
        }

        Claim();
        _definitions.Prune();
        if (hasKeys) _merger.Delete(stream);
    }

    private ReadOnlySpan<byte> ReadSnapshot(ReplicaLink link, Span<byte> buffer)
    {
        while (link is { Snapshot.Length: 0, AwaitsSnapshot: true }) AwaitSnapshot(link);
        return link.ReadSnapshot(buffer);
    }

    private void AwaitSnapshot(ReplicaLink link)
    {
        if (link.Failure is { } failure) throw new ConnectionException(ConnectionFault.Refused, failure);
        link.Receive(PollMs);
        ReceiveAll();
    }
}
