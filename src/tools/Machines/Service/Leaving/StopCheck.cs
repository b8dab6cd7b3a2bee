using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>May this machine go now, and will it come back? It changes nothing, and ends in time whatever hangs.</summary>
/// <param name="WhyNeeded">Why the cluster may stop serving without the machine; null if it goes on.</param>
/// <param name="Obstacles">What would keep the machine from starting again, each with the way on.</param>
internal sealed record StopCheck(string? WhyNeeded, IReadOnlyList<string> Obstacles)
{
    public const int LongestMs = 10_000;

    private const int AnswerMs = 4000;

    /// <summary>The nodes of other machines that this release would refuse after a restart; null if there are none.</summary>
    public Finding? Outdated { get; init; }

    /// <summary>The running operations that a stop would interrupt or hold up.</summary>
    public IReadOnlyList<OperationStatus> Disturbed { get; init; } = [];

    /// <summary>Whether this is the only machine of its cluster. No later moment would be better for its stop.</summary>
    public static bool IsOnlyMachine(MachineDirectory machine) => machine.Settings.StartsAlone && MemberList.Read(machine).Length <= 1
        && machine.NodesKnownTo(0).Length <= 1;

    public static StopCheck Of(MachineDirectory machine, CommandText commands)
    {
        Task<StopCheck> need = Ambient.Start(() => FindNeed(machine));
        Task<List<string>> obstacles = Ambient.Start(() => new ReturnCheck(machine, commands).Obstacles());
        Task<List<OperationStatus>> disturbed = Ambient.Start(() => FindDisturbed(machine));
        Ambient.Wait(Task.WhenAll(need, obstacles, disturbed), LongestMs);
        string late = $"{machine.Root} has not been examined within {LongestMs / 1000} s. See to its disk.";
        return (need.IsCompleted ? Ambient.ResultOf(need) : Unknown(late)) with
        {
            Obstacles = obstacles.IsCompleted ? Ambient.ResultOf(obstacles) : [late],
            Disturbed = Ambient.ResultOf(disturbed),
        };
    }

    /// <summary>The same as <see cref="Outdated"/>, without asking this machine's nodes.</summary>
    public static Finding? FindOutdated(MachineDirectory machine, IEnumerable<Endpoint> ownNodes) =>
        OutdatedFinding.Among(Observe(machine, NodeSession.AllNodesOf(machine).Except(ownNodes)));

    private static List<OperationStatus> FindDisturbed(MachineDirectory machine) => OperationStatus.Of(
        from operation in OperationObservation.Within(AnswerMs, machine)?.Unfinished ?? []
        where !operation.NeedsOperator(Ambient.UnixMs) && Conflicts.Between(operation.Kind, OperationKind.Stop) != Conflict.None
        select operation, Ambient.UnixMs);

    private static StopCheck Unknown(string cause) => new($"It is unknown whether the cluster can do without this machine. {cause}", []);

    private static StopCheck FindNeed(MachineDirectory machine)
    {
        try
        {
            if (IsOnlyMachine(machine)) return new StopCheck(null, []);
            string address = (machine.AcceptedSettings ?? machine.Settings).Address;
            IReadOnlyList<Endpoint> places = machine.Settings.NodesAt(address);
            if (!ServiceLock.IsRunning(machine)) return new(null, []) { Outdated = FindOutdated(machine, places) };
            Task<string[]> intents = Ambient.Start(() => StopIntent.FindAmong(machine, MachineAccess.MembersOf(machine).Except([address])));
            List<ObservedNode> own = Observe(machine, places);
            if (own.Count == 0) return Unknown("Its nodes do not answer.");

            // In this order, a machine that ends its stop meanwhile is missed by neither question.
            string[] stopping = Ambient.ResultOf(intents);
            IEnumerable<Endpoint> others = own.SelectMany(static node => node.Views).Where(static view => view.Host.Length > 0)
                .Select(static view => new Endpoint(view.Host, view.Port)).Except(places).Where(node => !stopping.Contains(node.Host));
            var cluster = new ObservedCluster(own.Concat(Observe(machine, others)).DistinctBy(static node => node.Id));
            var check = new DepartureCheck(cluster, new ManagedMachine(address, [.. own.Select(static node => node.Address)]));
            string cause = string.Concat(stopping.Select(static other => $"{other} is stopping, and counts as down. "));
            string? need = check.WhyNeeded() is { } reason ? $"{cause}{reason} Without it, clients get errors until it is back." : null;
            Finding? outdated = OutdatedFinding.Among(cluster.Nodes.ExceptBy(own.Select(static node => node.Id), static node => node.Id));
            return new StopCheck(need, []) { Outdated = outdated };
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return Unknown(e.Message);
        }
    }

    private static List<ObservedNode> Observe(MachineDirectory machine, IEnumerable<Endpoint> nodes) =>
    [
        .. QuickCalls.Ask(machine, nodes, AnswerMs, ["INFO", "server", "persistence", "replication", "durability"], ["CLUSTER", "NODES"])
            .Select(static it => ObservedNode.Of($"{it.Key.Host}:{it.Key.Port}", it.Value[0].Text, it.Value[1].Text))
            .OfType<ObservedNode>(),
    ];
}
