using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Scale;

/// <summary>
/// The cluster machine of a node without the rest of it, so that a thousand fit into one process. A packet takes one millisecond, a save of
/// nodes.conf two, and computing takes no time. A replica is in sync while its primary lives.
/// </summary>
internal sealed class BareNode : IClusterEffects, IClusterNeighbours
{
    public const string Address = "10.0.0.1";
    public const int FirstPort = 7_000;

    private const int BusOffset = 10_000;
    private const int SaveMs = 2;
    private const int AcceptsPerMs = 4;

    private readonly LargeCluster _cluster;
    private readonly Queue<Input> _inputs = new();
    private readonly Queue<(long DueMs, BareNode From, long Link)> _connecting = new();

    // The other end of each link, by its number.
    private readonly List<(BareNode? Node, long Link)> _ends = [];
    private (long DueMs, long Version)? _saving;
    private long? _nextSave;
    private BareNode? _primary;
    private ReplicationId _history;

    public BareNode(LargeCluster cluster, int index, SeededRandom random)
    {
        _cluster = cluster;
        _history = new ReplicationId(random.Id());
        Machine = new ClusterMachine(new NodeOptions { Port = FirstPort + index }, new SeededRandom(random.Next()), this, this);
    }

    private enum InputKind
    {
        Packet,
        Up,
        Refused,
        Down,
    }

    public ClusterMachine Machine { get; }

    public bool IsAlive { get; private set; } = true;

    public long SentPackets { get; private set; }

    public long SentBytes { get; private set; }

    public ReplicationStatus Replication => new(_history, default, PrimaryLinkUp: _primary is { IsAlive: true }, DataAgeMs: 0,
        HasData: _primary is not null, PrimaryRefuses: _primary is { IsAlive: false });

    public bool HasNoKeys => true;

    /// <summary>One millisecond.</summary>
    public void Step()
    {
        if (!IsAlive) return;
        StepTime time = _cluster.Time;
        long nowMs = time.Monotonic.Value;
        if (time.Monotonic >= Machine.LeaseEnd) Machine.LeaseEnded(time);
        if (_saving is { } save && save.DueMs <= nowMs)
        {
            (_saving, _nextSave) = (_nextSave is { } next ? (nowMs + SaveMs, next) : null, null);
            Machine.ConfigSaved(time, save.Version);
        }

        for (int left = AcceptsPerMs; left > 0 && _connecting.TryPeek(out var first) && first.DueMs <= nowMs; left--)
            Accept(_connecting.Dequeue().From, first.Link);
        while (_inputs.TryPeek(out Input input) && input.DueMs <= nowMs) Take(_inputs.Dequeue());
        if (time.Monotonic >= Machine.NextTick) Machine.Tick(time);
    }

    /// <summary>The process ends: its kernel closes the connections, and refuses new ones.</summary>
    public void Kill()
    {
        IsAlive = false;
        foreach ((BareNode? node, long link) in _ends) node?.Post(InputKind.Down, link);
        foreach ((_, BareNode from, long link) in _connecting) from.Post(InputKind.Refused, link);
    }

    public long KeysIn(SlotIndex slot) => 0;

    public void Connect(long link, string address, int port)
    {
        BareNode target = _cluster.Nodes[port - BusOffset - FirstPort];
        if (target.IsAlive) target._connecting.Enqueue((_cluster.Time.Monotonic.Value + 1, this, link));
        else Post(InputKind.Refused, link);
    }

    public void Close(long link)
    {
        if (link >= _ends.Count) return;
        (BareNode? node, long other) = _ends[(int)link];
        node?.Post(InputKind.Down, other);
        _ends[(int)link] = default;
    }

    public void Send(long link, byte[] packet)
    {
        (SentPackets, SentBytes) = (SentPackets + 1, SentBytes + packet.Length);
        (BareNode? node, long other) = _ends[(int)link];
        node?.Post(InputKind.Packet, other, packet);
    }

    public void SaveConfig(long version, bool isUrgent)
    {
        if (_saving is null) _saving = (_cluster.Time.Monotonic.Value + SaveMs, version);
        else _nextSave = version;
    }

    public void ReplicateFrom(NodeId primary, string address, int port)
    {
        _primary = _cluster.Nodes[port - FirstPort];
        _history = _primary._history;
    }

    public void BecomePrimary() => _primary = null;

    public void PauseWrites(MonotonicMs until) => throw Unexpected();

    public void ResumeWrites() => throw Unexpected();

    public void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool sharded) => throw Unexpected();

    public void SlotsTaken(SlotSet slots, ulong epoch) => throw Unexpected();

    public void SlotsCertain() => throw Unexpected();

    public void DropSlots(IReadOnlyList<SlotIndex> slots) => throw Unexpected();

    public void DropAllData() => throw Unexpected();

    public void Log(ClusterLogLevel level, string line, EventKind kind)
    {
        if (level >= ClusterLogLevel.Notice) _cluster.Log?.WriteLine($"{_cluster.Time.Monotonic.Value} {Machine.Myself.Port} {line}");
    }

    private static InvalidOperationException Unexpected() => new("Nothing hands over, moves or publishes in this cluster.");

    private void Accept(BareNode from, long link)
    {
        if (!from.IsAlive || from.Machine.FindLink(link) is null) return;
        long mine = Machine.Accept(_cluster.Time, Address, Address);
        SetEnd(mine, from, link);
        from.SetEnd(link, this, mine);
        from.Post(InputKind.Up, link);
    }

    private void SetEnd(long link, BareNode node, long other)
    {
        while (_ends.Count <= link) _ends.Add(default);
        _ends[(int)link] = (node, other);
    }

    private void Post(InputKind kind, long link, byte[]? packet = null)
    {
        if (IsAlive) _inputs.Enqueue(new Input(_cluster.Time.Monotonic.Value + 1, kind, link, packet));
    }

    private void Take(Input input)
    {
        StepTime time = _cluster.Time;
        if (input.Kind == InputKind.Packet) Machine.Receive(time, input.Link, input.Packet);
        else if (input.Kind == InputKind.Up) Machine.LinkUp(time, input.Link);
        else if (input.Kind == InputKind.Refused) Machine.LinkRefused(time, input.Link, LinkRefusal.Refused);
        else Machine.LinkDown(time, input.Link);
    }

    private readonly record struct Input(long DueMs, InputKind Kind, long Link, byte[]? Packet);
}
