using System;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>The checks before import follows a server, cuts over, or cancels.</summary>
internal sealed class LiveImport(Endpoint cluster, Endpoint? from, ClusterRequest request, ClusterLog log)
{
    private readonly ImportAdvice _advice = new(cluster, from, request, log);

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        if (request.PatienceSeconds < 0) return log.Fail($"{log.Option("patience")} needs a number of seconds.");
        using var entrance = ClusterNode.LoadAny(cluster, log, request.Credentials);
        if (entrance?.Databases() is not { } databases) return 1;
        if (!entrance.Knows("cluster|fence")) return log.Fail($"Following a server needs nodes of Hexad. {_advice.OtherWay}");
        using var target = new ImportTarget(entrance, request);
        using var store = new CutOverStore(entrance, request);
        try
        {
            target.Observe();
            if (OfflineImport.IsOpening(target)) return OpenTheRest(target);
            if (request.Import.Cancels) return Cancel(target, store);
            if (!request.Follow) return Finish(entrance, target, store);
            if (request.DryRun) return Import();
            if (store.Read().Record is { Phase: CutOverPhase.Opening })
            {
                ClusterError? unfinished = CutOverWatch.Recover(cluster, request, log);
                unfinished?.PrintTo(log);
                if (unfinished is not null) return 1;
                target.Observe();
                if (!target.Shards[0].IsImporting) return ReportEnd();
            }

            return CutOverWatch.During(Import, entrance, request, log);
        }
        catch (Exception e) when (e is ImportException or IOException or UnauthorizedAccessException)
        {
            log.Fail(e is ImportException ? e.Message : $"A temporary file has failed. TMPDIR chooses their directory: {e.Message}");
            if (target.Shards is [{ IsImporting: true }, ..] && !request.DryRun)
                log.Line($"The cluster refuses writes, and this command can be repeated. To give the import up: {_advice.Cancel}");
            return 1;
        }

        int Import() => Begin(target) ?? Follow(target, new SourceServer(from!, request.FromCredentials), databases);
    }

    private int OpenTheRest(ImportTarget target)
    {
        if (request.Import.Cancels) return log.Fail("Some shards accept writes already. Run the import again, which opens the others.");
        if (request.DryRun) return ShowPlan("Open the shards that an interrupted import has left closed");
        new OfflineImport(target, _advice, request, log).Open();
        return 0;
    }

    // Returns the exit code, or null if the source is to be followed.
    private int? Begin(ImportTarget target)
    {
        if (target.IsOpening) return log.Fail($"A cut-over was interrupted. To finish it: {_advice.CutOver}");
        if (Array.Exists(target.Shards, static shard => !shard.IsImporting && !shard.Role.Role.AcceptsWrites()))
            return log.Fail("This cluster is a standby, or hands its role to one. Import into the side that accepts writes.");
        if (target.Shards.Where(static shard => !shard.IsImporting).Sum(static shard => shard.KeyCount) is > 0 and var count)
        {
            return log.Fail($"Only a cluster without keys can follow a server, and this one has {count}. "
                + $"If they are only from a rehearsal, FLUSHALL deletes them. {_advice.DirectCopy}");
        }

        return new ImportPreparation(cluster, target, _advice, request, log).Run(from);
    }

    private int Follow(ImportTarget target, SourceServer source, int databases)
    {
        SourceView view = source.Observe(target.Copy);
        if (!view.Primaries.Any()) return log.Fail(ImportAdvice.ForSilentSource(view, source.Login, log));
        source.CheckTyped(view, log);
        if (view.Primaries.SelectMany(static it => InfoText.Databases(it.Text)).DefaultIfEmpty().Max() is var last && last >= databases)
            return log.Fail(ImportAdvice.ForMissingDatabase(last, databases, target.IsSingleShard, request, log));
        if (request.DryRun) return ShowPlan($"Copy {view.KeyCount} keys from {view}, and follow its writes");
        using var scratch = new ScratchServer(databases, log);
        new Follower(target, source, scratch, _advice, request, log).Run();
        return ReportEnd();
    }

    private int ReportEnd()
    {
        log.Good("[OK] The import has been ended, and the cluster follows the source no more.");
        return 0;
    }

    private int Finish(ClusterNode entrance, ImportTarget target, CutOverStore store)
    {
        bool hasImport = Array.Exists(target.Shards, static shard => shard.IsImporting) || store.Read().Record is not null;
        // An empty cluster may have a follower that still waits for its snapshot.
        if (!hasImport && (request.DryRun || Array.Exists(target.Shards, static shard => shard.KeyCount > 0)))
            return log.Fail("This cluster imports nothing: the cut-over is done, or no import has begun.");
        var cutOver = new CutOver(entrance, target, store, new SourceServer(from!, request.FromCredentials), _advice, request, log);
        if (request.DryRun) return Rehearse(cutOver, target, store);
        if (request.Credentials.Machine is { } machine && (hasImport || AwaitImport(target)))
            SourceAccess.Entrust(machine, from!, request, log);
        return cutOver.Run() ? 0 : 1;
    }

    private int Rehearse(CutOver cutOver, ImportTarget target, CutOverStore store)
    {
        if (target.IsOpening || store.Read().Record is { Phase: not CutOverPhase.Reopening })
            log.Note("*** Another cut-over is running or was interrupted, so this one is not rehearsed. It would first end that.");
        else if (!target.Copy.HasAllSlots) log.Note("*** The copy is not whole yet, so the cut-over is not rehearsed. It would wait.");
        else cutOver.Run();
        string source = request.Import.ChoosesWay ? $"{(request.FromCredentials.Tls is null ? "redis" : "rediss")}://{from}" : "the source";
        return ShowPlan($"Make {source} refuse writes, open the cluster, and disconnect the source's clients");
    }

    // The service keeps a login only while the cluster imports.
    private bool AwaitImport(ImportTarget target) => Polling.Until(() =>
    {
        target.Observe();
        return target.Shards[0].IsImporting;
    }, (int)Math.Min(request.PatienceSeconds * 1000L, int.MaxValue));

    private int Cancel(ImportTarget target, CutOverStore store)
    {
        ImportReport[] importing = Array.FindAll(target.Shards, static shard => shard.IsImporting);
        if (importing.Length == 0) return log.Fail("This cluster imports nothing. Nothing was changed.");
        if (target.IsOpening && Array.Exists(importing, static shard => shard.Mark.Position is not null))
            return log.Fail($"Some shards accept writes already. Run the command with {log.Option("cut-over")} again.");
        string plan = $"Delete the {importing.Sum(static shard => shard.KeyCount)} imported keys from the cluster, and open it";
        bool isOnlyCopy = target.Copy.Shards.Any(static shard => shard.HasRefusedRestart);
        if (isOnlyCopy && !LossCheck.Passes(request, log, ClusterImport.LossOfOnlyCopy(log, request.AcceptLoss))) return 1;
        if (request.DryRun) return ShowPlan(plan);
        if (!request.Yes && !Question.IsAccepted(log, $"{plan}? (type 'yes' to accept): ")) return 1;
        if (!new CutOverEnding(target, store, request, log).TryCancel())
            return log.Fail("A cut-over has opened the cluster meanwhile, so nothing is deleted.");
        log.Good("[OK] The import is cancelled, and the cluster accepts writes.");
        return 0;
    }

    private int ShowPlan(string text) => new PlanRun(request, log).Run(new Plan([new PlanStep("import", text, static () => true)]));
}
