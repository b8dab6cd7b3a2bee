// A cluster of the former "hexad init" stores the server's defaults of that time as its shared options. Once, they are replaced:
//
//   maxmemory-clients 0    by the share that "hexad create" chooses
//   redelivery-lists all   by the known patterns, and the lists that have workers, unless those are too many to name
//
// Any other value is the operator's, and so is one that this machine's files have too, or that a cluster of "hexad create" has. A standby
// has inherited its options, and has no workers, so it repeats what its source has replaced.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Gives an upgraded cluster the protective options of a new one. It runs beside the manager that acts.</summary>
internal sealed class DefaultsDuty(MachineDirectory machine, Func<bool> isInCharge) : IDisposable
{
    // What "hexad create" of 0.8.0 has stored.
    private const string CreateMark = ClusterGoal.Prefix + "created";

    // After a handover, workers need a moment to ask the new primary.
    private const int PauseMs = 1000, ObserveMs = 10_000;

    private readonly LocalNodes _nodes = new(machine);
    private (string Primaries, long SinceMs) _observed = ("", 0);
    private bool _isDone;

    public Duty Duty => new("defaults", PauseMs, Run) { Resources = this };

    public void Dispose() => _nodes.Dispose();

    private void Run(DutyContext context)
    {
        if (_isDone || !isInCharge() || machine.Nodes.FirstOrDefault(_nodes.HasLoaded) is not { Port: > 0 } node) return;
        // Outages are reported by the manager.
        if (_nodes.TryCall(node, "CLUSTER", "FACTS", "GET", MachineFacts.Prefix) is not { } entries) return;
        var taken = TakenDefaults.Parse(entries.Find(TakenDefaults.Entry)?.Text);
        _isDone = taken is { IsDone: true };
        if (_isDone || _nodes.TryCall(node, "CLUSTER", "SETTINGS", "EXPORT") is not { } export) return;
        string[] unchosen = MemorySettings.OptionsIn(export.Bytes) is { } settings ? [.. Unchosen(settings)] : [];
        if (taken is null)
        {
            taken = Plan(node, unchosen, isOfCreate: entries.Find(CreateMark) is not null);
            if (taken is null || !_nodes.Facts.TrySet(TakenDefaults.Entry, expected: null, taken.Text)) return;
        }

        foreach ((string name, string value) in taken.Changes.Where(change => unchosen.Contains(change.Name)))
        {
            _nodes.Call(node, "CONFIG", "SET", name, value);
            context.Log($"The upgrade has set {name} to {value}.");
        }

        _isDone = _nodes.Facts.TrySet(TakenDefaults.Entry, taken.Text, taken.Finished().Text);
    }

    private IEnumerable<string> Unchosen(Dictionary<string, string> settings)
    {
        IReadOnlyDictionary<string, string> edits = new NodeConfiguration(machine, 0, new ConfigLayout(machine, onlyNode: 0)).Values;
        foreach ((string name, string former) in ((string, string)[])[(Preset.ClientLimit, "0"), (JobLists.Option, JobLists.All)])
            if (settings.GetValueOrDefault(name, former) == former && edits.GetValueOrDefault(name) != former) yield return name;
    }

    // Null while that cannot be decided.
    private TakenDefaults? Plan(Endpoint node, string[] unchosen, bool isOfCreate)
    {
        if (unchosen.Length == 0) return TakenDefaults.Unchanged;
        string? lists = JobLists.Known;
        if (InfoText.Field(_nodes.Call(node, "INFO", "facts").Text, "facts_role") is "copying" or "following" or "stopped")
        {
            if (OfSource() is not { } source) return null;
            (unchosen, lists) = ([.. unchosen.Intersect(source.Changes.Select(static change => change.Name))], source.Lists);
        }
        else if (isOfCreate) unchosen = [];
        else if (unchosen.Contains(JobLists.Option) && (lists = ListsWithWorkers(node)) is null) return null;

        return TakenDefaults.Planning(unchosen.Select(name => (name, name == JobLists.Option ? lists! : Preset.ClientLimitFor(machine))));
    }

    private TakenDefaults? OfSource() => KnownRegion.AllIn(_nodes.Facts).SelectMany(static region => region.FirstNodes())
        .Select(other => TakenDefaults.Parse(_nodes.TryCall(other, "CLUSTER", "FACTS", "COPY", TakenDefaults.Entry)
            ?.Find(TakenDefaults.Entry)?.Text))
        .FirstOrDefault(static taken => taken is not null);

    // Only a primary of this release knows them.
    private string? ListsWithWorkers(Endpoint node)
    {
        const string Window = "redelivery-window";
        if (_nodes.Call(node, "CONFIG", "GET", Window).Find(Window)?.Text == "0") return JobLists.Known;
        List<NodeView> members = _nodes.ViewsOf(node).FindAll(static view => view.Slots.Count > 0 || !view.IsGone);
        Dictionary<string, string?> fields = members.ToDictionary(static view => view.Id, view =>
            InfoText.Field(_nodes.TryCall(new Endpoint(view.Host, view.Port), "INFO", "cluster")?.Text ?? "", JobLists.UnmatchedField));
        string[] primaries = [.. members.Where(static view => view.Slots.Count > 0).Select(static view => view.Id)];
        string known = primaries.All(id => fields[id] is not null) ? string.Join(' ', primaries.Order(StringComparer.Ordinal)) : "";
        if (known != _observed.Primaries) _observed = (known, Ambient.NowMs);
        if (known.Length == 0 || Ambient.NowMs - _observed.SinceMs < ObserveMs) return null;
        if (fields.Values.Any(static field => RedeliveredLists.UnmatchedIn(field).Count() >= JobLists.MaxUnmatched)) return JobLists.All;
        IEnumerable<string> used = fields.Values.SelectMany(RedeliveredLists.UnmatchedIn).Distinct().Order(StringComparer.Ordinal);
        return string.Join(',', used.Prepend(JobLists.Known));
    }
}
