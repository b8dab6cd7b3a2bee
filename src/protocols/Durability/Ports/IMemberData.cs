using Hexad.Core;

namespace Hexad.Durability;

/// <summary>What the position of a member says about its data.</summary>
public enum DataState
{
    /// <summary>The data reaches the position.</summary>
    Known,

    /// <summary>It has keys, and no term. They may be older or newer than those of any other member.</summary>
    Unknown,

    /// <summary>It has neither keys nor a term.</summary>
    Empty,
    Loading,

    /// <summary>Its files cannot be loaded. It has no keys, and a life that no record names.</summary>
    Damaged,
}

/// <summary>The data of a member and its replication stream, as the shard's rules use them.</summary>
public interface IMemberData
{
    /// <summary>Whether <see cref="Life"/> and <see cref="Position"/> are known: no file or snapshot is being loaded.</summary>
    bool IsLoaded { get; }

    /// <summary>The present life. It ends whenever the node may have lost something that it has confirmed.</summary>
    Life Life { get; }

    /// <summary>Whether the life would survive a crash now.</summary>
    bool IsLifeStored { get; }

    /// <summary>The end of the stream. Its term is none until the data has a marker of the joined shard.</summary>
    Position Position { get; }

    /// <summary>Whether <see cref="Position"/> can be compared with that of another member.</summary>
    DataState State { get; }

    /// <summary>Whether a command of the log or the stream has failed, so that the data is not what its position says.</summary>
    bool IsIncomplete { get; }

    /// <summary>Whether the start has cut off a torn end, and no primary has shown since that the data has all committed writes.</summary>
    bool HasCutEnd { get; }

    /// <summary>Whether the node has restarted with its data, and has neither followed a primary nor been one since.</summary>
    bool IsAsLoaded { get; }

    /// <summary>
    /// The offset that this node may confirm in its life, also as a primary: with a stored life, what is on disk. A restart in this life
    /// must find every write and every term's marker up to here, since elections compare positions. Only pings may be missing.
    /// </summary>
    ReplicationOffset Confirmable { get; }

    /// <summary>An offset within the last write that this member knows to be committed; 0 if it knows none.</summary>
    ReplicationOffset CommittedWrite { get; }

    /// <summary>The time of the last confirmation, or of the node's start, plus <see cref="ReadLease.GrantedMs"/>.</summary>
    MonotonicMs GrantedUntil { get; }

    /// <summary>What has arrived of a command or a transaction that is not complete yet, and when bytes last arrived.</summary>
    (long Bytes, MonotonicMs At) Arriving { get; }

    /// <summary>The bytes of the append-only file that output waits for, with any <c>appendfsync</c>.</summary>
    FileState Log { get; }

    /// <summary>The bytes of the append-only file that are being synced.</summary>
    FileState LogSync { get; }

    /// <summary>The steps of loading the files at the start. Until that has ended, the node waits for one more.</summary>
    FileState FirstLoad { get; }

    /// <summary>False while <see cref="Confirmable"/> cannot rise, because the life depends on a log that has failed.</summary>
    bool CanConfirm { get; }

    /// <summary>Whether the node would refuse writes because its last snapshot has failed.</summary>
    bool HasSnapshotFailed { get; }

    /// <summary>
    /// The node is a member of this shard: at its start, before the files are loaded, or later, with a new life. Role, data, history and
    /// open links stay. From now on it synchronizes only with nodes that have joined the same shard, and as the rules admit.
    /// </summary>
    void Join(ShardId shard, NodeId myself, IStreamRules rules);

    /// <summary>The node is no member any more. Its life ends; role, data and history stay.</summary>
    void Leave();

    /// <summary>
    /// Makes the node a replica without a primary, and closes its replication links. Until it follows a primary or begins a term, it
    /// confirms nothing, and neither its data nor its position changes.
    /// </summary>
    void Detach();

    /// <summary>
    /// Makes the node the primary, if it is not: a new replication id continues the history, replicas must connect again, and the term's
    /// marker is appended to the stream. Returns the offset after the marker.
    /// </summary>
    ReplicationOffset BeginTerm(Term term);

    /// <summary>The stream is committed up to here: the commit offset of a primary, or the <see cref="CommittedWrite"/> of one.</summary>
    void NoteCommitted(Position position);

    /// <summary>Appends bytes without an effect to the stream, also while writes are paused, so that replicas confirm again.</summary>
    void Probe();
}

/// <summary>What replication asks of the shard's rules, and reports to them. No call changes the node's role before it returns.</summary>
public interface IStreamRules
{
    /// <summary>The number of replicas in the decided in-sync set, for <c>min-replicas-to-write</c>.</summary>
    int InSyncReplicas { get; }

    /// <summary>
    /// Whether this replica may send a confirmation now: not while its promise of a later term fences that of its position. It still
    /// applies and acknowledges the stream. Ask right before each one, and confirm as soon as it is true again. Allocates nothing.
    /// </summary>
    bool MayConfirm { get; }

    /// <summary>
    /// Whether a replica may synchronize now: from the backlog if it <paramref name="canContinue"/>, else with a snapshot. If not, it asks
    /// again soon.
    /// </summary>
    bool Admit(Member replica, Position position, bool canContinue);

    /// <summary>A replica has confirmed a position. Allocates nothing.</summary>
    void Confirmed(Member replica, Position position);

    /// <summary>This node has begun a new life. If it is the primary, nothing more is committed.</summary>
    void LifeEnded();
}
