using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>The servers of one managed cluster, and the load balancer before them.</summary>
internal sealed class Region : ICluster
{
    public const int ShardedNodesPerServer = 3;

    private readonly ManagedLife _life;
    private readonly int _network;
    private Server? _target;
    private int _addressCount;

    public Region(ManagedLife life, int network)
    {
        (_life, _network, Balancer) = (life, network, new Endpoint($"10.{network}.0.250", MachineSettings.DefaultPort));
        life.Simulator.World.Balancers[Balancer.Host] = () => new(Target?.Address ?? life.Simulator.Desk.Address, Balancer.Port);
        if (life.Plan.Verb != SetupVerb.Run) return;
        Deployment = new Deployment(life.Simulator, $"region{network}", ClusterGoal.FewestMachines)
        {
            Options = { "--dir", Server.Root, "--lost-after", $"{ManagedLife.DelayMs / 1000}s" },
        };
    }

    public Endpoint Balancer { get; }

    /// <summary>Null unless its servers are containers.</summary>
    public Deployment? Deployment { get; }

    public int Copies => Goal.Replicas + 1;

    /// <summary>Whether it was set up as one, and has not been divided.</summary>
    public bool IsSingleShard => _life.IsSingleShard && !Division.IsConverted(Goal.Division?.Stage);

    public int NodesPerServer => _life.IsSingleShard ? 1 : ShardedNodesPerServer;

    public object? Route => Target?.Service;

    /// <summary>Whether a server has been struck, or a command killed, since <c>status</c> last said OK.</summary>
    public bool IsDisturbed { get; set; }

    /// <summary>All that it has ever had.</summary>
    public Server[] All { get; private set; } = [];

    public Server[] Members => Array.FindAll(All, static server => server.Standing == Standing.Member);

    /// <summary>"Any machine" of the manual. The operator prefers one that serves.</summary>
    public Server Any => _life.Dice.Of(Array.FindAll(All, static server => server.TakesClients) is [_, ..] serving ? serving : Members);

    /// <summary>The one whose manager is active.</summary>
    public Server Leader => Find(Array.Find(Views(), static view => view.Slots.Has(0))?.Host) ?? Members[0];

    public bool IsManagerIdle => ManagerStatus.Parse(Fact(ManagerStatus.Entry)) is { Phase: ManagerPhase.Idle };

    public BackupAssignment? Backup => BackupAssignment.Parse(Fact(BackupAssignment.Entry));

    /// <summary>The Unix time up to which the cluster reports that its backup can be restored; 0 for none.</summary>
    public long RestorableUntilMs =>
        Backup?.RestorableUntilMs(RegisteredReader.AllOf(new InfoFields(Ask("INFO", "facts").Text))) ?? 0;

    public ClusterGoal Goal =>
        ClusterGoal.Parse(Fact(ClusterGoal.Entry)) ?? throw new ViolationException(Rule.NoDestruction, $"{this} has no goal");

    private Server? Target => _target = _target is { TakesClients: true } ? _target : Array.Find(All, static server => server.TakesClients);

    public Server Add(string? address = null)
    {
        All = [.. All, new Server(_life.Simulator, this, address ?? NewAddress())];
        All[^1].Hardware.Disk.Reorders = _life.Dice.OneIn(2);
        All[^1].Hardware.Disk.MakeFolder("/var/lib/hexad");
        return All[^1];
    }

    public string NewAddress() => $"10.{_network}.0.{++_addressCount}";

    public Server? Find(string? address) => Array.Find(All, server => server.Address == address);

    public bool IsInGoal(Server server) => Goal.Find(server.Address) is not null;

    public NodeView[] Views() =>
        NodeView.TryParse(Ask("CLUSTER", "NODES").Text, out var views) ? [.. views] : throw new FormatException("CLUSTER NODES");

    /// <summary>The fields of <c>INFO durability</c>, without their prefix; empty if the node does not answer.</summary>
    public Func<string, string> DurabilityOf(Endpoint node)
    {
        string info = _life.Call(node, "INFO", "durability").Text;
        return name => InfoText.Field(info, $"durability_{name}") ?? "";
    }

    /// <summary>Null if each shard has all its copies in sync, on different servers that serve.</summary>
    public string? LackOfCopies() =>
        Lack("in_sync", Copies, static record => record("in_sync").Split(',').Except(record("catching_up").Split(',')));

    public string? LackOfVoters() => Lack("voters", ClusterGoal.FewestMachines, static record => record("voters").Split(','));

    public override string ToString() => $"region {_network}";

    private string? Lack(string list, int count, Func<Func<string, string>, IEnumerable<string>> idsIn)
    {
        NodeView[] views = Views();
        foreach (NodeView primary in views.Where(static view => view.Slots.Count > 0))
        {
            if (Find(primary.Host) is not { TakesClients: true }) return $"the absent {primary.Address} still has slots";
            IEnumerable<string> ids = idsIn(DurabilityOf(new Endpoint(primary.Host, primary.Port)));
            string[] hosts = [.. views.Where(view => ids.Contains(view.Id)).Select(static view => view.Host).Distinct()];
            if (hosts.Length < count || !hosts.All(host => Find(host)!.TakesClients))
                return $"{list} of {primary.Address} is not on {count} machines that serve: {string.Join(' ', hosts)}";
        }

        return null;
    }

    private string? Fact(string name) => Ask("CLUSTER", "FACTS", "GET").Find(name)?.Text;

    private Reply Ask(params string[] command) => _life.Insist(() => Target?.Nodes[0] ?? Members[0].Nodes[0], command);
}
