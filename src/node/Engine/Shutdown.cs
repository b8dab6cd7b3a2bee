// Graceful shutdown, for SHUTDOWN, SIGTERM and SIGINT:
//
//   wait for a replica that synchronizes ─▶ hand over (cluster) ─▶ let transactions across shards end ─▶ wait for replicas to catch up
//       ─▶ wait for the first base of the log ─▶ save the data, and the backlog for replicas that are behind
//       ─▶ wait for the sentinels ─▶ let the clients of primary-port go ─▶ hand the calls of other nodes back ─▶ exit 0
//
// The primary of a durable shard takes the first two steps as one: it waits until an in-sync replica has taken over.
// All waits together end after shutdown-timeout. Writes go on while a replica synchronizes, and are paused while replicas catch up.
// A failure on the way cancels the shutdown, unless it is forced; with NOW nothing is waited for.
//
// A signal waits for a running script, also for shutdown-timeout. A script that has not written is then killed, and the shutdown begins.
// One that has cannot be undone: the node exits without saving, as after SHUTDOWN NOSAVE. But while only its snapshot can keep
// the data, the node waits for such a script without a limit.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.DurableNode;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.SharedFacts;
using Hexad.Storage;

namespace Hexad.Engine;

/// <summary>The shutdown of a node.</summary>
public sealed class Shutdown(
    NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication, ClusterModule? cluster,
    DurableModule? durable, CallsModule? calls, FactsModule? facts)
    : IModule
{
    private enum Phase
    {
        None,
        WaitingForSuccessor,
        WaitingForSync,
        PreparingClients,
        HandingOver,
        WaitingForTransactions,
        WaitingForReplicas,
        WaitingForBase,
        Saving,
        DismissingClients,
        HandingBack,
        Ended,
    }

    private const int LookEveryMs = 10;

    // For callers that hang.
    private const int HandBackMs = 500;

    // With a low shutdown-timeout, a script that is merely slow must not cost the final snapshot.
    private const int LeastScriptMs = 5000;
    private readonly List<Session> _waiting = [];
    private readonly PauseSwitch _pause = new(serving.Pause, "shutdown_in_progress");
    private AnnouncementWait? _announcement;
    private Phase _phase;
    private ShutdownModes _ways;
    private MonotonicMs _deadline, _drainsSince;
    private MonotonicMs? _signalDeadline;
    private bool _hasWarnedOfScript;
    private bool _isSaved;
    private int _attempt;

    /// <summary>Whether a shutdown is in progress.</summary>
    public bool IsInProgress => _phase != Phase.None;

    /// <summary>Milliseconds until the wait for replicas ends at the latest, while <see cref="IsInProgress"/>.</summary>
    public long LeftMs => Math.Max(0, _deadline - node.Now.Monotonic);

    /// <inheritdoc/>
    public MonotonicMs NextWake =>
        _phase is Phase.None or Phase.Saving or Phase.Ended ? new MonotonicMs(long.MaxValue) : node.Now.Monotonic + LookEveryMs;

    private bool IsForced => (_ways & ShutdownModes.Force) != 0;

    /// <summary>Begins a shutdown, or joins the one in progress and adds its FORCE. The session gets a reply only if it fails.</summary>
    public void Begin(Session? session, ShutdownModes ways)
    {
        if (session is not null)
        {
            session.Wait();
            _waiting.Add(session);
        }

        _signalDeadline = null;
        if (IsInProgress)
        {
            // Without the first base, only the snapshot keeps the data. So it is saved if either caller would save it.
            if ((ways & ShutdownModes.Force) != 0)
                _ways = (_ways & (ways | ~ShutdownModes.NoSave)) | (ways & (ShutdownModes.Force | ShutdownModes.Save));
            return;
        }

        _ways = ways;
        _attempt++;
        node.IsStopping = true;
        _deadline = node.Now.Monotonic + node.Options.ShutdownTimeoutSeconds * 1000L;
        bool isPatient = (ways & ShutdownModes.Now) == 0 && LeftMs > 0;
        durable?.Machine?.SetStopping(true);
        if (durable is { IsMember: true })
        {
            if (isPatient && !durable.Machine!.MayStop) _phase = Phase.WaitingForSuccessor;
            else WaitForReplicas();
        }
        else if (isPatient && SynchronizingReplicas.AreWorthWaitingFor(node, replication, cluster))
        {
            _phase = Phase.WaitingForSync;
            node.Host.Log(LogLevel.Notice, "Waiting for a replica to synchronize before shutting down.");
        }
        else HandOver();
    }

    /// <summary>A signal has come in the middle of a script. <see cref="Begin"/> follows when that has ended.</summary>
    public void SignalledInScript() => _signalDeadline ??= node.Now.Monotonic + node.Options.ShutdownTimeoutSeconds * 1000L;

    /// <summary>Time passes in the middle of a script: ends one that has held a signal up for too long.</summary>
    public void TickInScript()
    {
        MonotonicMs now = node.Now.Monotonic;
        bool isLate = (_signalDeadline is { } signalled && now >= signalled) || (IsInProgress && _waiting.Count == 0 && now >= _deadline);
        if (!isLate || serving.Atomic.DurationMs < LeastScriptMs || serving.Atomic.StopReason is not null) return;
        if (serving.Atomic.TryKill("Script killed because the server shuts down"))
        {
            node.Host.Log(LogLevel.Warning, "A script has not ended within shutdown-timeout. It has written nothing, and is killed.");
            return;
        }

        if (NeedsSnapshot)
        {
            if (!_hasWarnedOfScript)
                node.Host.Log(LogLevel.Warning, "A script has not ended within shutdown-timeout. Waiting for it, to save the snapshot.");
            _hasWarnedOfScript = true;
            return;
        }

        node.Host.Log(LogLevel.Warning,
            "A script has not ended within shutdown-timeout, and cannot be undone. Exiting without its writes, and without a snapshot.");
        AbandonScript();
    }

    /// <summary>Ends the node in the middle of a script, whatever a shutdown in progress was to do: nothing can be saved now.</summary>
    public void AbandonScript()
    {
        serving.Atomic.Abandon();
        if (_phase == Phase.Ended) return;
        _phase = Phase.None;
        Begin(null, ShutdownModes.NoSave | ShutdownModes.Now | ShutdownModes.Force);
    }

    // Whether acknowledged writes are kept only by the snapshot of the shutdown, which cannot be saved in the middle of a script.
    private bool NeedsSnapshot => node.Options.Save.Rules.Length > 0 && (!node.Options.AppendOnly || storage.Aof.LacksBase)
        && durable?.Machine?.Leading is not { InSync.Length: > 1 };

    private void HandOver()
    {
        bool patient = (_ways & ShutdownModes.Now) == 0;
        if (patient && LeftMs > 0 && serving.PlannedStops?.TryPrepareHandOver() == false)
        {
            _phase = Phase.PreparingClients;
            return;
        }

        bool handsOver = (_ways & ShutdownModes.Failover) != 0 || (patient && node.Options.AutoFailoverOnShutdown);
        if (handsOver && cluster is not null)
        {
            _phase = Phase.HandingOver;
            int attempt = _attempt;
            bool begun = cluster.HandOver(() =>
            {
                if (_phase == Phase.HandingOver && attempt == _attempt) WaitForReplicas();
            });

            if (begun) return;
        }

        WaitForReplicas();
    }

    /// <summary>Cancels the shutdown; false if none is in progress. Clients that wait for it get an error.</summary>
    public bool Abort()
    {
        if (_phase is Phase.None or Phase.DismissingClients or Phase.HandingBack or Phase.Ended) return false;
        node.Host.Log(LogLevel.Notice, "Shutdown manually aborted.");
        Cancel();
        return true;
    }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        bool late = node.Now.Monotonic >= _deadline;
        if (_phase == Phase.WaitingForSuccessor && (late || durable!.Machine!.MayStop)) WaitForReplicas();
        else if (_phase == Phase.WaitingForSync && late)
        {
            node.Host.Log(LogLevel.Warning, "No replica has synchronized within shutdown-timeout.");
            WaitForReplicas();
        }
        else if (_phase == Phase.WaitingForSync && !SynchronizingReplicas.AreWorthWaitingFor(node, replication, cluster)) HandOver();
        else if (_phase == Phase.PreparingClients) HandOver();
        else if (_phase == Phase.HandingOver && late) WaitForReplicas();
        else if (_phase == Phase.WaitingForTransactions) WaitForReplicas();
        else if (_phase == Phase.WaitingForReplicas && (late || !MustWait())) SaveAndEnd(hasWaited: true);
        else if (_phase == Phase.WaitingForBase && (late || IsForced || !storage.Aof.LacksBase)) WaitForReplicas();
        else if (_phase == Phase.DismissingClients) End(_isSaved);
        else if (_phase == Phase.HandingBack && (late || !calls!.HasCallers)) FinishFiles();
    }

    private void WaitForReplicas()
    {
        bool patient = (_ways & ShutdownModes.Now) == 0 && node.Options.ShutdownTimeoutSeconds > 0;
        if (_phase != Phase.WaitingForTransactions) _drainsSince = node.Now.Monotonic;
        if (patient && LeftMs > 0 && serving.OpenTransactions?.TryDrain(_drainsSince) == false)
        {
            _phase = Phase.WaitingForTransactions;
            return;
        }

        if (!patient || !MustWait())
        {
            SaveAndEnd(patient);
            return;
        }

        _phase = Phase.WaitingForReplicas;
        _pause.HoldWrites();
        node.Host.Log(LogLevel.Notice, "Waiting for replicas before shutting down.");
    }

    // As Redis, whose cron does what a signal asks for: DEBUG PAUSE-CRON holds a shutdown up.
    private bool MustWait() => serving.Cron.IsPaused || replication.Primary.AnyLags();

    private void SaveAndEnd(bool hasWaited)
    {
        // After CONFIG SET appendonly yes, a client gets an error, as from Redis. Other bases it cannot foresee; a signal has no reply.
        bool waitsForBase = _waiting.Count == 0 ? storage.Aof.LacksBase : storage.Aof.IsWritingOwnBase;
        if (waitsForBase && (_ways & (ShutdownModes.Now | ShutdownModes.Force)) == 0 && LeftMs > 0)
        {
            _phase = Phase.WaitingForBase;
            node.Host.Log(LogLevel.Notice, "Waiting for the initial AOF before shutting down.");
            return;
        }

        _phase = Phase.Saving;
        replication.Primary.LogLags(hasWaited);
        if (!IsSafeToEnd())
        {
            Fail();
            return;
        }

        if (storage.Aof.LacksBase)
        {
            node.Host.Log(LogLevel.Warning, IsForced ? "Writing initial AOF. Exit anyway." : "Writing initial AOF, can't exit");
            if (!IsForced)
            {
                Fail();
                return;
            }
        }

        bool saves = (_ways & ShutdownModes.Save) != 0 || ((_ways & ShutdownModes.NoSave) == 0 && node.Options.Save.Rules.Length > 0);
        if ((node.Conditions & (uint)NodeConditions.Loading) != 0 || storage.LastDump.IsOnlyCopy) saves = false;
        // Writes after this point would not be on disk: they would be acknowledged and lost, and a replica would be ahead of this node.
        _pause.HoldWrites();
        replication.Member.SetStopped(true);
        if (!saves)
        {
            End(isSaved: false);
            return;
        }

        node.Host.Log(LogLevel.Notice, "Saving the final RDB snapshot before exiting.");
        int attempt = _attempt;
        storage.Persistence.SaveBeforeExit(saved =>
        {
            if (_phase != Phase.Saving || attempt != _attempt) return;
            if (saved) End(isSaved: true);
            else if (IsForced)
            {
                node.Host.Log(LogLevel.Warning, "Error trying to save the DB. Exit anyway.");
                End(isSaved: false);
            }
            else
            {
                node.Host.Log(LogLevel.Warning, "Error trying to save the DB, can't exit.");
                Fail();
            }
        });
    }

    // As Valkey: with SAFE, a primary that still has hash slots keeps running, unless FORCE is given too.
    private bool IsSafeToEnd()
    {
        if ((_ways & ShutdownModes.Safe) == 0 || cluster is not { IsStarted: true, Machine.Myself.ServesSlots: true }) return true;
        node.Host.Log(LogLevel.Warning,
            "This is a voting primary. Shutting down may cause the cluster to go down. " + (IsForced ? "Exit anyway." : "Can't exit."));
        return IsForced;
    }

    private void End(bool isSaved)
    {
        (_phase, _isSaved) = (Phase.DismissingClients, isSaved);
        _announcement ??= new AnnouncementWait(node, serving, cluster, LeftMs);
        if ((_ways & ShutdownModes.Now) == 0 && (!_announcement.IsOver() || serving.PlannedStops?.TryLeave() == false)) return;
        if (calls is not { HasCallers: true } || (_ways & ShutdownModes.Now) != 0)
        {
            FinishFiles();
            return;
        }

        (_phase, _deadline) = (Phase.HandingBack, node.Now.Monotonic + HandBackMs);
        calls.HandBack();
    }

    private void FinishFiles()
    {
        _phase = Phase.Ended;
        bool isSaved = _isSaved || storage.Aof.Writer is { IsOpen: true, HasFailed: false };
        storage.Aof.Finish(() =>
        {
            if (isSaved) storage.LifeFile.Finish(() => replication.SaveBacklog(NoteStop));
            else Exit();
        });
    }

    private void NoteStop()
    {
        if (facts is null) Exit();
        else facts.Finish(Exit);
    }

    private void Exit()
    {
        node.Host.Log(LogLevel.Warning, "Redis is now ready to exit, bye bye...");
        node.Host.Exit(0);
    }

    private void Fail()
    {
        node.Host.Log(LogLevel.Warning, "Errors trying to shut down the server. Check the logs for more information.");
        Cancel();
    }

    private void Cancel()
    {
        _phase = Phase.None;
        node.IsStopping = false;
        durable?.Machine?.SetStopping(false);
        _pause.End();
        replication.Member.SetStopped(false);
        Session[] sessions = [.. _waiting];
        _waiting.Clear();
        foreach (Session session in sessions)
        {
            session.EndWait(static reply => reply.Error("ERR Errors trying to SHUTDOWN. Check logs."u8));
        }
    }
}
