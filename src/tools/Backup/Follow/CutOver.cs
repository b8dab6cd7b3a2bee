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
    private long Progress => target.Copy.Progress + target.Shards.Sum(static shard => shard.KeyCount);

    public void Run()
    {
        log.Step(">>> Waiting until the cluster has caught up");
        AwaitCopy();
        using ScratchServer? scratch = request.Import.Compares ? new ScratchServer(databases: 1, log) : null;
        SourceView? primary = AwaitShortLag();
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
        SourceCopy copy = target.Copy;
        target.Open();
        log.Good("[OK] All shards accept writes now.");
        // A cancelled import has no position, and leaves its source alone.
        if (copy.Shards.All(static shard => shard.Position is null)) return;
        if (source.Look(copy) is { Problem: null } view && copy.LossIn(view) is null) view.Primaries.ToList().ForEach(RaiseFence);
        else log.Warn("*** The clients of the source have not been disconnected.");
        _fence.Finish();
    }

    private void AwaitCopy() => Await(() => target.Copy.HasAllSlots);

    // Null if the source is lost, and the operator accepts that.
    private SourceView? AwaitShortLag()
    {
        SourceView followed = source.Look(target.Copy);
        if ((followed.Primaries.Any() ? target.Copy.LossIn(followed) : followed.Problem) is { } problem)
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
            SourceView primary = CatchUp();
            if (Ambient.NowMs - beganMs < KeepsUpMs) return primary;
        }

        log.Warn("*** The cluster stays more than a second behind, so writes will pause for longer.");
        return CatchUp();
    }

    private void Close(SourceView primary, ScratchServer? scratch)
    {
        primary.Primaries.ToList().ForEach(RaiseFence);
        CatchUpWith(primary);
        if (scratch is null) return;
        log.Step(">>> Comparing all data");
        using Connection connection = source.Connect(primary.Primaries.First().Address);
        connection.ReplyTimeoutMs = request.TimeoutMs;
        new Comparison(connection, target, scratch, () => CatchUpWith(primary).Primaries.First(), log).Run();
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

    private SourceView CatchUpWith(SourceView closed) => CatchUp() is var now && target.Copy.Matches(closed) ? now
        : throw new ImportException("The source has had a failover or a restart. Run this command again.");

    // Waits until the cluster has all that the source has written so far.
    private SourceView CatchUp()
    {
        SourceView? primary = null;
        Await(() =>
        {
            if (primary is null || !target.Copy.Matches(primary)) primary = source.Look(target.Copy);
            return target.Copy.HasReached(primary);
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
