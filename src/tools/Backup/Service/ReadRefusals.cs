namespace Hexad.Backup;

/// <summary>
/// Decides what follows when the nodes refuse to serve the next changes of a span.
/// <code>
///   reading ── the stream has a new name ──▶ draining what the old one has left ── refused ──▶ the span ends
///      ├────── no node has the changes ──────────────────────────────────────────────────────▶ the span ends
///      └────── refused for the whole patience, while newer changes are served ───────────────▶ the span ends
/// </code>
/// The last way is for changes that only a dead node may have.
/// </summary>
public sealed class ReadRefusals(long patienceMs)
{
    private long? _endedEra, _refusedSince;

    /// <summary>Whether an era is read as one that has ended.</summary>
    public bool IsDraining(long era) => _endedEra == era;

    /// <summary>A read has succeeded, or the cluster does not serve newer changes either.</summary>
    public void Reset() => _refusedSince = null;

    /// <summary>Takes a refusal while the cluster serves the present of <paramref name="presentEra"/>. None: the span goes on.</summary>
    public SpanEnding Judge(RefusalCode code, long era, long presentEra, long nowMs)
    {
        if (presentEra != era && !IsDraining(era))
        {
            (_endedEra, _refusedSince) = (era, null);
            return SpanEnding.None;
        }

        // A node that refuses the call that drains has nothing more of that era.
        bool isFinal = code == RefusalCode.ChangesLost || (code == RefusalCode.Other && presentEra != era);
        if (!isFinal && nowMs - (_refusedSince ??= nowMs) < patienceMs) return SpanEnding.None;
        (_endedEra, _refusedSince) = (null, null);
        return presentEra == era ? SpanEnding.Gap : SpanEnding.NewEra;
    }
}
