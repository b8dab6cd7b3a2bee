// import --cluster-follow. Its state is in the cluster, so it can be killed and started again at any time.
//
//   finds the primary ─▶ PSYNC ─▶ claims the shards ─▶ copies the snapshot, if one comes ─▶ applies the stream
//          ▲                                                                                      │
//          └───────────── the link breaks, a write fails, or a shard has lost writes ─────────────┘
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

internal sealed class Follower(ImportTarget target, SourceServer source, ScratchServer scratch, ImportAdvice advice, ClusterLog log)
{
    private const int LookMs = 1_000, LogLineMs = 10_000, GatherMs = 10, MaxFailedCopies = 3, ForgetsFailuresMs = 600_000;

    private readonly WriteRouter _router = new(target, scratch);

    // The offsets of the source that the cluster has not reached, and when each was seen.
    private readonly Queue<(long Offset, long SeenAtMs)> _samples = new();

    // The cluster has all that the source had written by this time. Null until it has reached a sample.
    private long? _levelAtMs;
    private string? _replicationId = target.Shards[0].Mark.Position?.ReplicationId;
    private string _warning = "";
    private int _failedCopies;
    private long _printAtMs;

    /// <summary>Returns when another command has opened the cluster.</summary>
    public void Run()
    {
        bool needsCopy = false;
        while (IsWanted())
        {
            try
            {
                if (source.FindPrimary(_replicationId, out string problem) is not { } primary) Retry(problem);
                else Follow(primary, needsCopy ? null : CommonPosition(), copied: () => needsCopy = false);
            }
            catch (ConnectionException e)
            {
                Retry(e.Message);
            }
            catch (ImportException e) when (e.Fault != ImportFault.Fatal)
            {
                if (!IsWanted()) return;
                if (e.Fault == ImportFault.FailedWrite && ++_failedCopies == MaxFailedCopies)
                    throw new ImportException($"{e.Message} That has ended {MaxFailedCopies} copies in a row. {advice.OtherWay}");
                log.Warn($"*** {e.Message} All data is copied again.");
                needsCopy = true;
            }
        }
    }

    private bool IsWanted()
    {
        target.Survey();
        if (target.OwnRun is not { } own) return true;
        // A shard that has lost its data has no run.
        long run = target.Shards[0].Mark.Run;
        return run == own || run == 0 ? target.Shards[0].IsImporting
            : throw new ImportException("Another command has taken this import over, or cancels it.");
    }

    private SourcePosition? CommonPosition() =>
        target.Shards.Select(static it => it.Mark.IsExact ? it.Mark.Position : null).Distinct().ToArray() is [var one] ? one : null;

    private void Retry(string problem)
    {
        if (target.OwnRun is null) throw new ImportException($"The source cannot be followed: {problem}. {advice.OtherWay}");
        Warn($"Waiting for the source: {problem}");
        Ambient.Sleep(LookMs / 4);
    }

    private void Warn(string text)
    {
        if (text != _warning) log.Note($"*** {_warning = text}.");
    }

    private void Follow(SourceInfo primary, SourcePosition? after, Action copied)
    {
        long askedAtMs = Ambient.NowMs;
        using var link = new ReplicaLink(source.Connect(primary.Address));
        if (link.Begin(after) is { } refusal)
        {
            Retry($"{primary.Address} refuses PSYNC: {refusal}");
            return;
        }

        try
        {
            (_replicationId, target.JsonVersion) = (link.Position.ReplicationId, primary.JsonVersion);
            target.Waiting = reason =>
            {
                link.Receive();
                if (reason is not null) Warn(reason);
            };
            target.Claim(primary.Address);
            _router.DropCopies();
            // The tool before this one could write until the claim.
            if (link.Snapshot is null && CommonPosition() != after) return;
            if (link.Snapshot is null || Copy(link, primary, askedAtMs))
            {
                copied();
                Apply(link, primary.Address);
            }
        }
        finally
        {
            link.End("the link is closed");
        }

        Retry($"{primary.Address}: {link.Failure}");
    }

    // The cluster keeps an earlier copy until the whole snapshot is here.
    private bool Copy(ReplicaLink link, SourceInfo primary, long askedAtMs)
    {
        log.Step($">>> Copying {primary.KeyCount} keys from {primary.Address}. The cluster refuses writes until the cut-over.");
        while (link is { AwaitsSnapshot: true, Failure: null }) link.Receive(LookMs);
        if (link.AwaitsSnapshot) return false;
        _samples.Clear();
        _levelAtMs = askedAtMs;
        target.Restart();
        using var copy = new SnapshotCopy(target);
        copy.Run(link.Snapshot!, log);
        link.Select(copy.StreamDatabase);
        return true;
    }

    private void Apply(ReplicaLink link, Endpoint address)
    {
        target.Flush(link.Position);
        log.Step($">>> Following {address}. Leave this running. To finish, run: {advice.CutOver}");
        for (long beganMs = Ambient.NowMs, lookAtMs = beganMs; link.HasBytes || link.Failure is null;)
        {
            // Writes that arrive meanwhile share a commit.
            if (!link.HasBytes) Ambient.Sleep(GatherMs);
            link.Receive(link.HasBytes ? 0 : LookMs);
            bool isDue = Ambient.NowMs >= lookAtMs;
            if (link.HasBytes || isDue)
            {
                _router.Route(link.TakeCommands());
                target.Flush(link.Position);
            }

            if (Ambient.NowMs - beganMs > ForgetsFailuresMs) _failedCopies = 0;
            if (!isDue || link.Failure is not null) continue;
            if (source.FindPrimary(_replicationId, out string problem) is not { } primary) Warn($"The lag is unknown: {problem}");
            else if (primary.ReplicationId != _replicationId) link.End($"{primary.Address} has taken over");
            else ShowLag(primary.Offset, link.Position.Offset);
            lookAtMs = Ambient.NowMs + LookMs;
        }
    }

    private void ShowLag(long written, long applied)
    {
        long now = Ambient.NowMs;
        _warning = "";
        _samples.Enqueue((written, now));
        while (_samples.Count > 0 && (_samples.Peek().Offset <= applied || written <= applied)) _levelAtMs = _samples.Dequeue().SeenAtMs;
        if (now < _printAtMs) return;
        _printAtMs = log.Console.OutputIsTerminal ? now : now + LogLineMs;
        string time = written <= applied ? "0 s" : _levelAtMs is { } atMs ? $"up to {StandbyText.Seconds(now - atMs)}" : "an unknown time";
        log.Status($"Lag: {time}, {Math.Max(0, written - applied)} bytes. "
            + $"The cluster has {target.Shards.Sum(static shard => shard.KeyCount)} keys.");
    }
}
