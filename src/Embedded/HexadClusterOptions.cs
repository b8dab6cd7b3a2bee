using System;
using System.Collections.Generic;

namespace Hexad.Embedded;

/// <summary>The options of an embedded cluster.</summary>
public sealed class HexadClusterOptions : HexadServerOptions
{
    /// <summary>
    /// How long a node may be silent until the others take it for dead. A killed node is replaced at once, whatever this is; a paused or
    /// isolated one after this time.
    /// </summary>
    public TimeSpan NodeTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Whether the shards are durable: no acknowledged write is lost when a primary is killed, paused or isolated. It needs three nodes or
    /// more.
    /// </summary>
    public bool Durable { get; set; }

    /// <summary>
    /// Whether the cluster keeps a log of changes, whose stream <c>INFO changes</c> names and <c>XREAD</c> reads. It needs
    /// <see cref="Durable"/>, and gives the nodes an append-only file.
    /// </summary>
    public bool LogsChanges { get; set; }

    /// <summary>
    /// Whether the cluster, which must have one shard, is a standalone server to clients: any keys may meet in a command, and there are
    /// several databases. Each node has a <see cref="HexadNode.PrimaryPort"/> and a <see cref="HexadNode.SentinelPort"/>.
    /// </summary>
    public bool SingleShard { get; set; }

    /// <summary>
    /// Whether the cluster, with any number of shards, is a standalone server to clients: each node has a
    /// <see cref="HexadNode.PrimaryPort"/>, which the connection string names. The keys of a script must still share a slot.
    /// </summary>
    public bool OneServer { get; set; }

    /// <summary>
    /// Prefixes whose keys share a slot, so that a library's scripts work with <see cref="OneServer"/>. Each is <c>name=prefix,prefix</c>,
    /// or <c>known</c> for the groups of BullMQ, RQ and other job queues.
    /// </summary>
    public IList<string> KeyGroups { get; } = [];

    /// <summary>
    /// How long <see cref="HexadCluster"/> waits at most for a healthy cluster: at the start, after a failover, and in
    /// <see cref="HexadCluster.WaitUntilHealthyAsync"/>.
    /// </summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(30);
}
