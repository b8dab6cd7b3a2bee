using System;
using System.Runtime.InteropServices;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Prints the output of an operation that another process runs, and takes over its report and exit code.</summary>
internal sealed class OperationWatch(CommandLine line, NodeSession node, ClusterLog log)
{
    private const int PollMs = 100, OutageMs = 120_000;

    private long _printedCount;

    /// <summary>Returns the record once it has ended, failed or been abandoned, or the wait after a signal is over.</summary>
    public Operation Follow(Operation operation, Interruption? interruption = null)
    {
        _printedCount = operation.Output.Start;
        // The silence is measured here, since the worker has another clock, and cannot report during an outage.
        long heardMs = Ambient.NowMs, readMs = heardMs;
        for (; ; Ambient.Sleep(PollMs))
        {
            Print(operation);
            if (!operation.IsActive || readMs - heardMs > operation.AbandonedAfterMs) return operation;
            Operation? next = TryRead(operation, cancels: interruption is { HasOccurred: true }, out string? failure);
            if (next?.RenewedUnixMs != operation.RenewedUnixMs) heardMs = Ambient.NowMs;
            if (next is not null) (operation, readMs) = (next, Ambient.NowMs);
            if (interruption is { IsOverdue: true }) return operation;
            if (next is null && (failure is null || Ambient.NowMs - readMs > OutageMs))
            {
                throw new MachineException(
                    $"The outcome of the {operation.Title} is unknown. {failure ?? "Its record is gone."} See: {line.Typed("status")}");
            }
        }
    }

    /// <summary>Until the result is disposed, Ctrl-C prints that it ends only the command.</summary>
    public IDisposable? AnnounceDetaching(Operation operation) => Ambient.BeforeSignal(PosixSignal.SIGINT, () =>
    {
        log.Interrupted();
        log.Note($"*** The {operation.Title} goes on meanwhile. To watch it: {line.Typed($"{OperationStatus.Verb} {operation.Id}")}");
        log.Console.Flush();
    });

    /// <summary>The exit code for a result of <see cref="Follow"/>.</summary>
    public int Conclude(Operation operation)
    {
        if (operation.ExitCode is not { } exitCode)
        {
            return log.Fail(operation.HasEnded ? $"Another command has dismissed the {operation.Title}."
                : $"The {operation.Title} does not go on. See: {line.Typed("status")}");
        }

        OperationResult.Replay(operation.Result, log.Report, log.Commands);
        if (operation.Error == Operation.Interrupted) log.Fail($"Another command has stopped the {operation.Title}.");
        else if (operation.Place == OperationPlace.Terminal) log.Line($"The {operation.Title} has ended. {operation.Error}".TrimEnd());
        return exitCode;
    }

    private Operation? TryRead(Operation known, bool cancels, out string? failure)
    {
        failure = null;
        try
        {
            if (cancels && known.State == OperationState.Running)
                return OperationObservation.Amend(node, known.Id, static stored => stored.AskedToCancel());
            return node.Facts.Get(known.Entry) is { } text ? Operation.Parse(known.Id, text) : null;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            failure = e.Message;
            return null;
        }
    }

    private void Print(Operation operation)
    {
        if (operation.Output.Start - _printedCount is > 0 and var count)
            log.Note($"*** {count} lines are only in the service's log on {operation.Owner}.");
        foreach (OutputLine printed in operation.Output.After(_printedCount)) PrinterOf(printed)(printed.Text);
        _printedCount = operation.Output.End;
        if (!operation.IsActive) log.ClearStatus();
        else if (operation.Progress != "") log.Figures = operation.Progress;
        log.Console.Flush();
    }

    private Action<string> PrinterOf(OutputLine printed)
    {
        // Warnings and errors reach the verb's report with the result.
        var unreported = new ClusterLog(log.Console, log.Commands);
        if (printed.Channel != OutputChannel.Progress) log.ClearStatus();
        return (printed.Channel, printed.Text.Split(' ', 2)[0]) switch
        {
            (OutputChannel.Progress, _) => log.Status,
            (OutputChannel.Error, _) => unreported.Refuse,
            (_, "[ERR]") => unreported.Bad,
            (_, ">>>") => log.Step,
            (_, "[OK]") => log.Good,
            (_, "***" or "[WARNING]") => log.Note,
            _ => log.Line,
        };
    }
}
