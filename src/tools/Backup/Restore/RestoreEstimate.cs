namespace Hexad.Backup;

/// <summary>What a trial load of a dump has measured.</summary>
internal readonly record struct RestoreEstimate(long LoadMs, long KeyCount, long MemoryBytes)
{
    // Measured with three machines that share two cores.
    private const int KeysPerMs = 20, BytesPerMs = 20_000;

    /// <summary>A restore loads a dump to try or compare it, and again to copy its keys.</summary>
    public long DurationMs => (2 * LoadMs) + (KeyCount / KeysPerMs) + (MemoryBytes / BytesPerMs);
}
