using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>One finding for each node or machine that cannot be observed, which also says what follows from that.</summary>
internal sealed class AbsenceFindings(ObservedCluster cluster, CommandText commands)
{
    private readonly NodeView[] _silent =
        [.. cluster.Missing.Where(view => cluster.WhyAbsent(view) == Absence.NoReply && !cluster.IsReportedBusy(view.Id))];

    /// <summary>Whether a risk may end when silent or busy nodes are back. If they are removed instead, it becomes a finding.</summary>
    public bool Explains(Finding risk) => (_silent.Length > 0 || cluster.Absent.Any(cluster.IsReportedBusy)) && risk.Code
        is FindingCode.NoReplica or FindingCode.OneCopy or FindingCode.OutageRisk or FindingCode.UnevenPrimaries;

    public IEnumerable<Finding> Of(IEnumerable<Finding> risks)
    {
        HashSet<string> living = ["", .. cluster.Nodes.Select(static node => node.Self.Host)];
        string single = string.Join(", ", risks.Where(static risk => risk.Code is FindingCode.NoReplica or FindingCode.OneCopy)
            .Select(static risk => risk.Subject));
        return
        [
            .. cluster.Busy.Select(NodeFindings.Busy), .. cluster.Missing.Select(Refusal).OfType<Finding>(),
            .. _silent.GroupBy(view => living.Contains(view.Host) ? view.Id : view.Host).Select((nodes, index) =>
                Silence([.. nodes], index > 0 || single.Length == 0 ? "" : $" These shards have one copy now: {single}.")),
            .. cluster.Nodes.Where(static node => node.MissingAnswer is not null).GroupBy(static node => node.MissingAnswer!)
                .Select(nodes => Finding.Risk(FindingCode.NotExamined, Diagnosis.Addresses(nodes),
                    $"There are no figures from {Diagnosis.Addresses(nodes)}.", nodes.Key,
                    "Examine them with your own login: " + commands.ForCluster("doctor", cluster.Any))),
        ];
    }

    private Finding? Refusal(NodeView node) => cluster.WhyAbsent(node) switch
    {
        Absence.NoReply or Absence.LeftOut when cluster.IsReportedBusy(node.Id) => BusyFindings.Running(node),
        Absence.LoginRefused => NodeFindings.Locked(node, cluster.Any, commands),
        Absence.LeftOut when node.IsGone => Finding.Risk(FindingCode.CountedAsFailed, node.Address,
            $"Node {node.Address} responds, but {cluster.Any} counts it as failed.", "Clients are not sent to it.",
            "Wait: a master that is back is accepted after twice the cluster-node-timeout. If it stays so, look whether these "
            + "machines reach each other's bus ports, and whether the node has the same cluster-bus-secret as the others: a "
            + "secret that is not in its configuration file is lost in a restart."),
        Absence.LeftOut => Finding.Risk(FindingCode.NotExamined, node.Address, $"Node {node.Address} refuses the commands of this tool.",
            "It cannot be examined, and other nodes may not be able to log in either.",
            "Give all nodes the same users and passwords (requirepass, masterauth)."),
        _ => null,
    };

    private Finding Silence(NodeView[] nodes, string effects)
    {
        NodeView first = nodes[0];
        bool hasAddress = first.Host.Length > 0 && first.Port > 0, serves = nodes.Any(static node => !node.IsSlave && node.Slots.Count > 0);
        (FindingCode code, string subject, string problem, string reason) =
            nodes.Length > 1 ? (FindingCode.MachineAbsent, first.Host,
                $"Machine {first.Host} does not respond: {string.Join(", ", nodes.Select(static node => node.Address))}.",
                "Its shards have fewer replicas.")
            : hasAddress ? (FindingCode.NodeAbsent, first.Address, $"Node {first.Address} does not respond.",
                "Its shard has one replica fewer.")
            : (FindingCode.NodeAbsent, first.Id, $"Nobody knows the address of node {first.Id}.",
                "Another node has answered at its last one, as a node does that has lost its files. That may have taken its place.");
        // While a slot is not served, an absent node may have the only copy of some keys.
        bool mayRemove = cluster.CoveredSlots == Layout.SlotCount && !cluster.Nodes.Any(static node => node.HasStopped);
        IEnumerable<AdvisedCommand> ifGone = mayRemove
            ? nodes.Select(node => commands.ForCluster("del-node", cluster.Any, node.Id).If(Precondition.GoneForGood, node.Id))
            : [commands.ForCluster("recover", cluster.Any).If(Precondition.GoneForGood, subject)];
        ObservedNode asked = cluster.Nodes[0];
        AdvisedCommand meet = commands.ForNode(asked.Host, asked.Port, "CLUSTER", "MEET", Placeholder.NewHost, Placeholder.NewPort);
        return new Finding(serves ? Severity.Fault : Severity.Risk, code, subject, problem,
            (serves ? "Until a replica has taken its place, nobody serves its slots." : reason) + effects,
            (hasAddress ? "Start it again. If it runs, but has a new address: " : "If it runs, tell the others where: ")
            + meet.If(Precondition.AddressChanged, subject) + ". If it is gone for good: " + Remedy.Join("\n", ifGone));
    }
}
