using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Only the verbs catch up from a backup or a standby. So on machines, the cluster tool leaves a recovery to them.</summary>
internal static class CatchUpGuard
{
    public const string Option = "no-catch-up";

    /// <summary>It prints a refusal, and returns false then.</summary>
    public static bool Passes(string verb, ClusterRequest request, ClusterLog log) =>
        log.Commands is not { IsOnMachine: true, UsesVerbs: false } || LossCheck.Passes(request, log, new Loss(
            LossCode.NewerDataUnreachable,
            $"The cluster tool takes no newer data from a backup or a standby. For that, run: {log.Commands.ForMachine(verb).Text}",
            log.Option(Option), request.SkipsCatchUp));
}
