using Hexad.Core;

namespace Hexad.Durability;

/// <summary>What becomes of clients' writes, given the floor of two copies.</summary>
public enum FloorState
{
    /// <summary>The set has enough members, or no floor is in force.</summary>
    Met,

    /// <summary>The primary has just become the only copy. Writes wait, those that have run and those that arrive.</summary>
    Waiting,

    /// <summary>No replica has entered in time. The writes that have run have an unknown outcome, and new ones are refused.</summary>
    Refusing,
}

/// <summary>The commit point, as the shard's rules use it. They never call it while a command is half done.</summary>
public interface IReplyGate
{
    /// <summary>Whether commands have run whose replies do not know yet what they wait for. The end of the term would fail them.</summary>
    bool HasOpenReplies { get; }

    /// <summary>This node serves as the primary of a term: from now on, replies wait for it.</summary>
    void TermBegan(ITermCommit term);

    /// <summary>The term has ended: the outcome of the replies that still wait for it is unknown.</summary>
    void TermEnded();

    /// <summary>The same for the replies that wait now, while the term goes on.</summary>
    void GiveUpWaiting();

    /// <summary>Durability is switched off: the replies that wait for the term may leave.</summary>
    void SwitchedOff();

    /// <summary>Holds the commands of all clients, or lets them go on: for a hand-over, so that no client gets an error.</summary>
    void Pause(bool isPaused);

    /// <summary><see cref="ITermCommit.Floor"/> may have changed.</summary>
    void FollowFloor();
}

/// <summary>What replies wait for in one term. No member allocates.</summary>
public interface ITermCommit
{
    /// <summary>The end of the replication stream: a write that has been propagated is committed when this offset is.</summary>
    ReplicationOffset StreamEnd { get; }

    /// <summary>
    /// The commit offset. It never goes back, and is negative until it covers the term's marker. It may be beyond the primary's own
    /// file, and what it covers needs no further sync. It waits for a member that lags too far, the primary too, which bounds memory.
    /// </summary>
    ReplicationOffset Committed { get; }

    /// <summary>
    /// Whether clients may write. While they wait, <see cref="Committed"/> stands still. While they are refused, it covers what only the
    /// primary has, and so acknowledges no write of theirs.
    /// </summary>
    FloorState Floor { get; }

    /// <summary>
    /// While the primary's log has failed, and the replicas do not commit without it: the offset beyond which replies wait in vain.
    /// Their outcome is unknown. It is never below <see cref="Committed"/>. Otherwise null.
    /// </summary>
    ReplicationOffset? CommitLimit { get; }

    /// <summary>
    /// The number of replicas that surely have what is committed from now on: those of the decided set, less one if a majority commits.
    /// A command that asks for more, or for the primary's own file, must count confirmations itself.
    /// </summary>
    int InSyncReplicas { get; }

    /// <summary>
    /// Whether a commit needs the primary's own confirmation. If not, the replicas can commit alone, so neither the stream nor a reply
    /// is to wait for the primary's file. It changes within a term, in both directions.
    /// </summary>
    bool NeedsOwnSync { get; }

    /// <summary>Updates <see cref="Committed"/> with the primary's own progress. Call it once before output is released.</summary>
    void Refresh();

    /// <summary>
    /// Whether the reads that were executed before the clock was read saw the data of the only primary, and the marker is committed.
    /// It may start a round trip to renew the lease early.
    /// </summary>
    bool HasLease(MonotonicMs now);

    /// <summary>For reads without a lease: appends to the stream, and returns the offset for which their replies must wait.</summary>
    ReplicationOffset RoundTrip();
}
