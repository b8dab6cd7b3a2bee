using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The progress of an import in the shared document. When it is no longer renewed, another machine takes over.</summary>
/// <param name="Worker">See <see cref="ImportGoal.Worker"/>.</param>
/// <param name="UnixMs">When it was written.</param>
/// <param name="Reading">The state of the transfer.</param>
internal sealed record WorkerReport(string Worker, long UnixMs, ImportReading Reading)
{
    public const string Entry = ClusterOperations.ImportReportEntry;

    public const int EveryMs = 2000, SilenceMs = 15_000;

    /// <summary>Whether the transfer has ended with an error, and waits for its next try.</summary>
    public bool HasFailed { get; init; }

    /// <summary>Whether this machine cannot reach the source, so that another might do better.</summary>
    public bool IsCutOff { get; init; }

    /// <summary>What the cut-over is doing, or null.</summary>
    public string? Step { get; init; }

    /// <summary>The lines and choices of later releases.</summary>
    private EntryFields Unknown { get; init; } = EntryFields.None;

    public static WorkerReport? Parse(string? text)
    {
        if (text is null) return null;
        var fields = new EntryFields(text);
        var reading = new ImportReading(fields.Choice<ImportPhase>("phase"))
        {
            KeyCount = fields.Number("keys") ?? 0,
            TotalKeys = fields.Number("total-keys") ?? 0,
            LagMs = fields.Number("lag-ms"),
            LagBytes = fields.Number("lag-bytes") ?? 0,
            Reason = fields["reason"] ?? "",
        };
        var report = new WorkerReport(fields["worker"] ?? "", fields.Number("time") ?? 0, reading)
        {
            HasFailed = fields.Has("failed"),
            IsCutOff = fields.Has("cut-off"),
            Step = fields["step"],
        };
        return report with { Unknown = fields.Beyond(report.Encode()) };
    }

    /// <summary>With the unknown lines of the report that it replaces.</summary>
    public WorkerReport Replacing(WorkerReport? former) => former is null ? this : this with { Unknown = former.Unknown.Without("phase ") };

    public string Encode() => Unknown.EncodeWith(
        ("worker", Worker), ("time", UnixMs), ("phase", Reading.Phase), ("keys", Reading.KeyCount),
        ("total-keys", Reading.TotalKeys), ("lag-ms", Reading.LagMs), ("lag-bytes", Reading.LagBytes), ("reason", Reading.Reason),
        ("failed", HasFailed), ("cut-off", IsCutOff), ("step", Step));
}
