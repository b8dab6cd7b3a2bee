using System;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>
/// This command as the runner of a cut-over. Another may take over at any time, so each transition is a compare-and-set. The heartbeat
/// only shows the others that they need not.
/// </summary>
internal sealed class CutOverLease : IDisposable
{
    /// <summary>After this time without a heartbeat, a cut-over counts as abandoned.</summary>
    public const int SilenceMs = 3_000;

    private const int BeatMs = 500, BeatPatienceMs = 2_000;

    private readonly CutOverStore _store;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _heartbeat;
    private volatile CutOverRecord _record;

    /// <exception cref="ImportException">The stored record is no longer <paramref name="found"/>.</exception>
    public CutOverLease(CutOverStore store, CutOverRecord? found, CutOverRecord wanted)
    {
        Invariant.That((found?.Phase == CutOverPhase.Opening) == (wanted.Phase == CutOverPhase.Opening));
        _store = store;
        _record = wanted with { Runner = Convert.ToHexString(Ambient.RandomBytes(sizeof(long))) };
        if (!store.TryReplace(found, _record)) throw new ImportException("Another command has changed the cut-over.", ImportFault.Stale);
        _heartbeat = Ambient.Spawn(Beat);
    }

    public CutOverRecord Record => _record;

    public static ImportException TakenOver() => new("Another command has taken this cut-over over, and finishes or undoes it.");

    public static ImportException EndedByAnother() => new("Another command has ended the import.");

    /// <exception cref="ImportException">This command is no longer the runner.</exception>
    public void Confirm()
    {
        if (_store.Read().Record?.Runner != _record.Runner) throw TakenOver();
    }

    public void DecideToOpen(long run)
    {
        Invariant.That(_record.Phase == CutOverPhase.Closing);
        if (!TryBecome(_record with { Phase = CutOverPhase.Opening, Run = run }, patienceMs: null)) throw TakenOver();
    }

    /// <summary>False if this command is no longer the runner.</summary>
    public bool TryCallOff(int? patienceMs = null) =>
        _record.Phase == CutOverPhase.Reopening || TryBecome(_record with { Phase = CutOverPhase.Reopening }, patienceMs);

    /// <summary>Removes the record, or leaves it to the next runner if some members have yet to be reopened.</summary>
    public void End(IReadOnlyList<Endpoint> stillClosed)
    {
        Invariant.That(_record.Phase != CutOverPhase.Closing);
        Invariant.That(_record.Phase == CutOverPhase.Reopening || stillClosed.Count == 0);
        // A command that has taken over meanwhile ends it in the same way.
        _store.TryReplace(_record, stillClosed.Count == 0 ? null : _record with { Runner = CutOverRecord.NoRunner, Members = stillClosed });
    }

    public void Dispose()
    {
        _end.Cancel();
        Ambient.Wait(_heartbeat);
        _end.Dispose();
    }

    private bool TryBecome(CutOverRecord next, int? patienceMs)
    {
        if (!_store.TryReplace(_record, next, patienceMs)) return false;
        _record = next;
        return true;
    }

    private void Beat()
    {
        using CutOverStore store = _store.ForAnotherThread();
        for (long count = 0; ; count++)
        {
            Ambient.SleepUnlessCanceled(BeatMs, _end.Token);
            if (_end.IsCancellationRequested) return;
            try
            {
                store.Beat(_record, count, BeatPatienceMs);
            }
            catch (ImportException)
            {
                // The runner meets the same fault at its next transition, and reports it.
            }
        }
    }
}
