using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Replication;

namespace Hexad.Storage;

/// <summary>The place of the data in the replication history, which files record, and those who wait for files.</summary>
public interface IDataHistory
{
    /// <summary>Whether the data follows a primary.</summary>
    bool IsReplica { get; }

    /// <summary>The replication offset of the data.</summary>
    ReplicationOffset Offset { get; }

    /// <summary>Where the data is in the history.</summary>
    ReplicationPlace Place { get; }

    /// <summary>This node's rank among the members of its durable shard, from 0. Any other node is the only one.</summary>
    (int Rank, int MemberCount) RankInShard { get; }

    /// <summary>The backlog, if a replica could continue from this place; else null.</summary>
    Backlog? StreamAfter(in ReplicationPlace place);

    /// <summary>The metadata for an RDB file of the current data.</summary>
    RdbFacts DescribeData();

    /// <summary>The data is about to be loaded again from a snapshot that has just been made of it.</summary>
    void Reloading();

    /// <summary>Files replace the data while the node runs, and may have other data.</summary>
    void Replacing();

    /// <summary>The data stays without some writes of its history, whose replay has failed.</summary>
    void WritesGivenUp();

    /// <summary>A snapshot has ended: another one may begin.</summary>
    void SnapshotOver();

    /// <summary>More of the append-only file is on disk, or it has been switched off.</summary>
    void LogAdvanced();
}
