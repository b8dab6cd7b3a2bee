using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>The servers that a cluster can consist of.</summary>
public enum ServerKind
{
    Redis,
    Valkey,
    Hexad,
}

/// <summary>
/// What a node has replied at one time. It needs only commands that Redis, Valkey and all releases of Hexad have. What the observer has not
/// asked for, or the node has not answered, is null.
/// </summary>
public sealed record ObservedNode
{
    // A node that runs answers a ping within milliseconds.
    private const int AnswerMs = 1000;

    private readonly Dictionary<string, NodeView> _views;

    /// <summary>Takes the node's own line of CLUSTER NODES, the other lines, and its replies to INFO and CLUSTER INFO.</summary>
    public ObservedNode(string address, NodeView self, IEnumerable<NodeView> others, string info)
    {
        (Address, Self, Info, Location) = (address, self, new InfoFields(info), new Location("", self.Host));
        Views = [self, .. others.Where(static view => !view.InHandshake)];
        _views = Views.DistinctBy(static view => view.Id).ToDictionary(static view => view.Id);
        (Durability, Storage) = (DurabilityStatus.Of(Info), new StorageHealth(Info));
    }

    /// <summary>host:port, at which the observer has reached it.</summary>
    public string Address { get; }

    public NodeView Self { get; }

    /// <summary>The nodes that it knows, itself first.</summary>
    public IReadOnlyList<NodeView> Views { get; }

    public InfoFields Info { get; }

    /// <summary>Null if its server has no durable shards.</summary>
    public DurabilityStatus? Durability { get; }

    public StorageHealth Storage { get; }

    /// <summary>Why a question has got no answer; null if all have. The lack of a value proves nothing then.</summary>
    public string? MissingAnswer { get; init; }

    /// <summary>False if the observer knows only its line of CLUSTER NODES, as a node does of its peers.</summary>
    public bool HasReported { get; init; } = true;

    public Location Location { get; init; }

    /// <summary>Whether it has <c>cluster-single-shard yes</c>.</summary>
    public bool IsSingleShard { get; init; }

    /// <summary>What counts for <c>maxclients</c> besides its clients and replicas: relays, and clients of the sentinel port.</summary>
    public long OtherConnections { get; init; }

    /// <summary>Null if they have not been listed. An observer does that only if <see cref="ClientBuffers.AreLarge"/>.</summary>
    public IReadOnlyList<ListedClient>? Clients { get; init; }

    /// <summary>The options that it has returned.</summary>
    public IReadOnlyDictionary<string, string> Options { get; init; } = new Dictionary<string, string>();

    /// <summary>The error with which it has refused CONFIG GET.</summary>
    public string? OptionRefusal { get; init; }

    /// <summary>The rules of its ACL users, by name, with the hashes of their passwords.</summary>
    public IReadOnlyDictionary<string, string>? Users { get; init; }

    /// <summary>How far its clock is ahead of the observer's.</summary>
    public long? ClockMs { get; init; }

    /// <summary>The slots of which it has keys, although another primary serves them.</summary>
    public SlotSet? OldKeys { get; init; }

    /// <summary>The error that it would give a write to its slots; empty if none, or if its server does not report that.</summary>
    public string WriteError { get; init; } = "";

    /// <summary>The memory of each slot, estimated from samples.</summary>
    public IReadOnlyList<long>? SlotBytes { get; init; }

    /// <summary>Its intents and decisions that should have ended.</summary>
    public IReadOnlyList<OpenRecord>? OldRecords { get; init; }

    public string Id => Self.Id;

    public string Host => Address.LastIndexOf(':') is >= 0 and var colon ? Address[..colon] : Self.Host;

    public int Port => (int?)InfoFields.NumberIn(Address[(Address.LastIndexOf(':') + 1)..]) ?? Self.Port;

    public ServerKind Server =>
        Info["hexad_version"] is not null ? ServerKind.Hexad : Info["valkey_version"] is not null ? ServerKind.Valkey : ServerKind.Redis;

    public string Version => Info["hexad_version"] ?? Info["valkey_version"] ?? Info["redis_version"] ?? "";

    public long Keys => Info.Keys;

    /// <summary>Whether it is a primary with slots.</summary>
    public bool Serves => !Self.IsSlave && Self.Slots.Count > 0;

    /// <summary>Whether it knows no other node.</summary>
    public bool IsAlone => Views.Count == 1;

    /// <summary>Whether it refuses commands because of the state of the cluster.</summary>
    public bool IsDown => Info["cluster_state"] == "fail";

    /// <summary>False until a node with shared settings has compared its users with those of the cluster.</summary>
    public bool AdmitsClients => Info["facts_admits_clients"] != "0";

    /// <summary>Whether it receives the stream of its primary; null for a primary.</summary>
    public bool? IsLinkUp => Info["master_link_status"] is { } status ? status == "up" : null;

    public bool IsLoading => Info["loading"] == "1" || Durability is { Place: DataPlace.Loading };

    /// <summary>Whether it has refused its data files. It then never ends loading.</summary>
    public bool IsDamaged => Info["damaged_file"] is not null;

    public long ReplicationOffset => Info.Number("master_repl_offset") ?? 0;

    /// <summary>The memory that counts against <c>maxmemory</c>.</summary>
    public long? UsedBytes => Info.Number("used_memory") - (Info.Number("mem_not_counted_for_evict") ?? 0);

    /// <summary>The same without client buffers. Advice about the size of a cluster goes by this.</summary>
    public long? DataBytes => UsedBytes - ClientBuffers.BytesOf(this);

    /// <summary>The ids of the nodes that vote instead of the primaries, as in small clusters of Hexad nodes; or none.</summary>
    public string[] Voters => Info.List("cluster_voters");

    /// <summary>Its <c>replica-priority</c> in a single shard, else 0; the highest number if it is never elected.</summary>
    public int Priority => Self.Has("nofailover") ? int.MaxValue : IsSingleShard ? (int)(NumericOption("replica-priority") ?? 0) : 0;

    /// <summary>Whether it is a member of a durable shard.</summary>
    public bool IsMember => Durability is { IsMember: true };

    /// <summary>Whether it is back after its slots were given to others. Its keys may be the only copy.</summary>
    public bool HasLostSlots => Durability is { TakenSlots.Length: > 0 };

    /// <summary>Whether its durable shard has stopped, which explains that it neither serves nor replicates.</summary>
    public bool HasStopped => Durability is { State: "stopped" };

    /// <summary>Whether its shard has the log of changes.</summary>
    public bool LogsChanges => Info["changes_enabled"] == "1";

    /// <summary>
    /// How well its data is known. A release that lacks this field reports term 0 for data that it cannot place, and outside the in-sync
    /// set, its term may be one from before the last takeover.
    /// </summary>
    public DataPlace Place => Durability! switch
    {
        { Place: { } place } => place,
        { Data: { Term: 0, Offset: 0 } } when Keys == 0 => DataPlace.Empty,
        { Data.Term: 0 } => DataPlace.Unknown,
        { NamesDataTakeover: false, Term.TakeoverTime: > 0 } status when !status.InSync.Contains(Id) => DataPlace.Unknown,
        _ => DataPlace.Known,
    };

    /// <summary>The slots of its shard, as it knows them.</summary>
    public SlotSet ShardSlots => Durability?.Slots ?? (Self.MasterId is { } primary ? ViewOf(primary)?.Slots : null) ?? Self.Slots;

    public NodeView? ViewOf(string id) => _views.GetValueOrDefault(id);

    /// <summary>Whether it gets heartbeats or answers from a node. A flag of failure proves nothing: it outlasts a node's return.</summary>
    public bool Hears(string id) => Durability?.Hears.Contains(id) == true || (ViewOf(id) is { Connected: true } view
        && (view.PingSentMs == 0 || ((Info.Number("server_time_usec") ?? 0) / 1000) - view.PingSentMs < AnswerMs));

    public long? NumericOption(string name) => InfoFields.NumberIn(Options.GetValueOrDefault(name));

    /// <summary>Null if the reply to CLUSTER NODES is not valid.</summary>
    public static ObservedNode? Of(string address, string info, string clusterNodes) =>
        NodeView.TryParse(clusterNodes, out List<NodeView> views) && views.Find(static view => view.IsMyself) is { } self
            ? new ObservedNode(address, self, views.Where(static view => !view.IsMyself), info) : null;
}
