using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Messaging;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>Carries out what the cluster machine wants done: links, nodes.conf, replication, keys, log.</summary>
internal sealed class BusEffects(
    NodeState node, ServingModule serving, PubSubModule pubSub, StorageModule storage, ReplicationModule replication, ClusterModule part)
    : IClusterEffects
{

    private const int RetrySaveMs = 100;
    private const int CollectChangesMs = 100;
    private const int LogRetryMs = 60_000;

    private readonly Dictionary<long, BusLink> _links = [];
    private readonly List<BusLink> _backlogged = [];
    private readonly SlotSet _lostWhileLoading = new();
    private readonly PauseSwitch _pause = new(serving.Pause, "failover_in_progress");
    private MonotonicMs _saveAgainAt;
    private MonotonicMs _saveDueAt;
    private MonotonicMs _logRetryAt;
    private long? _nextSave;
    private bool _saving;

    /// <summary>Connections to the bus port that may be anybody's.</summary>
    public BusStrangers Strangers { get; } = new(node, part);

    /// <summary>The attempts to write nodes.conf.</summary>
    public FileState ConfigFile { get; private set; } = new(0, 0);

    /// <summary>Number of connections.</summary>
    public int LinkCount => _links.Count;

    /// <summary>Number of those that depend on cluster-bus-accepted-secret.</summary>
    public int OtherSecretCount => _links.Values.Count(static link => link.HasOtherSecret);

    /// <summary>Bytes in their buffers, and of the messages that wait to be put there.</summary>
    public long LinkBytes => _links.Values.Sum(l => l.BufferedBytes) + pubSub.OutgoingBytes;

    /// <summary>Someone connected to the bus port.</summary>
    public void Accepted(Link link)
    {
        link.KeepAliveSeconds = KeepAliveSeconds;
        long id = part.Machine.Accept(node.Now, link.Remote.Address, link.Local.Address);
        Strangers.Add(Add(id, link));
    }

    /// <summary>Saves nodes.conf if that is due, or was not possible the last time.</summary>
    public void Tick()
    {
        if (!_saving && node.Now.Monotonic >= _saveAgainAt && node.Now.Monotonic >= _saveDueAt) SaveNext();
    }

    /// <summary>Bounds the messages that wait for nodes that do not answer, unless cluster-link-sendbuf-limit does.</summary>
    public void LimitBacklogs()
    {
        if (_backlogged.Count == 0) return;
        _backlogged.RemoveAll(static link => link.IsClosed || !link.IsBacklogged);
        if (node.Options.ClusterLinkSendBufferLimitBytes != 0) return;
        foreach (BusLink link in _backlogged)
            link.LimitBacklog(isSuspected: part.Machine.FindLink(link.Id)?.Node is { IsSuspected: true } or { IsFailed: true });
    }

    /// <summary>Tells the machine how much waits in each link.</summary>
    public void ReportQueues()
    {
        foreach ((long id, BusLink link) in _links)
        {
            if (part.Machine.FindLink(id) is { } known) known.QueuedBytes = link.QueuedBytes;
        }
    }

    /// <summary>cluster-bus-secret or cluster-bus-accepted-secret has changed.</summary>
    public void SecretsChanged()
    {
        foreach (BusLink link in _links.Values.ToArray()) link.SecretsChanged();
    }

    /// <summary>The link is gone.</summary>
    public void Forget(long id) => _links.Remove(id);

    public void Connect(long link, string address, int port)
    {
        var outgoing = new Link(LinkKind.BusOutbound, node.Segments)
        {
            Number = -link,
            Remote = new Endpoint(address, port),
            Local = node.Source,
            UsesTls = node.Options.TlsCluster,
            ConnectTimeoutMs = (int)Math.Clamp(node.Options.ClusterNodeTimeoutMs, 100, 60_000),
            KeepAliveSeconds = KeepAliveSeconds,
        };
        Add(link, outgoing);
        node.Host.Connect(outgoing);
    }

    public bool HasBegunTls(long link) => _links.TryGetValue(link, out BusLink? found) && found.HasBegunTls;

    /// <summary>Breaks a connection, as if the other side had closed it.</summary>
    public void Break(long link)
    {
        if (_links.TryGetValue(link, out BusLink? found)) found.Refuse();
    }

    public void Close(long link)
    {
        if (!_links.Remove(link, out BusLink? found)) return;
        found.IsClosed = true;
        found.Link.Close(node.Host, CloseMode.Now);
    }

    public void Send(long link, byte[] packet)
    {
        if (!_links.TryGetValue(link, out BusLink? found)) return;
        found.Send(packet);
        if (found.IsBacklogged && !_backlogged.Contains(found)) _backlogged.Add(found);
    }

    /// <summary>
    /// One file at a time: what comes while one is being written waits, and only the newest of it is written. Changes that may be lost in a
    /// crash are collected for a moment.
    /// </summary>
    public void SaveConfig(long version, bool isUrgent)
    {
        Invariant.That(_nextSave is null || version >= _nextSave);
        if (isUrgent) _saveDueAt = default;
        else if (_nextSave is null) _saveDueAt = node.Now.Monotonic + CollectChangesMs;
        _nextSave = version;
        Tick();
    }

    public void ReplicateFrom(NodeId primary, string address, int port)
    {
        if (IsLater(() => ReplicateFrom(primary, address, port))) return;
        node.Set(NodeConditions.Replica, true);
        replication.Follow(address, port, primary.ToString());
    }

    public void BecomePrimary()
    {
        if (IsLater(BecomePrimary)) return;
        node.Set(NodeConditions.Replica, false);
        replication.Lead();
        part.Moves.Settle();
    }

    public void PauseWrites(MonotonicMs until)
    {
        _pause.Begin(PauseScope.Writes, until);
        serving.Handover.Expect(_pause);
    }

    public bool TryPrepareHandOver() => serving.PlannedStops!.TryPrepareHandOver();

    public void ResumeWrites() => _pause.End();

    public void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool sharded) =>
        pubSub.Send(channel, message, sharded);

    public void SlotsTaken(SlotSet slots, ulong epoch)
    {
        if (!IsLater(() => SlotsTaken(slots, epoch))) part.Moves.Taken(slots, epoch);
    }

    public void SlotsCertain()
    {
        if (!IsLater(SlotsCertain)) part.Moves.Settle();
    }

    /// <summary>
    /// Takes the whole table of each slot away, to be freed in slices. Replicas do the same; if one of them is no Hexad node, all are told
    /// to DEL the keys, which every server understands.
    /// </summary>
    public void DropSlots(IReadOnlyList<SlotIndex> slots)
    {
        if (IsLater(() => DropSlots(slots))) return;
        if (!storage.Persistence.IsReady)
        {
            foreach (SlotIndex slot in slots) _lostWhileLoading.Add(slot.Value);
            return;
        }

        foreach (SlotIndex slot in slots) part.SlotUse.Reset(slot.Value);
        if (!part.Machine.HasForeignReplicas) part.Moves.Drop(slots);
        else DropOneByOne(slots);
    }

    /// <summary>The data has been loaded: the keys of slots that this primary has lost meanwhile go now.</summary>
    public void DataLoaded()
    {
        var lost = new List<SlotIndex>();
        for (int slot = 0; slot < SlotIndex.Count; slot++)
            if (_lostWhileLoading.Has(slot) && part.Machine.Slots.Owner(slot) != part.Machine.Myself) lost.Add(new SlotIndex((ushort)slot));
        _lostWhileLoading.Clear();
        if (lost.Count > 0) DropSlots(lost);
    }

    private void DropOneByOne(IReadOnlyList<SlotIndex> slots)
    {
        foreach (SlotIndex slot in slots)
        {
            SlotRemoval.Remove(serving.Services, slot, RemovalReport.EachKey);
            serving.Dispatcher.PropagatePending();
        }
    }

    public void DropAllData()
    {
        if (IsLater(DropAllData)) return;
        storage.BesideKeys.Clear(isPropagated: true);
        node.Databases.FlushVisible(FreeMode.Later);
        serving.Services.DatabaseChanged(null);
        // The append-only file has the keys, and so has a replica that continues this node's history.
        serving.Services.Propagation.Also(0, 1, PropagationTarget.Always);
        serving.Services.Propagation.Add("FLUSHALL"u8);
    }

    public void UseKeyGroups(GroupStatus status)
    {
        if (!IsLater(() => UseKeyGroups(status))) part.KeyGroups.Use(status);
    }

    public void Log(ClusterLogLevel level, string line, EventKind kind)
    {
        if (level >= ClusterLogLevel.Notice) part.Events.Add(node.Now.Wall, line, kind);
        node.Host.Log(
            level switch
            {
                ClusterLogLevel.Debug => LogLevel.Debug,
                ClusterLogLevel.Verbose => LogLevel.Verbose,
                ClusterLogLevel.Notice => LogLevel.Notice,
                _ => LogLevel.Warning,
            },
            line);
    }

    // In the middle of a script, roles and data stay as they are until it has ended.
    private bool IsLater(Action effect)
    {
        if (!serving.LongScripts.IsServing) return false;
        serving.LongScripts.Later(effect);
        return true;
    }

    private int KeepAliveSeconds => (int)Math.Max(1, node.Options.ClusterNodeTimeoutMs / 1000 * 2);

    private BusLink Add(long id, Link link)
    {
        var bus = new BusLink(node, serving, part, this, id, link);
        link.Owner = bus;
        _links.Add(id, bus);
        return bus;
    }

    private void SaveNext()
    {
        if (_nextSave is not { } version) return;
        // Two writes would share the spare file.
        Invariant.That(!_saving);
        _nextSave = null;
        _saving = true;
        ConfigFile = ConfigFile with { Asked = ConfigFile.Asked + 1 };
        node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = part.ConfigPath,
            OtherPath = part.ConfigPath + ".spare",
            Bytes = ConfigSeal.Encode(part.Machine.DescribeConfig(), storage),
            WhenDone = work => Saved((FileWork)work, version),
        });
    }

    private void Saved(FileWork work, long version)
    {
        // Votes leave when their version is reported as saved.
        Invariant.That(_saving);
        Invariant.That(version <= part.Machine.ConfigVersion);
        _saving = false;
        ConfigFile = StateFiles.AfterWrite(ConfigFile, work);
        if (StateFiles.IsTriedAgain(work, node))
        {
            // Meanwhile nothing leaves that rests on what could not be saved.
            if (node.Now.Monotonic >= _logRetryAt)
            {
                node.Host.Log(LogLevel.Warning, $"Can't update cluster config file {work.Path} now, trying again: {work.Error}");
                _logRetryAt = node.Now.Monotonic + LogRetryMs;
            }

            _nextSave ??= version;
            _saveAgainAt = node.Now.Monotonic + RetrySaveMs;
            return;
        }

        if (work.Fault != FileFault.None)
        {
            node.Host.Log(LogLevel.Warning, $"Fatal: can't update cluster config file {work.Path}: {work.Error}");
            node.Host.Exit(1);
            return;
        }

        part.Saved(version);
        Tick();
    }
}
