using System;
using System.Globalization;

namespace Hexad.Web;

/// <summary>The metrics for the lines of INFO changes and facts.</summary>
internal static class ChangeMetrics
{
    /// <summary>Adds a line, whose name is given without <c>changes_</c>.</summary>
    public static void Add(Exposition page, string field, string value)
    {
        if (field == "warnings") AddWarnings(page, value.Split(','));
        else if (field.Split('_') is [var end, "position"])
            page.Add($"hexad_changes_{end}_timestamp_seconds", Seconds(value.Split('-')[0]));
        else if (field.Split('_') is [.., "ms"]) page.Add($"hexad_changes_{field[..^"ms".Length]}seconds", Seconds(value));
        else if (field != "stream" && !value.Contains('=')) page.Add($"hexad_changes_{field}", value);
    }

    /// <summary>Adds a line, whose name is given without <c>facts_</c>.</summary>
    public static void AddFact(Exposition page, string field, string value)
    {
        if (field is "shared_settings" or "readers" or "operations_failed" or "clients_paused") page.Add($"hexad_facts_{field}", value);
        else if (field is "role") page.Add("hexad_facts_role", "1", (field, value));
        else if (field.Split('_') is ["manager", ("phase" or "code") and var label]) page.Add($"hexad_facts_{field}", "1", (label, value));
        else if (field.Split('_') is ["backup", .., "ms"]) page.Add($"hexad_facts_{field[..^"ms".Length]}seconds", Seconds(value));
    }

    private static void AddWarnings(Exposition page, string[] present)
    {
        foreach (string kind in (string[])["reader-at-risk", "no-backup"])
            page.Add("hexad_changes_warning", Array.IndexOf(present, kind) >= 0 ? "1" : "0", ("kind", kind));
    }

    private static string Seconds(string ms) =>
        (long.Parse(ms, CultureInfo.InvariantCulture) / 1000m).ToString(CultureInfo.InvariantCulture);
}
