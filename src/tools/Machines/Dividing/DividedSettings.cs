using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine keeps the settings of its set-up. Those in an invitation or a backup have the present shape.</summary>
internal static class DividedSettings
{
    /// <param name="machine">The machine.</param>
    /// <param name="goal">Null before the cluster is formed.</param>
    public static MachineSettings Of(MachineDirectory machine, ClusterGoal? goal)
    {
        // During a division, this machine may be ahead of the cluster.
        bool isSharded = goal?.Division is { } division ? Division.IsConverted(division.Stage) : !machine.IsSingleShard;
        return machine.Settings with { IsDivided = machine.Settings.IsSingleShard && isSharded };
    }
}
