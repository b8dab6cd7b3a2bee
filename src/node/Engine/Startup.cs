// The start of a node, from its first lock to its first client. The steps in brackets are for cluster mode.
//
//   [lock nodes.conf] ─▶ lock the dump ─▶ [records, nodes.conf] ─┬─▶ [read the life] ─▶ load the log or the dump ─▶ backlog ─▶ ready
//                                                                └─▶ [TLS ─▶ open the bus] ─▶ load users ─▶ TLS ─▶ open the ports
//
// The role is known before data is loaded: a replica must neither expire keys by itself nor begin a replication history. Ports are opened
// after the locks and the bus: a node that replies to PING must not exit a moment later because another node has its dump or its bus port.
using System;
using Hexad.Access;
using Hexad.Clustering;
using Hexad.DurableNode;
using Hexad.Replicating;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.SharedFacts;
using Hexad.Storage;

namespace Hexad.Engine;

/// <summary>The start of a node. Each step asks one module for one thing, and names the next step. One that fails ends the node.</summary>
internal sealed class Startup(
    NodeState node, StoredUsers users, TlsModule tls, StorageModule storage, ReplicationModule replication, ClusterModule? cluster,
    DurableModule? durable, Listeners listeners)
{
    private ReplicationPlace _place;
    private Backlog? _backlog;

    private enum Step
    {
        LockClusterConfig,
        LockDump,
        ReadRecords,
        ReadFacts,
        ReadClusterConfig,
        JoinShard,
        RoleIsKnown,
        ReadLife,
        LoadLog,
        LoadDump,
        LoadBacklog,
        DataIsReady,
        AwaitTlsForBus,
        OpenBus,
        LoadUsers,
        ApplyFacts,
        AwaitTls,
        OpenPorts,
    }

    /// <summary>Its file has options and users that override those of the configuration.</summary>
    public required FactsModule? Facts { get; init; }

    private Step FirstOfData => node.Options.AppendOnly ? Step.LoadLog : Step.LoadDump;

    /// <summary>Begins; all modules have been started.</summary>
    public void Begin() => Run(cluster is null ? Step.LockDump : Step.LockClusterConfig);

    private Action Then(Step next) => () => Run(next);

    private void Run(Step step)
    {
        switch (step)
        {
            case Step.LockClusterConfig: cluster!.LockConfig(Then(Step.LockDump)); break;
            case Step.LockDump: storage.Persistence.Prepare(Then(cluster is null ? Step.RoleIsKnown : Step.ReadRecords)); break;
            case Step.ReadRecords: durable!.Load(Then(Step.ReadFacts)); break;
            case Step.ReadFacts: Facts!.Load(Then(Step.ReadClusterConfig)); break;
            case Step.ReadClusterConfig: cluster!.ReadConfig(Then(Step.JoinShard)); break;
            case Step.JoinShard: durable!.Begin(Then(Step.RoleIsKnown)); break;
            case Step.RoleIsKnown: Fork(); break;

            case Step.ReadLife: storage.LifeFile.Load(Then(FirstOfData)); break;
            case Step.LoadLog: storage.Persistence.LoadLog(Loaded); break;
            case Step.LoadDump: storage.Persistence.LoadDump(place => Loaded(place)); break;
            case Step.LoadBacklog: new BacklogFile(node, storage).Load(_place, LoadedBacklog); break;
            case Step.DataIsReady: Serve(); break;

            case Step.AwaitTlsForBus: tls.WhenReady(Then(Step.OpenBus)); break;
            case Step.OpenBus: listeners.OpenBus(Then(Step.LoadUsers)); break;
            case Step.LoadUsers: users.Start(Then(Facts is null ? Step.AwaitTls : Step.ApplyFacts)); break;
            case Step.ApplyFacts: Facts!.Begin(Then(Step.AwaitTls)); break;
            case Step.AwaitTls: tls.WhenReady(Then(Step.OpenPorts)); break;
            case Step.OpenPorts: listeners.OpenAll(); break;
            default: throw new ArgumentOutOfRangeException(nameof(step));
        }
    }

    private void Fork()
    {
        Facts?.ApplyOptions();
        if (cluster is null) Run(Step.LoadUsers);
        Run(Step.ReadLife);
        if (cluster is not null) Run(Step.AwaitTlsForBus);
    }

    // Null: there is no append-only file.
    private void Loaded(ReplicationPlace? place)
    {
        _place = place ?? default;
        Run(place is null ? Step.LoadDump : Step.LoadBacklog);
    }

    private void LoadedBacklog(Backlog? backlog)
    {
        _backlog = backlog;
        Run(Step.DataIsReady);
    }

    private void Serve()
    {
        // Before anything is written: new files would not name the shard.
        if (cluster is not null && _place.Member != default && !StrayData.Admits(node, cluster, _place.Member.Marker.Shard))
        {
            _backlog?.Dispose();
            return;
        }

        storage.Persistence.EndStart();
        replication.DataIsReady(_place, _backlog);
        _backlog = null;
        if (node.Options.AppendOnly) storage.Aof.Begin();
        // After that: what it changes has to be in the append-only file.
        cluster?.DataLoaded();
        listeners.DataIsReady();
    }
}
