using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Manager;

/// <summary>
/// <c>scale</c> and <c>shrink</c> with spare nodes, for programs that name the nodes of a managed cluster. The manager is paused while they
/// run, and then gets these nodes as its goal. Any node may restart meanwhile.
/// </summary>
internal sealed class ManagedScale(ClusterRequest request, ClusterLog log)
{
    // If a run is killed, the manager goes on after this time.
    private const int PauseMs = 3_600_000, RetryMs = 1000;

    public int Run(Func<int> command)
    {
        if (request.Delay is { } delay && TimeText.DurationMsOf(delay) is not >= 1000)
            return log.Fail($"{log.Option("delay")} needs a duration of a second or more, such as 90s or 10m.");
        if (request.DryRun) return command();
        long? pausedUntil = null;
        if (!Amend((goal, unixMs) => goal with { ToolPauseUntilUnixMs = pausedUntil ??= unixMs + PauseMs, FormerShards = 0 })) return 1;
        bool isDone = command() == 0 && (request.Command == "shrink" ? Amend((goal, _) => Shrunk(goal)) : Retry(SwitchOn));
        return Amend((goal, _) => goal.WithoutToolPause(pausedUntil ?? 0)) && isDone ? 0 : 1;
    }

    // The goal can have another name for a listed node, if an operator has made it. The manager adds such a member again.
    private ClusterGoal Shrunk(ClusterGoal goal) =>
        (goal.Without([.. goal.Addresses.Except(request.Arguments)]) is { Machines.Count: > 0 } rest ? rest : goal) with
        {
            Replicas = Math.Min(goal.Replicas, request.Replicas),
        };

    private bool SwitchOn(ClusterLog quiet) =>
        new ManageCommand(request, quiet, Formation.EndpointOf(request.Arguments[0])).Run(["on", .. request.Arguments]) == 0;

    private bool Amend(Func<ClusterGoal, long, ClusterGoal> change) => Retry(quiet =>
        ManagerGuard.ManagedMember(request) is not { } member || new ManagedCluster(member, request.Credentials, quiet).Amend(change));

    private bool Retry(Func<ClusterLog, bool> attempt)
    {
        var quiet = ClusterLog.Quiet();
        return Polling.Until(() => attempt(quiet), (int)Math.Min(request.PatienceSeconds * 1000L, int.MaxValue), RetryMs)
            || log.Fail($"The goal of the manager cannot be changed: {quiet.Report.Errors[^1]}") == 0;
    }
}
