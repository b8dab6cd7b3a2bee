using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>Creates a managed cluster: <c>scale</c> makes its shards, and the other nodes join as spares.</summary>
public sealed class Formation(ClusterGoal goal, Credentials credentials, ClusterLog log)
{
    private const int FewestNodes = 3, JoinMs = 30_000, PauseMs = 200;

    // The caller repeats a formation that has failed, and shows its error meanwhile.
    private const int PatienceSeconds = 15;

    private readonly ClusterRequest _request = new() { Command = "scale", Credentials = credentials, Yes = true };

    private int CopyCount => goal.ShardsFor(goal.Machines) * (goal.Replicas + 1);

    private bool NeedsMoreVoters => CopyCount < FewestNodes && !goal.StartsAlone;

    private Endpoint First => EndpointOf(goal.Addresses.First());

    /// <summary>Fewer copies than a cluster has voters begin as one shard of three, which the manager then reshapes.</summary>
    private ClusterGoal Goal => goal with
    {
        Machines = [.. goal.Machines
            .Select(machine => machine with { State = NeedsMoreVoters ? MachineState.Joining : MachineState.Active })],
    };

    /// <summary>An address that is not valid leads to no node.</summary>
    public static Endpoint EndpointOf(string address) => Endpoint.TryParse(address, out Endpoint endpoint) ? endpoint : new(address, 0);

    /// <summary>Makes a cluster of empty nodes, with durable shards, the known key groups, shared settings and the goal.</summary>
    /// <returns>Null, or the error. The next call continues with what the nodes have stored.</returns>
    public ClusterError? Run(bool logsChanges = true)
    {
        if (goal.Machines.Count < ClusterGoal.FewestMachines && !goal.StartsAlone)
            return new($"A cluster needs {ClusterGoal.FewestMachines} machines.");
        if (goal.Fault is { } fault) return new(fault);
        var store = new GoalStore(First, credentials, log.Commands);
        // A node without slots waits for seconds before it fails a committed read. One that is alone has all there is in its copy.
        if (store.Read(out _, readsCopy: goal.StartsAlone) is not null) return JoinSpares();
        return CreateShards(logsChanges) ?? store.Change((present, _) => present ?? Goal) ?? JoinSpares();
    }

    private ClusterError? CreateShards(bool logsChanges)
    {
        (int count, int replicas) = NeedsMoreVoters ? (FewestNodes, FewestNodes - 1) : (CopyCount, goal.Replicas);
        ClusterRequest scale = _request with
        {
            Arguments = [.. goal.Machines.SelectMany(static machine => machine.Addresses.Index()).OrderBy(static node => node.Index)
                .Take(count).Select(static node => node.Item)],
            Replicas = replicas,
            PatienceSeconds = PatienceSeconds,
            Durable = true,
            StartsAlone = goal.StartsAlone,
            LogsChanges = logsChanges,
            KeyGroups = KeyGroups.KnownWord,
        };
        return Procedures.CreateShards(scale, First, log);
    }

    /// <summary>The manager would do that too. But clients of a shared port reach every node, so all must be members first.</summary>
    private ClusterError? JoinSpares()
    {
        using var watch = new NodeWatch(credentials);
        string? missing = null;
        return Polling.Until(() => (missing = MeetSpares(watch)) is null, JoinMs, PauseMs)
            ? null : new ClusterError($"Not all nodes have joined: {missing}", FailureCode.Unavailable);
    }

    private string? MeetSpares(NodeWatch watch)
    {
        MemberSurvey observation = watch.Observe(goal.Addresses);
        if (goal.Addresses.Except(observation.Listed.Select(static node => node.Address)).FirstOrDefault() is { } silent)
            return $"{silent} does not respond.";
        if (observation.Reference is not { } member) return "none of them is in a cluster.";
        if (observation.Outsiders.ToArray() is not [_, ..] spares)
        {
            return observation.Disagreement() ?? observation.Members
                .Where(static node => node.IsDown || node.Info["facts_shared_settings"] != "1")
                .Select(static node => $"{node.Address} serves no clients yet.").FirstOrDefault();
        }

        if (spares.Select(node => Joining.WhyNoSpare(node, observation.Cluster)).OfType<string>().FirstOrDefault() is { } reason)
        {
            return reason;
        }
        bool haveMet = Joining.OfSpares(spares, member).Orders.All(new StepRunner(_request, log, watch.Nodes, perform: null).Run);
        return $"{spares[0].Address} {(haveMet ? "is still joining" : "cannot join")}.";
    }
}
