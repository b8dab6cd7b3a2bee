using Hexad.Serving;

namespace Hexad.Scripting;

/// <summary>What a script has copied in those runs on copies that have lacked a key. Each run copies all its keys anew.</summary>
public sealed class RestartWork
{
    /// <summary>The processor time of one run.</summary>
    public const int MaxRunMs = 500;

    // What a key counts for besides its value: its lock and its calls.
    private const int KeyOverheadBytes = 2048;

    private long _bytes;

    public void Clear() => _bytes = 0;

    public void AddRun(int keyCount, long valueBytes) => _bytes += valueBytes + (long)keyCount * KeyOverheadBytes;

    /// <summary>Whether no further run may follow. The first restarts are allowed at any cost.</summary>
    public bool IsExcessive(int restartCount, long maxBytesOfRun) =>
        restartCount >= ScriptRedirect.MaxRuns && _bytes > ScriptRedirect.MaxRuns * maxBytesOfRun;
}
