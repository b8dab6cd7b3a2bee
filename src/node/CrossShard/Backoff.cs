using System;

namespace Hexad.CrossShard;

/// <summary>While failures outnumber successes, ever more chances to try a cheaper way are skipped.</summary>
public sealed class Backoff
{
    private const int MaxSkips = 31;

    private int _skipsLeft, _nextSkips;

    /// <summary>Uses up a chance, and says whether to skip it.</summary>
    public bool SkipsNext()
    {
        if (_skipsLeft == 0) return false;
        _skipsLeft--;
        return true;
    }

    public void Note(bool hasSucceeded) =>
        (_skipsLeft, _nextSkips) = hasSucceeded ? (_skipsLeft, _nextSkips / 2) : (_nextSkips, Math.Min(2 * _nextSkips + 1, MaxSkips));
}
