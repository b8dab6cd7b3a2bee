using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>What an import is doing. Scripts match these names.</summary>
public enum ImportPhase
{
    /// <summary>It examines the source, or waits for its snapshot.</summary>
    Starting,

    Copying,

    /// <summary>The cluster has a whole copy, and gets the writes of all shards of the source.</summary>
    Following,

    /// <summary>A fault holds it up. It goes on by itself when that is mended.</summary>
    Waiting,

    /// <summary>The source no longer has the history that was copied, so the copy may be the only one.</summary>
    NeedsConsent,
}

/// <summary>The state of an import at one time.</summary>
public sealed record ImportReading(ImportPhase Phase)
{
    public long KeyCount { get; init; }

    /// <summary>The number of keys to copy; 0 if it is unknown.</summary>
    public long TotalKeys { get; init; }

    /// <summary>Null if it is unknown.</summary>
    public long? LagMs { get; init; }

    public long LagBytes { get; init; }

    /// <summary>Why it does not go on. While it follows, why a cut-over would have to wait.</summary>
    public string Reason { get; init; } = "";

    /// <summary>By the monotonic clock.</summary>
    public long TakenAtMs { get; init; } = Ambient.NowMs;
}

/// <summary>An import notes its state here, and another thread publishes that for <c>hexad status</c>.</summary>
public sealed class ImportProgress
{
    private volatile ImportReading? _last;

    /// <summary>Null until the import has noted something.</summary>
    public ImportReading? Last => _last;

    /// <summary>What a cut-over is doing, or null.</summary>
    public string? Step { get; set; }

    /// <summary>Why its last attempt has failed, or null.</summary>
    public string? Setback { get; set; }

    public void Copying(long keyCount, long totalKeys) => _last = new(ImportPhase.Copying) { KeyCount = keyCount, TotalKeys = totalKeys };

    public void Following(long keyCount, long? lagMs, long lagBytes, string? problem) =>
        _last = new(ImportPhase.Following) { KeyCount = keyCount, LagMs = lagMs, LagBytes = lagBytes, Reason = problem ?? "" };

    public void Waiting(string reason) => _last = new(ImportPhase.Waiting) { Reason = reason };

    public void NeedsConsent(string reason) => _last = new(ImportPhase.NeedsConsent) { Reason = reason };
}
