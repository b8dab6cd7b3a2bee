using System.Globalization;

namespace Hexad.Web;

/// <summary>The metrics for the lines of INFO transactions.</summary>
internal static class TransactionMetrics
{
    public static void Add(Exposition page, string field, string value)
    {
        if (field is "committed" or "reads" or "refused" or "unknown" or "retries" or "lock_waits" or "lock_timeouts"
            or "calls_on_copies" or "copied_bytes")
            page.Add($"hexad_txn_{field}_total", value);
        else if (field is "oldest_record_ms")
            page.Add("hexad_txn_oldest_record_seconds",
                (long.Parse(value, CultureInfo.InvariantCulture) / 1000.0).ToString("0.###", CultureInfo.InvariantCulture));
        else page.Add($"hexad_txn_{field}", value);
    }
}
