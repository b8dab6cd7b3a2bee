using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>Faults for shards in which a majority commits, so that an in-sync member may lack acknowledged writes.</summary>
public sealed class MajorityFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    /// <summary>A member falls behind. Mostly before the timeout removes it, its shard loses a member, its power, or both.</summary>
    public async Task<Mend?> Lag()
    {
        if (AnySeat(static seat => seat.Shards is { Leading.OmitsOne: true }) is not { } primary) return null;
        List<NodeSeat> shard = ShardOf(primary);
        Mend cure = HoldBack(AnyOf(shard));
        Cluster.Load.Hurry(NodeTimeoutUs);
        await Delay(Random.Below(OneIn(4) ? 2 * NodeTimeoutUs : NodeTimeoutUs / 2));
        Mend back = await Strike(shard);
        if (OneIn(3)) return () => Task.WhenAll(cure(), back());
        await cure();
        return back;
    }

    /// <summary>The operator switches the quorum up to three times, node by node. Often a member lags, and a loss follows.</summary>
    public async Task<Mend?> SwitchQuorum()
    {
        if (AnySeat(IsPrimary) is not { } primary) return null;
        List<NodeSeat> shard = ShardOf(primary);
        Mend cure = OneIn(3) ? Nothing : HoldBack(AnyOf(shard));
        for (int left = 1 + Random.Below(3); left > 0; left--)
        {
            Cluster.Load.Hurry(Second / 2);
            await Delay(Random.Below(NodeTimeoutUs / 3));
            CommitQuorum next = primary.Quorum == CommitQuorum.All ? CommitQuorum.Majority : CommitQuorum.All;
            foreach (NodeSeat seat in Cluster.Seats)
            {
                seat.Quorum = next;
                Cluster.Durable!.OrderQuorum(seat);
                await Delay(Random.Below(5_000));
            }
        }

        await Delay(Random.Below(OneIn(2) ? 20_000 : Second / 4));
        Mend back = await Strike(shard);
        await cure();
        return back;
    }

    /// <summary>The replicas no longer reach the port of their primary, while the bus works. Often a loss follows.</summary>
    public async Task<Mend?> BlockPrimary()
    {
        if (AnySeat(static seat => seat.Shards is { Leading.HasFloor: true }) is not { } primary) return null;
        List<NodeSeat> shard = ShardOf(primary);
        List<RejectRule> rules = [.. shard.Where(seat => seat.Machine != primary.Machine)
            .Select(seat => new RejectRule(seat.Machine, primary.Machine, primary.Address.Port))];
        Tell($"a firewall rejects the connections of the replicas to {primary}");
        World.Network.Rejects.AddRange(rules);
        Mend cure = MendBy(() => rules.ForEach(rule => World.Network.Rejects.Remove(rule)));
        Cluster.Load.Hurry(NodeTimeoutUs);
        await Delay(Random.Below(3 * NodeTimeoutUs));
        Mend back = await Strike(shard);
        return () => Task.WhenAll(cure(), back());
    }

    private NodeSeat AnyOf(List<NodeSeat> seats) => seats[Random.Below(seats.Count)];

    private Mend HoldBack(NodeSeat seat)
    {
        Disk disk = seat.Machine.Disk;
        string folder = seat.Folder + "/appendonlydir/";
        switch (Random.Below(3))
        {
            case 0 when IsReplica(seat):
                return new ProcessFaults(Cluster, Random).Pause(seat) ?? Nothing;
            case 1 when disk.Ailments.TryAdd(folder, Ailment.Stalled):
                Tell($"{folder} of {seat} is stalled");
                return MendBy(() => disk.Ailments.Remove(folder));
            default:
                disk.Slowness = 10 + Random.Below(90);
                Tell($"the disk of {NameOf(seat.Machine)} is {disk.Slowness} times slower");
                return MendBy(() => disk.Slowness = 1);
        }
    }

    private async Task<Mend> Strike(List<NodeSeat> shard)
    {
        var processes = new ProcessFaults(Cluster, Random);
        NodeSeat victim = (OneIn(2) ? shard.Find(IsPrimary) : null) ?? AnyOf(shard);
        switch (Random.Below(6))
        {
            case 0 when victim.IsAlive:
                return await processes.Kill(victim) ?? Nothing;
            case 1:
                return new NetworkFaults(Cluster, Random).Isolate(victim.Machine, (CutDirection)Random.Below(3), sparesClients: true);
            case 2 or 3:
                Mend back = processes.CutPower(shard.Select(static seat => seat.Machine));
                if (OneIn(3)) return back;
                Tell($"the data files of {victim} are deleted");
                Cluster.Inspector.Durable!.Withdraws(victim.Name);
                victim.DeleteData();
                return back;
            default:
                return Nothing;
        }
    }
}
