using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>Processes and machines die, stop and hang.</summary>
public sealed class ProcessFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    public Task<Mend?> KillAny() => Kill(AnySeat());

    public Task<Mend?> KillPrimary() => Kill(AnySeat(IsPrimary));

    public async Task<Mend?> Kill(NodeSeat? seat)
    {
        if (seat is not { IsAlive: true, Process: { } process }) return null;
        if (OneIn(2)) await WaitForDisk(process);
        Tell($"{seat} is killed");
        process.Kill();
        return Cluster.StartWhenReplaced;
    }

    /// <summary>A supervisor starts a primary again before anybody is elected.</summary>
    public async Task<Mend?> QuickRestart()
    {
        if (AnySeat(IsPrimary) is not { } seat) return null;
        await Restart(seat, cutsPower: OneIn(2));
        return Cluster.StartWhenReplaced;
    }

    public async Task<Mend?> PowerFailure()
    {
        Machine machine = AnyMachine();
        if (OneIn(2) && machine.Processes.Count > 0) await WaitForDisk(machine.Processes[Random.Below(machine.Processes.Count)]);
        if (!machine.IsOn) return null;
        CutPower([machine]);
        return () =>
        {
            if (!machine.IsOn) machine.SwitchOn();
            return Cluster.StartWhenReplaced();
        };
    }

    /// <summary>No node of a shard survives, so its files decide what is left.</summary>
    public Mend? ShardPowerFailure() =>
        AnySeat(IsPrimary) is { } primary ? CutPower(ShardOf(primary).Select(static seat => seat.Machine)) : null;

    public Mend? KillAnyShard() => AnySeat(IsPrimary) is { } primary ? KillShard(primary) : null;

    public Mend KillShard(NodeSeat primary)
    {
        List<NodeSeat> shard = ShardOf(primary);
        Tell($"{string.Join(" and ", shard)} are killed");
        shard.ForEach(static seat => seat.Process!.Kill());
        return MendBy(Cluster.StartMissing);
    }

    /// <summary>A primary whose disk is slow dies in the middle of a script, if it can while writes still wait for the disk.</summary>
    public async Task<Mend?> CrashInScript()
    {
        if (AnySeat(IsPrimary) is not { Process: { } process } seat) return null;
        Tell($"the disk of {seat} is slow until it runs a long script");
        seat.Machine.Disk.Slowness = 50;
        Cluster.Load.Hurry(4 * Second);
        bool isReached = await Until(() => process.IsInScript && process.IsWriting, 3 * Second)
            || await Until(() => process.IsInScript, Second);
        await Delay(Random.Below(20_000));
        if (isReached && seat.Machine.IsOn) await Restart(seat, cutsPower: !OneIn(4));
        seat.Machine.Disk.Slowness = 1;
        return isReached ? Cluster.StartWhenReplaced : null;
    }

    public Mend KillEverything()
    {
        Tell("all nodes are killed");
        foreach (NodeSeat seat in Cluster.Seats) seat.Process!.Kill();
        return MendBy(Cluster.StartMissing);
    }

    public Mend PowerFailureEverywhere() => CutPower(Cluster.Machines);

    public Mend? StopAny() => AnySeat() is { } seat ? Stop([seat]) : null;

    public Mend? StopEverything() => Cluster.Seats.FindAll(static seat => seat.IsAlive) is [_, ..] living ? Stop(living) : null;

    public async Task<Mend?> RollingRestart()
    {
        foreach (NodeSeat seat in Cluster.Seats)
        {
            if (!seat.IsRunning) continue;
            Mend start = Stop([seat]);
            await Delay(Random.Below(Second));
            await start();
            await World.Timeline.Until(Cluster.IsConverged, Second + Random.Below(10 * Second), VirtualCluster.LookEveryUs);
        }

        return MendBy(Cluster.StartMissing);
    }

    public Mend? PauseAny() => Pause(AnySeat());

    public Mend? Pause(NodeSeat? seat)
    {
        if (seat is not { IsRunning: true, Process: { } process }) return null;
        Tell($"{seat} is paused");
        process.Pause();
        return MendBy(process.Resume);
    }

    /// <summary>Pauses a primary and its replicas together, and resumes the replicas later: what waits in their sockets is old.</summary>
    public async Task<Mend?> PauseShard()
    {
        if (AnySeat(static seat => seat.IsRunning && IsPrimary(seat)) is not { Process: { } primary } seat) return null;
        List<Mend?> resumes = ShardOf(seat).ConvertAll(Pause);
        await Delay(NodeTimeoutUs / 2 + Random.Below(3 * NodeTimeoutUs));
        if (!OneIn(4))
        {
            Tell($"{seat.Name} is resumed");
            primary.Resume();
        }

        await Delay(Random.Below(3 * NodeTimeoutUs));
        return () => Task.WhenAll(resumes.OfType<Mend>().Select(static resume => resume()));
    }

    /// <summary>Waits for a time at which the process writes to its disk.</summary>
    private async Task WaitForDisk(Process process)
    {
        await Until(() => process.IsWriting, Second / 4);
        await Delay(Random.Below(2_000));
    }

    private async Task Restart(NodeSeat seat, bool cutsPower)
    {
        Tell(cutsPower ? $"{NameOf(seat.Machine)} loses power, and is back at once" : $"{seat} is killed, and started again at once");
        if (cutsPower) seat.Machine.PowerFailure();
        else seat.Process!.Kill();
        await Delay(Random.Below(100_000));
        if (!seat.Machine.IsOn) seat.Machine.SwitchOn();
        if (!seat.IsAlive && seat.ShouldRun) Cluster.Start(seat);
    }

    public Mend CutPower(IEnumerable<Machine> machines)
    {
        Machine[] running = [.. machines.Distinct().Where(static machine => machine.IsOn)];
        foreach (Machine machine in running) Tell($"{NameOf(machine)} loses power");
        foreach (Machine machine in running) machine.PowerFailure();
        return MendBy(Cluster.SwitchOnAll);
    }

    public Mend Stop(List<NodeSeat> seats)
    {
        Tell($"SIGTERM for {string.Join(", ", seats)}");
        List<Process> stopping = seats.ConvertAll(static seat => seat.Process!);
        seats.ForEach(static seat => seat.ShouldRun = false);
        stopping.ForEach(static process => process.Terminate());
        return async () =>
        {
            stopping.ForEach(static process => process.Resume());
            await Until(() => stopping.TrueForAll(static process => process.State == ProcessState.Ended), 30 * Second);
            stopping.ForEach(static process => process.Kill());
            seats.ForEach(static seat => seat.ShouldRun = true);
            Cluster.StartMissing();
        };
    }
}
