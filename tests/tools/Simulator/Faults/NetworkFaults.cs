using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>Which packets of a machine a partition drops.</summary>
public enum CutDirection
{
    Both,
    Incoming,
    Outgoing,
}

/// <summary>Paths are cut, slow or lossy, and connections break.</summary>
public sealed class NetworkFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    private const int BusPortOffset = 10_000;

    private IEnumerable<(Machine From, Machine To)> Paths =>
        from one in Cluster.Region from other in Cluster.Region where one != other select (one, other);

    public Mend Split()
    {
        List<Machine> side = Cluster.Region.FindAll(_ => OneIn(2));
        Tell($"a partition separates {string.Join(", ", side.Select(NameOf))} from the rest");
        return Cut([.. Paths.Where(path => side.Contains(path.From) != side.Contains(path.To))]);
    }

    public Mend IsolateAny() => Isolate(AnyMachine(), (CutDirection)Random.Below(3));

    /// <summary>A primary is cut off from the other nodes for long enough to be replaced, and its clients still reach it.</summary>
    public async Task<Mend?> IsolatePrimary()
    {
        if (AnySeat(IsPrimary) is not { } primary) return null;
        Mend mend = Isolate(primary.Machine, CutDirection.Both, sparesClients: true);
        await Delay(NodeTimeoutUs);
        Cluster.Load.Hurry(Second);
        await Delay(Second);
        if (Cluster.Plan.IsDurable) await SendScriptsAfterTerm(primary);
        return mend;
    }

    // Once the term has ended, no reply waits for a lease, and only the check of each command keeps a script from the old data.
    private async Task SendScriptsAfterTerm(NodeSeat primary)
    {
        if (!await Until(() => primary.Shards?.Leading is null, 4 * NodeTimeoutUs)) return;
        Cluster.Load.Hurry(3 * Second);
        await Delay(Second);
        Tell($"the term of {primary} has ended, and clients read with long scripts");
        Cluster.Load.Workload.UncheckedSteps = 230_000;
        await Delay(2 * Second);
        Cluster.Load.Workload.UncheckedSteps = 0;
    }

    public Mend Isolate(Machine machine, CutDirection direction, bool sparesClients = false)
    {
        List<Machine> others = Cluster.Region.FindAll(other => Cluster.Machines.Contains(other) || (!sparesClients && OneIn(2)));
        Tell($"{NameOf(machine)} is cut off ({direction})");
        return Cut([.. Paths.Where(path => (path.From == machine && direction != CutDirection.Incoming && others.Contains(path.To))
            || (path.To == machine && direction != CutDirection.Outgoing && others.Contains(path.From)))]);
    }

    public Mend? OneWayCut()
    {
        Machine from = AnyMachine(), to = AnyMachine();
        if (from == to) return null;
        Tell($"nothing passes from {NameOf(from)} to {NameOf(to)}");
        return Cut([(from, to)]);
    }

    public Mend Cut(List<(Machine From, Machine To)> paths)
    {
        foreach ((Machine from, Machine to) in paths) World.Network.Cut(from, to, 1);
        return MendBy(() => paths.ForEach(path => World.Network.Cut(path.From, path.To, -1)));
    }

    public Mend LossyPaths()
    {
        int ppm = 20_000 + Random.Below(280_000);
        Tell($"a third of the paths lose {ppm / 10_000}% of the packets");
        return ChangePaths((path, sign) => path with { LossPpm = path.LossPpm + sign * ppm });
    }

    public Mend SlowPaths()
    {
        int us = 10_000 + Random.Below(400_000);
        Tell($"a third of the paths take {us / 1000} ms longer");
        return ChangePaths((path, sign) => path with
        {
            LatencyUs = path.LatencyUs + sign * us,
            JitterUs = path.JitterUs + sign * us,
            NanosecondsPerByte = path.NanosecondsPerByte + sign * 2_000,
        });
    }

    /// <summary>Some connections deliver nothing, until well after the other faults have been mended.</summary>
    public Mend StalledFlows()
    {
        long untilUs = World.NowUs + Second + Random.Below(10 * NodeTimeoutUs);
        Tell($"a sixth of the connections stall until {untilUs / 1e6:F3} s");
        foreach (Socket socket in Sockets(static _ => true).FindAll(_ => OneIn(6))) Cluster.Stall(socket, untilUs);
        return Nothing;
    }

    public Mend ResetConnections()
    {
        Tell("a quarter of the connections are reset");
        foreach (Socket socket in Sockets(static _ => true).FindAll(_ => OneIn(4))) socket.BreakBothEnds();
        return Nothing;
    }

    public Mend RejectBusPort()
    {
        NodeSeat to = Cluster.Seats[Random.Below(Cluster.Seats.Count)];
        var rule = new RejectRule(AnyMachine(), to.Machine, to.Port + BusPortOffset);
        Tell($"a firewall rejects connections from {NameOf(rule.From)} to the bus of {to}");
        return Reject([rule]);
    }

    public Mend ResetAnyBus() => ResetBus(AnyMachine());

    /// <summary>
    /// A firewall of a machine resets all that has to do with the cluster bus, standing connections too. Clients and replication use other
    /// ports and notice nothing.
    /// </summary>
    public Mend ResetBus(Machine machine)
    {
        Tell($"a firewall resets the bus connections of {NameOf(machine)}");
        foreach (Socket socket in Sockets(static link => link.Kind is LinkKind.BusInbound or LinkKind.BusOutbound))
            if (socket.Owner.Machine == machine && socket.Remote.Address != machine.Address) socket.BreakBothEnds();
        return Reject(
        [
            .. from seat in Cluster.Seats
               from other in Cluster.Region
               where other != seat.Machine && (other == machine || seat.Machine == machine)
               select new RejectRule(other, seat.Machine, seat.Port + BusPortOffset),
        ]);
    }

    private Mend Reject(List<RejectRule> rules)
    {
        World.Network.Rejects.AddRange(rules);
        return MendBy(() => rules.ForEach(rule => World.Network.Rejects.Remove(rule)));
    }

    /// <summary>Applies a change to a third of the paths with the sign 1, and mends it with -1, so that such faults may overlap.</summary>
    private Mend ChangePaths(Func<NetworkPath, int, NetworkPath> change)
    {
        List<(Machine From, Machine To)> paths = [.. Paths.Where(_ => OneIn(3))];
        void Apply(int sign) => paths.ForEach(path =>
            World.Network.Path(path.From, path.To) = change(World.Network.Path(path.From, path.To), sign));
        Apply(1);
        return MendBy(() => Apply(-1));
    }

    private List<Socket> Sockets(Func<Link, bool> fits) =>
    [
        .. Cluster.Seats.Where(static seat => seat.IsAlive).SelectMany(static seat => seat.Process!.Links).Where(fits)
            .Select(static link => link.HostState).OfType<Socket>().Where(static socket => socket.IsOpen),
    ];
}
