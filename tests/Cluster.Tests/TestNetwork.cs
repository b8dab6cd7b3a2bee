using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>
/// Virtual time and a network in memory: deterministic, single-threaded, one millisecond from node to node. A link is a
/// pair of ends, in order as TCP keeps it.
/// </summary>
internal sealed class TestNetwork
{
    private const long EpochMs = 1_800_000_000_000;

    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly HashSet<(int, int)> _cut = [];
    private readonly Dictionary<(TestNode Node, long Link), (TestNode Node, long Link)> _ends = [];
    private readonly Dictionary<(TestNode Node, long Link), SelfDescription> _descriptions = [];
    private long _order;

    public const int DelayMs = 1;
    public const int TickMs = 20;

    public TestNetwork() => NowMs = 1_000_000;

    public List<TestNode> Nodes { get; } = [];
    public long NowMs { get; private set; }
    public StepTime Time => new((EpochMs + NowMs) * 1000, NowMs * 1000);

    /// <summary>Connections to this port are answered with a refusal when they come from that node.</summary>
    public HashSet<(int From, int To)> Rejects { get; } = [];

    /// <summary>Is shown every packet that leaves, in its full form: from whom, to whom.</summary>
    public Action<TestNode, TestNode, byte[]>? Passing { get; set; }

    public TestNode Add(Action<NodeOptions>? change = null)
    {
        var node = new TestNode(this, Nodes.Count);
        node.Options.ClusterNodeTimeoutMs = 2_000;
        change?.Invoke(node.Options);
        Nodes.Add(node);
        node.Boot();
        return node;
    }

    public void At(long delayMs, Action action) => _events.Enqueue(action, (NowMs + delayMs, _order++));

    /// <summary>Lets time pass.</summary>
    public void Run(long ms)
    {
        long end = NowMs + ms;
        while (_events.TryPeek(out Action? action, out (long At, long Order) when) && when.At <= end)
        {
            _events.Dequeue();
            NowMs = when.At;
            action();
        }

        NowMs = end;
    }

    /// <summary>Lets time pass until something holds; the time that took, or -1 if it did not within the limit.</summary>
    public long RunUntil(Func<bool> done, long limitMs)
    {
        long start = NowMs;
        while (NowMs - start <= limitMs)
        {
            if (done()) return NowMs - start;
            Run(1);
        }

        return -1;
    }

    /// <summary>Nothing passes between two nodes any more, in either direction.</summary>
    public void Cut(TestNode a, TestNode b)
    {
        _cut.Add((a.Index, b.Index));
        _cut.Add((b.Index, a.Index));
    }

    public void Isolate(TestNode node)
    {
        foreach (TestNode other in Nodes)
        {
            if (other != node) Cut(node, other);
        }
    }

    public void Heal() => _cut.Clear();

    /// <summary>A firewall on a node's machine resets all that has to do with the cluster bus, until <see cref="OpenBus"/>.</summary>
    public void ResetBus(TestNode node)
    {
        foreach (TestNode other in Nodes)
        {
            if (other == node) continue;
            Rejects.Add((other.Index, node.Index));
            Rejects.Add((node.Index, other.Index));
        }

        foreach ((TestNode owner, long link) in new List<(TestNode, long)>(_ends.Keys))
        {
            if (owner != node) continue;
            Close(owner, link);
            owner.Machine.LinkDown(Time, link);
        }
    }

    public void OpenBus() => Rejects.Clear();

    internal void Connect(TestNode from, long link, int port)
    {
        TestNode? to = Nodes.Find(node => node.BusPort == port);
        At(DelayMs, () =>
        {
            if (to is not null && _cut.Contains((from.Index, to.Index))) return;
            if (to is not { IsUp: true } || Rejects.Contains((from.Index, to.Index)))
            {
                Deliver(from, () => from.Machine.LinkRefused(Time, link, LinkRefusal.Refused));
                return;
            }

            // Of a stopped process too: its kernel accepts connections, and keeps what comes on them.
            long other = to.Machine.Accept(Time, TestNode.Address, TestNode.Address);
            _ends[(from, link)] = (to, other);
            _ends[(to, other)] = (from, link);
            Deliver(from, () => from.Machine.LinkUp(Time, link));
        });
    }

    internal void Send(TestNode from, long link, byte[] packet)
    {
        if (!_ends.TryGetValue((from, link), out (TestNode Node, long Link) end)) return;
        (from.SentPackets, from.SentBytes) = (from.SentPackets + 1, from.SentBytes + packet.Length);
        byte[] full = Expand(from, link, packet);
        Passing?.Invoke(from, end.Node, full);
        At(DelayMs, () =>
        {
            if (_cut.Contains((from.Index, end.Node.Index))) return;
            Deliver(end.Node, () =>
            {
                if (_ends.ContainsKey((end.Node, end.Link))) end.Node.Machine.Receive(Time, end.Link, packet);
            });
        });
    }

    private byte[] Expand(TestNode from, long link, byte[] bytes)
    {
        Assert.Equal(PacketFault.None, BusPacket.TryRead(bytes, out BusPacket packet));
        if (!packet.IsShort && PacketTypes.IsGossip(packet.Type)) _descriptions[(from, link)] = SelfDescription.Of(packet)!;
        if (!packet.IsShort || Passing is null) return bytes;
        byte[] full = [];
        Assert.True(_descriptions[(from, link)].TryExpand(packet, ref full, out _));
        return full;
    }

    internal void Close(TestNode from, long link)
    {
        if (!_ends.Remove((from, link), out (TestNode Node, long Link) end)) return;
        At(DelayMs, () =>
        {
            if (_cut.Contains((from.Index, end.Node.Index))) return;
            Deliver(end.Node, () =>
            {
                if (_ends.Remove((end.Node, end.Link))) end.Node.Machine.LinkDown(Time, end.Link);
            });
        });
    }

    /// <summary>The process is gone, the machine is not: its kernel closes what it had open.</summary>
    internal void CloseAll(TestNode node)
    {
        foreach ((TestNode owner, long link) in new List<(TestNode, long)>(_ends.Keys))
        {
            if (owner == node) Close(node, link);
        }
    }

    private static void Deliver(TestNode node, Action action)
    {
        if (node.IsSilent) node.Waiting.Enqueue(action);
        else if (node.IsUp)
        {
            node.BeginIteration();
            action();
        }
    }
}
