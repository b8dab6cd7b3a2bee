using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>The entries of an import at one time.</summary>
internal sealed class ImportObservation(Dictionary<string, string> entries)
{
    public ImportGoal? Goal { get; } = ImportGoal.Parse(entries.GetValueOrDefault(ImportGoal.Entry));

    /// <summary>That of the goal's present worker.</summary>
    public WorkerReport? Report => WorkerReport.Parse(entries.GetValueOrDefault(WorkerReport.Entry)) is { } report
        && Goal?.HasWorker(report.Worker) == true ? report : null;

    /// <summary>Whether a cut-over may have closed the source, and is neither finished nor undone.</summary>
    public bool HasOpenCutOver => entries.ContainsKey(CutOverRecord.Entry);

    /// <summary>Whether that can no longer be undone.</summary>
    public bool IsOpening => CutOverRecord.Parse(entries.GetValueOrDefault(CutOverRecord.Entry)) is { Phase: CutOverPhase.Opening };

    /// <summary>Whether the machines keep the source of the last import closed.</summary>
    public bool WatchesSource => entries.ContainsKey(ClosedServers.Entry);

    /// <summary>The servers that the last cut-over has left open without consent, as sentences; or null.</summary>
    public string? OpenServers => entries.GetValueOrDefault(CutOverRecord.OpenServersEntry);

    /// <summary>The age of the report by the clock of a node; null if unknown.</summary>
    public long? MeasuredSilenceMs { get; private init; }

    private Dictionary<string, string?> SameGoal => new() { [ImportGoal.Entry] = entries.GetValueOrDefault(ImportGoal.Entry) };

    /// <summary>The committed entries.</summary>
    public static ImportObservation Read(NodeSession node) => new(node.Facts.Read(MachineFacts.Prefix));

    /// <summary>See <see cref="NodeSession.KnownEntries"/>.</summary>
    public static ImportObservation Known(NodeSession node) => new ImportObservation(node.KnownEntries(MachineFacts.Prefix)).Measured(node);

    /// <summary>Whether the node has heard that its cluster imports.</summary>
    public static bool IsImporting(NodeSession node) => InfoText.Field(node.KnownInfo("facts"), "facts_role") == "importing";

    /// <summary>Adds <see cref="MeasuredSilenceMs"/>.</summary>
    public ImportObservation Measured(NodeSession node) => Report is { } report
        ? new(entries) { MeasuredSilenceMs = node.KnownSilences().DurationMsOf(Silences.ImportId, report.UnixMs) }
        : this;

    /// <summary>False if the goal has changed since it was read, or another condition does not hold.</summary>
    public bool TryStore(NodeSession node, ImportGoal next, Dictionary<string, string?>? conditions = null)
    {
        Dictionary<string, string?> values = new() { [ImportGoal.Entry] = next.StoredBy(node.Caller).Encode() };
        // The silence of a new worker counts from now.
        if (next.Worker != Goal?.Worker)
            values[WorkerReport.Entry] = new WorkerReport(next.Worker, Ambient.UnixMs, new ImportReading(ImportPhase.Starting)).Encode();
        // The login of another import must not reach those servers.
        if (next.Id != Goal?.Id) values[ClosedServers.Entry] = values[CutOverRecord.OpenServersEntry] = null;
        if (!next.IsActive) values[WorkerReport.Entry] = null;
        return node.Facts.TryAmend(values, SameGoal.UnionBy(conditions ?? [], static entry => entry.Key).ToDictionary());
    }

    /// <summary>False if the goal has changed since it was read.</summary>
    public bool TryStore(NodeSession node, WorkerReport report) =>
        node.Facts.TryAmend(new Dictionary<string, string?> { [WorkerReport.Entry] = report.Replacing(Report).Encode() }, SameGoal);

    /// <summary>Stores a goal and returns it. It throws if the goal has changed since this observation.</summary>
    public ImportGoal Store(NodeSession node, ImportGoal next) =>
        TryStore(node, next) ? next : throw new MachineException("The import has changed meanwhile. Run this command again.");
}
