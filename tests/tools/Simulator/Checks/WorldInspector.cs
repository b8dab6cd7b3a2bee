using System;
using System.Collections.Generic;
using System.Runtime.ExceptionServices;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Checks;

/// <summary>
/// Checks each step in a world whose clusters are formed and changed by the real tools. Unlike an <see cref="Inspector"/> it has no plan:
/// nodes are of one cluster if they know each other, and it learns of an operator's takeover from the command that a node receives.
/// </summary>
public sealed class WorldInspector : IWatcher
{
    private readonly Verdict _verdict;
    private readonly WireCheck _wire;
    private readonly ViewCheck _views;
    private readonly CommitCheck _commits;
    private readonly FloorCheck _floor;
    private readonly SpinCheck _spins;
    private readonly Dictionary<Link, byte[]> _unfinishedLines = [];

    public WorldInspector(World world)
    {
        _verdict = new Verdict(world);
        _wire = new WireCheck(world, _verdict) { HasManyClusters = true };
        _views = new ViewCheck(_verdict);
        _spins = new SpinCheck(_verdict);
        _commits = new CommitCheck(world, _verdict);
        _floor = new FloorCheck(world, _verdict, _commits.Lineage);
    }

    /// <summary>Gets the first violation, after each step from then on.</summary>
    public required Action<string> Violated { get; init; }

    public required Action ProcessEnding { get; init; }

    private static ReadOnlySpan<byte> Takeover => "TAKEOVER\r"u8;

    /// <summary>A node is about to get these bytes.</summary>
    public void Receiving(Process process, Link link, ReadOnlySpan<byte> bytes)
    {
        if (link.Kind != LinkKind.Client) return;
        if (_unfinishedLines.Count > 0 && _unfinishedLines.Remove(link, out byte[]? start)) bytes = (byte[])[.. start, .. bytes];
        if (bytes is [.., not (byte)'\n']) _unfinishedLines[link] = bytes[Math.Max(0, bytes.Length - Takeover.Length + 1)..].ToArray();
        if (bytes.IndexOf(Takeover) < 0 || process.Occupant is not ClusterOccupant { Cluster: { } cluster } occupant) return;
        _wire.TookOver(cluster.Myself.Id);
        if (occupant.Shards is { } shards) _commits.Overruled(shards.Shard);
    }

    void IWatcher.Stepped(Process process)
    {
        _wire.Settled();
        _views.Stepped(process);
        _commits.Stepped(process);
        _floor.Stepped(process);
        _spins.Stepped(process);
        if (!_verdict.IsClean) Violated(_verdict.Violations[0]);
    }

    void IWatcher.BusMessageSent(Process from, Socket socket, in BusPacket packet, NodeId sender)
    {
        if (packet.IsLight) return;
        _wire.Sent(from, socket, packet, sender);
        _views.Sent(packet, sender);
    }

    void IWatcher.BusMessageCame(Process to, Link link, in BusPacket packet, NodeId sender)
    {
        if (!packet.IsLight) _views.Came(to, link, packet, sender);
    }

    void IWatcher.BusMessageUnreadable(Process process, bool outgoing)
    {
        if (outgoing) _verdict.Violated($"{process.Name} sent a packet that cannot be read");
    }

    void IWatcher.Ending(Process process)
    {
        _commits.Ending(process);
        ProcessEnding();
    }

    void IWatcher.NodeThrew(Process process, Exception thrown) => ExceptionDispatchInfo.Throw(thrown);
}
