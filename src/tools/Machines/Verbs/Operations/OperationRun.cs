using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What SIGINT and SIGTERM do to the operation that a verb watches. It always goes on after SIGHUP or a kill.</summary>
internal enum OnInterrupt
{
    Detach,
    Cancel,
}

/// <summary>A verb's side of an operation: it checks for conflicts, submits the operation, and prints its output until it ends.</summary>
internal sealed class OperationRun(CommandLine line, NodeSession node, ClusterLog log)
{
    private const int LastStoreMs = 1000;

    public OnInterrupt OnInterrupt { get; init; }

    /// <summary>The work for the case that it runs in this process, if it differs from that in <see cref="OperationWorks"/>.</summary>
    public OperationWork? WorkHere { get; init; }

    /// <summary>An operation that this machine begins and any can take over.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="arguments">What follows the verb in the command that resumes it: no secret, and not --yes, --json or --dir.</param>
    public Operation New(OperationKind kind, params string[] arguments) => new(Convert.ToHexStringLower(Ambient.RandomBytes(4)), kind)
    {
        Command = [line.Verb, .. arguments],
        Owner = line.Machine.Settings.Address,
        StartedUnixMs = Ambient.UnixMs,
    };

    /// <summary>The running or failed operation with the same kind and command, or null.</summary>
    public Operation? Find(Operation wanted) =>
        node.KnownOperations().FindLast(stored => stored.IsRepeatedBy(wanted));

    /// <summary>
    /// Returns the exit code of the work. If the same command is running, it attaches to that. If that has failed or is abandoned, it is
    /// resumed at the place and owner of <paramref name="wanted"/>, with its stored stage and arguments. To change those, pass the amended
    /// result of <see cref="Find"/>. The work runs here if its place is the terminal, or nothing can be stored.
    /// </summary>
    public int Run(Operation wanted)
    {
        MachineDirectory machine = line.Machine;
        IEnumerable<string> members = node.KnownGoal()?.Machines.Select(static member => member.Name) ?? [];
        Dictionary<string, RunnerSupport> runners = RunnerRequests.Ask(machine, members.Append(wanted.Owner), wanted.Kind);
        if (runners.FirstOrDefault(static it => it.Value == RunnerSupport.TooOld).Key is { } older)
            throw new MachineException($"The service of {older} has a release without this operation. Upgrade and restart it first.");
        if (runners[wanted.Owner] == RunnerSupport.Silent || wanted.Place == OperationPlace.Terminal)
            wanted = wanted with { Place = OperationPlace.Terminal, Owner = machine.Settings.Address };

        var submission = new OperationSubmission(line, node, wanted);
        for (Operation? abandoned = null; ;)
        {
            if (!submission.AwaitTurn()) return RunUnrecorded(wanted);
            // From here on, a signal must not leave the operation running.
            using Interruption? interruption = OnInterrupt == OnInterrupt.Cancel ? new Interruption() : null;
            (SubmissionOutcome outcome, Operation operation) = submission.Submit(abandoned);
            if (outcome is SubmissionOutcome.Overtaken or SubmissionOutcome.Unstorable)
            {
                if (interruption is { HasOccurred: true }) return interruption.ExitCode;
                if (outcome == SubmissionOutcome.Overtaken) continue;
                break;
            }

            if (outcome == SubmissionOutcome.Attached) log.Note($"*** This command is under way already, as the {operation.Title}.");
            else if (operation.Place == OperationPlace.Terminal) return RunHere(operation, interruption);
            else RunnerRequests.Ask(machine, [operation.Owner], operation.Kind);

            var watch = new OperationWatch(line, node, log);
            using IDisposable? notice = interruption is null ? watch.AnnounceDetaching(operation) : null;
            operation = watch.Follow(operation, interruption);
            if (interruption is { HasOccurred: true } && operation.ExitCode != 0) return Interrupted(operation, interruption);
            if (outcome == SubmissionOutcome.Stored || !operation.IsActive) return watch.Conclude(operation);
            abandoned = operation;
        }

        log.Warn("*** The cluster cannot record this operation, so it ends with this command.");
        return RunUnrecorded(wanted);
    }

    private OperationWork WorkOf(Operation operation) => WorkHere ?? OperationWorks.Of(operation.Kind)!;

    private int RunUnrecorded(Operation wanted)
    {
        using var lease = new OperationLease(null, wanted.Submitted(Ambient.UnixMs) with { Place = OperationPlace.Terminal });
        return WorkOf(wanted)(new OperationContext(line.Machine, lease, log));
    }

    private int RunHere(Operation operation, Interruption? interruption)
    {
        var lease = OperationLease.For(line.Machine, operation);
        try
        {
            int? exitCode = new OperationAttempt(line.Machine, lease, log, () => operation.Output).Run(WorkOf(operation), MustLeave);
            // Otherwise the record would count as running until its silence is noticed.
            if (exitCode is null) Ambient.Wait(Ambient.Start(() => lease.TryStore(GivenUp)), LastStoreMs);
            return exitCode != 0 && interruption is { HasOccurred: true } ? Interrupted(operation, interruption) : exitCode ?? 1;
        }
        catch (FencedException e)
        {
            throw new MachineException(e.Message);
        }

        static Operation GivenUp(Operation stored) => stored.Aborted();

        bool MustLeave()
        {
            if (interruption is { HasOccurred: true }) lease.Cancel();
            return interruption is { IsOverdue: true };
        }
    }

    private int Interrupted(Operation operation, Interruption interruption)
    {
        if (operation is { IsActive: true, Place: not OperationPlace.Terminal })
            log.Warn($"*** The {operation.Title} has not stopped yet. {OperationsVerb.AdviceToStop(line, operation)}");

        log.Interrupted();
        return interruption.ExitCode;
    }
}
