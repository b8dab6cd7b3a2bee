using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;

namespace Hexad.Simulator.Scale;

/// <summary>
/// Shows what the size of a cluster costs. Half of the nodes are primaries, each with a replica, and all options are the defaults. The
/// cluster is formed as the cluster tool does it, stays idle, and then loses a third of its primaries at once.
/// </summary>
public sealed class LargeCluster
{
    /// <summary>The limits of the size: a third of the primaries must be one at least, and the memory grows with the square.</summary>
    public const int FewestNodes = 6, MostNodes = 2_000;

    private const long EpochMs = 1_800_000_000_000;
    private const int SettlesMs = 10_000;
    private const int IdleMs = 30_000;
    private const int LimitMs = 120_000;
    private const int LookEveryMs = 5;

    private readonly TextWriter _output;
    private readonly int _primaries;
    private long _nowMs = 1_000_000;

    public LargeCluster(int nodes, ulong seed, TextWriter output)
    {
        var random = new SeededRandom(seed);
        (_output, _primaries) = (output, nodes / 2);
        for (int i = 0; i < _primaries * 2; i++) Nodes.Add(new BareNode(this, i, random));
    }

    /// <summary>Gets what the nodes log.</summary>
    public TextWriter? Log { get; init; }

    internal List<BareNode> Nodes { get; } = [];

    internal StepTime Time => new((EpochMs + _nowMs) * 1000, _nowMs * 1000);

    /// <summary>Prints the figures. Returns 1 if the cluster does not form or does not recover.</summary>
    public int Play()
    {
        try
        {
            Form();
            Idle();
            LoseAThird();
            return 0;
        }
        catch (TimeoutException late)
        {
            _output.WriteLine(late.Message);
            return 1;
        }
    }

    private void Form()
    {
        foreach (BareNode node in Nodes) node.Machine.Start(Time, null, out _);
        long startMs = _nowMs;
        for (int i = 0; i < Nodes.Count; i++)
        {
            (int, int) slots = (i * SlotIndex.Count / _primaries, ((i + 1) * SlotIndex.Count / _primaries) - 1);
            long epoch = i + 1;
            if (i < _primaries) Order(Nodes[i], op => op.AddSlots([slots]));
            Order(Nodes[i], op => op.SetConfigEpoch(epoch));
            if (i > 0) Order(Nodes[i], static op => op.Meet(BareNode.Address, BareNode.FirstPort));
        }

        Await("all nodes know each other", machine => machine.Nodes.Count == Nodes.Count && machine.Size == _primaries);
        long metMs = _nowMs - startMs;
        for (int i = _primaries; i < Nodes.Count; i++)
        {
            string primary = Nodes[i - _primaries].Machine.Myself.Id.ToString();
            Order(Nodes[i], op => op.Replicate(primary));
        }

        Await("all nodes know all replicas", machine => machine.IsHealthy && machine.Nodes.All.Count(IsFollowing) == _primaries);
        Print($"{Nodes.Count} nodes, {_primaries} of them primaries");
        Print($"form: all know each other after {metMs} ms, and all replicas after {_nowMs - startMs} ms");
        PrintTraffic("  each node has sent", Nodes, new Dictionary<BareNode, (long, long)>(), seconds: 1);
    }

    private void Idle()
    {
        Run(SettlesMs);
        Dictionary<BareNode, (long, long)> before = Sent();
        Run(IdleMs);
        PrintTraffic("idle: each second, a primary sends", Nodes[.._primaries], before, IdleMs / 1000);
        PrintTraffic("      and a replica", Nodes[_primaries..], before, IdleMs / 1000);
    }

    private void LoseAThird()
    {
        Dictionary<BareNode, (long, long)> before = Sent();
        int lost = _primaries / 3;
        long startMs = _nowMs;
        foreach (BareNode node in Nodes[..lost]) node.Kill();
        List<BareNode> successors = Nodes.GetRange(_primaries, lost);
        Await("all are replaced", machine => machine.IsHealthy && machine.Size == _primaries && successors.TrueForAll(
            successor => machine.Nodes.Find(successor.Machine.Myself.Id)!.ServesSlots));
        long elections = Nodes.Sum(static node => node.Machine.Counters.Elections);
        Print($"kill {lost} primaries: all nodes serve again after {_nowMs - startMs} ms and {elections} elections");
        PrintTraffic("  each node has sent", Nodes[lost..], before, seconds: 1);
    }

    private static bool IsFollowing(ClusterNode node) => node.Primary is not null && node.IsInTouch;

    private void Order(BareNode node, Func<Operator, string?> command)
    {
        if (node.Machine.Operate(Time, command) is { } error) throw new InvalidOperationException(error);
    }

    /// <summary>Lets time pass until something holds for all living nodes at once.</summary>
    private void Await(string what, Func<ClusterMachine, bool> holds)
    {
        long endMs = _nowMs + LimitMs;
        BareNode? behind = Nodes[^1];
        while (behind is not null)
        {
            if (_nowMs >= endMs) throw new TimeoutException($"Waited {LimitMs} ms in vain until {what}.");
            Run(LookEveryMs);
            if (holds(behind.Machine)) behind = Nodes.Find(node => node.IsAlive && !holds(node.Machine));
        }
    }

    private void Run(int ms)
    {
        for (int left = ms; left > 0; left--)
        {
            _nowMs++;
            foreach (BareNode node in Nodes) node.Step();
        }
    }

    private Dictionary<BareNode, (long, long)> Sent() =>
        Nodes.ToDictionary(static node => node, static node => (node.SentPackets, node.SentBytes));

    private void PrintTraffic(string what, List<BareNode> nodes, Dictionary<BareNode, (long Packets, long Bytes)> before, int seconds)
    {
        double packets = nodes.Average(node => node.SentPackets - before.GetValueOrDefault(node).Packets) / seconds;
        double bytes = nodes.Average(node => node.SentBytes - before.GetValueOrDefault(node).Bytes) / seconds;
        Print($"{what} {packets:F1} messages, {bytes / 1000:F1} KB");
    }

    private void Print(FormattableString line) => _output.WriteLine(line.ToString(CultureInfo.InvariantCulture));
}
