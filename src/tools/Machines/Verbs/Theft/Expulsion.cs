// Takes the machines that the operator has not confirmed, the outsiders, out of one cluster, even if only two machines are left.
//
//   Prepare   until each shard has a current copy and a majority without them; then they are lost, and are asked to shut down
//             (the bus secret changes here, which cuts them off whether they have obeyed or not, and then all others)
//   Finish    until the manager has forgotten their nodes
//
// A healthy cluster can do without one machine at once. Several may have all copies of a shard, so all but one leave through the manager.
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

internal sealed class Expulsion(MachineDirectory machine, ConfirmedRegion region, ClusterLog log)
{
    private const int PatienceMs = 120_000, ShutdownMs = 3000, ElectionMs = 20_000, PollEveryMs = 500;

    public void Prepare()
    {
        ManagedCluster cluster = Connect(log);
        string? need = null;
        List<Endpoint> running = [];
        bool CanDoWithoutThem(ManagedState state)
        {
            running = [.. state.Cluster.Nodes.Select(static node => node.Address).Where(IsOutside).Select(ConfirmedRegion.NodeAt)];
            need = running.Count == 0 ? null : WhyNeeded(state);
            string[] runningHosts = [.. running.Select(static node => node.Host).Distinct()];
            Commit(cluster, state, need is null ? [] : runningHosts);
            return need is null;
        }

        if (!cluster.Await(CanDoWithoutThem, PatienceMs))
        {
            throw new MachineException($"{need ?? "The cluster does not answer."} Start all confirmed machines. To go on at the risk of "
                + "losing data, cut the others off with a firewall, and do what 'hexad status' says.");
        }

        // The cut reaches one machine after the other. An outsider that runs meanwhile could win a vote, and get the only current copy.
        QuickCalls.Ask(machine, running, ShutdownMs, ["SHUTDOWN"]);
        AwaitElections();
    }

    /// <summary>Gives the shards time to drop the outsiders as primaries and from their in-sync sets.</summary>
    public void AwaitElections()
    {
        ManagedCluster quiet = Connect(ClusterLog.Quiet(CommandText.Verbs));
        _ = Polling.Until(() => quiet.Read() is { } state && ServesWithoutThem(state.Cluster), ElectionMs, PollEveryMs);
    }

    public void Finish()
    {
        ManagedCluster cluster = Connect(log);
        bool HaveLeft(ManagedState state)
        {
            Commit(cluster, state, neededHosts: []);
            return !AddressesIn(state, state.Goal).Any(IsOutside);
        }

        if (!cluster.Await(HaveLeft, PatienceMs))
            throw new MachineException("The cluster has not forgotten the machines that are shut out. See 'hexad status'.");
    }

    private static string HostOf(string address) => ConfirmedRegion.NodeAt(address).Host;

    // The stolen secrets can also add nodes with CLUSTER MEET, which are in no goal.
    private static IEnumerable<string> AddressesIn(ManagedState state, ClusterGoal goal) => goal.Addresses.Union(
        state.Cluster.Nodes.SelectMany(static node => node.Views).Where(static view => view.Host.Length > 0 && !view.InHandshake)
            .Select(static view => view.Address));

    private ManagedCluster Connect(ClusterLog output)
    {
        using NodeSession node = region.Connect();
        node.RequireCluster();
        return new ManagedCluster(node.Node, machine.Login, output);
    }

    private bool IsOutside(string address) => !region.HasMachine(HostOf(address));

    private bool Remains(ObservedCluster cluster, string id) => cluster.Find(id) is { } node && !IsOutside(node.Address);

    private bool ServesWithoutThem(ObservedCluster cluster) => cluster.Nodes.Where(node => !IsOutside(node.Address)).All(node =>
        node.Views.Where(static view => view.Slots.Count > 0).All(view => Remains(cluster, view.Id))
        && (!node.Serves || (node.Durability?.InSync ?? []).All(id => Remains(cluster, id))));

    private string? WhyNeeded(ManagedState state)
    {
        string[] addresses = [.. AddressesIn(state, state.Goal).Where(IsOutside)];
        var outsiders = new ManagedMachine(string.Join(" or ", addresses.Select(HostOf).Distinct()), addresses);
        bool LosesMajority(ObservedNode node) => node is { Serves: true, Durability.Voters: { Count: > 0 } voters }
            && voters.Count(id => Remains(state.Cluster, id)) <= voters.Count / 2;
        return new DepartureCheck(state.Cluster, outsiders).WhyNeeded()
            ?? (state.Cluster.Nodes.Any(LosesMajority) ? $"{outsiders.Name} has a vote that a shard needs for its majority." : null);
    }

    private void Commit(ManagedCluster cluster, ManagedState state, string[] neededHosts)
    {
        if (Wanted(state, state.Goal, neededHosts).Encode() == state.Goal.Encode()) return;
        if (!cluster.Amend(goal => Wanted(state, goal, neededHosts))) throw new MachineException("The list of machines cannot be changed.");
    }

    private ClusterGoal Wanted(ManagedState state, ClusterGoal goal, string[] neededHosts)
    {
        // By their hosts, since an added node can claim to be on any machine.
        List<ManagedMachine> machines = [];
        foreach (IGrouping<string, string> nodes in AddressesIn(state, goal).GroupBy(HostOf))
        {
            ManagedMachine listed = goal.Find(nodes.Key) ?? new ManagedMachine(nodes.Key, []);
            machines.Add(listed with { Addresses = [.. nodes], State = WantedState(listed, neededHosts) });
        }

        // A pause, or a line that it does not know, would stop the manager.
        return goal with { Machines = machines, PausedUntilUnixMs = 0, ToolPauseUntilUnixMs = 0, UnknownLines = [] };
    }

    private MachineState WantedState(ManagedMachine listed, string[] neededHosts)
    {
        if (region.HasMachine(listed.Name))
        {
            bool isAsConfirmed = listed.State is MachineState.Active or MachineState.Joining || region.IsDraining(listed.Name);
            return isAsConfirmed ? listed.State : MachineState.Joining;
        }

        if (!neededHosts.Contains(listed.Name)) return MachineState.Lost;
        return listed.Name == neededHosts[0] ? MachineState.Active : MachineState.Draining;
    }
}
