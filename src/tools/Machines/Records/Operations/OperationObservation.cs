using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The entries with the operations of a cluster at one time, and changes that hold only if no other has begun since.</summary>
internal sealed class OperationObservation(Dictionary<string, string> entries, Silences silences)
{
    /// <summary>Begins the names of the records, and of the entry that each submission changes.</summary>
    public const string Prefix = "operation";

    /// <summary>The limits of all records, and of ended ones. Each change writes the whole document, so it has to stay small.</summary>
    public const int MaxRecords = 16, MaxEnded = 4;

    private const string LastEntry = Prefix + "-submitted";
    private const int MaxTotalBytes = 512 << 10, MaxSubmittedBytes = 16 << 10;

    private static readonly string[] Beginnings =
        [LastEntry, ClusterGoal.Entry, ClusterOperations.ImportEntry, ClusterOperations.CutOverEntry];

    /// <summary>Also the ended ones, with the oldest first.</summary>
    public List<Operation> Recorded { get; } = Operation.AllIn(entries).ConvertAll(silences.AddTo);

    public IEnumerable<Operation> InGoal =>
        ClusterOperations.InGoal(ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)), Ambient.UnixMs);

    /// <summary>The other unfinished ones. The nodes also report an import that has an entry.</summary>
    public IEnumerable<Operation> BesideGoal => ClusterOperations.BesideGoal(entries).Select(silences.AddTo)
        .Concat(Elsewhere).DistinctBy(static operation => (operation.Kind, operation.Id));

    public IEnumerable<Operation> Unfinished => InGoal.Concat(BesideGoal);

    /// <summary>The condition for an amendment that no operation has begun since this observation.</summary>
    public Dictionary<string, string?> NoneBegun => Beginnings.ToDictionary(static name => name, name => entries.GetValueOrDefault(name));

    private IReadOnlyList<Operation> Elsewhere { get; init; } = [];

    private IEnumerable<Operation> Expendable =>
        Recorded.Where(static it => it.HasEnded).OrderBy(static it => it.RenewedUnixMs).SkipLast(MaxEnded - 1);

    /// <summary>With the committed entries.</summary>
    public static OperationObservation Read(MachineDirectory machine, NodeSession node) =>
        Of(machine, EntriesFrom(node.Facts.Read), [InfoOf(node)]);

    /// <summary>It needs no quorum. The nodes are asked unless the caller has observed them.</summary>
    public static OperationObservation Known(MachineDirectory machine, NodeSession node, ObservedCluster? cluster = null) =>
        Of(machine, EntriesFrom(node.KnownEntries), cluster?.Nodes.Select(static each => each.Info) ?? [InfoOf(node)]);

    /// <summary>Like <see cref="Known"/>, for a check that has to end in time. Null if no node has answered by then.</summary>
    public static OperationObservation? Within(int timeoutMs, MachineDirectory machine)
    {
        Task<OperationObservation> reading = Ambient.Start(() =>
        {
            using NodeSession node = NodeSession.ToCluster(machine);
            return Of(machine, EntriesFrom(node.KnownEntries), [new InfoFields(node.Call("INFO", "facts").Text)])
                .With(RegionOperations.Concerning(OperationKind.Stop, machine, node, timeoutMs / 3));
        });
        try
        {
            return Ambient.Wait(reading, timeoutMs) ? Ambient.ResultOf(reading) : null;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return null;
        }
    }

    /// <summary>Those that a machine stores in its directory.</summary>
    public static IEnumerable<Operation> OnMachine(MachineDirectory machine) =>
        ClusterOperations.OnMachine(machine.Settings.Address, RebuildPlan.Exists(machine), TheftMark.IsOn(machine));

    /// <summary>Commits a function of a record, which may run several times. Returns the result, or null if there is no record.</summary>
    public static Operation? Amend(NodeSession node, string id, Func<Operation, Operation> change)
    {
        Silences measured = node.KnownSilences();
        string? Changed(string? text) => text is null ? null : change(measured.AddTo(Operation.Parse(id, text))).Encode();
        return node.Facts.Update(Operation.EntryPrefix + id, Changed) is { } stored ? Operation.Parse(id, stored) : null;
    }

    /// <summary>Adds unfinished operations of other regions.</summary>
    public OperationObservation With(IEnumerable<Operation> others) => new(entries, silences) { Elsewhere = [.. Elsewhere, .. others] };

    public bool HasRoomFor(Operation submitted)
    {
        Operation[] kept = [.. Recorded.Except(Expendable).Where(other => other.Id != submitted.Id).Append(submitted)];
        return kept.Length <= MaxRecords && submitted.Encode().Length <= MaxSubmittedBytes
            && kept.Sum(it => it.IsActive ? Operation.MaxBytes : entries[it.Entry].Length) <= MaxTotalBytes;
    }

    /// <summary>False if another operation has begun, or the former record of this one has changed.</summary>
    public bool TrySubmit(ClusterFacts facts, Operation submitted)
    {
        Dictionary<string, string?> values = Expendable.ToDictionary(static it => it.Entry, static string? (_) => null);
        values[submitted.Entry] = submitted.Encode();
        values[LastEntry] = $"{submitted.Id} {submitted.Attempt}";
        Dictionary<string, string?> conditions = NoneBegun;
        conditions[submitted.Entry] = entries.GetValueOrDefault(submitted.Entry);
        return facts.TryAmend(values, conditions);
    }

    private static Dictionary<string, string> EntriesFrom(Func<string, Dictionary<string, string>> read) =>
        read(MachineFacts.Prefix).Concat(read(Prefix)).ToDictionary();

    private static InfoFields InfoOf(NodeSession node) => new(node.KnownInfo("cluster", "facts", "standby"));

    private static OperationObservation Of(MachineDirectory machine, Dictionary<string, string> entries, IEnumerable<InfoFields> nodes) =>
        new(entries, new Silences(nodes))
        {
            Elsewhere = [.. ClusterOperations.OnNodes(nodes), .. OnMachine(machine)],
        };
}
