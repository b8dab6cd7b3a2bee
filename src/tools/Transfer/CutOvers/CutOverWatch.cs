using System;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>Finishes or undoes a cut-over whose runner has been killed, is paused, or has given up.</summary>
public sealed class CutOverWatch : IDisposable
{
    private const int ObserveMs = 1_000, BusyPollMs = 250, RetryMs = 5_000;

    private readonly ImportTarget _target;
    private readonly CutOverStore _store;
    private readonly CutOverEnding _ending;
    private readonly ClusterLog _log;

    private CutOverWatch(ClusterNode entrance, ClusterRequest request, ClusterLog log)
    {
        _target = new ImportTarget(entrance, request);
        _store = new CutOverStore(entrance, request);
        _ending = new CutOverEnding(_target, _store, request, log);
        _log = log;
    }

    /// <summary>Waits for the end of a cut-over, and brings that about if it is abandoned. Returns null, or the error.</summary>
    public static ClusterError? Recover(Endpoint cluster, ClusterRequest request, ClusterLog log)
    {
        using ClusterNode? entrance = NodeLoader.LoadAny(cluster, request.Credentials, out ClusterError? error);
        if (entrance is null) return error;
        using var watch = new CutOverWatch(entrance, request, log);
        return (watch.TryRecover() ?? watch._ending.OpenServers) is { } problem ? new ClusterError(problem) : null;
    }

    public void Dispose()
    {
        _target.Dispose();
        _store.Dispose();
    }

    /// <summary>Watches on another thread while the follower runs, and until a cut-over that has ended the follower is complete.</summary>
    internal static int During(Func<int> follow, ClusterNode entrance, ClusterRequest request, ClusterLog log)
    {
        // A console serves one thread.
        ToolConsole console = log.Console.OnStandardError();
        console.OutlivesOutput = true;
        using var watch = new CutOverWatch(entrance, request, new ClusterLog(console, log.Commands));
        using var end = new CancellationTokenSource();
        Task thread = Ambient.Spawn(() => watch.Run(end.Token));
        int exitCode;
        try
        {
            exitCode = follow();
        }
        finally
        {
            end.Cancel();
            Ambient.Wait(thread);
        }

        return watch._ending.ReportOpenServers(log) ? 1 : exitCode;
    }

    private void Run(CancellationToken end)
    {
        for (string? reported = null; ;)
        {
            bool isLast = end.IsCancellationRequested;
            string? problem = TryRecover();
            if (problem is not null && problem != reported) _log.Note($"*** {problem}");
            reported = problem;
            if (isLast) return;
            Ambient.SleepUnlessCanceled(problem is null ? ObserveMs : RetryMs, end);
        }
    }

    // Returns why a cut-over may still be unfinished, or null.
    private string? TryRecover()
    {
        try
        {
            if (AwaitAbandoned() is not { } record) return null;
            CutOverOutcome outcome = _ending.TakeOver(record);
            if (_store.Read().Record is { Runner: CutOverRecord.NoRunner } rest)
                return $"A cut-over is called off, but these servers may still refuse writes: {string.Join(", ", rest.Members)}";
            if (outcome == CutOverOutcome.Finished) _log.Note("*** An interrupted cut-over is finished. The cluster accepts writes.");
            if (outcome == CutOverOutcome.Undone) _log.Note("*** An interrupted cut-over is undone. The source stays in service.");
            return null;
        }
        catch (ImportException e)
        {
            return e.Message;
        }
    }

    // Null once no cut-over is unfinished.
    private CutOverRecord? AwaitAbandoned()
    {
        for ((string Text, long AtMs) changed = ("", 0); ; Ambient.Sleep(BusyPollMs))
        {
            long askedAtMs = Ambient.NowMs;
            (CutOverRecord? record, string? beat) = _store.Read();
            if (record is null or { Runner: CutOverRecord.NoRunner }) return record;
            string text = $"{record} {beat}";
            if (text != changed.Text) changed = (text, Ambient.NowMs);
            else if (askedAtMs - changed.AtMs >= CutOverLease.SilenceMs) return record;
        }
    }
}
