// The cut-over, while the follower runs. It makes another attempt if the source fails over or moves slots meanwhile.
//
//   the cluster keeps up ─▶ (comparison) ─▶ the source refuses writes ─▶ the cluster has its last offsets ─▶ (repair) ─▶ the shards open
//                                                     └──────── after a failure, the source accepts writes again ────────┘
using System;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class CutOver(
    ClusterNode entrance, ImportTarget target, CutOverStore store, SourceServer source, ImportAdvice advice, ClusterRequest request,
    ClusterLog log)
{
    private const int MaxAttempts = 10, MaxPauses = 3, RetryMs = 1_000;

    private readonly CutOverEnding _ending = new(target, store, request, log);
    private int _pauses;

    /// <summary>Returns false if the cluster has opened beside a server that may take writes, and nobody has accepted that.</summary>
    public bool Run()
    {
        // The terminal may be gone before the source is reopened.
        log.Console.OutlivesOutput |= !request.DryRun;
        for (int number = 1; ; number++)
        {
            try
            {
                if (!request.DryRun) return Conclude(_pauses == 0 && FinishInterrupted() ? "All shards accept writes now." : Attempt());
                Rehearse();
                return true;
            }
            catch (ImportException e) when (e.Fault == ImportFault.Stale && number < MaxAttempts && _pauses < MaxPauses)
            {
                log.Note($"*** {e.Message} Trying again.");
                request.Import.Progress.Setback = e.Message.Split('\n')[0];
                Ambient.Sleep(RetryMs);
            }
        }
    }

    private bool Conclude(string result)
    {
        bool isClosed = !_ending.ReportOpenServers(log);
        if (isClosed) log.Good($"[OK] {result}");
        else log.Line($"The cut-over is done, so do not repeat it. {result}");
        return isClosed;
    }

    private bool FinishInterrupted()
    {
        CutOverOutcome outcome = _ending.Settle();
        if (outcome == CutOverOutcome.Finished) return true;
        if (outcome == CutOverOutcome.Undone) log.Note("*** An interrupted cut-over is undone, and begins anew.");
        target.Observe();
        if (!target.IsOpening) return false;
        // Neither a cancelled import nor a copy without a stream leaves a record.
        var copy = SourceCopy.Of(Array.FindAll(target.Shards, static shard => shard.IsImporting));
        SourceView? view = copy.HasAllSlots ? source.Observe(copy) : null;
        bool isSource = view is not null && copy.LossIn(view) is null;
        var record = new CutOverRecord(CutOverPhase.Opening, source.Typed, isSource ? CutOverAttempt.MembersOf(view!) : []);
        if (view is not null && record.Members.Count == 0) log.Warn("*** The clients of the source have not been disconnected.");
        if (!store.TryReplace(expected: null, record)) throw CutOverLease.TakenOver();
        return _ending.TakeOver(record) == CutOverOutcome.Finished;
    }

    // Returns the text of its result.
    private string Attempt()
    {
        // An attempt may give up in the middle of a request, so it has its own connection.
        using var watched = new ImportTarget(entrance, request);
        using var attempt = new CutOverAttempt(watched, source, _ending.Consent, advice, request, log);
        SourceView view = attempt.Prepare();
        log.Step(">>> Closing the source");
        long pauseMs = Pause(attempt, view);
        WarnOfAbsentMembers(view);
        attempt.Report();
        long keyCount = target.Shards.Sum(static shard => shard.KeyCount);
        log.Report.Results.Add([("keys", keyCount), ("pause_ms", pauseMs)]);
        return $"The cluster has {keyCount} keys, and accepts writes after a pause of {pauseMs} ms. Give the clients its address.";
    }

    private void Rehearse()
    {
        using var watched = new ImportTarget(entrance, request);
        using var attempt = new CutOverAttempt(watched, source, _ending.Consent, advice, request, log);
        SourceView view = attempt.Prepare();
        long pauseMs = attempt.EndRehearsal();
        WarnOfAbsentMembers(view);
        if (ImportAdvice.ForClusterClients(view, target.IsSingleShard, log) is { } warning) log.Warn($"*** {warning}");
        Endpoint[] members = CutOverAttempt.MembersOf(view);
        log.Line($"The cut-over would close {(members.Length == 0 ? "no server" : string.Join<Endpoint>(", ", members))}. "
            + $"By what it has measured now, writes would pause for about {Math.Max(1, (pauseMs + 99) / 100) * 100} ms.");
        log.Report.Results.Add([("servers", members.Select(static member => $"{member}")), ("expected_pause_ms", pauseMs)]);
    }

    private void WarnOfAbsentMembers(SourceView view)
    {
        foreach (AbsentMember member in view.Shards.SelectMany(static shard => shard.Absent))
            log.Warn($"*** The replica {member.Address} would accept writes after a failover, so stop it: {member.Problem}");
    }

    // Returns its length. Nothing is printed while both sides refuse writes, since a terminal can block.
    private long Pause(CutOverAttempt attempt, SourceView view)
    {
        using IDisposable? interrupt = OnSignal(PosixSignal.SIGINT), terminate = OnSignal(PosixSignal.SIGTERM);
        using IDisposable? hangUp = OnSignal(PosixSignal.SIGHUP);
        CutOverRecord? rest = store.Read().Record;
        if (rest?.Phase is CutOverPhase.Closing or CutOverPhase.Opening) throw CutOverLease.TakenOver();
        Endpoint[] members = [.. CutOverAttempt.MembersOf(view).Union(rest?.Members ?? [])];
        using var lease = new CutOverLease(store, rest, new CutOverRecord(CutOverPhase.Closing, source.Typed, members));
        using var fence = new SourceFence(source, members) { Former = [.. members.Except(CutOverAttempt.MembersOf(view))] };
        fence.Connect(lease);
        _pauses++;
        long run;
        try
        {
            run = attempt.CloseSource(fence);
        }
        catch (Exception e) when (e is ImportException or IOException or UnauthorizedAccessException)
        {
            throw CallOff(e.Message, (e as ImportException)?.Fault ?? ImportFault.Fatal);
        }

        lease.DecideToOpen(run);
        if (!_ending.TryFinish(lease, fence)) throw CallOff("The follower has begun anew.", ImportFault.Stale);
        return _ending.OpenedAtMs - attempt.ClosedAtMs;

        ImportException CallOff(string reason, ImportFault fault)
        {
            if (!attempt.HasSeenClusterOpen) _ending.Undo(lease, fence);
            else if (_ending.Settle() != CutOverOutcome.Undone) return CutOverLease.EndedByAnother();
            if (attempt.IsInterrupted) (reason, fault) = ("Interrupted.", ImportFault.Fatal);
            return new($"{reason}\nThe cut-over is called off, and the source stays in service.", fault);
        }

        // The service is stopped by signals, and recovers by itself.
        IDisposable? OnSignal(PosixSignal signal) => request.Import.ChoosesWay ? null : Ambient.OnSignal(signal, attempt.Interrupt);
    }
}
