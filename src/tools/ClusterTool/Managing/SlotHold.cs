using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>A restore fails if slots get other owners meanwhile. So it holds up the moves that are due. Repairs go on.</summary>
internal static class SlotHold
{
    // If a run is killed, slots move again after this time.
    private const int HoldMs = 3_600_000, StepMs = 60_000, LookEveryMs = 200;

    /// <summary>The command runs in any case, as for a user who may not change the goal.</summary>
    public static int Run(Endpoint member, Credentials credentials, ClusterLog log, Func<int> command)
    {
        var cluster = new ManagedCluster(member, credentials, ClusterLog.Quiet());
        if (cluster.Peek(out _) is not var (found, _)
            || (found.FormerShards == 0 && found.Machines.All(static machine => machine.State == MachineState.Active))) return command();
        long until = Ambient.UnixMs + HoldMs;
        log.Step(">>> Asking the manager to move no slots until this command has ended...");
        // The manager looks at a new goal when its step is over.
        if (!cluster.Amend(goal => goal with { SlotsHeldUntilUnixMs = until })
            || !Polling.Until(() => cluster.Peek(out _) is { Status.Code: not "new-goal" }, StepMs, LookEveryMs))
            log.Warn("*** No manager has confirmed that.");
        try
        {
            return command();
        }
        finally
        {
            if (!cluster.Amend(goal => goal.SlotsHeldUntilUnixMs == until ? goal with { SlotsHeldUntilUnixMs = 0 } : goal))
                log.Warn($"*** To let slots move again: {log.Commands.Tool($"manage {member} resume")}");
        }
    }
}
