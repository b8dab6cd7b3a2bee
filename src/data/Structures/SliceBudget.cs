namespace Hexad.Structures;

/// <summary>A monotonic clock in microseconds, for budgets only. What a node decides depends on the time of the step instead.</summary>
public interface ITickSource
{
    /// <summary>Microseconds since a fixed point in time.</summary>
    long TicksUs();
}

/// <summary>
/// The limit of one slice of background work: a number of units (an entry freed, a bucket moved) and, if there is a clock, a time. The
/// clock is read once per 8 units. Every slice does at least one unit, so that the work ends even if each unit takes too long.
/// </summary>
public struct SliceBudget
{
    private const int UnitsPerReading = 8;

    private readonly ITickSource? _ticks;
    private readonly long _untilUs;
    private int _untilReading;
    private int _unitsLeft;

    /// <summary>A budget of <paramref name="units"/> units without a time limit.</summary>
    public SliceBudget(int units) : this(units, null, 0)
    {
    }

    /// <summary>A budget of <paramref name="units"/> units or <paramref name="durationUs"/> microseconds, whichever ends first.</summary>
    public SliceBudget(int units, ITickSource? ticks, long durationUs)
    {
        _unitsLeft = units;
        _ticks = ticks;
        _untilUs = ticks is null ? 0 : ticks.TicksUs() + durationUs;
        _untilReading = UnitsPerReading;
    }

    /// <summary>No limit: all work is done at once.</summary>
    public static SliceBudget Unlimited => new(int.MaxValue);

    /// <summary>Whether the budget is used up.</summary>
    public readonly bool IsSpent => _unitsLeft <= 0;

    /// <summary>Uses <paramref name="units"/> units. Returns whether anything is left.</summary>
    public bool Spend(int units = 1)
    {
        _unitsLeft = _unitsLeft == int.MaxValue ? int.MaxValue : _unitsLeft - units;
        if (_ticks is not null && (_untilReading -= units) <= 0)
        {
            _untilReading = UnitsPerReading;
            if (_ticks.TicksUs() >= _untilUs) _unitsLeft = 0;
        }

        return _unitsLeft > 0;
    }

    /// <summary>The same for units that can take microseconds each: the clock is read in any case.</summary>
    public bool SpendSlow(int units)
    {
        _untilReading = 0;
        return Spend(units);
    }
}
