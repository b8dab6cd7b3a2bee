using System.Globalization;

namespace Hexad.Web;

/// <summary>The metrics for the lines of INFO standby.</summary>
internal static class StandbyMetrics
{
    /// <summary>Adds a line, whose name is given without <c>standby_</c>. What is unknown has no sample.</summary>
    public static void Add(Exposition page, string field, string value)
    {
        if (field is "state" or "cause") page.Add($"hexad_standby_{field}", "1", (field, value));
        else if (field is "link") page.Add("hexad_standby_link_up", value == "up" ? "1" : "0");
        else if (field.Split('_') is ["source" or "successor", ..] or [_, "detail"] || value == "-1") return;
        else if (field.Split('_') is [var kind, "stamp"]) page.Add($"hexad_standby_{kind}_timestamp_seconds", Seconds(value));
        else if (field.Split('_') is [.., "ms"]) page.Add($"hexad_standby_{field[..^"ms".Length]}seconds", Seconds(value));
        else page.Add($"hexad_standby_{field}", value);
    }

    private static string Seconds(string ms) =>
        (long.Parse(ms, CultureInfo.InvariantCulture) / 1000m).ToString(CultureInfo.InvariantCulture);
}
