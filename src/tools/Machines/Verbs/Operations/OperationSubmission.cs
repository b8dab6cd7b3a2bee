using System;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

internal enum SubmissionOutcome
{
    Stored,

    /// <summary>The same command is running already.</summary>
    Attached,

    /// <summary>Another change has come first, so the conflicts have to be checked again.</summary>
    Overtaken,

    /// <summary>The cluster refuses the record, or has no room for it.</summary>
    Unstorable,
}

/// <summary>Stores an operation on the condition that no other has begun since the check for conflicts.</summary>
internal sealed class OperationSubmission(CommandLine line, NodeSession node, Operation wanted)
{
    private const int RetryMs = 250, ConfirmationMs = 60_000, MaxRefusals = 3;

    private readonly HeartbeatWatch _heartbeats = new();
    private OperationObservation? _observation;
    private int _refusalCount;

    private OperationGate Gate => field ??= new OperationGate(line, node, wanted.Kind)
    {
        Heartbeats = _heartbeats,
        Others = seen => seen.Recorded.Exists(it => it.IsRepeatedBy(wanted) && !_heartbeats.NeedsOperator(it)) ? []
            : seen.Unfinished.Where(it => !(IsResumed(it) || IsSuperseded(it)) || !seen.Recorded.Exists(own => own.Id == it.Id)),
    };

    /// <summary>Waits or asks until nothing is in the way; false if the cluster commits nothing.</summary>
    public bool AwaitTurn()
    {
        _heartbeats.Reset();
        if ((_observation = Gate.TryPass()) is not null) return true;
        // An unrecorded run could neither fence the worker of a recorded one, nor wait for it.
        Operation? running = Operation.AllIn(node.Facts.ReadCopy(Operation.EntryPrefix))
            .Find(it => it is { IsActive: true, Place: not OperationPlace.Terminal }
                && (it.IsRepeatedBy(wanted) || Conflicts.Between(it.Kind, wanted.Kind) is Conflict.Wait or Conflict.Refuse));
        return running is null ? false
            : throw new MachineException($"The {running.Title} goes on when the shard of slot 0 serves. See: {line.Typed("status")}");
    }

    /// <summary>Follows <see cref="AwaitTurn"/>.</summary>
    /// <param name="abandoned">A record that this command has watched, and whose worker has stayed silent.</param>
    public (SubmissionOutcome, Operation) Submit(Operation? abandoned)
    {
        OperationObservation observation = _observation!;
        Operation? former = observation.Recorded.FindLast(IsResumed);
        if (former is not null && !_heartbeats.NeedsOperator(former) && former.RenewedUnixMs != abandoned?.RenewedUnixMs)
            return (SubmissionOutcome.Attached, former);

        Operation next = OperatorShell.NoteIn(Resuming(former), line.Commands).Submitted(Ambient.UnixMs).StoredBy(node.Caller);
        if (_refusalCount == MaxRefusals || !observation.HasRoomFor(next)) return (SubmissionOutcome.Unstorable, next);
        return (TryStore(observation, next) ? SubmissionOutcome.Stored : SubmissionOutcome.Overtaken, next);
    }

    private bool IsResumed(Operation stored) => stored.Id == wanted.Id || stored.IsRepeatedBy(wanted);

    // Applications stay paused from the failed restore to the one that overwrites all its work.
    private bool IsSuperseded(Operation stored) => (stored.Kind, wanted.Kind) is (OperationKind.Restore, OperationKind.Restore)
        && _heartbeats.NeedsOperator(stored) && RestoreOrder.In(wanted).Supersedes(RestoreOrder.In(stored), hadKeys: true);

    // What the verb has made of the record counts, unless a worker has stored more since.
    private Operation Resuming(Operation? former) =>
        former is null || (former.Id, former.Attempt, former.RenewedUnixMs) == (wanted.Id, wanted.Attempt, wanted.RenewedUnixMs)
            ? wanted
            : former with { Place = wanted.Place, Owner = wanted.Owner };

    private bool TryStore(OperationObservation observation, Operation next)
    {
        try
        {
            return observation.TrySubmit(node.Facts, next);
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            _refusalCount++;
            return HasTakenEffect(next);
        }
    }

    // The reply may have been lost.
    private bool HasTakenEffect(Operation next)
    {
        for (long startMs = Ambient.NowMs; ;)
        {
            Ambient.Sleep(RetryMs);
            try
            {
                if (node.Facts.Get(next.Entry) is not { } text) return false;
                // A service may have claimed it since. Two terminals must not both take it for theirs.
                return next.Place == OperationPlace.Terminal ? text == next.Encode()
                    : Operation.Parse(next.Id, text).Attempt >= next.Attempt;
            }
            catch (Exception e) when (e is MachineException or FactsException)
            {
                if (Ambient.NowMs - startMs < ConfirmationMs) continue;
                throw new MachineException($"The {next.Title} may or may not begin. {e.Message} See: {line.Typed("status")}");
            }
        }
    }
}
