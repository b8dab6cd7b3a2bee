using System;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Backups, restores and imports fail if slots move meanwhile. So they hold up all moves. Repairs go on.</summary>
internal static class SlotHold
{
    private const int StepMs = 60_000, LookEveryMs = 200;

    /// <summary>The command runs in any case, as for a user who may not change the goal.</summary>
    public static int Run(Endpoint member, ClusterRequest request, ClusterLog log, Func<int> command)
    {
        var cluster = new ManagedCluster(member, request.Credentials, ClusterLog.Quiet());
        if (cluster.Peek(out _) is null) return command();
        long id = BitConverter.ToUInt32(Ambient.RandomBytes(sizeof(uint))) % SlotLease.PeriodMs;
        bool isMoveDue = false;
        // While no move is due, none can be under way, and the manager sees the hold before it begins one.
        bool isHeld = cluster.AmendHolds((goal, unixMs) =>
        {
            isMoveDue = goal.FormerShards > 0 || goal.Machines.Any(static machine => machine.State != MachineState.Active);
            return isMoveDue ? goal.SlotHolds : WithHold(goal, id, unixMs).SlotHolds;
        });
        if (isMoveDue)
        {
            log.Step(">>> Asking the manager to move no slots until this command has ended...");
            isHeld = cluster.Amend((goal, unixMs) => WithHold(goal, id, unixMs));
        }

        using var ended = new CancellationTokenSource();
        Task<bool> renewal = Ambient.Start(() => Renew(member, request.Credentials, id, ended.Token));
        try
        {
            if (isHeld && isMoveDue) AwaitMoves(member, request, log);
            if (isMoveDue && !(isHeld && AwaitManager(cluster))) log.Warn("*** No manager has confirmed that.");
            else if (!isHeld) log.Warn("*** The slots could not be held in place. Let no machine join or leave meanwhile.");
            return command();
        }
        finally
        {
            ended.Cancel();
            if (!Ambient.ResultOf(renewal)) log.Warn("*** The last request to keep the slots in place has failed.");
            if (!cluster.AmendHolds((goal, _) => goal.SlotHolds.Where(hold => hold.Id != id)))
                log.Warn($"*** To let slots move again: {log.Commands.Tool($"manage {member} resume")}");
        }
    }

    private static ClusterGoal WithHold(ClusterGoal goal, long id, long unixMs) =>
        (goal with { SlotHolds = [.. goal.SlotHolds, SlotLease.Beginning(id, unixMs)] }).WithoutExpiredHolds(unixMs);

    // The manager looks at a new goal when its step is over.
    private static bool AwaitManager(ManagedCluster cluster) =>
        Polling.Until(() => cluster.Peek(out _) is { Status.Reason: not WaitReason.NewGoal }, StepMs, LookEveryMs);

    /// <summary>Returns whether the last renewal has succeeded. A hold that <c>resume</c> has ended does not return.</summary>
    private static bool Renew(Endpoint member, Credentials credentials, long id, CancellationToken ended)
    {
        var cluster = new ManagedCluster(member, credentials, ClusterLog.Quiet());
        bool isRenewed = true;
        while (!ended.IsCancellationRequested)
        {
            // Peek chooses a node that responds.
            isRenewed = cluster.Peek(out _) is not null && cluster.AmendHolds((goal, unixMs) =>
                goal.SlotHolds.Select(hold => hold.Id == id ? SlotLease.Beginning(id, unixMs) : hold));
            Ambient.SleepUnlessCanceled(SlotLease.PeriodMs, ended);
        }

        return isRenewed;
    }

    private static void AwaitMoves(Endpoint member, ClusterRequest request, ClusterLog log)
    {
        using ClusterMap? map = ClusterMap.Load(member, ClusterLog.Quiet(), request.Credentials);
        if (map is not null) _ = new SlotImport(map, log, request).AwaitOthers();
    }
}
