using System.Collections.Generic;

namespace Hexad.OneServer;

/// <summary>The first results of math.random in a script, so that it computes the same keys when it starts again.</summary>
internal sealed class RecordedRandom(double[] earlier)
{
    private const int MaxCount = 1024;

    private readonly List<double> _numbers = [.. earlier];
    private int _position;

    /// <summary>Another run begins.</summary>
    public void Rewind() => _position = 0;

    /// <summary>The number that an earlier run has got at this point, or else the fresh one.</summary>
    public double Next(double fresh)
    {
        if (_position == MaxCount) return fresh;
        if (_position == _numbers.Count) _numbers.Add(fresh);
        return _numbers[_position++];
    }
}
