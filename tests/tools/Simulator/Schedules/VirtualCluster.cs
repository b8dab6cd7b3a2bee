using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Load;
using Hexad.Simulator.Virtual;
using Hexad.Traffic;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// A cluster of production nodes in a virtual world, with its operator, its clients and all checkers. Schedules and the
/// directed tests stand on it.
/// </summary>
public sealed class VirtualCluster
{
    /// <summary>How often to ask a question about all nodes, which is too dear to be asked after every event.</summary>
    public const long LookEveryUs = 100_000;

    private const long Second = 1_000_000;
    private const long FreshMs = 10_500;
    private readonly Checker _checker;
    private readonly Machine[] _clientMachines;
    private readonly List<ISideLoad> _sideLoads = [];
    private Onlooker? _onlooker;
    private long _stalledUntilUs;

    public VirtualCluster(ulong seed, ClusterPlan plan)
        : this(new World(seed) { InterruptsAtEachChance = plan.InterruptsAtEachChance }, plan, first: null)
    {
    }

    /// <summary>A cluster in a second region of the same world. Both have one story and one verdict.</summary>
    public VirtualCluster(VirtualCluster first, ClusterPlan plan)
        : this(first.World, plan, first) => World.Watcher = new RegionWatchers(first, this);

    private VirtualCluster(World world, ClusterPlan plan, VirtualCluster? first)
    {
        (World, Plan, LogsChanges) = (world, plan, plan.LogsChanges);
        (string network, char letter) = first is null ? ("10.0", 'n') : ("10.1", 's');
        World.Network.BaseLatencyUs = plan.LatencyUs;
        var history = new History();
        _checker = new Checker(history, plan.Promise);
        Inspector = new Inspector(World, _checker, plan.Promise, plan.NodeTimeoutMs, first?.Inspector);
        World.Watcher = Inspector;
        Inspector.Owners.Elected = JudgeWinner;
        Inspector.Owners.HasLogs = plan.Log is not null;

        // The mark of a reply in a durable shard may include a probe for the lease, which WAIT does not wait for.
        history.Completed += Inspector.Durable is { } watch ? watch.CheckTerm : Inspector.Owners.CheckConfirmed;
        if (!plan.IsDurable) history.Completed += Inspector.Excuses.Completed;
        Machines = [.. Enumerable.Range(1, plan.Machines).Select(number => World.AddMachine($"{network}.0.{number}"))];
        foreach (Machine machine in Machines) (machine.Disk.LoadsSlowly, machine.Disk.Reorders) = (plan.LoadsSlowly, plan.DisksReorder);
        for (int i = 0; i < plan.Nodes; i++)
        {
            Machine machine = SeatMachine(i);
            int port = 7000 + (plan.HasEqualPorts ? Seats.FindAll(seat => seat.Machine == machine).Count : i);
            Seats.Add(new NodeSeat(i, machine, port) { Name = $"{letter}{i}", BusSecret = plan.BusSecret, Quorum = plan.Quorum });
        }

        _clientMachines = [World.AddMachine($"{network}.1.1"), World.AddMachine($"{network}.1.3")];
        Operator = new OperatorConsole(World, World.AddMachine($"{network}.1.2"));
        Region = [.. Machines, .. _clientMachines, Operator.Machine];
        Upkeep = new UpkeepProgress(plan.BusSecret);
        Load = new VirtualLoad(World, new Workload(history, new LoadOptions
        {
            PauseUs = plan.ClientPauseUs,
            TimeoutUs = plan.ClientTimeoutUs,
            ScriptSteps = plan.ScriptSteps,
            Favored = plan.Favored,
            HasFilters = plan.HasFilters,
            HasDocuments = plan.HasDocuments,
            LargeBytes = plan.LargeBytes,
        }), plan.Renames);
        if (plan.IsDurable) Durable = new DurableOperator(this);
    }

    public ClusterPlan Plan { get; }

    public World World { get; }

    public Inspector Inspector { get; }

    public Verdict Verdict => Inspector.Verdict;

    /// <summary>The nodes: first the primaries of the start, then the replicas, each of the primary i modulo their number.</summary>
    public List<NodeSeat> Seats { get; } = [];

    /// <summary>Those of the nodes.</summary>
    public List<Machine> Machines { get; }

    /// <summary>The machines of the nodes, the clients and the operator.</summary>
    public List<Machine> Region { get; }

    /// <summary>Whether the operator keeps the log of changes on. A standby has none.</summary>
    public bool LogsChanges { get; set; }

    public OperatorConsole Operator { get; }

    /// <summary>Null unless the cluster is durable.</summary>
    public DurableOperator? Durable { get; }

    public VirtualLoad Load { get; }

    public IReadOnlyList<Machine> ClientMachines => _clientMachines;

    public UpkeepProgress Upkeep { get; }

    /// <summary>The slots for which an operator has begun a move by SETSLOT.</summary>
    public List<int> OpenSlots { get; } = [];

    /// <summary>The number of faults that have begun and have not been mended.</summary>
    public int ActiveFaults { get; set; }

    /// <summary>The last verdict on the history of the clients; null before the first.</summary>
    public Judgment? Judgment { get; private set; }

    /// <summary>How long after all faults are mended the views must agree and every slot must be served, in microseconds.</summary>
    public long HealBoundUs => 45 * Second + 4_000L * Plan.NodeTimeoutMs;

    /// <summary>How long clients may take to read a cluster at rest, from now on, in microseconds.</summary>
    public long AuditBoundUs => HealBoundUs + Math.Max(0, _stalledUntilUs - World.NowUs);

    /// <summary>How long after the loss of one primary with a replica in sync its slots must be served again, in microseconds.</summary>
    public long FailoverBoundUs => 3 * Second + 2_000L * Plan.SilenceMs;

    /// <summary>Where the nodes that run have a key.</summary>
    public string Places(string key) => string.Join(", ", Seats.Where(static seat => seat.IsAlive)
        .Select(seat => (seat.Name, Place: ((ClusterOccupant)seat.Process!.Occupant).Place(key)))
        .Where(static found => found.Place != KeyPlace.Nowhere));

    /// <summary>The address of each node's primary-port.</summary>
    public string[] PrimaryPorts() => [.. Seats.Select(static seat => $"{seat.Machine.Address}:{seat.PrimaryPort}")];

    // ---- starting and stopping

    /// <summary>Starts a node's process.</summary>
    public void Start(NodeSeat seat)
    {
        Invariant.That(!seat.IsAlive);
        seat.ShouldRun = true;
        seat.Process = new Process(World, seat.Machine, seat.Name, seat.Folder, HexadOccupant.Maker(Plan, seat));
    }

    /// <summary>Starts every node that ought to run and does not, on machines that are on.</summary>
    public void StartMissing()
    {
        foreach (NodeSeat seat in Seats)
            if (seat.ShouldRun && !seat.IsAlive && seat.Machine.IsOn)
            {
                World.Counters.Count(Counter.Restarts);
                Start(seat);
            }
    }

    /// <summary>A careful operator looks first whether what has stopped has been replaced, for a while; then he starts it.</summary>
    public async Task StartWhenReplaced()
    {
        if (Plan.CarefulOperator) await World.Timeline.Until(IsServed, FailoverBoundUs, LookEveryUs);
        StartMissing();
    }

    /// <summary>Switches every machine on and starts every process that ought to run.</summary>
    public void SwitchOnAll()
    {
        foreach (Machine machine in Region)
            if (!machine.IsOn) machine.SwitchOn();
        StartMissing();
    }

    /// <summary>Holds back what one end of a connection sends. No mending ends that sooner.</summary>
    public void Stall(Socket socket, long untilUs)
    {
        socket.Stall(untilUs);
        _stalledUntilUs = Math.Max(_stalledUntilUs, untilUs);
    }

    public void StepWallClock(Machine machine, long byUs)
    {
        NoteClocks();
        machine.StepWallClock(byUs);
        NoteClocks();
    }

    /// <summary>Tells the checker how wrong the wall clocks are. Between two calls, their errors change linearly.</summary>
    public void NoteClocks() =>
        _checker.ClockErrorUs = Math.Max(_checker.ClockErrorUs, World.Machines.Max(static machine => Math.Abs(machine.WallErrorUs)));

    /// <summary>Starts all nodes and makes a cluster of them; false when they do not come together in time.</summary>
    public bool Create()
    {
        foreach (NodeSeat seat in Seats) Start(seat);
        if (!World.RunUntil(AllListen, 10 * Second)) return Failed("not all nodes came up");
        if (Plan.SideLoads.Contains(GroupLoad.Name) && !Seats.All(seat => Tell(seat, "CLUSTER", "KEY-GROUPS", "ADD", GroupLoad.Groups)))
            return false;
        for (int i = 0; i < Plan.Primaries; i++)
        {
            int first = i * SlotIndex.Count / Plan.Primaries, last = (i + 1) * SlotIndex.Count / Plan.Primaries - 1;
            if (!Tell(Seats[i], "CLUSTER", "ADDSLOTSRANGE", $"{first}", $"{last}")) return false;
            if (Plan.SetsEpochs && !Tell(Seats[i], "CLUSTER", "SET-CONFIG-EPOCH", $"{i + 1}")) return false;
        }

        World.RunFor(Second);
        if (!Join()) return Failed($"the nodes did not all meet\n{Views()}");
        for (int i = Plan.Primaries; i < Seats.Count; i++)
        {
            NodeId primary = Seats[Plan.Seating.Length > 0 ? Plan.Seating[i].Primary : i % Plan.Primaries].View!.Myself.Id;
            if (!Tell(Seats[i], "CLUSTER", "REPLICATE", primary.ToString())) return false;
        }

        if (!World.RunUntil(() => IsConverged() && AllInSync(), HealBoundUs))
            return Failed($"the new cluster did not come to rest: {WhyNot()}");
        return Durable is null || World.Timeline.Play(() => World.Timeline.Until(() => Durable.Tend() is null, HealBoundUs, LookEveryUs))
            || Failed($"the new cluster did not become durable: {Durable.Tend()}");
    }

    /// <summary>Makes clients that write and read from now on.</summary>
    public void StartClients()
    {
        SeedsChanged();
        for (int i = 0; i < Plan.Clients; i++) Load.AddClient(_clientMachines[i % _clientMachines.Length]);
        _sideLoads.AddRange(Plan.SideLoads.Select(name => SideLoads.All[name](this)));
        if (Durable is null) return;
        Load.AddClient(_clientMachines[0], ClientRole.Reader);
        Load.AddClient(_clientMachines[1], ClientRole.Cache);
        _onlooker = new Onlooker(_clientMachines[0], Load, Seats);
    }

    /// <inheritdoc cref="VirtualLoad.Every"/>
    public void Every(long us, Action step) => Load.Every(us, step);

    /// <summary>Clients know where the nodes are when they start to look for a slot.</summary>
    public void SeedsChanged()
    {
        Load.Seeds.Clear();
        Load.Seeds.AddRange(Seats.Select(static seat => seat.Address.ToString()));
    }

    /// <summary>Runs the world until <see cref="JudgeAsync"/> is done.</summary>
    public Judgment? Judge() => World.Timeline.Play(JudgeAsync);

    /// <summary>
    /// Lets the clients of a cluster at rest read everything, and judges their whole history. Null if they cannot read everything.
    /// </summary>
    public async Task<Judgment?> JudgeAsync()
    {
        if (await Load.Audit(AuditBoundUs) is { } obstacle)
        {
            Verdict.Violated(obstacle, "Unreadable");
            return null;
        }

        NoteClocks();
        World.Counters.Count(Counter.Verdicts);
        _onlooker?.Audit(Owner);
        Judgment = Inspector.Rulings.Judge(slot => Owner(slot) is { } owner ? Occupant(owner).State : default);
        foreach (Violation violation in Judgment.Violations.Take(3))
        {
            Verdict.Violated($"{violation.Kind} in {violation.Key} (slot {violation.Operations[0].Slot}): {violation.Text}" + string.Concat(
                violation.Operations.Select(each => $"\n    {each}\n        {Inspector.Rulings.Explain(each)}")), $"{violation.Kind}");
        }

        foreach (ISideLoad load in _sideLoads.TakeWhile(_ => Verdict.IsClean)) await load.Audit();
        return Judgment;
    }

    /// <summary>Whether every replica has come as far as its primary.</summary>
    public bool AllLevel() => Seats.TrueForAll(seat => seat.View is { Myself.IsPrimary: true } || LevelPrimary(seat) is not null);

    /// <summary>A replica that has come as far as its primary has the same keys and values.</summary>
    public void JudgeReplicas()
    {
        var digests = new Dictionary<NodeSeat, string>();
        foreach (NodeSeat seat in Seats)
        {
            if (LevelPrimary(seat) is not { } primary) continue;
            World.Counters.Count(Counter.ComparedReplicas);
            if (!digests.TryGetValue(primary, out string? digest)) digest = digests[primary] = Occupant(primary).Digest();
            if (Occupant(seat).Digest() == digest) continue;
            (SortedSet<string> own, SortedSet<string> right) = (Occupant(seat).KeyDigests(), Occupant(primary).KeyDigests());
            Verdict.Violated($"{seat.Name} ({Occupant(seat).KeyCount} keys) has other data than its primary {primary.Name} " +
                $"({Occupant(primary).KeyCount} keys), both with {Occupant(seat).State}: " +
                $"[{string.Join(", ", own.Except(right).Take(3))}] instead of [{string.Join(", ", right.Except(own).Take(3))}]");
        }
    }

    /// <summary>The first node that holds keys which came for slots of others.</summary>
    public NodeSeat? WithIncomingKeys() => Seats.Find(static seat => seat.View is not null && Occupant(seat).IncomingKeyCount > 0);

    /// <summary>Ends everything: counts what nodes counted, gives memory back.</summary>
    public void End()
    {
        foreach (NodeSeat seat in Seats)
        {
            if (seat.View is null) continue;
            try
            {
                ((ClusterOccupant)seat.Process!.Occupant).Validate();
            }
            catch (InvariantFailedException failed)
            {
                Verdict.Violated($"{seat.Name} is not valid in the end: {failed.Message}");
            }

        }

        foreach (NodeSeat seat in Seats) seat.Process?.Discard();
    }

    // ---- questions

    /// <summary>Whether there is one fault at most, and no earlier one has had an effect on the network since a time.</summary>
    public bool IsUndisturbed(long sinceUs) => ActiveFaults <= 1 && _stalledUntilUs < sinceUs;

    /// <summary>Whether no connection has been stalled since a time.</summary>
    public bool FlowsSince(long sinceUs) => _stalledUntilUs < sinceUs;

    /// <summary>The node with this id, if its process is alive.</summary>
    public NodeSeat? Find(NodeId id) => Seats.Find(seat => seat.View?.Myself.Id == id);

    /// <summary>
    /// Who serves a slot: a running node that owns it in its own view and sees the cluster work; the greatest epoch if several.
    /// </summary>
    public NodeSeat? Server(int slot)
    {
        NodeSeat? best = null;
        foreach (NodeSeat seat in Seats)
        {
            if (!seat.IsRunning || seat.View is not { IsHealthy: true } view || view.Slots.Owner(slot) != view.Myself
                || !view.Myself.IsPrimary || seat.Shards is { Shard.IsNone: false, Leading: null }) continue;
            if (best is null || view.Myself.ConfigEpoch > best.View!.Myself.ConfigEpoch) best = seat;
        }

        return best;
    }

    /// <summary>Whether every slot is served by somebody; looks at one slot of each primary's range.</summary>
    public bool IsServed()
    {
        for (int i = 0; i < Plan.Primaries; i++)
            if (Server(i * SlotIndex.Count / Plan.Primaries) is null) return false;
        return true;
    }

    /// <summary>Whether all nodes that ought to run do, agree about slots, roles and epochs, and see the cluster work.</summary>
    public bool IsConverged() => WhyNot() is null;

    /// <summary>What keeps the cluster from being converged; null when nothing does.</summary>
    public string? WhyNot()
    {
        ClusterMachine? first = null;
        foreach (NodeSeat seat in Seats)
        {
            if (!seat.ShouldRun) continue;
            if (seat.View is not { } view) return $"{seat.Name} does not run";
            if (Occupant(seat).IsShuttingDown) return $"{seat.Name} shuts down";
            if (!view.IsHealthy) return $"{seat.Name} sees the cluster fail";
            if (view.Nodes.Count != Seats.Count) return $"{seat.Name} knows {view.Nodes.Count} nodes";
            first ??= view;
            if (Differs(seat, first, view) is { } difference) return difference;
        }

        return null;
    }

    /// <summary>A node that is loading, or has not heard from another since a time: views that agree may only be old.</summary>
    public string? WhoIsBehind(long sinceUs)
    {
        foreach (NodeSeat seat in Seats)
        {
            if (seat.View is not null && !Occupant(seat).HasLoaded) return $"{seat.Name} is loading";
            bool IsSilent(ClusterNode node) => !node.IsMyself && seat.Machine.WorldTimeUs(node.DataReceived) < sinceUs;
            if (seat.View?.Nodes.All.FirstOrDefault(IsSilent) is { } silent)
                return $"{seat.Name} hears nothing from {Find(silent.Id)?.Name ?? silent.Id.ToString()}";
        }

        return null;
    }

    /// <summary>Whether all nodes go by the same list of voters, and in a cluster with one or two shards replicas are on it.</summary>
    public bool AgreesOnVoters()
    {
        VoterList? first = null;
        foreach (NodeSeat seat in Seats)
        {
            if (seat.View is not { } view) continue;
            first ??= view.Voters;
            if (view.Voters.Version != first.Version || !view.Voters.IsSettled) return false;
        }

        return first?.Members.Length > 0 || Seats.FindAll(seat => seat.View?.Myself.ServesSlots == true).Count > 2;
    }

    /// <summary>Whether every replica has its primary's data.</summary>
    public bool AllInSync()
    {
        foreach (NodeSeat seat in Seats)
            if (seat.View is { Myself.IsReplica: true }
                && !(seat.Replication is { PrimaryLinkUp: true, HasData: true, DataAgeMs: < FreshMs })) return false;
        return true;
    }

    // ---- details

    private static ClusterOccupant Occupant(NodeSeat seat) => (ClusterOccupant)seat.Process!.Occupant;

    private NodeSeat? Owner(int slot) => Seats.Where(seat => seat.View is { } view && view.Slots.Owner(slot) == view.Myself)
        .MaxBy(static seat => seat.View!.Myself.ConfigEpoch);

    /// <summary>The primary of a replica, if both have the same state and neither is in the middle of a change.</summary>
    private NodeSeat? LevelPrimary(NodeSeat seat) =>
        seat.View is { Myself: { IsReplica: true, Primary: { } followed } } && seat.Replication is { PrimaryLinkUp: true, IsLoading: false }
        && Find(followed.Id) is { Process.IsInScript: false } primary && Occupant(primary).State == Occupant(seat).State ? primary : null;

    private Machine SeatMachine(int index)
    {
        if (Plan.Seating.Length > 0) return Machines[Plan.Seating[index].Machine];
        // The guide's table: a replica never stands on its primary's machine.
        int row = index / Plan.Primaries, column = index % Plan.Primaries;
        int place = Plan.Machines >= Plan.Nodes ? index : (column + row) % Plan.Machines;
        return Machines[place];
    }

    private bool AllListen() => Seats.TrueForAll(seat => seat.View is not null
        && seat.Process!.Listeners.Exists(listener => listener.At.Port == seat.Port + 10_000));

    private bool Join()
    {
        for (int round = 0; round < 10; round++)
        {
            StartMissing();
            foreach (NodeSeat seat in Seats)
                if (seat != Seats[0] && seat.View is { } view && view.Nodes.Count < Seats.Count)
                    Operator.Send(seat.Address, null, "CLUSTER", "MEET", Seats[0].Machine.Address, $"{Seats[0].Port}");
            // A node that forgot the others in a crash has to be introduced again, from its side: those who know it ignore that it does not
            // know them.
            for (int i = 1; i < Seats.Count && round > 0; i++)
                Operator.Send(Seats[0].Address, null, "CLUSTER", "MEET", Seats[i].Machine.Address, $"{Seats[i].Port}");
            if (round == 0 && Plan.TroubledStart)
            {
                World.RunFor(World.ChanceOfFaults.Below(20_000));
                Seats[World.ChanceOfFaults.Below(Seats.Count)].Process!.Kill();
                StartMissing();
            }

            if (World.RunUntil(AllKnown, 10 * Second)) return true;
        }

        return false;
    }

    /// <summary>What every node knows, as CLUSTER NODES says it.</summary>
    private string Views()
    {
        var text = new System.Text.StringBuilder();
        foreach (NodeSeat seat in Seats) text.Append($"{seat.Name}\n{seat.View?.DescribeNodes(default)}");
        return text.ToString();
    }

    private bool AllKnown()
    {
        foreach (NodeSeat seat in Seats)
        {
            if (seat.View is not { } view || view.Nodes.Count != Seats.Count) return false;
            for (int i = 0; i < view.Nodes.All.Count; i++)
                if (view.Nodes.All[i].InHandshake) return false;
        }

        return true;
    }

    private bool Tell(NodeSeat seat, params string[] words)
    {
        for (int attempt = 0; attempt < 5; attempt++)
        {
            Reply? reply = Operator.Ask(seat.Address, words);
            if (reply is { Sign: '+' }) return true;
            World.RunFor(Second);
            if (attempt == 4) return Failed($"{string.Join(' ', words)} at {seat.Name} answered {reply?.Text ?? "nothing"}");
        }

        return false;
    }

    private bool Failed(string text)
    {
        Verdict.Violated(text);
        return false;
    }

    /// <summary>Nobody is elected while the primary still serves.</summary>
    private void JudgeWinner(Process winner, NodeId replaced)
    {
        if (Find(replaced) is { } old && Serves(old) && !IsAgreed(old, winner))
            Verdict.Violated($"{winner.Name} was elected while {old.Name} served");
    }

    /// <summary>
    /// Whether a primary would execute a write now. One that is told to stop holds its writes back while a replica takes over.
    /// </summary>
    private static bool Serves(NodeSeat seat) =>
        seat is { IsRunning: true, ShouldRun: true, View: { IsHealthy: true, Myself.ServesSlots: true } view }
            && view.HandOverState != HandOverState.Running
            && seat.Machine.Clock.Monotonic < view.LeaseEnd;

    /// <summary>
    /// Whether a primary voted for its successor, as it does when it hands over, or an operator took places without asking anybody.
    /// </summary>
    private bool IsAgreed(NodeSeat old, Process successor)
    {
        NodeId winner = ((ClusterOccupant)successor.Occupant).Cluster!.Myself.Id;
        return old.View!.Myself.VotedFor == winner || Inspector.Wire.AnyWithoutConsent;
    }

    private string? Differs(NodeSeat seat, ClusterMachine first, ClusterMachine view)
    {
        for (int i = 0; i < first.Nodes.All.Count; i++)
        {
            ClusterNode one = first.Nodes.All[i];
            if (view.Nodes.Find(one.Id) is not { } other) return $"{seat.Name} does not know {one.Id}";
            if (one.IsPrimary != other.IsPrimary || one.Primary?.Id != other.Primary?.Id)
                return $"{seat.Name} sees another role of {one.Id}";
            if (other.IsFailed || other.IsSuspected) return $"{seat.Name} thinks that {one.Id} fails";
            if (one.IsPrimary && one.ConfigEpoch != other.ConfigEpoch) return $"{seat.Name} knows another epoch of {one.Id}";
            if (!other.Slots.Equals(one.Slots.Bits)) return $"{seat.Name} sees other slots of {one.Id}";
            if (Find(one.Id) is { } place && (other.Address != place.Machine.Address || other.Port != place.Port))
                return $"{seat.Name} thinks that {place.Name} is at {other.Address}:{other.Port}, and it is at {place.Address}";
        }

        return view.Slots.Assigned == SlotIndex.Count ? null : $"{seat.Name} sees only {view.Slots.Assigned} slots assigned";
    }
}
