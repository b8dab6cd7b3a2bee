namespace Hexad.Serving;

/// <summary>Counts the transactions across slots of this node's clients by their outcome, and the waits for this node's locks.</summary>
public record struct TransactionCounts(
    long Committed, long Reads, long Refused, long Unknown, long Retries, long LockWaits, long LockTimeouts, long Combined);
