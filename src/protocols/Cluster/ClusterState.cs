using System;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// What all parts of the machine share: the tables, the epochs, the time of the step, and what the step has still to do
/// at its end. It decides nothing.
/// </summary>
internal sealed class ClusterState
{
    // Redis looks ten times a second: with a shorter timeout a node that answers is not suspected there either.
    private const int MinNodeTimeoutMs = 200;

    private const int FaultLogMs = 60_000;

    /// <summary>A <see cref="ReplicationTarget"/> that differs from every role, so that replication is directed anew.</summary>
    public static readonly (NodeId, string, int) NoTarget = (default, "", -1);

    private MonotonicMs _nextFaultLog;

    public ClusterState(NodeOptions options, SeededRandom dice, IClusterEffects effects, IClusterNeighbours neighbours)
    {
        (Options, SeededRandom, Effects, Neighbours) = (options, dice, effects, neighbours);
        Incarnation = (uint)dice.Next();
        Outbox = new Outbox(this);
        Packets = new PacketBuilder(this);
        Gossip = new GossipChoice(this);
        Pace = new PingPace(this);
        ManualFailover = new ManualFailover(this);
        Pledges = new Pledges(this);
        FormerSlots = new FormerSlots(this);
        Comeback = new Comeback(this);
        Records = new RecordBus(this);
        SingleShard = new SingleShardRules(this);
        KeyGroups = new GroupMembership(this);
        Rejoin = new Rejoin(this);
        Introductions = new Introductions(this);
        DurableSlots = new DurableSlots(this);
        Refusals = new DurableRefusals(this);
        Voters = new Electorate(this);
        Myself = new ClusterNode(default, NodeFlags.Myself | NodeFlags.Primary, default);
    }

    public NodeOptions Options { get; }

    /// <summary>How long a node may be silent before it is suspected. At most 24 days, so that multiples fit.</summary>
    public long NodeTimeoutMs => Math.Clamp(Options.ClusterNodeTimeoutMs, MinNodeTimeoutMs, int.MaxValue);

    public SeededRandom SeededRandom { get; }
    public IClusterEffects Effects { get; }
    public IClusterNeighbours Neighbours { get; }
    public SafetyRules Rules { get; set; } = new();
    public NodeTable Nodes { get; } = new();
    public SlotMap Slots { get; } = new();
    public LinkTable Links { get; } = new();
    public Outbox Outbox { get; }
    public PacketBuilder Packets { get; }
    public GossipChoice Gossip { get; }
    public PingPace Pace { get; }
    public ManualFailover ManualFailover { get; }
    public Comeback Comeback { get; }

    /// <summary>What this node has promised to others who want slots.</summary>
    public Pledges Pledges { get; }

    /// <summary>The slots that this shard has given away.</summary>
    public FormerSlots FormerSlots { get; }

    /// <summary>Who votes about failures, elections and slots.</summary>
    public Electorate Voters { get; }

    /// <summary>How that changes.</summary>
    public VoterChange VoterChange { get; set; } = null!;

    /// <summary>The version of nodes.conf that names all slots that are being moved key by key.</summary>
    public long MovesVersion { get; set; }

    /// <summary>Slots that pass between this node and another.</summary>
    public SlotTransfer Transfer { get; set; } = null!;

    /// <summary>The rules of durable shards; null on a node that has none.</summary>
    public IShardDecisions? Shards { get; set; }
    public RecordBus Records { get; }
    public SingleShardRules SingleShard { get; }
    public GroupMembership KeyGroups { get; }
    public Rejoin Rejoin { get; }
    public Introductions Introductions { get; }
    public DurableSlots DurableSlots { get; }
    public DurableRefusals Refusals { get; }
    public DurableRole Role { get; set; } = null!;

    public ClusterNode Myself { get; set; }
    public ulong CurrentEpoch { get; set; }

    /// <summary>The epoch in which this node was last elected since its start; 0 if it was not.</summary>
    public ulong ElectedEpoch { get; set; }

    /// <summary>Whether a majority gave this primary its config epoch; one that it took itself counts less.</summary>
    public bool IsElected => ElectedEpoch != 0 && ElectedEpoch == Myself.ConfigEpoch;

    public ulong LastVoteEpoch { get; set; }

    /// <summary>Whether the cluster works in this node's eyes.</summary>
    public bool Healthy { get; set; }

    /// <summary>How many primaries have slots.</summary>
    public int Size { get; set; } = 1;

    /// <summary>The node was told to stop: nothing may be handed to it any more.</summary>
    public bool Stopping { get; set; }

    public bool KeepsFacts { get; set; }

    public bool SharesSettings { get; set; }

    /// <summary>Random at each start; with the sequence it orders this node's packets.</summary>
    public uint Incarnation { get; }

    public StepTime Time { get; private set; }
    public MonotonicMs Now => Time.Monotonic;
    public ReplicationStatus Replication { get; private set; }

    /// <summary>
    /// The data is that of another shard, or lacks keys of this one: this replica has not synchronised with its new primary yet. It counts
    /// as no data, so that this node is not elected with it.
    /// </summary>
    public bool HasForeignData { get; set; }

    /// <summary>The replication history that this primary writes, if its files may not name it. Kept in nodes.conf.</summary>
    public ReplicationId OwnHistory { get; set; }

    /// <summary>This node has served slots or followed a primary since it started. Until then, its data can be of any age.</summary>
    public bool HasBeenCurrent { get; private set; }

    /// <summary>The config has to be saved at the end of the step; with sync, later packets wait for it.</summary>
    public bool SaveDue { get; private set; }
    public bool SyncDue { get; private set; }

    /// <summary>The save begins with the end of the step, instead of collecting changes for a moment.</summary>
    public bool IsSaveUrgent { get; private set; }

    public bool HealthDue { get; set; }
    public bool ElectionDue { get; set; }

    /// <summary>Whether any node has been <see cref="ClusterNode.IsOlderHexad"/> since the start.</summary>
    public bool HasHeardOlderHexad { get; private set; }

    /// <summary>A voter has answered since the health was last worked out.</summary>
    public bool HasNewAnswer { get; set; }

    /// <summary>Until when votes count for the last request of this replica; zero if it has no election.</summary>
    public MonotonicMs CountsVotesUntil { get; set; }

    /// <summary>Where this node was last told to replicate from; none if it was told to be a primary.</summary>
    public (NodeId Primary, string Address, int Port) ReplicationTarget { get; set; }

    /// <summary>
    /// How long a node has been silent for this voter. Silence from before it became one does not count: its predecessor may have answered
    /// until then, and so have extended the lease of that node.
    /// </summary>
    public long SilenceMs(ClusterNode node) => Now - (node.DataReceived > Voters.Since ? node.DataReceived : Voters.Since);

    public void Begin(StepTime time)
    {
        Time = time;
        Voters.Begin();
        Replication = Neighbours.Replication;
        HasBeenCurrent |= Replication.PrimaryLinkUp || (Healthy && Myself.ServesSlots);
        HasForeignData &= Myself.IsReplica && !Replication.PrimaryLinkUp;
        if (HasForeignData) Replication = Replication with { HasData = false };
    }

    public void Save(bool sync = false, bool isUrgent = false)
    {
        SaveDue = true;
        SyncDue |= sync;
        IsSaveUrgent |= sync || isUrgent;
    }

    public void SaveDone() => (SaveDue, SyncDue, IsSaveUrgent) = (false, false, false);

    public void Log(ClusterLogLevel level, string line, EventKind kind = EventKind.Detail) => Effects.Log(level, line, kind);

    /// <summary>Logs what anybody can cause who reaches the bus port: at most once a minute, so that the disk does not fill up.</summary>
    public void LogFault(string line)
    {
        if (_nextFaultLog > Now) return;
        _nextFaultLog = Now + FaultLogMs;
        Log(ClusterLogLevel.Warning, line);
    }

    public void Notice(string line, EventKind kind = EventKind.Detail) => Effects.Log(ClusterLogLevel.Notice, line, kind);

    public Takeover? LastTakeover { get; private set; }

    public void Report(Takeover takeover)
    {
        LastTakeover = takeover;
        Notice(takeover.Describe(), EventKind.Takeover);
    }

    /// <summary>A monotonic time as wall-clock milliseconds, 0 for never: for texts and packets.</summary>
    public long WallMs(MonotonicMs at) => at.Value == 0 ? 0 : at.Value + (Time.WallUs - Time.MonotonicUs) / 1000;

    /// <summary>A wall-clock time of another node on this node's monotonic clock; never in the future, at least 1.</summary>
    public MonotonicMs FromWallMs(long wallMs) => new(Math.Clamp(Now.Value - (Time.Wall.Value - wallMs), 1, Math.Max(1, Now.Value)));

    /// <summary>Notes the status in the newest packet of a node.</summary>
    public void TakeStatus(ClusterNode node, in HexadStatus status)
    {
        node.TakeBadge(status, Now);
        HasHeardOlderHexad |= node.IsOlderHexad;
    }

    /// <summary>Closes a link and forgets it.</summary>
    public void Close(ClusterLink? link)
    {
        if (link is null) return;
        Links.Remove(link);
        Effects.Close(link.Id);
    }

    /// <summary>Takes a node out of everything.</summary>
    public void RemoveNode(ClusterNode node)
    {
        Invariant.That(!node.IsMyself);
        Slots.FollowMoves(node, successor: null);
        Slots.ReleaseAll(node);
        Close(node.Link);
        Close(node.InboundLink);
        bool wasMyPrimary = Myself.Primary == node;
        Nodes.Remove(node);
        Gossip.Forget(node);
        if (wasMyPrimary) Slots.Reroute();
        ManualFailover.NodeRemoved(node);
        Pledges.Release(node);
        Records.HavePeersChanged = true;
    }

    /// <summary>A primary with slots in a cluster that has replicas may be given one.</summary>
    public void MarkMigrationTarget(ClusterNode owner)
    {
        if (owner.Slots.Count == 0 || (owner.Flags & NodeFlags.MigrateTo) != 0 || !owner.IsPrimary) return;
        foreach (ClusterNode node in Nodes.All)
        {
            if (node.ReplicaList.Count == 0) continue;
            owner.Set(NodeFlags.MigrateTo);
            return;
        }
    }

    /// <summary>A node in a log line: its id, and the name that people gave it, or else its address.</summary>
    public static string Name(ClusterNode node) => $"{node.Id} ({Label(node)})";

    /// <summary>The human-readable name of a node, or else its address.</summary>
    public static string Label(ClusterNode node) => node.HumanName.Length > 0 ? node.HumanName
        : node.Address.Length == 0 ? "address unknown" : $"{node.Address}:{(node.Port != 0 ? node.Port : node.TlsPort)}";
}
