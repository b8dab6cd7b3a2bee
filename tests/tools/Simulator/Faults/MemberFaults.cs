using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>One node lives and answers its peers, but cannot do its work: its disk is sick, or its script does not end.</summary>
public sealed class MemberFaults(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    // shutdown-timeout, and a margin for the disk.
    private const long ShutdownBoundUs = 25 * Second;

    /// <summary>
    /// The directory of a node, or only that of its log, fills, stalls or fails. If it is a replica, its primary often needs a successor.
    /// </summary>
    public async Task<Mend?> Sicken(Ailment ailment)
    {
        if (AnySeat(OneIn(2) ? IsPrimary : null) is not { } seat) return null;
        string folder = seat.Folder + (Cluster.Plan.Log is not null && !OneIn(3) ? "/appendonlydir/" : "/");
        if (!seat.Machine.Disk.Ailments.TryAdd(folder, ailment)) return null;
        Tell($"{folder} of {seat} is {ailment.ToString().ToLowerInvariant()}");
        Mend cure = MendBy(() => seat.Machine.Disk.Ailments.Remove(folder));
        if (PrimaryOf(seat) is not { } primary || OneIn(3)) return cure;
        await Delay(Random.Below(2 * NodeTimeoutUs));
        Mend? lost = OneIn(2) ? new ProcessFaults(Cluster, Random).Stop([primary]) : await new ProcessFaults(Cluster, Random).Kill(primary);
        return async () =>
        {
            await cure();
            await (lost ?? Nothing)();
        };
    }

    /// <summary>
    /// A client's transaction has a script that runs for a minute. The operator ends the node by SHUTDOWN NOSAVE or SIGTERM, or leaves a
    /// durable shard to replace it.
    /// </summary>
    public async Task<Mend?> EndlessScript()
    {
        Tell("a client sends a script that does not end");
        World.EndlessScripts++;
        Cluster.Load.Workload.EndlessSteps = Process.EndlessSteps;
        NodeSeat? Victim() => Cluster.Seats.Find(static seat => seat.Process is { IsInEndlessScript: true });
        await Until(() => Victim() is not null, 5 * Second);
        Cluster.Load.Workload.EndlessSteps = 0;
        if (Victim() is not { Process: { } process } seat)
        {
            World.EndlessScripts--;
            return null;
        }

        Tell($"{seat} runs it");
        World.Counters.Count(Counter.EndlessScripts);
        switch (Random.Below(3))
        {
            case 0:
                Tell($"SHUTDOWN NOSAVE for {seat}");
                process.IsToldNotToSave = true;
                Cluster.Operator.Send(seat.Address, null, "SHUTDOWN", "NOSAVE");
                await AwaitEnd(seat, process, "SHUTDOWN NOSAVE");
                break;
            case 1:
                Tell($"SIGTERM for {seat}");
                process.Terminate();

                // With snapshots alone, a node waits for the script, to save its data.
                if (Cluster.Plan.Persistence != Promise.Snapshots) await AwaitEnd(seat, process, "SIGTERM");
                break;
            default:
                if (Cluster.Plan.IsDurable) await new Availability(Cluster).CheckAfterScript();
                break;
        }

        return () =>
        {
            if (process.IsInEndlessScript && OneIn(2)) process.Kill();
            World.EndlessScripts--;
            return Cluster.StartWhenReplaced();
        };
    }

    private async Task AwaitEnd(NodeSeat seat, Process process, string order)
    {
        bool isAlone = Cluster.ActiveFaults == 1 && Cluster.FlowsSince(World.NowUs);
        if (!await Until(() => process.State == ProcessState.Ended, ShutdownBoundUs) && isAlone)
            Cluster.Verdict.Violated($"{order} has not ended {seat.Name} in its script");
    }
}
