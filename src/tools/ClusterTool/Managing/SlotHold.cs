using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Backups, restores and imports fail if slots move meanwhile. So they hold up the moves that are due. Repairs go on.</summary>
internal static class SlotHold
{
    // If a run is killed, slots move again after this time.
    private const int HoldMs = 3_600_000, StepMs = 60_000, LookEveryMs = 200;

    /// <summary>The command runs in any case, as for a user who may not change the goal.</summary>
    public static int Run(Endpoint member, ClusterRequest request, ClusterLog log, Func<int> command)
    {
        var cluster = new ManagedCluster(member, request.Credentials, ClusterLog.Quiet());
        if (cluster.Peek(out _) is not var (found, _)
            || (found.FormerShards == 0 && found.Machines.All(static machine => machine.State == MachineState.Active))) return command();
        // The deadline also identifies the hold, so commands that begin together need different ones.
        long until = Ambient.UnixMs + HoldMs - BitConverter.ToUInt16(Ambient.RandomBytes(sizeof(ushort)));
        log.Step(">>> Asking the manager to move no slots until this command has ended...");
        bool isHeld = cluster.Amend(goal => (goal with { SlotHolds = [.. goal.SlotHolds, until] }).WithoutExpiredHolds(Ambient.UnixMs));
        if (isHeld) AwaitMoves(member, request, log);
        // The manager looks at a new goal when its step is over.
        if (!isHeld || !Polling.Until(() => cluster.Peek(out _) is { Status.Code: not "new-goal" }, StepMs, LookEveryMs))
            log.Warn("*** No manager has confirmed that.");
        try
        {
            return command();
        }
        finally
        {
            if (!cluster.Amend(goal => goal with { SlotHolds = [.. goal.SlotHolds.Where(other => other != until)] }))
                log.Warn($"*** To let slots move again: {log.Commands.Tool($"manage {member} resume")}");
        }
    }

    private static void AwaitMoves(Endpoint member, ClusterRequest request, ClusterLog log)
    {
        using ClusterMap? map = ClusterMap.Load(member, ClusterLog.Quiet(), request.Credentials);
        if (map is not null) _ = new SlotImport(map, log, request).AwaitOthers();
    }
}
