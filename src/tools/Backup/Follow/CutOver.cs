// import --cluster-cut-over, while the follower runs.
//
//   the cluster keeps up ─▶ the source refuses writes ─▶ the cluster has its last offset ─▶ (comparison) ─▶ the shards open
//                                      └──────── after a failure, the source accepts writes again ────────┘
//
// Once the order to open may have reached a shard, the source stays closed: never do both sides accept writes.
using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

internal sealed class CutOver(ImportTarget target, SourceServer source, ImportAdvice advice, ClusterRequest request, ClusterLog log)
{
    private const int KeepsUpMs = 1_000, DrainedMs = 6_000, MaxAttempts = 10, PollMs = 10;

    private readonly SourceFence _fence = new(source, log);

    // An idle follower writes marks too, so batches count only in the first copy.
    private long Progress => target.Shards.Sum(static shard => shard.Mark.Position?.Offset ?? shard.Mark.Batches);

    public void Run()
    {
        log.Step(">>> Waiting until the cluster has caught up");
        AwaitCopy();
        using ScratchServer? scratch = request.Import.Compares ? new ScratchServer(databases: 1, log) : null;
        SourceInfo? primary = AwaitShortLag();
        long closedAtMs = Ambient.NowMs;
        try
        {
            if (primary is not null) Close(primary, scratch);
        }
        catch (Exception e) when (e is ImportException or ConnectionException)
        {
            // Another cut-over may have opened the cluster meanwhile.
            target.Survey();
            if (!target.Shards[0].IsImporting) throw new ImportException("Another command has ended the import.");
            _fence.Lower();
            throw new ImportException($"{e.Message}\nThe cut-over is called off, and the source stays in service.");
        }

        target.Open();
        long pauseMs = Ambient.NowMs - closedAtMs, keyCount = target.Shards.Sum(static shard => shard.KeyCount);
        _fence.Finish();
        log.Report.Results.Add([("keys", keyCount), ("pause_ms", pauseMs)]);
        log.Good($"[OK] The cluster has {keyCount} keys, and accepts writes after a pause of {pauseMs} ms. Give the clients its address.");
    }

    /// <summary>Finishes a cut-over that has opened the first shard.</summary>
    public void Resume()
    {
        string? id = target.Shards.First(static shard => shard.IsImporting).Mark.Position?.ReplicationId;
        target.Open();
        log.Good("[OK] All shards accept writes now.");
        // A cancelled import has no position, and leaves its source alone.
        if (id is null) return;
        if (source.FindPrimary(id, out string problem) is { } primary && primary.Continues(id)) RaiseFence(primary);
        else log.Warn($"*** The clients of the source have not been disconnected. {problem}");
        _fence.Finish();
    }

    private void AwaitCopy() => Await(() => Array.TrueForAll(target.Shards, static shard => shard.Mark.Position is not null));

    // Null if the source is lost, and the operator accepts that.
    private SourceInfo? AwaitShortLag()
    {
        source.Consider(target.Shards[0].Role.Source);
        if (source.FindPrimary(target.Shards[0].Mark.Position?.ReplicationId, out string problem) is not { } followed)
        {
            Accept($"The source does not answer ({problem}). If it is lost, the cluster may lack its last writes, or parts of them.");
            // The follower may still have writes in its files.
            for (long before = -1; before != Progress; target.Survey())
            {
                before = Progress;
                Ambient.Sleep(DrainedMs);
            }

            return null;
        }

        source.CheckTyped(followed, log);
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            long beganMs = Ambient.NowMs;
            SourceInfo primary = CatchUp();
            if (Ambient.NowMs - beganMs < KeepsUpMs) return primary;
        }

        log.Warn("*** The cluster stays more than a second behind, so writes will pause for longer.");
        return CatchUp();
    }

    private void Close(SourceInfo primary, ScratchServer? scratch)
    {
        RaiseFence(primary);
        CatchUpWith(primary);
        if (scratch is null) return;
        log.Step(">>> Comparing all data");
        using Connection connection = source.Connect(primary.Address);
        connection.ReplyTimeoutMs = request.TimeoutMs;
        new Comparison(connection, target, scratch, () => CatchUpWith(primary), log).Run();
    }

    private void RaiseFence(SourceInfo primary)
    {
        try
        {
            _fence.Raise(primary);
            _fence.ShowUndo();
            log.Console.Flush();
        }
        catch (ConnectionException e)
        {
            Accept($"{primary.Address} cannot be made to refuse writes ({e.Message}). Stop its writers, since later writes are lost.");
        }
    }

    private void Accept(string risk)
    {
        if (!request.AcceptLoss) throw new ImportException($"{risk} To go on, add {log.Option("accept-loss")}.");
        log.Warn($"*** {risk}");
    }

    private SourceInfo CatchUpWith(SourceInfo primary) => CatchUp() is var now && now.ReplicationId == primary.ReplicationId ? now
        : throw new ImportException("The source has had a failover or a restart. Run this command again.");

    // Waits until the cluster has all that the source has written so far.
    private SourceInfo CatchUp()
    {
        SourceInfo? primary = null;
        Await(() =>
        {
            source.Consider(target.Shards[0].Role.Source);
            string? id = target.Shards[0].Mark.Position?.ReplicationId;
            if (id is not null && primary?.ReplicationId != id) primary = source.FindPrimary(id, out _);
            return primary is not null && target.HasReached(primary);
        });
        return primary!;
    }

    private void Await(Func<bool> isDone)
    {
        (long Progress, long AtMs) last = (-1, Ambient.NowMs);
        for (long beganMs = Ambient.NowMs; ; Ambient.Sleep(Ambient.NowMs - beganMs < KeepsUpMs ? PollMs : 10 * PollMs))
        {
            target.Survey();
            if (isDone()) return;
            if (Progress != last.Progress) last = (Progress, Ambient.NowMs);
            if (Ambient.NowMs - last.AtMs > request.PatienceSeconds * 1000L)
                throw new ImportException($"The cluster does not catch up. This must be running, and shows the reason: {advice.Follow}");
        }
    }
}
