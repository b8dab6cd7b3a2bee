using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

internal enum CutOverOutcome
{
    /// <summary>No cut-over was unfinished.</summary>
    None,

    Finished,

    Undone,
}

/// <summary>Finishes or undoes a cut-over, for the command that has begun it and for any other.</summary>
internal sealed class CutOverEnding(ImportTarget target, CutOverStore store, ClusterRequest request, ClusterLog log)
{
    private const int CallOffPatienceMs = 400, PollMs = 200;

    private readonly HashSet<string> _warned = [];
    private Loss[] _losses = [];

    public FenceConsent Consent { get; } = new(request, log);

    /// <summary>When the last shard was opened.</summary>
    public long OpenedAtMs { get; private set; }

    /// <summary>The <see cref="SourceFence.Gaps"/> that nobody has accepted, of the cut-over that this has finished; or null.</summary>
    public string? OpenServers => _losses.Length == 0 ? null : string.Join(' ', _losses.Select(static loss => loss.Description));

    /// <summary>Prints an error for <see cref="OpenServers"/>, and returns whether there are any.</summary>
    public bool ReportOpenServers(ClusterLog output)
    {
        output.Report.Losses.AddRange(_losses);
        if (OpenServers is { } text) output.Fail(text);
        return _losses.Length > 0;
    }

    /// <summary>Takes an unfinished cut-over over, whether or not its runner lives.</summary>
    public CutOverOutcome Settle() => store.Read().Record is { } found ? TakeOver(found) : CutOverOutcome.None;

    public CutOverOutcome TakeOver(CutOverRecord found)
    {
        bool isDecided = found.Phase == CutOverPhase.Opening;
        using var lease = new CutOverLease(store, found, isDecided ? found : found with { Phase = CutOverPhase.Reopening });
        if (isDecided)
        {
            using var fence = new SourceFence(new SourceServer(found.Source, request.FromCredentials), found.Members);
            fence.Connect(lease);
            // A primary that has restarted, or was reopened by hand, may have writes that the cluster lacks.
            if (SourceFence.Ask(fence.Members, static member => !member.IsClosed() && member.Describe().IsPrimary).Values.Contains(true))
                RevokeOpening(found);
            if (TryFinish(lease, fence)) return CutOverOutcome.Finished;
            if (!lease.TryCallOff()) throw CutOverLease.TakenOver();
        }
        else if (!target.ReadFirstShard().IsImporting)
        {
            lease.End(stillClosed: []);
            log.Warn($"*** Another command has opened the cluster, so the source stays as it is. {SourceFence.AfterInterruption}");
            return CutOverOutcome.None;
        }

        Reopen(lease, [.. found.Members]);
        return CutOverOutcome.Undone;
    }

    /// <summary>False if the import has another run by now. Then no shard is open, and no order of this cut-over can open one.</summary>
    public bool TryFinish(CutOverLease lease, SourceFence fence)
    {
        Invariant.That(lease.Record.Phase == CutOverPhase.Opening);
        if (!TryOpen(lease.Record.Run)) return false;
        OpenedAtMs = Ambient.NowMs;
        // A command that cancels the import opens the shards too, but takes the record first.
        lease.Confirm();
        if (fence.Finish(log) is [_, ..] unsaved && log.Commands.IsOnMachine) store.BeginWatch(lease.Record, unsaved);
        _losses = Consent.Unaccepted(fence.Gaps);
        if (log.Commands.IsOnMachine) store.NoteOpenServers(lease.Record, OpenServers);
        lease.End(stillClosed: []);
        return true;
    }

    /// <summary>Reopens what this command has closed. No order of it may be able to open a shard.</summary>
    public void Undo(CutOverLease lease, SourceFence fence)
    {
        // A member that has refused to be closed needs nothing.
        MemberFence[] members =
            [.. fence.Members.Where(static it => !it.IsConnected || it.FormerCount is not null || it.Failure is null)];
        try
        {
            lease.TryCallOff(CallOffPatienceMs);
        }
        catch (ImportException)
        {
            // The source need not wait for a sick cluster: a later runner ends these connections before it closes the members itself.
            SourceFence.Try(members.Where(static member => member.IsExclusive), static member => member.Reopen());
        }

        if (!lease.TryCallOff()) throw CutOverLease.TakenOver();
        SourceFence.Try(members, static member => member.Reopen());
        Reopen(lease, [.. members.Where(static it => it.Failure is not null || !it.IsConnected).Select(static it => it.Address)]);
    }

    /// <summary>Empties and opens the cluster, and reopens the source. False if a cut-over was too far, and is finished instead.</summary>
    public bool TryCancel()
    {
        if (store.Read().Record is { } found)
        {
            if (found.Phase == CutOverPhase.Opening) RevokeOpening(found);
            if (TakeOver(found) == CutOverOutcome.Finished) return false;
            // The follower may have a login that this command lacks.
            for (long endMs = Ambient.NowMs + CutOverLease.SilenceMs; Ambient.NowMs < endMs && store.Read().Record is not null;)
                Ambient.Sleep(PollMs);
        }

        target.Observe();
        // Only an interrupted cancel leaves the first shard open, and others that import without a position.
        if (!target.Shards[0].IsImporting && target.Shards.All(static it => !it.IsImporting || it.Mark.Position is not null)) return false;
        target.Restart();
        // One that has begun meanwhile can open no shard now.
        if (store.Read().Record is { Runner: not CutOverRecord.NoRunner } late && TakeOver(late) == CutOverOutcome.Finished) return false;
        if (store.Read().Record is { Runner: CutOverRecord.NoRunner } rest) store.TryReplace(rest, next: null);
        target.Open();
        return true;
    }

    private bool TryOpen(long run)
    {
        while (true)
        {
            target.Observe();
            if (target.Shards[0].IsImporting && target.Shards[0].Mark.Run != run) return false;
            if (Succeeds(target.Open)) return true;
        }
    }

    // An order to open may still be under way. It names the run, so the first shard decides between that order and this claim.
    private void RevokeOpening(CutOverRecord record)
    {
        do target.Observe();
        while (target.Shards[0].IsImporting && target.Shards[0].Mark.Run == record.Run && !Succeeds(() => target.Claim(record.Source)));
    }

    private static bool Succeeds(Action order)
    {
        try
        {
            order();
            return true;
        }
        catch (ImportException e) when (e.Fault == ImportFault.Stale)
        {
            return false;
        }
    }

    private void Reopen(CutOverLease lease, Endpoint[] addresses)
    {
        Invariant.That(lease.Record.Phase == CutOverPhase.Reopening);
        using var fence = new SourceFence(new SourceServer(lease.Record.Source, request.FromCredentials), addresses);
        fence.Connect(lease);
        SourceFence.Try(fence.Members, static member => member.Reopen());
        MemberFence[] failed = Array.FindAll(fence.Members, static member => member.Failure is not null);
        // The option has ended with a server that no longer runs.
        lease.End([.. failed.Where(static member => !member.Failure!.IsAbsent).Select(static member => member.Address)]);
        foreach (MemberFence member in failed)
        {
            string warning = $"*** {member.Address} could not be reopened ({member.Failure!.Message}). "
                + $"If it replies NOREPLICAS, run this with your former number: {fence.UndoCommand(member, log)}";
            if (_warned.Add(warning)) log.Warn(warning);
        }
    }
}
