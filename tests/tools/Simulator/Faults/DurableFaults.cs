using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>What the operator of durable shards does, and sequences of faults that aim at their records.</summary>
public sealed class DurableFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    // After this time a primary replaces a voter that it does not hear.
    private const long VoterLostUs = 30 * Second;
    private const int LastAppendBytes = 150;

    private DurableOperator Operator => Cluster.Durable!;

    /// <summary>A shard is switched off, and usually on again. Often a node has an accident in the middle of either.</summary>
    public async Task<Mend?> Switch()
    {
        if (Cluster.LogsChanges || AnySeat(Leads) is not { } primary || !Operator.TryBegin(Procedure.Upkeep)) return null;
        Cluster.Inspector.Durable!.Excuses.SwitchesOff(primary.Name);
        Operator.Order(primary, Counter.SwitchedOff, "CLUSTER", "DURABILITY", "OFF");
        if (!OneIn(3) && await Until(() => primary.Shards is { Shard.IsNone: true }, Second))
        {
            await Delay(Random.Below(OneIn(2) ? 20_000 : 2 * Second));
            if (OneIn(2)) return await SwitchOnAfterFailover(primary);
            Cluster.Load.Hurry(Second / 4);
            Operator.Order(primary, Counter.SwitchedOn, "CLUSTER", "DURABILITY", "ON");
            if (OneIn(2)) await Until(() => primary.Shards?.Leading is not null, Second);
        }

        await Delay(Random.Below(OneIn(2) ? 5_000 : 60_000));
        return await Accident(OneIn(3) ? AnySeat() : primary);
    }

    /// <summary>The operator stops a primary, and lets one of its replicas take over with what it has.</summary>
    public Mend? Takeover()
    {
        if (AnySeat(IsReplica) is not { } replica || !Operator.TryBegin(Procedure.Takeover)) return null;
        if (PrimaryOf(replica) is { } primary)
        {
            Tell($"{primary} is killed");
            primary.Process!.Kill();
        }

        Operator.TakeOver(replica);
        return MendBy(Cluster.StartMissing);
    }

    /// <summary>
    /// One member dies early, and the others lose power after more writes. Sometimes a member stays away until the shard is recovered.
    /// </summary>
    public async Task<Mend?> StopShard()
    {
        if (AnySeat(Leads) is not { } primary || !Operator.TryBegin(Procedure.Takeover)) return null;
        List<NodeSeat> shard = ShardOf(primary);
        var processes = new ProcessFaults(Cluster, Random);
        if (shard.Count > 1) await processes.Kill(shard[Random.Below(shard.Count)]);
        Cluster.Load.Hurry(Second);
        await Delay(Random.Below(2 * Second));
        Mend back = processes.CutPower(shard.Where(static seat => seat.IsAlive).Select(static seat => seat.Machine));
        NodeSeat absent = shard[Random.Below(shard.Count)];
        if (shard.Count == 1 || !absent.ShouldRun || OneIn(2)) return back;
        Tell($"{absent.Name} stays away");
        absent.ShouldRun = false;
        await back();
        await World.Timeline.Until(() =>
        {
            Operator.Recovery.Step();
            return shard.Exists(Leads);
        }, 10 * Second, VirtualCluster.LookEveryUs);
        return MendBy(() =>
        {
            absent.ShouldRun = true;
            Cluster.StartMissing();
        });
    }

    /// <summary>A replica loses all its files while all is well, and joins as a new node.</summary>
    public async Task<Mend?> ReplaceMember()
    {
        if (AnySeat(IsReplica) is not { } seat || PrimaryOf(seat) is not { } primary || Cluster.ActiveFaults > 1
            || Operator.Tend() is not null || !Operator.TryBegin(Procedure.Upkeep)) return null;
        Tell($"{seat} is killed, and starts as a new node");
        Cluster.Inspector.Durable!.Withdraws(seat.Name);
        Operator.Replaces(seat, seat.View!.Myself.Id, primary);
        seat.Process!.Kill();
        seat.Folder += "-new";
        await Delay(Random.Below(Second));
        Cluster.StartMissing();
        await World.Timeline.Until(() => seat.View is not null && Operator.Introduce() is null, 5 * Second, VirtualCluster.LookEveryUs);
        return Nothing;
    }

    /// <summary>A replica goes to another shard.</summary>
    public Mend? MoveMember()
    {
        NodeSeat? replica = AnySeat(IsReplica), primary = AnySeat(seat => Leads(seat) && replica is not null && seat != PrimaryOf(replica));
        if (replica is null || primary is null || !Operator.TryBegin(Procedure.Upkeep)) return null;
        Cluster.Inspector.Durable!.Withdraws(replica.Name);
        Operator.Order(replica, null, "CLUSTER", "REPLICATE", primary.View!.Myself.Id.ToString());
        return Nothing;
    }

    /// <summary>
    /// A replica is lost until about when it leaves the in-sync set. It comes back, and about when it enters again its primary is lost.
    /// </summary>
    public async Task<Mend?> ShrinkSet()
    {
        if (AnySeat(IsReplica) is not { } replica || PrimaryOf(replica) is not { } primary) return null;
        NodeId id = replica.View!.Myself.Id;
        bool IsInSync() => primary.Shards?.Leading?.LifeOf(id).IsNone == false;
        Mend back = await Accident(replica, mayPass: false);
        await Until(() => !IsInSync(), OneIn(4) ? NodeTimeoutUs + Random.Below(100_000) : 3 * NodeTimeoutUs);
        Cluster.Load.Hurry(Second / 2);
        await Delay(Random.Below(OneIn(2) ? 5_000 : Second / 2));
        if (OneIn(2))
        {
            Mend lost = await Accident(primary, mayPass: false);
            Tell($"{replica.Name} is back");
            await back();
            return lost;
        }

        Tell($"{replica.Name} is back");
        await back();
        await Until(() => OneIn(2) && (IsInSync() || replica.Shards is not null && replica.Replication.PrimaryLinkUp), 5 * Second);
        Cluster.Load.Hurry(Second / 2);
        await Delay(Random.Below(OneIn(2) ? 5_000 : 200_000));
        return await Accident(primary, mayPass: false);
    }

    /// <summary>A voter is lost until its primary replaces it, and the primary has an accident about then.</summary>
    public async Task<Mend?> LoseVoter()
    {
        if (AnySeat(Leads) is not { Shards.Leading: { } record } primary) return null;
        NodeSeat? voter = AnySeat(seat => seat != primary && seat.View is { } view && record.Voters.Contains(view.Myself.Id));
        if (voter is null || Cluster.Seats.Count <= record.Voters.Length) return null;
        Mend back = await Accident(voter, mayPass: false);
        await Delay(VoterLostUs - Second);
        await Until(() => primary.Shards?.Leading?.Voters.Length != record.Voters.Length, 5 * Second);
        await Delay(Random.Below(20_000));
        Mend lost = await Accident(primary);
        Tell($"{voter.Name} is back");
        await back();
        return lost;
    }

    /// <summary>
    /// The operator changes the persistence of a member for a while. Often its whole shard crashes meanwhile, and the member starts with
    /// its usual options, and with files that are out of date.
    /// </summary>
    public async Task<Mend?> Meddle()
    {
        if (AnySeat() is not { } seat) return null;
        string appendOnly = Cluster.Plan.Log is null ? "no" : "yes", fsync = Cluster.Plan.Log == AppendFsync.Always ? "always" : "everysec";
        string[][] commands =
        [
            ["CONFIG", "SET", "appendonly", "no"], ["CONFIG", "SET", "appendfsync", "no"],
            ["CONFIG", "SET", "appendonly", "yes", "appendfsync", "always"],
        ];
        Cluster.Inspector.Durable!.Withdraws(seat.Name);
        Operator.Order(seat, null, commands[Random.Below(commands.Length)]);
        Operator.AtRest(seat, "CONFIG", "SET", "appendonly", appendOnly, "appendfsync", fsync);
        Cluster.Load.Hurry(Second / 2);
        await Delay(Random.Below(OneIn(2) ? 20_000 : Second));
        if (OneIn(3)) Operator.Order(seat, null, "CONFIG", "SET", "appendonly", appendOnly, "appendfsync", fsync);
        await Delay(Random.Below(OneIn(2) ? 20_000 : Second / 2));
        return await Crash(seat);
    }

    /// <summary>A member loads its data again, which ends its life.</summary>
    public async Task<Mend?> Reload()
    {
        if (AnySeat(OneIn(2) ? IsPrimary : null) is not { } seat) return null;
        Cluster.Inspector.Durable!.Withdraws(seat.Name);
        Operator.Order(seat, null, "DEBUG", "RELOAD");
        await Delay(Random.Below(OneIn(2) ? 20_000 : Second));
        return await Crash(seat);
    }

    /// <summary>A member is killed, and its data files are deleted. Its nodes.conf, its records and its life file stay.</summary>
    public async Task<Mend?> DeleteData()
    {
        if (AnySeat() is not { } seat) return null;
        Cluster.Inspector.Durable!.Withdraws(seat.Name);
        Mend others = await Crash(seat);
        Tell($"{seat} is killed, and its data files are deleted");
        seat.Process!.Kill();
        seat.DeleteData();
        return () => Task.WhenAll(others(), MendBy(Cluster.StartMissing)());
    }

    /// <summary>A member is killed, often with its shard, and a synced bit flips. In the last append, that can look torn.</summary>
    public async Task<Mend?> FlipBit()
    {
        if (AnySeat(static seat => seat.Shards is { Record.Mode: ShardMode.On }) is not { } seat) return null;
        Cluster.Inspector.Durable!.Withdraws(seat.Name);
        Mend others = await Crash(seat);
        seat.Process!.Kill();
        seat.DamagedFiles = DamagedFiles.Wait;
        Disk disk = seat.Machine.Disk;
        string folder = seat.Folder + "/appendonlydir", suffix = OneIn(2) ? ".incr.aof" : "";
        string[] paths = [.. disk.List(folder).Select(name => $"{folder}/{name}")
            .Where(path => path.EndsWith(suffix, StringComparison.Ordinal) && disk.SyncedLength(path) > 0)];
        if (paths.Length > 0)
        {
            string path = paths[Random.Below(paths.Length)];
            DiskFile file = disk.Find(path)!;
            int offset = file.SyncedLength - 1 - Random.Below(OneIn(2) ? file.SyncedLength : Math.Min(file.SyncedLength, LastAppendBytes));
            file.Content[offset] ^= (byte)(1 << Random.Below(8));
            Tell($"{seat} is killed, and a bit flips in byte {offset} of the {file.Length} of {path}");
        }

        return () => Task.WhenAll(others(), MendBy(Cluster.StartMissing)());
    }

    /// <summary>
    /// A successor switches the shard on while its predecessor, and perhaps a sibling, is away. Then they come back, and it is lost.
    /// </summary>
    private async Task<Mend> SwitchOnAfterFailover(NodeSeat former)
    {
        List<NodeSeat> heirs = ShardOf(former).FindAll(seat => seat != former);
        Mend siblingBack = await Accident(heirs.Count > 1 ? heirs[0] : null), formerBack = await Accident(former, mayPass: false);
        Mend back = () => Task.WhenAll(siblingBack(), formerBack());
        if (!await Until(() => heirs.Exists(IsPrimary), 2_000L * Cluster.Plan.NodeTimeoutMs)) return back;
        NodeSeat heir = heirs.Find(IsPrimary) ?? heirs[0];
        await Delay(Random.Below(OneIn(2) ? 20_000 : Second));
        Operator.Order(heir, Counter.SwitchedOn, "CLUSTER", "DURABILITY", "ON");
        await Until(() => Leads(heir), OneIn(4) ? Random.Below(30_000) : Second);
        Cluster.Load.Hurry(Second / 2);
        await Delay(Random.Below(OneIn(2) ? 5_000 : Second / 2));
        Mend heirBack = await Accident(heir);
        Tell($"{former.Name} is back");
        await back();
        await Delay(Random.Below(3_000 * Cluster.Plan.NodeTimeoutMs));
        return heirBack;
    }

    private async Task<Mend> Crash(NodeSeat seat)
    {
        NodeSeat primary = PrimaryOf(seat) ?? seat;
        var processes = new ProcessFaults(Cluster, Random);
        return Random.Below(4) switch
        {
            0 => processes.CutPower(ShardOf(primary).Select(static each => each.Machine)),
            1 => processes.KillShard(primary),
            2 => await Accident(primary),
            _ => Nothing,
        };
    }

    private static bool Leads(NodeSeat seat) => seat.Shards is { Leading.Mode: ShardMode.On };

    private async Task<Mend> Accident(NodeSeat? victim, bool mayPass = true) => (victim is null ? -1 : Random.Below(mayPass ? 4 : 3)) switch
    {
        0 => await new ProcessFaults(Cluster, Random).Kill(victim) is null ? null : MendBy(Cluster.StartMissing),
        1 => new ProcessFaults(Cluster, Random).Pause(victim),
        2 => new NetworkFaults(Cluster, Random).Isolate(victim!.Machine, (CutDirection)Random.Below(3), sparesClients: true),
        _ => null,
    } ?? Nothing;
}
