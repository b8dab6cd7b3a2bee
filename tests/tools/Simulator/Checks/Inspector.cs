using System;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Checks;

/// <summary>Looks on for all checkers, and collects what nodes count themselves when their processes end.</summary>
public sealed class Inspector : IWatcher
{
    private readonly World _world;
    private readonly FloorCheck _floor;

    public Inspector(World world, Checker checker, Promise promise, int nodeTimeoutMs, Inspector? ofFirstRegion = null)
    {
        _world = world;
        Verdict = ofFirstRegion?.Verdict ?? new Verdict(world);
        Wire = new WireCheck(world, Verdict) { IsDurable = promise.IsDurable };
        Lineage = new Lineage();
        Story = ofFirstRegion?.Story ?? new Story(world);
        Excuses = new Excuses(world, checker, promise, Lineage) { LeaseUs = 1_001L * nodeTimeoutMs };
        Owners = new OwnerWatch(world, Verdict, Story, Excuses, Lineage) { IsDurable = promise.IsDurable };
        if (promise.IsDurable)
            Durable = new DurableWatch(world, Verdict, Story, promise, Lineage, new DurableExcuses(world, checker, Lineage));
        _floor = new FloorCheck(world, Verdict, Lineage);
        Views = new ViewCheck(Verdict);
    }

    public Verdict Verdict { get; }

    public WireCheck Wire { get; }

    public ViewCheck Views { get; }

    public OwnerWatch Owners { get; }

    public Excuses Excuses { get; }

    /// <summary>Null unless the cluster is durable.</summary>
    public DurableWatch? Durable { get; }

    /// <summary>The excuses by which the history is judged.</summary>
    public IExcuses Rulings => Durable is null ? Excuses : Durable.Excuses;

    public Story Story { get; }

    public Lineage Lineage { get; }

    void IWatcher.Stepped(Process process)
    {
        try
        {
            Views.Stepped(process);
            Owners.Stepped(process);
            Durable?.Stepped(process);
            _floor.Stepped(process);
        }
        catch (InvariantFailedException failed)
        {
            Verdict.Violated($"{process.Name} is not valid: {failed.Message}");
        }
    }

    void IWatcher.BusMessageSent(Process from, Socket socket, in BusPacket packet, NodeId sender)
    {
        if (packet.IsLight) return;
        Wire.Sent(from, socket, packet, sender);
        Views.Sent(packet, sender);
        Owners.Sent(from, packet);
    }

    void IWatcher.BusMessageCame(Process to, Link link, in BusPacket packet, NodeId sender)
    {
        if (!packet.IsLight) Views.Came(to, link, packet, sender);
    }

    void IWatcher.BusMessageUnreadable(Process process, bool outgoing)
    {
        if (outgoing) Verdict.Violated($"{process.Name} sent a packet that cannot be read");
    }

    void IWatcher.Ending(Process process)
    {
        Durable?.Ending(process);
        if (process.Occupant is not ClusterOccupant { Cluster: { } cluster } occupant) return;
        Counters counters = _world.Counters;
        ClusterCounters figures = cluster.Counters;
        counters.Count(Counter.ElectionsBegun, figures.Elections);
        counters.Count(Counter.VotesGiven, figures.Votes);
        counters.Count(Counter.EpochCollisions, figures.EpochCollisions);
        counters.Count(Counter.StalePackets, figures.StalePackets);
        counters.Count(Counter.FastSuspicions, figures.FastSuspicions);
        counters.Count(Counter.SlowSuspicions, figures.SlowSuspicions);
        counters.Count(Counter.FullResyncs, occupant.FullResyncs);
        counters.Count(Counter.PartialResyncs, occupant.PartialResyncs);
        for (int i = 0; i < cluster.Nodes.All.Count; i++)
            if (cluster.Nodes.All[i].InHandshake) counters.Count(Counter.HalfDoneHandshakes);
    }

    void IWatcher.NodeThrew(Process process, Exception thrown) => Verdict.Violated($"{process.Name} threw: {thrown}");
}
