using System;
using System.Linq;
using NetTopologySuite.Geometries;

namespace Hexad.Search.Shapes;

/// <summary>
/// The library compares edges whose boxes overlap, in one step. For a comb or a spiral that is every edge with every other, so the pairs
/// are counted first, along the axis on which there are fewer.
/// </summary>
internal static class EdgePairs
{
    public const long Max = 4 << 20;

    // Each ring is also located in the others, point by point.
    private const int PointsPerPair = 16;

    public static bool AreTooMany(params ReadOnlySpan<Geometry> shapes)
    {
        long points = 0, max = Max * shapes.Length;
        foreach (Geometry shape in shapes) points += shape.NumPoints;
        if (points * points <= max) return false;
        Coordinate[][] rings = [.. shapes.ToArray().OfType<Polygon>().SelectMany(static one => one.Holes.Append(one.Shell))
            .Select(static ring => ring.Coordinates)];
        max -= rings.Length * points / PointsPerPair;
        return Along(rings, static point => point.X) > max && Along(rings, static point => point.Y) > max;
    }

    private static long Along(Coordinate[][] rings, Func<Coordinate, double> axis)
    {
        int count = rings.Sum(static ring => ring.Length - 1), at = 0;
        double[] starts = new double[count], ends = new double[count];
        foreach (Coordinate[] ring in rings)
        {
            for (int i = 1; i < ring.Length; i++, at++)
            {
                (double from, double to) = (axis(ring[i - 1]), axis(ring[i]));
                (starts[at], ends[at]) = (Math.Min(from, to), Math.Max(from, to));
            }
        }

        Array.Sort(starts);
        Array.Sort(ends);
        long pairs = 0;
        for (int begun = 0, ended = 0; begun < count; pairs += begun++ - ended)
        {
            while (ends[ended] < starts[begun]) ended++;
        }

        return pairs;
    }
}
