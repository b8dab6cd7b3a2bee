using System;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>One run of a work under a lease, in a worker or a terminal. It stores the heartbeats, the output and the end.</summary>
internal sealed class OperationAttempt(MachineDirectory machine, OperationLease lease, ClusterLog log, Func<OperationOutput> output)
{
    private const int PollMs = 200;

    /// <summary>
    /// Returns the work's exit code, or throws its exception. After null or a <see cref="FencedException"/> the work may still be running,
    /// and the process has to end.
    /// </summary>
    /// <param name="work">Runs on another thread.</param>
    /// <param name="mustLeave">Whether to return null now, and leave the operation to its next worker.</param>
    public int? Run(OperationWork work, Func<bool> mustLeave)
    {
        if (lease.Operation.State == OperationState.Cancelling) lease.Cancel();
        var context = new OperationContext(machine, lease, log);
        Task<WorkResult> running = Ambient.Start(() => WorkResult.Of(log.Report, () => work(context)));
        Task<bool> renewal = Ambient.Start(() => Renew(running));
        if (!Await(Task.WhenAny(running, renewal), mustLeave)) return null;
        if (!running.IsCompleted) Ambient.ResultOf(renewal);

        Exception? cause = running.Exception?.InnerException;
        if (cause is FencedException) return Ambient.ResultOf(running).ExitCode;
        log.Console.Flush();
        Task<bool> end = Ambient.Start(() => TryEnd(cause is null ? Ambient.ResultOf(running) : new WorkResult(1, null), cause));
        if (!Await(end, mustLeave)) return null;
        if (!Ambient.ResultOf(end)) log.Warn("*** The cluster has not confirmed the end of this operation. See 'hexad status'.");
        return Ambient.ResultOf(running).ExitCode;
    }

    private static bool Await(Task task, Func<bool> mustLeave)
    {
        while (!Ambient.Wait(task, PollMs))
        {
            if (mustLeave()) return false;
        }

        return true;
    }

    // A read is cheaper than a heartbeat, and notices a cancellation as well.
    private bool Renew(Task running)
    {
        for (long dueMs = Ambient.NowMs + Operation.HeartbeatMs; !Ambient.Wait(running, PollMs);)
        {
            if (Ambient.NowMs < dueMs && output().End == lease.Operation.Output.End) lease.Refresh();
            else if (lease.TryStore(WithProgress)) dueMs = Ambient.NowMs + Operation.HeartbeatMs;
        }

        return true;
    }

    private Operation WithProgress(Operation operation) =>
        operation with { Output = output(), Progress = OperationOutput.Shortened(log.Figures ?? operation.Progress) };

    // In a terminal, only the lease knows of Ctrl-C.
    private Operation Final(Operation operation) =>
        WithProgress(lease.Cancellation.IsCancellationRequested ? operation.AskedToCancel() : operation);

    private bool TryEnd(WorkResult outcome, Exception? cause)
    {
        int exitCode = outcome.ExitCode;
        ErrorCode code = cause switch
        {
            MachineException refusal => refusal.Code,
            UnauthorizedAccessException => ErrorCode.PermissionDenied,
            _ => ErrorCode.Failed,
        };
        if (cause is not null)
            log.Report.Failure = (Codes.Of(code), MachineException.IsExpected(cause) ? cause.Message : $"Internal error: {cause.Message}");
        string error = exitCode == 0 ? "" : log.Report.Failure?.Message ?? outcome.Error?.Line ?? "";
        if (exitCode != 0 && error == "" && lease.Cancellation.IsCancellationRequested) error = Operation.Interrupted;
        string result = OperationResult.Encode(log.Report, exitCode);
        try
        {
            lease.Store(it => Final(it).EndedWith(exitCode) with { Error = OperationOutput.Shortened(error), Result = result });
            return true;
        }
        catch (Exception e) when (e is FencedException or MachineException)
        {
            return lease.HasSeenOwnEnd;
        }
    }
}
