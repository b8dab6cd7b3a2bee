using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Compares the copies with which <c>recover</c> goes on. That can take several rounds, each of which begins a new era.</summary>
internal sealed class RecoveryCatchUp(CommandLine line, CatchUpCommand catchUp)
{
    private const int AnswerMs = 3000;

    // The positions from before the takeovers of earlier rounds.
    private List<CopyPosition> _taken = [];
    private List<SourceReach>? _sources;
    private string? _doubt, _whyClosed;
    private long? _era;

    /// <summary>Precedes the question of a round.</summary>
    public void Review(RecoveryPlan plan, IReadOnlyList<ObservedNode> nodes)
    {
        if (_era is null) AdoptPending(nodes);
        _era ??= nodes.Max(static node => StandbyStatus.EraOf(node.Info["changes_stream"])) ?? 0;
        bool catchesUp = Compare(CopiesIn(plan.Incidents, nodes), nodes) is not null;
        if (catchesUp && _whyClosed is not null && _taken is [] && !line.Has(ToolCall.DryRun.Name))
            throw new MachineException($"Nothing was changed. {_whyClosed}");
    }

    /// <summary>Precedes the orders of a round.</summary>
    public void BeforeOrders(RecoveryPlan plan, IReadOnlyList<ObservedNode> nodes)
    {
        if (PendingCatchUp.On(line.Machine) is { } pending && !StillHolds(pending, plan, nodes)) GiveUp(pending, nodes);
        // Lost slots get their orders last, when the era that has their keys has ended.
        _taken = CopiesIn(plan.Incidents, nodes);
        if (Compare(_taken, nodes) is { } order) PendingCatchUp.Begin(line.Machine, order, EndpointsOf(nodes));
    }

    private static Endpoint[] EndpointsOf(IEnumerable<ObservedNode> nodes) =>
        [.. nodes.Where(static node => !node.IsDamaged && !node.IsLoading).Select(static node => new Endpoint(node.Host, node.Port))];

    private static Endpoint[] PrimariesOf(IEnumerable<ObservedNode> nodes, CatchUpOrder order) =>
        EndpointsOf(nodes.Where(node => node.Serves && node.Self.Slots.Overlaps(order.Copy.Slots.Bits)));

    private void AdoptPending(IReadOnlyList<ObservedNode> nodes)
    {
        if (PendingCatchUp.On(line.Machine) is { Kind: OperationKind.Recovery } pending
            && PendingCatchUp.IsPausing(line.Machine, EndpointsOf(nodes))) (_taken, _era) = ([pending.Copy], pending.Copy.Era);
    }

    // A paused replica still gets the writes of a primary that has returned.
    private bool StillHolds(CatchUpOrder pending, RecoveryPlan plan, IReadOnlyList<ObservedNode> nodes) =>
        PendingCatchUp.IsPausing(line.Machine, PrimariesOf(nodes, pending))
        && CopyPosition.AllIn(plan.Incidents, nodes, pending.Copy.Era)
            .TrueForAll(copy => !copy.Slots.Overlaps(pending.Copy.Slots.Bits) || copy.IsWithin(pending.Copy.Era, pending.Stamp));

    private void GiveUp(CatchUpOrder pending, IReadOnlyList<ObservedNode> nodes)
    {
        line.Warn($"An earlier catch-up is given up, since clients may have written. {pending.LateAdvice(line.Commands)}");
        PendingCatchUp.End(line.Machine, EndpointsOf(nodes));
        _taken = [];
    }

    private List<CopyPosition> CopiesIn(IEnumerable<Incident> incidents, IReadOnlyList<ObservedNode> nodes)
    {
        List<CopyPosition> present = CopyPosition.AllIn(incidents, nodes, _era!.Value);
        IEnumerable<CopyPosition> earlier = _taken.Select(copy => copy.Without(present)).Where(static copy => copy.Slots.Count > 0);
        return [.. earlier, .. present];
    }

    // A standby gets what it lacks from its source.
    private CatchUpOrder? Compare(List<CopyPosition> copies, IReadOnlyList<ObservedNode> nodes) =>
        copies is [] || nodes.Any(static node => node.Info["facts_role"] is not (null or "none" or "promoted")) ? null
        : catchUp.Compare(copies, _sources ??= ObserveSources(nodes), _doubt);

    private List<SourceReach> ObserveSources(IReadOnlyList<ObservedNode> nodes)
    {
        DataSourceObserver observer = catchUp.NewObserver();
        try
        {
            Dictionary<string, string> entries = ReadEntries(nodes);
            if (BackupAssignment.Parse(entries.GetValueOrDefault(BackupAssignment.Entry)) is { IsOn: true } backup)
                observer.AddBackup(backup.Place, line.Machine.Settings.Cluster, host => nodes.Any(node => node.Host == host));
            foreach (KnownRegion region in KnownRegion.AllIn(entries)) observer.AddRegion(region, mayTakeWrites: false);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            _doubt = $"Whether a backup or a standby has newer data is unknown: {e.Message}";
        }

        List<SourceReach> sources = observer.Await();
        if (sources.Exists(static it => it is { Source.Kind: SourceKind.Region, IsOutOfReach: true, TakesWrites: false })
            && nodes.FirstOrDefault(static it => it.Info[FactFindings.MayBeSupersededField] == "1") is { } closed)
        {
            _whyClosed = "This region has restarted, and takes no writes, also of a catch-up, while a standby is silent. If you know that "
                + $"none was promoted, first run: {line.Commands.ForNode(closed.Host, closed.Port, "CLUSTER", "FACTS", "OPEN").Text}";
            line.Print(_whyClosed);
        }

        return sources;
    }

    // A node that has restarted alone shows no entries, since it cannot check the login against the present users.
    private Dictionary<string, string> ReadEntries(IReadOnlyList<ObservedNode> nodes) =>
        QuickCalls.Ask(line.Machine, EndpointsOf(nodes), AnswerMs, ["CLUSTER", "FACTS", "COPY"]).Values
            .Select(static replies => new ClusterFacts(_ => replies[0]).ReadCopy()).FirstOrDefault(static entries => entries.Count > 0)
        ?? StoredFacts.EntriesOn(line.Machine) ?? throw new MachineException("No node has the cluster's facts.");
}
