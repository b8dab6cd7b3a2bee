using System;
using System.IO;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Serving;

/// <summary>
/// What a node is apart from its modules: options, host, time, random numbers, counters, conditions and keys. It leads to no module, and
/// a test keeps it so.
/// </summary>
public sealed class NodeState
{
    // The conditions that differ from those which the running script sees.
    private uint _postponed;

    internal NodeState(NodeOptions options, IHost host, CommandSet commands, ulong seed, IKeyspaceEvents events)
    {
        (Options, Host, Commands) = (options, host, commands);
        Names = new CommandNames(options, commands, host);
        SeededRandom = new SeededRandom(seed);
        RunId = SeededRandom.Id();
        var settings = new KeyspaceSettings(options.IsSharded ? options.ClusterDatabases : options.Databases, options.IsSharded);
        Databases = new Databases(settings, options, SeededRandom, events);
        StartupBytes = Databases.UsedBytes;
        Statistics = new Statistics(commands.Count);
    }

    /// <summary>Raised when the condition <see cref="NodeConditions.Replica"/> is cleared.</summary>
    internal event Action? BecamePrimary;

    /// <summary>Raised when the condition <see cref="NodeConditions.Loading"/> ends.</summary>
    internal event Action? Loaded;

    /// <summary>The configuration, which CONFIG SET changes.</summary>
    public NodeOptions Options { get; }

    /// <summary>Carries out the effects.</summary>
    public IHost Host { get; }

    /// <summary>The commands that exist.</summary>
    public CommandSet Commands { get; }

    /// <summary>Their names for clients and in logs.</summary>
    public CommandNames Names { get; }

    /// <summary>The source of all random numbers that are no secrets.</summary>
    public SeededRandom SeededRandom { get; }

    /// <summary>A random ID of this run.</summary>
    public HexId RunId { get; }

    /// <summary>The keys.</summary>
    public Databases Databases { get; }

    /// <summary>The function from key to slot.</summary>
    public KeySlots KeySlots => Databases.KeySlots;

    /// <summary>Memory of the keyspace without keys.</summary>
    public long StartupBytes { get; }

    /// <summary>The pool of output buffers.</summary>
    public SegmentPool Segments { get; } = new();

    /// <summary>The counters since the start, or since CONFIG RESETSTAT.</summary>
    public Statistics Statistics { get; internal set; }

    /// <summary>The time of the current step.</summary>
    public StepTime Now { get; private set; }

    /// <summary>When the node started.</summary>
    public StepTime StartedAt { get; set; }

    /// <summary>The total duration of the iterations in which the node was busy: see <see cref="INode.WasBusy"/>.</summary>
    public long BusyMs { get; set; }

    /// <summary>The number of finished reads, writes and computations for the data files. It rises while a load makes progress.</summary>
    public long DataWorkCount { get; set; }

    /// <summary>Whether RESTORE verifies checksums (DEBUG SET-SKIP-CHECKSUM-VALIDATION).</summary>
    public bool ChecksPayloads { get; set; } = true;

    /// <summary>The <see cref="NodeConditions"/> that are set.</summary>
    public uint Conditions { get; private set; }

    /// <summary>Whether data is being loaded, from files or from the primary.</summary>
    public bool IsLoading => (Conditions & (uint)(NodeConditions.Loading | NodeConditions.LoadingStaging)) != 0;

    /// <summary>Whether the node is a member of a durable shard: then nothing but the stream may change its data.</summary>
    public bool IsDurableMember
    {
        get;
        set
        {
            // Freeing gigabytes takes seconds, and the shard replaces a member that is silent for that long.
            const long MaxBytesFreedAtOnce = 64L << 20;
            (field, Databases.MaxBytesFreedAtOnce) = (value, value ? MaxBytesFreedAtOnce : long.MaxValue);
        }
    }

    /// <summary>Whether the cluster keeps the users and the shared options of this node.</summary>
    public bool SharesSettings { get; set; }

    /// <summary>This node's address in a command that an error advises.</summary>
    public Func<string> AddressForTool { get; set; } = static () => "HOST:PORT";

    /// <summary>The copies of each shard in the manager's goal; null if the cluster is not managed.</summary>
    public Func<int?> WantedCopies { get; set; } = static () => null;

    /// <summary>The encoded record of this shard's promotion while it has yet to fence its former source; otherwise null.</summary>
    public byte[]? FencingPromotion { get; set; }

    /// <inheritdoc cref="NodeConditions.Standby"/>
    public bool IsStandby => (Conditions & (uint)NodeConditions.Standby) != 0;

    /// <summary>The same of the other shards, while that of this node has no slots.</summary>
    public bool OtherShardsRefuseWrites { get; set; }

    /// <summary>Then probes for a primary find none: on <c>primary-port</c>, the sentinel port and <c>/health/primary</c>.</summary>
    public bool ClusterRefusesWrites => IsStandby || OtherShardsRefuseWrites;

    /// <summary>Whether <c>primary-port</c> and the sentinel port have TLS.</summary>
    public bool UsesTlsOnOtherPorts => Options.TlsPort != 0 && (Options.TlsReplication || Options.Port == 0);

    /// <summary>What this node's sentinel would answer; null if it has none, or names no primary.</summary>
    public Func<Referral?> OwnReferral { get; set; } = static () => null;

    /// <summary>The primary in another region, to which the sentinel of this standby sends clients; or null.</summary>
    public Endpoint? SourcePrimary { get; set; }

    /// <summary>Whether a script has kept a write from the replicas (<c>redis.set_repl</c>).</summary>
    public bool HasLocalWrites { get; set; }

    /// <summary>Whether it was the primary of a durable single shard, and knows no successor: a replica that answers no reads.</summary>
    public bool HasLostTerm { get; set; }

    /// <summary>
    /// Whether this node of a single shard has no primary, and does not serve as one. To clients, it is a replica without a link.
    /// </summary>
    public bool DisownsPrimaryRole { get; set; }

    /// <summary>Whether clients cannot write to it while it is a replica.</summary>
    public bool IsReadOnlyAsReplica => Options.ReplicaReadOnly || IsDurableMember;

    /// <summary>Whether clients can connect.</summary>
    public bool IsListening { get; set; }

    /// <summary>Whether a shutdown is in progress.</summary>
    public bool IsStopping { get; set; }

    /// <summary>Whether the node starts, serves or stops.</summary>
    public NodePhase Phase => IsStopping ? NodePhase.Stopping : IsListening && !IsLoading ? NodePhase.Ready : NodePhase.Starting;

    /// <summary>The address that this node's own connections leave from.</summary>
    public Endpoint Source => Options.SourceAddress is { Length: > 0 } address ? new Endpoint(address, 0) : Endpoint.None;

    /// <summary>Where a file in the node's folder is. The server program makes the folder's path absolute before the node starts.</summary>
    public string InFolder(string name) => Path.IsPathRooted(Options.Directory) ? Path.Combine(Options.Directory, name) : name;

    /// <summary>Sets or clears a condition.</summary>
    public void Set(NodeConditions condition, bool holds)
    {
        bool endsLoad = condition == NodeConditions.Loading && !holds && (Conditions & (uint)condition) != 0;
        _postponed &= ~(uint)condition;
        if (holds) Conditions |= (uint)condition;
        else Conditions &= ~(uint)condition;
        if (condition == NodeConditions.Replica && !holds) BecamePrimary?.Invoke();
        if (endsLoad) Loaded?.Invoke();
    }

    /// <summary>Goes back to earlier conditions, for a script that goes on.</summary>
    internal void PostponeChangesSince(uint earlier) => (_postponed, Conditions) = (Conditions ^ earlier, earlier);

    /// <summary>Returns to the present conditions.</summary>
    internal void ApplyPostponed() => (_postponed, Conditions) = (0, Conditions ^ _postponed);

    /// <summary>A step begins; or the clock goes back for a script that goes on, and forward when it has ended.</summary>
    public void SetClock(StepTime time)
    {
        Now = time;
        Databases.Now = time.Wall;
    }
}
