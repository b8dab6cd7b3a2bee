using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Why a client's write would fail or wait now, apart from the role of the cluster. Nothing is written to find that out.</summary>
internal sealed class WriteFindings(ManagedState state, IReadOnlyList<Finding> known, CommandText commands)
{
    private const string Quorum = "min-replicas-to-write";
    private const int LongPauseMs = 1000, LongCommitMs = 5000;
    private const double MostClientsShare = 0.9;

    private IEnumerable<ObservedNode> Primaries => state.Cluster.Nodes.Where(static node => node.Serves);

    public IEnumerable<Finding> All() => [.. Refusals(), .. Pauses(), .. Commits(), .. ClosedPorts(), .. IsolatedPorts(), .. Connections()];

    private static string Addresses(IEnumerable<ObservedNode> nodes) => string.Join(", ", nodes.Select(static node => node.Address));

    private IEnumerable<Finding> Refusals()
    {
        ObservedNode[] strict =
            [.. Primaries.Where(static node => node.Info.Number("min_slaves_good_slaves") < node.NumericOption(Quorum))];
        if (strict is [var first, ..])
        {
            yield return Finding.Fault(FindingCode.WritesRefused, Addresses(strict), $"The shards of {Addresses(strict)} refuse writes.",
                $"They have fewer replicas than {Quorum}, which is {first.Options[Quorum]}. The goal is {state.Goal.Replicas}.",
                "A shard also waits for its copies in sync without that option: "
                + Command(first, "CONFIG", "SET", Quorum, "0").If(Precondition.Chosen));
        }

        foreach (IGrouping<string, ObservedNode> alike in Primaries.Except(strict)
            .Where(node => node.WriteError.Length > 0 && !HasKnownCause(node) && !IsHandingOver(node))
            .GroupBy(static node => node.WriteError))
        {
            yield return Finding.Fault(FindingCode.WritesRefused, Addresses(alike), $"The shards of {Addresses(alike)} refuse writes.",
                $"They reply: {alike.Key.TrimEnd('.')}.", "If that lasts, see the files node-*/node.log on their machines.");
        }
    }

    // Each move of slots ends with such a moment. The manager's step is a finding, and so is its failure.
    private bool IsHandingOver(ObservedNode node) =>
        node.WriteError.Split(' ')[0] == "TRYAGAIN" && known.Any(static found => found.Code == FindingCode.ManagerWorks);

    private bool HasKnownCause(ObservedNode node) => known.Any(found => found.Subject.Split(", ").Contains(node.Address)
        && found.Code is FindingCode.MemoryFull or FindingCode.CannotStore or FindingCode.ShardStopped or FindingCode.NoPrimary
            or FindingCode.NodesDown or FindingCode.AwaitsFacts or FindingCode.AwaitsStandby or FindingCode.Loading
            or FindingCode.BelowFloor);

    // Each node passes writes on to the primaries, so the pause of a replica or a spare holds clients too.
    private IEnumerable<Finding> Pauses() =>
        from node in state.Cluster.Nodes
        where node.Info.Number("paused_timeout_milliseconds") > LongPauseMs
        group node by node.Info["paused_reason"] into paused
        select Finding.Fault(FindingCode.WritesWait, Addresses(paused), $"Writes are paused on {Addresses(paused)} ({paused.Key}).", "",
            paused.Key != "client_pause" ? "Wait. If it lasts, see the files node-*/node.log on their machines."
            : "Wait, or end the pause: "
                + Remedy.Join("\n    ", paused.Select(node => Command(node, "CLIENT", "UNPAUSE").If(Precondition.Chosen))));

    private IEnumerable<Finding> Commits() =>
        from node in Primaries
        where node.Durability?.CommitLagMs > LongCommitMs
        select Finding.Fault(FindingCode.WritesWait, node.Address,
            $"A write to the shard of {node.Address} has been waiting for {node.Durability!.CommitLagMs / 1000} s.",
            "One of its copies has not stored it.", "Check the disks of its machines, and the network between them.");

    private IEnumerable<Finding> ClosedPorts()
    {
        const string Closed = "primary-port-closed";
        foreach (ManagedMachine machine in state.Goal.Machines.Where(static machine => machine.State == MachineState.Active))
        {
            ObservedNode[] nodes = [.. state.NodesOf(machine)];
            if (nodes.Length == 0 || nodes.Any(static node => node.Options.GetValueOrDefault(Closed) != "yes")) continue;
            yield return Finding.Fault(FindingCode.ClientsRefused, machine.Name, $"The port for clients is closed on {machine.Name}.",
                $"Its nodes have {Closed} yes.", "Unless it has just joined: "
                + Remedy.Join("\n    ", nodes.Select(node => Command(node, "CONFIG", "SET", Closed, "no").If(Precondition.Chosen))));
        }
    }

    private IEnumerable<Finding> IsolatedPorts()
    {
        ObservedNode[] isolated = [.. state.Cluster.Nodes.Where(static node => node.Info.Number(ClosedPort.Field) == 1)];
        if (isolated.Length == 0) yield break;
        string hosts = string.Join(", ", isolated.Select(static node => node.Host).Distinct());
        yield return Finding.Fault(FindingCode.ClientsRefused, hosts, $"The port for clients is closed on {hosts}.",
            "No shard that serves can be reached from there, so clients are made to try another machine.",
            "It opens again by itself. Check the other machines, and the network between them.");
    }

    private IEnumerable<Finding> Connections()
    {
        static double? Share(ObservedNode node) =>
            (double?)(node.Info.Number("connected_clients") + (node.Info.Number("connected_slaves") ?? 0) + node.OtherConnections)
            / (node.Info.Number("maxclients") - (node.NumericOption("maxclients-reserved") ?? 0));
        ObservedNode[] crowded = [.. state.Cluster.Nodes.Where(static node => Share(node) >= MostClientsShare).OrderByDescending(Share)];
        if (crowded is not [var fullest, ..]) yield break;
        // Relayed clients are sessions of the primary.
        bool isRelay = fullest.IsSingleShard && fullest.OtherConnections > fullest.Info.Number("connected_clients");
        ObservedNode holder = isRelay ? Primaries.FirstOrDefault(fullest) : fullest;
        bool isFull = Share(fullest) >= 1;
        yield return new Finding(isFull ? Severity.Fault : Severity.Note, FindingCode.ClientsRefused, Addresses(crowded),
            $"Connections have {(isFull ? "" : "nearly ")}used up maxclients ({fullest.Info["maxclients"]}) on {Addresses(crowded)}.",
            "At that limit, new clients are refused." + (isRelay ? " A client that is relayed to the primary counts twice." : ""),
            "See who has them: " + Command(holder, "CLIENT", "LIST") + ". Close leaked ones with CLIENT KILL USER, or raise the limit: "
            + Command(fullest, "CONFIG", "SET", "maxclients", Placeholder.Value).If(Precondition.Chosen));
    }

    private AdvisedCommand Command(ObservedNode node, string verb, params Argument[] arguments) =>
        commands.ForNode(node.Host, node.Port, verb, arguments);
}
