using System;
using System.Linq;
using System.Text;

namespace Hexad.Bench.Harness;

/// <summary>Draws the lead of all cases as SVG, worst first, and below it the worst ones with their names and intervals.</summary>
public static class Chart
{
    private const int Width = 860, Left = 50, Right = 20, AllTop = 40, AllHeight = 240, WorstTop = 340, WorstLeft = 240, RowHeight = 15;
    private const double Least = 0.25, MostOfAll = 16, MostOfWorst = 2;

    /// <summary>The chart of cases that are sorted, and all have a lead.</summary>
    public static string Of(CaseResult[] cases, int worstCount)
    {
        CaseResult[] worst = [.. cases.Take(worstCount)];
        int height = WorstTop + (worst.Length * RowHeight) + 30;
        var svg = new StringBuilder($"<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {Width} {height}' width='{Width}' ");
        svg.Append($"font-family='sans-serif' font-size='12'>\n<rect width='{Width}' height='{height}' fill='white'/>\n");
        Text(svg, Left, 22, "start", $"CPU time of the better other server divided by Hexad's, in all {cases.Length} cases");
        for (double tick = Least; tick <= MostOfAll; tick *= 2)
        {
            Line(svg, (Left, Y(tick)), (Width - Right, Y(tick)), tick == 1 ? "black" : "#ddd", 1);
            Text(svg, Left - 6, Y(tick) + 4, "end", $"{tick}");
        }

        double step = (Width - Left - Right) / (double)cases.Length;
        foreach ((int i, Interval lead) in cases.Select(static c => c.Lead!.Value).Index())
            Line(svg, (Left + ((i + 0.5) * step), Y(1)), (Left + ((i + 0.5) * step), Y(lead.Middle)), Colour(lead), step * 0.8);

        Text(svg, Left, WorstTop - 18, "start", $"The {worst.Length} worst cases, with their 95% intervals");
        foreach (double tick in (double[])[Least, 0.5, 0.75, 1, 1.5, MostOfWorst])
        {
            Line(svg, (X(tick), WorstTop - 8), (X(tick), height - 30), tick == 1 ? "black" : "#ddd", 1);
            Text(svg, X(tick), height - 14, "middle", $"{tick}");
        }

        foreach ((int i, CaseResult result) in worst.Index())
        {
            Interval lead = result.Lead!.Value;
            int y = WorstTop + (i * RowHeight);
            Text(svg, WorstLeft - 8, y + 4, "end", result.Case.Name);
            Line(svg, (X(1), y), (X(lead.Middle), y), Colour(lead), 10);
            Line(svg, (X(lead.Low), y), (X(lead.High), y), "black", 1);
        }

        return svg.Append("</svg>\n").ToString();
    }

    private static double Share(double lead, double most) => Math.Clamp(Math.Log(lead / Least) / Math.Log(most / Least), 0, 1);

    private static double Y(double lead) => AllTop + (AllHeight * (1 - Share(lead, MostOfAll)));

    private static double X(double lead) => WorstLeft + ((Width - WorstLeft - Right) * Share(lead, MostOfWorst));

    private static string Colour(Interval lead) => lead.High < 1 ? "#d55e00" : lead.Low > 1 ? "#0072b2" : "#999";

    private static void Line(StringBuilder svg, (double X, double Y) from, (double X, double Y) to, string colour, double width) =>
        svg.Append($"<path d='M{from.X:F1} {from.Y:F1}L{to.X:F1} {to.Y:F1}' stroke='{colour}' stroke-width='{width:F1}'/>\n");

    private static void Text(StringBuilder svg, double x, double y, string anchor, string text) =>
        svg.Append($"<text x='{x:F1}' y='{y:F1}' text-anchor='{anchor}'>{text}</text>\n");
}
