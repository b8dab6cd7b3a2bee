using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Runs a worker process for each operation that names this machine, and takes over those whose worker is silent. A claim is a
/// compare-and-set, so only one machine wins, and the former worker can store nothing more.
/// </summary>
internal sealed class OperationRunner(MachineDirectory machine) : IDisposable
{
    private const int PauseMs = 1000;

    // A verb that watches may be cut off for a while.
    private const int KeepEndedMs = 600_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private readonly MachineIdentity _identity = new(machine);

    // All by the name of the assignment.
    private readonly Dictionary<string, (string Worker, Task<int> Exit)> _workers = [];
    private readonly Dictionary<string, (string Worker, int ExitCode, long AtMs)> _crashes = [];
    private readonly Dictionary<string, Hearing> _hearings = [];

    // By id: when this runner has first seen the end. The time in the record is that of another clock.
    private Dictionary<string, long> _endedAtMs = [];
    private readonly HeartbeatWatch _terminals = new();
    private volatile TaskCompletionSource _woken = new();
    private bool _hasRun;

    public Duty Duty => new("operations", PauseMs: 1, Run) { Resources = this };

    private string Address => machine.Settings.Address;

    /// <summary>Makes it read the committed records at once. Any thread may call it.</summary>
    public void Wake() => _woken.TrySetResult();

    /// <summary>The workers end with their input, which the service has closed by now.</summary>
    public void Dispose()
    {
        Ambient.Wait(Task.WhenAll(_workers.Values.Select(static worker => worker.Exit)));
        _node.Dispose();
    }

    private static bool NeedsService(Operation operation) =>
        operation is { IsActive: true, Place: not OperationPlace.Terminal } && OperationWorks.Of(operation.Kind) is not null;

    private static bool PausesFromTerminal(Operation operation) =>
        operation is { IsActive: true, Place: OperationPlace.Terminal, Pause: not PauseStage.None };

    private bool HasExpired(Operation operation) => operation.HasEnded && Ambient.NowMs - EndedAtMs(operation) > KeepEndedMs;

    private long EndedAtMs(Operation operation) => _endedAtMs.GetValueOrDefault(operation.Id, Ambient.NowMs);

    private void Run(DutyContext context)
    {
        // After a power failure, another machine may have finished the work whose files are here.
        if (!_hasRun) ClearFolder(context);
        _hasRun = true;
        using CancellationTokenRegistration stop = context.Stopping.Register(Wake);
        bool isWoken = Ambient.Wait(_woken.Task, PauseMs);
        if (context.Stopping.IsCancellationRequested) return;
        if (isWoken) _woken = new TaskCompletionSource();
        CollectWorkers();
        List<Assignment> assignments = Observe(isWoken);
        foreach (string name in _hearings.Keys.Except(assignments.Select(static it => it.Name)).ToList()) _hearings.Remove(name);

        string? failure = null;
        foreach (Assignment assignment in assignments.Where(it => it.CanRunOn(Address)))
        {
            if (_workers.ContainsKey(assignment.Name) && !ShouldReplaceOwnWorker(assignment)) continue;
            if (RecentCrashOf(assignment) is { } exitCode)
                failure = $"The process of the {assignment.Name} has ended with exit code {exitCode}, and is started again.";
            else if (assignment.Owner == Address || ShouldTakeOver(assignment))
                Start(assignment, context);
        }

        if (failure is not null) throw new MachineException(failure);
    }

    private void CollectWorkers()
    {
        foreach ((string name, (string worker, Task<int> exit)) in _workers.Where(static it => it.Value.Exit.IsCompleted).ToList())
        {
            _workers.Remove(name);
            if (Ambient.ResultOf(exit) is not 0 and var exitCode) _crashes[name] = (worker, exitCode, Ambient.NowMs);
            else _crashes.Remove(name);
        }
    }

    private int? RecentCrashOf(Assignment assignment) =>
        _crashes.TryGetValue(assignment.Name, out var crash) && crash.Worker == assignment.Worker
        && Ambient.NowMs - crash.AtMs < assignment.RestartMs ? crash.ExitCode : null;

    private List<Assignment> Observe(bool isWoken)
    {
        try
        {
            List<Assignment> assignments = [.. ImportAssignment.Read(_node), .. ReadRecorded(isWoken)];
            return assignments is [] || _identity.IsMovingIn(_identity.Roster) ? [] : assignments;
        }
        catch (Exception e) when (e is MachineException or FactsException)
        {
            // No worker can report then, so this time is not its silence. Other duties report the nodes.
            _terminals.Reset();
            return [];
        }
    }

    // The node's copy costs no other node anything, so an idle runner reads only that.
    private List<Assignment> ReadRecorded(bool isWoken)
    {
        List<Operation> known = Operation.AllIn(_node.Facts.ReadCopy(Operation.EntryPrefix));
        _endedAtMs = known.Where(static it => it.HasEnded).ToDictionary(static it => it.Id, EndedAtMs);
        if (!isWoken && !known.Exists(it => NeedsService(it) || PausesFromTerminal(it) || HasExpired(it))) return [];
        Dictionary<string, string> entries = _node.Facts.Read(Operation.EntryPrefix);
        List<Operation> operations = _node.OperationsIn(entries);
        foreach (Operation pausing in operations.Where(PausesFromTerminal)) EndIfAbandoned(pausing, entries[pausing.Entry]);
        foreach (Operation expired in operations.Where(HasExpired)) _node.Facts.TrySet(expired.Entry, entries[expired.Entry], null);
        return [.. operations.Where(NeedsService).Select(it => new RecordedAssignment(it, entries[it.Entry]))];
    }

    // No service can finish that work, so it becomes a finding. Applications go on, unless they would see a part of the data.
    private void EndIfAbandoned(Operation operation, string stored)
    {
        if (_terminals.IsInDoubt(operation) || !_terminals.NeedsOperator(operation)) return;
        Operation ended = operation.EndedWith(1);
        ended = ended with
        {
            State = OperationState.Failed,
            Attempt = operation.Attempt + 1,
            Error = $"Its terminal was lost, and applications {(ended.Pause == PauseStage.None ? "have been resumed" : "stay paused")}.",
        };
        _node.Facts.TrySet(operation.Entry, stored, ended.Encode());
    }

    // Other machines come first. The hung process exits when it wakes up.
    private bool ShouldReplaceOwnWorker(Assignment assignment) =>
        assignment.FencesOwnWorker && Ambient.NowMs - Hear(assignment).HeardAtMs > 2 * assignment.SilenceMs;

    private bool ShouldTakeOver(Assignment assignment)
    {
        if (!assignment.CanRunOn(assignment.Owner)) return true;
        Hearing last = Hear(assignment);
        if (Ambient.NowMs - last.WorkingAtMs <= assignment.SilenceMs) return false;
        return Ambient.NowMs - last.HeardAtMs > assignment.SilenceMs + (2 * PauseMs) || assignment.Suits(machine);
    }

    private Hearing Hear(Assignment assignment)
    {
        long nowMs = Ambient.NowMs;
        Hearing last = _hearings.GetValueOrDefault(assignment.Name);
        if (last.Worker != assignment.Worker) last = new Hearing(assignment.Worker, assignment.Heartbeat, nowMs, nowMs);
        if (last.Heartbeat != assignment.Heartbeat)
            last = new Hearing(assignment.Worker, assignment.Heartbeat, nowMs, assignment.IsCutOff ? last.WorkingAtMs : nowMs);
        return _hearings[assignment.Name] = last;
    }

    private void Start(Assignment assignment, DutyContext context)
    {
        if (assignment.TryClaim(_node, Address) is not { } claimed) return;
        if (assignment.Owner != Address) context.Log($"This machine takes the {assignment.Name} over from {assignment.Owner}.");
        if (_workers.ContainsKey(claimed.Name)) context.Log($"The process of the {claimed.Name} does not report, and is replaced.");
        if (_workers.Count == 0) ClearFolder(context);
        string[] arguments = MachineService.ArgumentsFor(machine, claimed.Verb);
        _workers[claimed.Name] = (claimed.Worker, Ambient.Start(() => MachineSystem.Current.RunChild(arguments, context.Stopping)));
    }

    private void ClearFolder(DutyContext context)
    {
        try
        {
            WorkerFolder.Clear(machine);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            context.Log($"The temporary files of earlier operations cannot be deleted. {e.Message}");
        }
    }

    /// <summary>When a worker has last reported, and last without being cut off, by this machine's clock.</summary>
    private readonly record struct Hearing(string? Worker, long? Heartbeat, long HeardAtMs, long WorkingAtMs);
}
