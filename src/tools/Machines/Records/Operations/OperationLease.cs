using System;
using System.Threading;

using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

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

    /// <summary>Whether a read has found the end of this attempt, as after a commit whose reply was lost.</summary>
    public bool HasSeenOwnEnd { get; private set; }

    public CancellationToken Cancellation => _cancellation.Token;

    /// <summary>Its holder does not dispose of it while the work may still be running.</summary>
    public static OperationLease For(MachineDirectory machine, Operation claimed) => new(NodeSession.ToCluster(machine), claimed);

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

    /// <summary>Looks for a cancellation or a takeover; false if the record cannot be read.</summary>
    public bool Refresh()
    {
        using IDisposable storing = _storing.Enter();
        try
        {
            if (node is not null && Owned(node.Facts.Get(Operation.Entry)).State == OperationState.Cancelling) Cancel();
            return true;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return false;
        }
    }

    public void Dispose()
    {
        using (_storing.Enter()) node?.Dispose();
        _cancellation.Dispose();
    }

    private static string Encode(Operation operation)
    {
        string text = operation.Encode();
        Invariant.That(text.Length <= Operation.MaxBytes);
        return text;
    }

    // Returns why it has failed, or null.
    private string? Commit(Func<Operation, Operation> change)
    {
        using IDisposable storing = _storing.Enter();
        long startMs = Ambient.NowMs;
        Operation next = node is null ? change(Operation) : Operation;
        try
        {
            node?.Facts.Update(next.Entry, text => Encode(next = change(Owned(text)).Renewed(Ambient.UnixMs)));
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
        if (text is not null && Operation.Parse(Operation.Id, text) is var stored && stored.Attempt == _attempt)
        {
            if (stored.IsActive) return stored;
            HasSeenOwnEnd = true;
        }

        Volatile.Write(ref _safeUntilMs, long.MinValue);
        throw new FencedException();
    }
}
