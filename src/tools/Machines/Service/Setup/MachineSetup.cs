// How a machine enters its cluster. "hexad create" and "hexad join" only leave a file, so the service can go on after any interruption.
//
//   the first machine, with the file "founding"     Waiting ─▶ Forming ─▶ Member
//   each other one, with the file "joining"         (the phase of the first) ─▶ Joining ─▶ Member
//
// Joining machines announce themselves again and again, so the first machine stores nothing about them until it has two.
// The single shard of "hexad create" waits for nobody: its first machine forms it alone, and the others join a cluster that serves.
// Only members open the port for clients: an earlier write would not be durable, and would keep a standby from following its source.
using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Takes a machine into its cluster. One thread calls <see cref="Advance"/>; all other members are for any thread.</summary>
internal sealed class MachineSetup(MachineDirectory machine) : IDisposable
{
    private const int AnnouncementMs = 3000;

    private readonly LocalNodes _nodes = new(machine);
    private readonly ConcurrentDictionary<Endpoint, long> _announcedAtMs = new();
    private readonly SetupFailures _failures = new();
    private readonly Rebuilder _rebuilder = new(machine);
    private volatile SetupState _state =
        SetupMarks.IsPending(machine) ? new(SetupPhase.Starting, "The machine is starting.") : SetupState.Member;

    // The cluster that has accepted this machine.
    private GoalStore? _cluster;

    private volatile ClusterLog? _foundingLog;

    public SetupState State =>
        _state is { Phase: SetupPhase.Forming } forming && _foundingLog is { } log ? forming with { Figures = log.Figures } : _state;

    private Endpoint Self => machine.Settings.ServiceAt(machine.Settings.Address);

    private int FounderCount => machine.Settings.StartsAlone ? 1 : RebuildPlan.Of(machine)?.MachineCount ?? ClusterGoal.FewestMachines;

    private IEnumerable<Endpoint> JoiningMachines =>
        _announcedAtMs.Where(static last => Ambient.NowMs - last.Value < AnnouncementMs).Select(static last => last.Key)
            .OrderBy(static service => service.Host, StringComparer.Ordinal);

    public static ClusterGoal GoalOf(MachineSettings settings, IEnumerable<string> addresses) =>
        new([.. addresses.Select(address => MachineAt(settings, address))])
        {
            Replicas = settings.ReplicaCount,
            KeepsSpares = settings.HasSpares,
            DelayMs = settings.LostAfterMs,
        };

    /// <summary>The services of the machines in the cluster's goal, with this machine's first.</summary>
    public static List<Endpoint> ServicesIn(MachineDirectory machine, Dictionary<string, string> facts)
    {
        ClusterGoal goal = ClusterGoal.Parse(facts.GetValueOrDefault(ClusterGoal.Entry))
            ?? throw new MachineException($"{machine.Settings.Address} has no list of the cluster's machines. See 'hexad status' there.");
        return [.. goal.Machines.Where(static other => other.State != MachineState.Lost).Select(static other => other.Name)
            .Prepend(machine.Settings.Address).Distinct().Select(machine.Settings.ServiceAt)];
    }

    /// <summary>The services of all machines that this one knows, with its own first.</summary>
    public List<Endpoint> Services() => State.Phase == SetupPhase.Member
        ? ServicesIn(machine, _nodes.Facts.ReadCopy(ClusterGoal.Entry))
        : [.. JoiningMachines.Prepend(Self).Union(Read(SetupMarks.JoiningFile))];

    /// <summary>The settings that a new machine inherits.</summary>
    public MachineSettings SettingsToInherit()
    {
        ClusterGoal? goal = State.Phase != SetupPhase.Member ? null
            : ClusterGoal.Parse(_nodes.Facts.ReadCopy(ClusterGoal.Entry).GetValueOrDefault(ClusterGoal.Entry));
        MachineSettings settings = DividedSettings.Of(machine, goal);
        return settings with
        {
            HostNames = [.. settings.HostNames.Except([ContainerSettings.Of(machine)?.Name ?? ""])],
            // The standby of a cluster that has gone from two copies to three must not begin with two.
            ReplicaCount = Math.Max(settings.ReplicaCount, Math.Min(goal?.Replicas ?? 0, ClusterGoal.FewestMachines - 1)),
        };
    }

    /// <summary>Notes a joining machine, and returns the state of the cluster.</summary>
    public SetupState Announce(string address)
    {
        if (Files.Exists(machine.PathOf(SetupMarks.JoiningFile))) throw new MachineException($"{Self.Host} is still joining too.");
        if (State.Phase != SetupPhase.Member) _announcedAtMs[machine.Settings.ServiceAt(address)] = Ambient.NowMs;
        return State.Phase == SetupPhase.Waiting ? StateWith(1 + JoiningMachines.Count()) : State;
    }

    /// <summary>Takes the next step, if there is one.</summary>
    public void Advance(ClusterLog log)
    {
        if (State.Phase == SetupPhase.Member || _rebuilder.IsPausing) return;
        try
        {
            if (SetupMarks.IsFounding(machine)) Found(log);
            else Join(log);
            _failures.Succeed();
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            _state = _failures.Fail(_cluster is null ? OutdatedInvitation.WithAdvice(machine, e.Message) : e.Message);
            throw;
        }
    }

    public void Dispose() => _nodes.Dispose();

    private static ManagedMachine MachineAt(MachineSettings settings, string address) =>
        new(address, [.. settings.NodesAt(address).Select(static node => $"{node.Host}:{node.Port}")]);

    private SetupState StateWith(int machineCount) => (FounderCount - machineCount) switch
    {
        <= 0 => new(SetupPhase.Forming, "The cluster is being formed."),
        1 => new(SetupPhase.Waiting, "The cluster waits for 'hexad join' on 1 more machine."),
        int missing => new(SetupPhase.Waiting, $"The cluster waits for 'hexad join' on {missing} more machines."),
    };

    private void Found(ClusterLog log)
    {
        // Until the nodes have met, a machine that has died can be replaced.
        List<Endpoint> founders = Read(SetupMarks.FoundingFile) is { Count: > 1 } chosen && _nodes.HaveMet
            ? chosen : [.. JoiningMachines.Prepend(Self).Take(FounderCount)];
        if (founders.Count < FounderCount)
        {
            _state = StateWith(founders.Count);
            return;
        }

        _foundingLog = log;
        _state = _failures.Begin(StateWith(founders.Count));
        SetupMarks.Write(machine, SetupMarks.FoundingFile, founders);
        MachineSettings settings = machine.Settings;
        ClusterGoal goal = GoalOf(settings, founders.Select(static service => service.Host).Order(StringComparer.Ordinal)) with
        {
            StartsAlone = settings.StartsAlone,
        };
        List<Endpoint> source = Read(SetupMarks.SourceFile);
        DividedSettings.RequireShapeOfSource(machine, source);
        Require(new Formation(goal, machine.Login, log).Run(logsChanges: !settings.IsCache && source.Count == 0));
        // The cluster stores it, so those of earlier releases keep their size, and their room for data.
        if (settings.IsSingleShard) _nodes.Call(machine.Nodes[0], "CONFIG", "SET", "repl-backlog-size", $"{settings.BacklogBytes}");
        Preset.Apply(machine, _nodes);
        Enter(Self.Host, nodes: null);
        if (source.Count > 0)
        {
            var copying = new SetupState(SetupPhase.Forming, "The standby copies the data of its source.");
            _state = _failures.Begin(copying);
            using var regions = new Regions(machine);
            Require(regions.BecomeStandby(source, log, whileCopying: () => _state = copying));
        }

        IEnumerable<Endpoint> RunningNodes() =>
            machine.Nodes.Union(founders.SelectMany(service => settings.NodesAt(service.Host)).Where(_nodes.Answers));
        if (RebuildPlan.Of(machine) is { } plan)
        {
            _state = new SetupState(SetupPhase.Forming, $"The service of {Self.Host} restores the backup.");
            _failures.Begin(_state);
            _rebuilder.Run(plan, log);
            if (plan.Ports.Length > 0) ApplyPorts(new ClientPorts(settings, plan.Ports), RunningNodes());
        }

        // The others would open theirs soon, but all must serve when the last "hexad join" returns.
        OpenClientPort(RunningNodes());
        MachineDirectory.Delete(machine.PathOf(SetupMarks.FoundingFile));
        _state = SetupState.Member;
        MachineDirectory.Delete(machine.PathOf(SetupMarks.SourceFile));
    }

    private void Join(ClusterLog log)
    {
        if (_cluster is null)
        {
            IEnumerable<Endpoint> contacts =
                PeerSearch.Named(machine).Select(machine.Settings.ServiceAt).Union(Read(SetupMarks.JoiningFile));
            (Endpoint contact, string[] reply) = Peers.CallAny(machine, contacts.Except([Self]), "ANNOUNCE", Self.Host);
            if (SetupState.Parse(reply) is { Phase: not SetupPhase.Member } unformed)
            {
                _state = unformed;
                return;
            }

            Endpoint member = Enter(contact.Host, _nodes.HaveMet ? null : MachineAt(machine.Settings, Self.Host));
            MeetAgain(member);
            _cluster = new GoalStore(member, machine.Login, log.Commands);
        }

        if (!_nodes.KnowSlots || _nodes.Facts.ReadCopy(ClusterGoal.Entry).Count == 0)
        {
            if (_failures.OfManager(_cluster.WhyManagerFails) is { } error) throw new MachineException(error);
            _state = new SetupState(SetupPhase.Joining, "The cluster's manager has yet to add the nodes of this machine.");
            return;
        }

        // From now on the others know its key, and can change secrets while it is away.
        var exchange = new LedgerExchange(machine) { Patience = Patience.OfStart };
        exchange.Spread(ServicesIn(machine, _nodes.Facts.ReadCopy(ClusterGoal.Entry)));
        OpenClientPort(machine.Nodes);
        MachineDirectory.Delete(machine.PathOf(SetupMarks.JoiningFile));
        _state = SetupState.Member;
    }

    // Returns the node that has answered.
    private Endpoint Enter(string memberAddress, ManagedMachine? nodes)
    {
        using var member = new NodeSession(machine, machine.Settings.NodesAt(memberAddress));
        if (new Registration(machine, member).Enter(nodes)) return member.Node;
        Retirement.Begin(machine);
        throw new MachineException(Retirement.Explanation(machine));
    }

    // In a power failure, a member can forget a node that it has just met. The manager cannot add that again, since it admits nobody.
    private void MeetAgain(Endpoint member)
    {
        List<NodeView> theirs = _nodes.ViewsOf(member);
        if (theirs.Find(static view => view.IsMyself) is not { } peer) return;
        foreach (Endpoint node in machine.Nodes)
        {
            List<NodeView> ours = _nodes.ViewsOf(node);
            bool isForgotten = ours.Exists(view => view.Id == peer.Id)
                && ours.Exists(self => self.IsMyself && !theirs.Exists(view => view.Id == self.Id));
            if (isForgotten) _nodes.Call(member, "CLUSTER", "MEET", node.Host, $"{node.Port}");
        }
    }

    // A small backup is restored before each machine's ClientPortsDuty has seen them.
    private void ApplyPorts(ClientPorts ports, IEnumerable<Endpoint> nodes)
    {
        foreach (Endpoint node in nodes) _nodes.Call(node, ports.Change());
    }

    private void OpenClientPort(IEnumerable<Endpoint> nodes)
    {
        if (SetupMarks.AwaitsPeers(machine)) return;
        foreach (Endpoint node in nodes) _nodes.Call(node, "CONFIG", "SET", "primary-port-closed", "no");
    }

    private static void Require(ClusterError? error)
    {
        if (error is not null) throw new MachineException(error.Line);
    }

    private List<Endpoint> Read(string name) =>
        Files.Exists(machine.PathOf(name)) ? Peers.Endpoints(Files.ReadAllLines(machine.PathOf(name))) : [];
}
