using Hexad.Core;

namespace Hexad.Durability;

/// <summary>The time, the options, the file and the log of the node, as the shard's rules use them.</summary>
public interface IShardHost
{
    /// <summary>The time of the present iteration.</summary>
    MonotonicMs Now { get; }

    /// <summary>The same by the wall clock.</summary>
    UnixMs WallTime { get; }

    /// <summary><c>cluster-durable-timeout</c>.</summary>
    int TimeoutMs { get; }

    /// <summary>The durations that follow from it.</summary>
    internal Waits Waits => new(TimeoutMs);

    /// <summary>Whether this node may replace a lost primary without an operator.</summary>
    bool MayFailOver { get; }

    /// <summary>Prepares the clients for a planned hand-over, while writes go on. It returns true within a bounded time.</summary>
    bool TryPrepareHandOver() => true;

    /// <summary>Whether the shard may begin with one voter, and keeps a single one until three members are in sync.</summary>
    bool StartsAlone => false;

    /// <summary>The copies that the shard is to have; null if no manager has a goal for it.</summary>
    int? WantedCopies => null;

    /// <summary><c>cluster-durable-commit</c>.</summary>
    CommitQuorum Quorum { get; }

    /// <summary>Whether the node has an append-only file with <c>appendfsync always</c>.</summary>
    bool SyncsAlways { get; }

    /// <summary><c>min-replicas-to-write</c>; 0 if that check is off.</summary>
    int MinReplicas { get; }

    /// <summary><c>repl-backlog-size</c>.</summary>
    long BacklogBytes { get; }

    /// <summary>Whether the node keeps its data in files.</summary>
    bool HasPersistence { get; }

    /// <summary>The commands that its operator has.</summary>
    NodeAdvice Advice { get; }

    /// <summary>Whether a script is running: neither role nor data may change.</summary>
    bool IsInScript { get; }

    /// <summary>The attempts to write the file of the records.</summary>
    FileState RecordsFile { get; }

    /// <summary>The attempts to write nodes.conf.</summary>
    FileState ConfigFile { get; }

    /// <summary>
    /// Replaces the file of the records, whole or not at all, and calls <see cref="ShardMachine.Saved"/> when it is on disk. It is not
    /// called again before that.
    /// </summary>
    void Save(string text);

    /// <summary>This node has replaced a primary that it had not heard for this long; negative after a hand-over.</summary>
    void Replaced(NodeId primary, long silentMs);

    /// <summary>This replica has left the shard that has released it. It is to become a primary without slots and data.</summary>
    void BecomeSpare();

    void Notice(string line, EventKind kind = EventKind.Detail);

    void Warn(string line, EventKind kind = EventKind.Detail);
}
