using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Notices that a continuous backup gets no further.</summary>
public sealed class Standstill(long startMs)
{
    // An idle stream names its progress every 10 seconds.
    private const int FirstMs = 60_000, RepeatMs = 600_000;

    private long _stamp, _advancedAt = startMs, _warnAt = startMs + FirstMs;

    /// <summary>Takes the last stamp that can be restored, if it is known. Returns a warning when one is due, or null.</summary>
    public string? WarningAt(long nowMs, long? stamp)
    {
        // The stamps of another cluster may be lower.
        if (stamp > 0 && stamp != _stamp) (_stamp, _advancedAt, _warnAt) = (stamp.Value, nowMs, nowMs + FirstMs);
        if (nowMs < _warnAt) return null;
        _warnAt = nowMs + RepeatMs;
        return $"The backup has got no further for {(nowMs - _advancedAt) / 1000} s"
            + (_stamp == 0 ? "." : $". No time after {TimeText.Of(_stamp + 1)} can be restored.");
    }
}
