namespace Hexad.Backup;

/// <summary>What a trial load of a dump has measured.</summary>
internal readonly record struct RestoreEstimate(long LoadMs, long KeyCount, long MemoryBytes)
{
    // Three machines on two shared cores took 6.2 s for 200,000 strings of 100 bytes.
    private const int KeysPerMs = 40, BytesPerMs = 20_000;

    // They are compared and copied a hundred at a time. On those machines, 60,000 small hashes took six times as long as their plain copy.
    private const int ConflictsPerMs = 3;

    public static long DurationOfConflictsMs(long count) => count / ConflictsPerMs;

    /// <summary>A restore loads a dump to try or compare it, and again to copy its keys.</summary>
    public long DurationMs => (2 * LoadMs) + (KeyCount / KeysPerMs) + (MemoryBytes / BytesPerMs);
}
