//   POINT (x y)        POLYGON ((x y, x y, …), (a hole), …)
//
// NetTopologySuite relates shapes in the plane. On the sphere, x and y are longitude and latitude, and an edge is the shorter arc of a
// great circle: it is halved until straight pieces are within about a meter of it. A ring that crosses the date line goes on beyond 180°.
using System;
using System.Buffers;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using NetTopologySuite.Geometries;

namespace Hexad.Search.Shapes;

/// <summary>Reads one shape in well-known text, and moves it east by some degrees.</summary>
internal ref struct ShapeReader(ReadOnlySpan<byte> text, bool isFlat, double shift = 0)
{
    public const int MaxPoints = 65_536;
    public const double Turn = 360;
    private const double ToleranceDegrees = 1e-5, MaxStraightDegrees = 1, MaxFlatCoordinate = 1e30;
    private const int MaxHalvings = 24;

    private static readonly SearchValues<byte> NumberEnds = SearchValues.Create(" \t\r\n,)"u8);

    private ReadOnlySpan<byte> _rest = text;
    private int _points;

    public string? Error { get; private set; }

    /// <summary>Null after an error. A shape that has been checked before need not be checked for crossing edges again.</summary>
    public Geometry? Read(bool checks)
    {
        Geometry? shape = null;
        if (Accept("POINT") && Accept("(")) shape = new Point(Shifted(ReadPoint()));
        else if (Accept("POLYGON") && Accept("(")) shape = ReadPolygon();
        if (shape is null || !Accept(")") || !_rest[Ascii.Trim(_rest)].IsEmpty) Fail("expected a POINT or a POLYGON");
        else if (checks && EdgePairs.AreTooMany(shape)) Fail($"more than {EdgePairs.Max} pairs of edges lie side by side");
        else if (checks && !shape.IsValid) Fail("edges cross, or a hole is outside");
        return Error is null ? shape : null;
    }

    // The middle of the arc. It is the same in both directions, so that neighbours share their border.
    private static Coordinate Middle(Coordinate a, Coordinate b)
    {
        (double sinA, double cosA) = double.SinCosPi(a.Y / 180);
        (double sinB, double cosB) = double.SinCosPi(b.Y / 180);
        (double sinHalf, double cosHalf) = double.SinCosPi((b.X - a.X) / Turn);
        double x = (cosA + cosB) * cosHalf, y = (cosB - cosA) * sinHalf;
        return new((a.X + b.X) / 2 + 180 * double.Atan2Pi(y, x), 180 * double.Atan2Pi(sinA + sinB, double.Hypot(x, y)));
    }

    private readonly Coordinate Shifted(Coordinate point) => new(point.X + shift, point.Y);

    private Polygon? ReadPolygon()
    {
        List<LinearRing> rings = [];
        do
        {
            List<Coordinate> points = ReadRing(rings.Count == 0 ? 0 : rings[0].EnvelopeInternal.Centre.X - shift);
            if (Error is not null) return null;
            for (int i = 0; i < points.Count; i++) points[i] = Shifted(points[i]);
            rings.Add(new LinearRing([.. points]));
        }
        while (Accept(","));
        return new Polygon(rings[0], [.. rings[1..]]);
    }

    private List<Coordinate> ReadRing(double nearLongitude)
    {
        if (!Accept("(")) Fail("expected a ring");
        List<Coordinate> points = [Near(ReadPoint(), nearLongitude)];
        while (Accept(",")) AddEdge(points, Near(ReadPoint(), points[^1].X), 0);
        if (!points[^1].Equals2D(points[0])) AddEdge(points, Near(points[0], points[^1].X), 0);
        if (!Accept(")") || points.Count < 4) Fail("expected a ring of at least three points");
        if (!points[^1].Equals2D(points[0])) Fail("a ring around a pole is not supported");
        return points;
    }

    private readonly Coordinate Near(Coordinate point, double longitude) =>
        isFlat ? point : new(point.X + Turn * Math.Round((longitude - point.X) / Turn), point.Y);

    private void AddEdge(List<Coordinate> points, Coordinate to, int halvings)
    {
        Coordinate from = points[^1];
        bool mayBend =
            !isFlat && Error is null && halvings < MaxHalvings && from.X != to.X && Math.Min(Math.Abs(from.Y), Math.Abs(to.Y)) < 90;
        if (mayBend && Middle(from, to) is var middle
            && (from.Distance(to) > MaxStraightDegrees || new LineSegment(from, to).Distance(middle) > ToleranceDegrees))
        {
            AddEdge(points, middle, halvings + 1);
            AddEdge(points, to, halvings + 1);
            return;
        }

        if (++_points > MaxPoints) Fail($"a shape may have at most {MaxPoints} points");
        points.Add(to);
    }

    private Coordinate ReadPoint() => new(ReadNumber(isFlat ? MaxFlatCoordinate : Turn), ReadNumber(isFlat ? MaxFlatCoordinate : 90));

    private double ReadNumber(double limit)
    {
        _rest = _rest[Ascii.TrimStart(_rest)];
        int length = Math.Max(0, _rest.IndexOfAny(NumberEnds));
        if (!FloatText.TryParse(_rest[..length], out double number)) Fail("expected a number");
        else if (Math.Abs(number) > limit) Fail("a coordinate is out of range");
        _rest = _rest[length..];
        return Error is null ? number : 0;
    }

    private bool Accept(string word)
    {
        _rest = _rest[Ascii.TrimStart(_rest)];
        if (Error is not null || !Ascii.EqualsIgnoreCase(_rest[..Math.Min(word.Length, _rest.Length)], word)) return false;
        _rest = _rest[word.Length..];
        return true;
    }

    private void Fail(string reason) => Error ??= $"invalid geometry: {reason}";
}
