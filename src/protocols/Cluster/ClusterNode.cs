using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// What is known about one node of the cluster, this one included. Times are monotonic; zero means never.
/// Invariants: a replica's <see cref="Primary"/> lists it in <see cref="Replicas"/>; <see cref="Slots"/> agrees with the
/// <see cref="SlotMap"/>; <see cref="Link"/> is the link that this node opened, <see cref="InboundLink"/> the other's.
/// </summary>
public sealed class ClusterNode
{
    internal ClusterNode(NodeId id, NodeFlags flags, MonotonicMs now) => (Id, Flags, CreatedAt) = (id, flags, now);

    public NodeId Id { get; internal set; }
    public HexId ShardId { get; internal set; }
    public NodeFlags Flags { get; internal set; }
    public ulong ConfigEpoch { get; internal set; }
    public SlotSet Slots { get; } = new();
    public ClusterNode? Primary { get; internal set; }
    public IReadOnlyList<ClusterNode> Replicas => ReplicaList;

    public string Address { get; internal set; } = "";
    public int Port { get; internal set; }
    public int TlsPort { get; internal set; }
    public int BusPort { get; internal set; }
    public Announcement Announced { get; internal set; } = new();
    public string Hostname => Announced.Hostname;
    public string HumanName => Announced.HumanName;

    /// <summary>What it offers as a node of a single shard; null until it has said so.</summary>
    public ShardServices? Services { get; internal set; }

    /// <summary>The secret with which it opens connections for calls; null until it has needed one.</summary>
    public string? CallToken { get; internal set; }

    /// <summary>Whether it has announced that it takes calls from other nodes.</summary>
    public bool TakesCalls => IsMyself || Is(HexadFlags.TakesCalls);

    /// <summary>Whether it has been heard, and has not announced that.</summary>
    public bool RefusesCalls => !TakesCalls && (Badge is not null || HadHealthyLink);

    /// <summary>Its <c>cluster-machine</c>, or its last address.</summary>
    public string Machine => Announced.Machine.Length > 0 ? Announced.Machine : Address.Length > 0 ? Address : FormerAddress;
    public string Zone => Announced.Zone;
    public Location Location => new(Zone, Machine);

    /// <summary>Where it was until another node answered there. It must not count as a machine of its own.</summary>
    internal string FormerAddress { get; set; } = "";

    public ClusterLink? Link { get; internal set; }
    public ClusterLink? InboundLink { get; internal set; }

    /// <summary>When the ping that has no answer yet was sent, moved by <see cref="BusyNodes"/>; zero if all are answered.</summary>
    public MonotonicMs PingSent { get; internal set; }
    public MonotonicMs PongReceived { get; internal set; }

    /// <summary>A lower bound of its wall clock minus our monotonic one: see <see cref="PeerClocks"/>.</summary>
    internal long? ClockOffsetMs { get; set; }

    /// <summary>How far its replication stream has come, as it last said.</summary>
    public ReplicationOffset Offset { get; internal set; }

    public bool IsMyself => (Flags & NodeFlags.Myself) != 0;
    public bool IsPrimary => (Flags & NodeFlags.Primary) != 0;
    public bool IsReplica => (Flags & NodeFlags.Replica) != 0;
    public bool IsSuspected => (Flags & NodeFlags.Suspected) != 0;
    public bool IsFailed => (Flags & NodeFlags.Failed) != 0;
    public bool InHandshake => (Flags & NodeFlags.Handshake) != 0;
    public bool HasAddress => (Flags & NodeFlags.NoAddress) == 0;

    /// <summary>Whether clients can be sent there.</summary>
    public bool IsReachable => IsMyself || (HasAddress && Address.Length > 0);

    /// <summary>Whether it is a primary with slots.</summary>
    public bool ServesSlots => IsPrimary && Slots.Count > 0;

    /// <summary>Whether it answers, and, if it is a replica, says that it follows its primary.</summary>
    public bool IsInTouch => IsMyself || (HadHealthyLink && !IsSuspected && !IsFailed && (Primary is null || Is(HexadFlags.InSync)));

    /// <summary>Whether it is suspected or has failed, or has not been heard since this node started.</summary>
    public bool IsMissing => !IsMyself && (IsSuspected || IsFailed || (Badge is null && !HadHealthyLink));

    /// <summary>Whether its last packet said that it does not serve: its <c>cluster_state</c> is fail, or its shard waits.</summary>
    public bool ReportsClusterDown { get; internal set; }

    /// <summary>Whether it is connected, and says that it serves, and neither loads its files nor shuts down.</summary>
    public bool IsInService => !IsMissing && Link is { Up: true } && !ReportsClusterDown && !Is(HexadFlags.Loading | HexadFlags.Stopping);

    /// <summary>When something last came from it on the bus.</summary>
    public MonotonicMs HeardAt => DataReceived;

    /// <summary>When its host has last reported it as busy; null if the node itself has been heard since.</summary>
    internal MonotonicMs? BusyAt { get; set; }

    /// <summary>How much of its present silence it is known to have been busy.</summary>
    internal long BusyMs { get; set; }

    /// <summary>Whether it works on a slow command, and will answer afterwards.</summary>
    public bool IsBusy(MonotonicMs now) => BusyAt is { } at && now - at < BusyNodes.SignLastsMs && !IsFailed;

    /// <summary>Whether it has failed because its process has ended, and not because it is silent.</summary>
    public bool HasEnded => IsFailed && FailedFast;

    /// <summary>Whether its options let it start an election.</summary>
    public bool MayBeElected => (Flags & NodeFlags.NoFailover) == 0;

    /// <summary>Whether it has said that it could be elected by epochs if its primary failed now.</summary>
    public bool IsEligible => Is(HexadFlags.IsEligible);

    /// <summary>Whether it is a replica that would take over from a primary that stops, once it is in sync.</summary>
    public bool AcceptsHandOver => MayBeElected && Badge is not null && !Is(HexadFlags.Stopping | HexadFlags.DiskFails);

    /// <summary>Whether it is a replica that can take over from a primary that stops now.</summary>
    public bool CanTakeOver => AcceptsHandOver && IsInTouch && Link is { Up: true } && !Is(HexadFlags.Empty);

    /// <summary>Whether it is a replica that has yet to store the keys that its primary imports.</summary>
    public bool IsStoringImport => Is(HexadFlags.StoringImport);

    /// <summary>Whether it has been heard, and runs this release of Hexad or the previous one. Redis and Valkey are members too.</summary>
    public bool IsHexad => IsMyself || Is(HexadFlags.HasVersion08Features);

    /// <summary>Whether its last packet came from the previous release.</summary>
    public bool IsOlderHexad => IsHexad && !HasVersion09Features;

    /// <summary>Whether it is known to be newer than version 0.8.0.</summary>
    public bool HasVersion09Features => IsMyself || (IsHexad && Is(HexadFlags.HasVersion09Features));

    /// <inheritdoc cref="HexadFlags.KeepsFacts"/>
    public bool KeepsFacts => Is(HexadFlags.KeepsFacts);

    /// <summary>The key groups that it has last announced; null before it is heard.</summary>
    public GroupStatus? KeyGroups { get; internal set; }

    internal string KeyGroupsText { get; set; } = "";

    /// <summary>The version of the list of voters that it has on disk, as far as known (<see cref="VoterList"/>).</summary>
    internal ulong VotersVersion { get; set; }

    /// <summary>The node itself, or the primary at the end of its chain.</summary>
    public ClusterNode Root
    {
        get
        {
            ClusterNode node = this;
            for (int depth = 0; node.Primary is { } primary && depth < 8; depth++) node = primary;
            return node;
        }
    }

    /// <summary>Whether it has announced that it knows durable shards.</summary>
    public bool KnowsRecords => Is(HexadFlags.KnowsRecords);

    /// <summary>What it claims as the primary of a durable shard, and in which config epoch it did.</summary>
    internal DurableClaim? Claim { get; set; }
    internal ulong ClaimEpoch { get; set; }

    /// <summary>When a message about a record last went to it or came from it.</summary>
    internal MonotonicMs RecordTrafficAt { get; set; }

    /// <summary>Whether the last connection to it was refused, and nothing has come from it since.</summary>
    internal bool Refuses { get; set; }

    /// <summary>Whether the last other node that has answered at its address was new, and had its host name.</summary>
    internal bool IsReplacedByNewNode { get; set; }

    internal List<ClusterNode> ReplicaList { get; } = [];
    internal FailureReports Reports { get; } = new();
    internal MonotonicMs CreatedAt { get; set; }
    internal MonotonicMs DataReceived { get; set; }

    /// <summary>When the other side closed a connection, if nothing has come from it since.</summary>
    internal MonotonicMs LinkLostAt { get; set; }
    internal MonotonicMs OffsetReceived { get; set; }
    internal MonotonicMs FailedAt { get; set; }
    internal MonotonicMs OrphanedAt { get; set; }
    internal MonotonicMs NextConnectAt { get; set; }

    /// <summary>Where the next connection goes instead of its address, which led nowhere or to another node; or null.</summary>
    internal (string Host, int Port)? Detour { get; set; }
    internal MonotonicMs DetourFailedAt { get; set; }
    internal ulong GossipedIn { get; set; }

    /// <summary>When it became news for <see cref="GossipChoice"/>; zero while it is none.</summary>
    internal MonotonicMs NewsSince { get; set; }

    /// <summary>The last request for votes of one of this primary's replicas: its epoch, and when it came.</summary>
    internal (ulong Epoch, MonotonicMs At) LastRequest { get; set; }

    /// <summary>When this node last voted for a replica of that one, and for which; none once it is known who has won.</summary>
    internal MonotonicMs VotedAt { get; set; }
    internal NodeId VotedFor { get; set; }

    /// <summary>The number of TLS connections in a row that were accepted at its address, and ended without its answer.</summary>
    internal int WastedHandshakeCount { get; set; }

    /// <summary>Fast suspicion: a PONG came on a link to this very address since our own start.</summary>
    internal bool HadHealthyLink { get; set; }
    internal MonotonicMs FirstRefusalAt { get; set; }

    /// <summary>Fast suspicion: when this primary had refused twice and its replicas were asked about it.</summary>
    internal MonotonicMs ReplicasAskedAt { get; set; }

    /// <summary>Whether its suspicion or failure rests on refused connections, not on silence.</summary>
    internal bool FailedFast { get; set; }

    /// <summary>What its last badge said; null if it is not a Hexad node, as far as known.</summary>
    internal HexadStatus? Badge { get; set; }
    internal MonotonicMs BadgeReceived { get; set; }

    /// <summary>For a replica: when it last went from in sync with its primary to not in sync, as it said.</summary>
    internal MonotonicMs SyncLostAt { get; set; }

    /// <summary>When the newest PING that it has answered was sent: it heard us then or later.</summary>
    internal MonotonicMs AnsweredPingSent { get; set; }
    internal PacketStamp LastStamp { get; set; }

    /// <summary>Differs after each start of its process; 0 for other servers.</summary>
    public uint Incarnation => LastStamp.Incarnation;

    /// <summary>Its port for clients, or for nodes, with or without TLS.</summary>
    public int ClusterPort(bool tls) => tls ? TlsPort : Port;

    /// <summary>Its address in a command that an error advises. A node that has met no other does not know its host.</summary>
    public string AddressForTool => $"{(Address.Length > 0 ? Address : "HOST")}:{(Port != 0 ? Port : TlsPort)}";

    /// <summary>Whether it has said that it follows a replication history, and has applied it up to an offset.</summary>
    public bool HasReached(ReplicationId history, ReplicationOffset offset) =>
        Is(HexadFlags.InSync) && Offset >= offset && Badge?.History == PacketBuilder.HistoryOf(history);

    /// <summary>Negative if <c>replica-priority</c> prefers it to the other node; 0 if they are equal, or either has none.</summary>
    public int ComparePriority(ClusterNode other) =>
        Services?.Priority is > 0 and int own && other.Services?.Priority is > 0 and int others ? own.CompareTo(others) : 0;

    internal bool Is(HexadFlags standing) => Badge is { } badge && (badge.HexadFlags & standing) != 0;

    internal void Set(NodeFlags flags) => Flags |= flags;

    internal void Clear(NodeFlags flags) => Flags &= ~flags;

    internal void TakeBadge(in HexadStatus badge, MonotonicMs now)
    {
        if (Is(HexadFlags.InSync) && (badge.HexadFlags & HexadFlags.InSync) == 0) SyncLostAt = now;
        (Badge, BadgeReceived) = (badge, now);
    }

    internal void ForgetRefusals() => FirstRefusalAt = ReplicasAskedAt = default;

    internal void AddReplica(ClusterNode replica)
    {
        if (ReplicaList.Contains(replica)) return;
        // In the same order on every node, so that their replies to CLUSTER SLOTS are equal.
        int at = ReplicaList.FindIndex(other => other.Id.CompareTo(replica.Id) > 0);
        ReplicaList.Insert(at < 0 ? ReplicaList.Count : at, replica);
        Set(NodeFlags.MigrateTo);
    }

    internal void RemoveReplica(ClusterNode replica)
    {
        if (ReplicaList.Remove(replica) && ReplicaList.Count == 0) Clear(NodeFlags.MigrateTo);
    }

    internal int LivingReplicas()
    {
        int living = 0;
        foreach (ClusterNode replica in ReplicaList) living += replica.IsFailed ? 0 : 1;
        return living;
    }
}
