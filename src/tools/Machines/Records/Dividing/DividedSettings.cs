using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine keeps the settings of its set-up. Those in an invitation or a backup have the present shape.</summary>
internal static class DividedSettings
{
    private const int AnswerMs = 3000;

    /// <param name="machine">The machine.</param>
    /// <param name="goal">Null before the cluster is formed.</param>
    public static MachineSettings Of(MachineDirectory machine, ClusterGoal? goal)
    {
        // During a division, this machine may be ahead of the cluster.
        bool isSharded = goal?.Division is { } division ? Division.IsConverted(division.Stage) : !machine.IsSingleShard;
        return machine.Settings with { IsDivided = machine.Settings.IsSingleShard && isSharded };
    }

    /// <summary>A source does not know of a standby that still waits for machines, and may be divided without it.</summary>
    public static void RequireShapeOfSource(MachineDirectory machine, List<Endpoint> services)
    {
        if (!machine.IsSingleShard || services.Count == 0) return;
        IEnumerable<Endpoint> nodes = services.Select(static at => at with { Port = at.Port - MachineSettings.BusOffset + 1 });
        bool isDivided = QuickCalls.Ask(machine, nodes, AnswerMs, ["CLUSTER", "FACTS", "COPY", ClusterGoal.Entry]).Values
            .Any(static replies => Division.IsConverted(ClusterGoal.Parse(replies[0].Find(ClusterGoal.Entry)?.Text)?.Division?.Stage));
        if (!isDivided) return;
        throw new MachineException("The source has been resharded since this standby was set up as a single shard. On each machine of the "
            + "standby, run 'hexad service stop' and move its directory away. Then repeat 'hexad create --standby-of' and the joins.");
    }
}
