using System;
using System.Threading;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Another worker has the operation, or the operator has dismissed it. The work must end without undoing anything.</summary>
internal sealed class FencedException() : Exception("Another command or machine has taken this operation over, or has dismissed it.");

/// <summary>One worker's right to change the record of an operation. It lasts while the record has the worker's attempt.</summary>
/// <param name="node">A session for this lease alone, which disposes of it. Null if the operation is not recorded.</param>
/// <param name="claimed">The record with the worker's attempt.</param>
internal sealed class OperationLease(NodeSession? node, Operation claimed) : IDisposable
{
    private const int RetryMs = 250, TerminalPatienceMs = 60_000, SafeMs = Operation.SilenceMs / 2;

    private readonly ToolLock _storing = new();
    private readonly CancellationTokenSource _cancellation = new();
    private readonly long _attempt = claimed.Attempt;
    private volatile Operation _operation = claimed;
    private long _safeUntilMs = long.MinValue;

    public Operation Operation => _operation;

    public bool IsRecorded => node is not null;

    public CancellationToken Cancellation => _cancellation.Token;

    public void Cancel() => _cancellation.Cancel();

    public void RequireOwnership()
    {
        if (Ambient.NowMs >= Volatile.Read(ref _safeUntilMs)) Store(static operation => operation);
    }

    /// <summary>Commits a change with a heartbeat. The function may be applied to its own result.</summary>
    public void Store(Func<Operation, Operation> change)
    {
        for (long startMs = Ambient.NowMs; Commit(change) is { } failure; Ambient.Sleep(RetryMs))
        {
            if (Operation.Place == OperationPlace.Terminal && Ambient.NowMs - startMs > TerminalPatienceMs)
                throw new MachineException($"The cluster cannot store how far this command has come. {failure}");
        }
    }

    public bool TryStore(Func<Operation, Operation> change) => Commit(change) is null;

    public void Dispose()
    {
        using (_storing.Enter()) node?.Dispose();
        _cancellation.Dispose();
    }

    // Returns why it has failed, or null.
    private string? Commit(Func<Operation, Operation> change)
    {
        using var storing = _storing.Enter();
        long startMs = Ambient.NowMs;
        Operation next = node is null ? change(Operation) : Operation;
        try
        {
            node?.Facts.Update(next.Entry, text => (next = change(Owned(text)) with { RenewedUnixMs = Ambient.UnixMs }).Encode());
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return e.Message;
        }

        _operation = next;
        Volatile.Write(ref _safeUntilMs, startMs + SafeMs);
        if (next.State == OperationState.Cancelling) Cancel();
        return null;
    }

    private Operation Owned(string? text)
    {
        if (text is not null && Operation.Parse(Operation.Id, text) is var stored && stored.Attempt == _attempt) return stored;
        Volatile.Write(ref _safeUntilMs, long.MinValue);
        throw new FencedException();
    }
}
