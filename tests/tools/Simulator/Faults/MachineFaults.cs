using System;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>Disks and clocks go wrong.</summary>
public sealed class MachineFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    // The most by which a time daemon changes the speed of a clock.
    private const int MaxSlewPpm = 500;

    // The reads of a durable shard assume that the rates of two clocks differ by less than a tenth.
    private const int MaxLeaseDriftPpm = 47_000;

    public Mend SlowDisk()
    {
        Machine machine = AnyMachine();
        machine.Disk.Slowness = 10 + Random.Below(500);
        Tell($"the disk of {NameOf(machine)} is {machine.Disk.Slowness} times slower");
        return MendBy(() => machine.Disk.Slowness = 1);
    }

    public Mend FullDisk()
    {
        Machine machine = AnyMachine();
        machine.Disk.CapacityBytes = machine.Disk.UsedBytes + Random.Below(2_000);
        Tell($"the disk of {NameOf(machine)} is full");
        return MendBy(() => machine.Disk.CapacityBytes = long.MaxValue);
    }

    public Mend SyncErrors()
    {
        Machine machine = AnyMachine();
        machine.Disk.SyncErrorPermille = 100 + Random.Below(901);
        Tell($"{machine.Disk.SyncErrorPermille / 10}% of the syncs fail on {NameOf(machine)}");
        return MendBy(() => machine.Disk.SyncErrorPermille = 0);
    }

    /// <summary>
    /// A drive that lied about a sync leaves half of a nodes.conf. A node that starts on it must refuse, or it has forgotten what it
    /// promised; the operator then puts the file back from a copy.
    /// </summary>
    public Mend? TornConfig()
    {
        Machine machine = AnyMachine();
        if (!machine.IsOn || machine.Disk.TornPath is not null) return null;
        Tell($"{NameOf(machine)} loses power, and its drive tears a nodes.conf");
        machine.Disk.LiesAboutSync = true;
        machine.PowerFailure();
        return async () =>
        {
            if (!machine.IsOn) machine.SwitchOn();
            await Cluster.StartWhenReplaced();
            string torn = machine.Disk.TornPath ?? "";
            if (Cluster.Seats.Find(each => each.Machine == machine && torn.StartsWith(each.Folder + "/", StringComparison.Ordinal))
                is not { } seat) return;
            await Until(() => seat.View is not null || !seat.IsAlive, 10 * Second);
            if (seat.View is not null) Cluster.Verdict.Violated($"{seat.Name} trusts a torn {torn}");
            else if (seat.Process!.ExitCode == 1) World.Counters.Count(Counter.RefusedTornConfigs);
            machine.Disk.RestoreTorn();
            Cluster.StartMissing();
        };
    }

    /// <summary>The wall clock jumps, and usually jumps back.</summary>
    public Mend ClockStep()
    {
        Machine machine = AnyMachine();
        long byUs = (OneIn(2) ? 1 : -1) * Random.Below(Random.Below(3) switch { 0 => Second, 1 => 10 * Second, _ => 7200 * Second });
        Tell($"the wall clock of {NameOf(machine)} jumps by {byUs / 1e6:F3} s");
        Cluster.StepWallClock(machine, byUs);
        return OneIn(4) ? Nothing : MendBy(() => Cluster.StepWallClock(machine, -byUs));
    }

    public Mend ClockDrift()
    {
        int ppm = Cluster.Plan.IsDurable ? MaxLeaseDriftPpm : MaxSlewPpm;
        Tell($"from now on each clock is {ppm} ppm too fast or too slow");
        Cluster.NoteClocks();
        foreach (Machine machine in Cluster.Region) machine.SetDrift(OneIn(2) ? ppm : -ppm);
        return Nothing;
    }
}
