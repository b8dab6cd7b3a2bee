using System.Collections.Generic;
using System.Linq;

using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.SharedFacts;

/// <summary>The lines of INFO about long operations. It times their heartbeats, since the workers have other clocks.</summary>
internal sealed class OperationInfo(NodeState node, NodeCopy copy)
{
    private const int ReadEveryMs = 1000;

    private SharedDocument? _document;
    private Operation[] _operations = [];
    private Dictionary<string, Heartbeat> _heartbeats = [];
    private MonotonicMs _readAt;

    public void Upkeep()
    {
        if (node.Now.Monotonic >= _readAt) Read();
    }

    public void AddTo(InfoText text, ClusterGoal goal)
    {
        Read();
        long unixMs = node.Now.Wall.Value;
        IEnumerable<Operation> measured = _operations.Select(it => it with { MeasuredSilenceMs = SilenceOf(it.Id)?.DurationMs });
        OperationNote[] listed =
        [
            .. OperationNote.Of(ClusterOperations.InGoal(goal, unixMs).Concat(measured), unixMs),
            .. OperationNote.Parse(copy.Document[SharedDocument.ToolPrefix + OperationNote.Entry]),
        ];
        text.Line("facts_operations", string.Join<OperationNote>("; ", listed).ReplaceLineEndings(" "));
        text.Line("facts_operations_failed", listed.Count(static it => it.NeedsOperator));
        if (_heartbeats.Count > 0) text.Line(Silences.Field, Silences.Encode(_heartbeats.Keys.Select(SilenceOf).OfType<Silence>()));
    }

    private void Read()
    {
        if (ReferenceEquals(_document, copy.Document)) return;
        (_document, _readAt) = (copy.Document, node.Now.Monotonic + ReadEveryMs);
        var entries = _document.Under(SharedDocument.ToolPrefix).ToDictionary();
        _operations = [.. ClusterOperations.BesideGoal(entries)];
        var heartbeats = _operations.Where(static it => it is { IsActive: true, RenewedUnixMs: > 0 })
            .ToDictionary(static it => it.Id, it => Hear(it.Id, it.RenewedUnixMs, it.AbandonedAfterMs));
        if (new EntryFields(entries.GetValueOrDefault(ClusterOperations.ImportReportEntry) ?? "").Number("time") is { } ofImport)
            heartbeats[Silences.ImportId] = Hear(Silences.ImportId, ofImport, Operation.SilenceMs);
        _heartbeats = heartbeats;
    }

    // The first heartbeat that a node sees may be of any age, as after a restart. Its silence tells nothing until it exceeds the limit.
    private Heartbeat Hear(string id, long value, int limitMs)
    {
        MonotonicMs now = node.Now.Monotonic;
        if (!_heartbeats.TryGetValue(id, out Heartbeat? last)) return new Heartbeat(value, now, ReportedFrom: now + limitMs + 1);
        return last.Value == value ? last : new Heartbeat(value, now, ReportedFrom: now);
    }

    private Silence? SilenceOf(string id) => _heartbeats.TryGetValue(id, out Heartbeat? last) && node.Now.Monotonic >= last.ReportedFrom
        ? new Silence(id, last.Value, node.Now.Monotonic - last.HeardAt)
        : null;

    private sealed record Heartbeat(long Value, MonotonicMs HeardAt, MonotonicMs ReportedFrom);
}
