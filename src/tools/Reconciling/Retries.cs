using Hexad.Client;

namespace Hexad.Reconciling;

/// <summary>Decides whether interrupted work gets another attempt, and waits for it.</summary>
public sealed class Retries
{
    /// <summary>For how long it waits until all shards serve.</summary>
    public const int PatienceMs = 5 * 60_000;

    private const int PauseMs = 500;

    // A node that fails at the same key each time must not keep the work running for ever.
    private const int MaxInterruptions = 10;

    private long _interruptedAtMs;

    /// <summary>Attempts that fail before they write belong to the interruption before them.</summary>
    public int InterruptionCount { get; private set; }

    /// <summary>Follows an interrupted attempt.</summary>
    public bool AllowAnother(bool hasWritten)
    {
        if (InterruptionCount == 0 || hasWritten) (_interruptedAtMs, InterruptionCount) = (Ambient.NowMs, InterruptionCount + 1);
        return InterruptionCount <= MaxInterruptions && Ambient.NowMs - _interruptedAtMs <= PatienceMs;
    }

    public void Wait() => Ambient.Sleep(InterruptionCount * PauseMs);
}
