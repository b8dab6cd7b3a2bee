using System.Globalization;

namespace Hexad.Web;

/// <summary>The metrics for the lines of INFO changes.</summary>
internal static class ChangeMetrics
{
    /// <summary>Adds a line, whose name is given without <c>changes_</c>.</summary>
    public static void Add(Exposition page, string field, string value)
    {
        if (field.Split('_') is [var end, "position"]) page.Add($"hexad_changes_{end}_timestamp_seconds", Seconds(value.Split('-')[0]));
        else if (field.Split('_') is [.., "ms"]) page.Add($"hexad_changes_{field[..^"ms".Length]}seconds", Seconds(value));
        else if (field != "stream") page.Add($"hexad_changes_{field}", value);
    }

    private static string Seconds(string ms) =>
        (long.Parse(ms, CultureInfo.InvariantCulture) / 1000m).ToString(CultureInfo.InvariantCulture);
}
