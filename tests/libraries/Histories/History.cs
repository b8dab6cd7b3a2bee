using System;
using System.Collections.Generic;

namespace Hexad.Histories;

/// <summary>
/// Everything that the clients of a cluster have asked and were told. All timestamps are from one clock that never goes back. An operation
/// precedes another if it was completed strictly before the other was invoked. Not thread-safe.
/// </summary>
public sealed class History
{
    private readonly List<Key> _keys = [];
    private readonly List<Violation> _badReplies = [];

    /// <summary>Raised for an acknowledged operation, and again when WAIT has counted its replicas.</summary>
    public event Action<Operation>? Completed;

    /// <summary>The keys in the order of their first use.</summary>
    public IReadOnlyList<Key> Keys => _keys;

    public long AcknowledgedWrites { get; private set; }

    public long Reads { get; private set; }

    /// <summary>The number of writes whose outcome no client knows.</summary>
    public long UnknownOutcomes { get; private set; }

    internal IReadOnlyList<Violation> BadReplies => _badReplies;

    /// <summary>Records an operation before its first byte is sent.</summary>
    public void Invoke(Operation operation, long nowUs)
    {
        operation.InvokedUs = nowUs;
        foreach (Access access in operation.Accesses)
        {
            access.Operation = operation;
            if (access.Key.Accesses.Count == 0) _keys.Add(access.Key);
            access.Key.Accesses.Add(access);
            access.Key.Version++;
        }
    }

    /// <summary>Records a reply, whose results the caller has stored in the accesses.</summary>
    public void Acknowledge(Operation operation, long nowUs, object? mark = null)
    {
        Complete(operation, Outcome.Acknowledged, nowUs);
        operation.Mark = mark;
        if (operation.IsWrite) AcknowledgedWrites++;
        else Reads++;
        Completed?.Invoke(operation);
    }

    /// <summary>Records the reply of a WAIT after an acknowledged write.</summary>
    public void Confirm(Operation operation, int replicaCount)
    {
        operation.ConfirmedReplicas = replicaCount;
        foreach (Access access in operation.Accesses) access.Key.Version++;
        Completed?.Invoke(operation);
    }

    /// <summary>Records that an operation was not executed.</summary>
    public void Refuse(Operation operation, long nowUs) => Complete(operation, Outcome.Refused, nowUs);

    /// <summary>Records that the client will never know whether an operation was executed.</summary>
    public void Abandon(Operation operation, long nowUs)
    {
        Complete(operation, Outcome.Unknown, nowUs);
        if (operation.IsWrite) UnknownOutcomes++;
    }

    /// <summary>Records a reply that no correct server gives. The outcome of the operation is recorded separately.</summary>
    public void ReportBadReply(Operation operation, string text) =>
        _badReplies.Add(new Violation(Anomaly.BadReply, operation.Accesses[0].Key.Name, text, [operation]));

    private static void Complete(Operation operation, Outcome outcome, long nowUs)
    {
        if (operation.Outcome != Outcome.Pending) throw new InvalidOperationException($"Completed twice: {operation}");
        ArgumentOutOfRangeException.ThrowIfLessThan(nowUs, operation.InvokedUs);
        (operation.Outcome, operation.CompletedUs) = (outcome, nowUs);
        foreach (Access access in operation.Accesses) access.Key.Version++;
    }
}
