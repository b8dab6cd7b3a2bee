using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>promote host:port — opens a standby, or a source amid a switch, for writes after the other side is lost.</summary>
public sealed class PromoteCommand(ClusterRequest request, ClusterLog log)
{
    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint)
    {
        using var side = new Side(endpoint, request, log);
        if (side.Open() is not { } status) return 1;
        if (status.State == StandbyState.Promoted) return Conclude(side, status);
        if (status.State == StandbyState.None)
        {
            log.Good($"[OK] {side} is no standby, and accepts writes.");
            return 0;
        }

        log.Line(log.Commands.Role($"{side}", status));
        // If a shard is a standby, the interrupted command has been a promotion, or the last step of a switch.
        bool isSealed = status.IsSealed || status is { State: StandbyState.Mixed, CopiedSlots: 0 };
        if ((isSealed ? Reopening(side) : Promotion(side, status)) is not { } step) return 1;
        log.Line(step.Text);
        int exitCode = new PlanRun(request, log).Run(new Plan([step]) { Question = "Do that? (type 'yes' to accept): ", IsShown = true });
        if (exitCode != 0 || request.DryRun) return exitCode;
        return side.Status() is { } now ? Conclude(side, now) : 1;
    }

    private PlanStep Reopening(Side side)
    {
        log.Warn("[WARNING] The switch may have opened the other side already. Unless that is lost, run switch again instead.");
        return new PlanStep("unseal", $"Give the switch up, and let {side} accept writes", () => side.Order(out _, "UNSEAL"));
    }

    private PlanStep? Promotion(Side side, StandbyStatus status)
    {
        if (status is { IsStandby: true, Stamp: 0 })
        {
            log.Bad($"[ERR] {log.Commands.Loss(status)} Nothing was changed.");
            return null;
        }

        if (status.IsStandby) log.Line($"{StandbyText.Lag(status)}\n{log.Commands.Loss(status)}");
        if (status.Cause == "diverged") log.Warn($"[WARNING] Its data differs from that of its source: {status.Detail}");
        if (status.Cause == "disk")
            log.Warn("[WARNING] A shard cannot write to its disk, and the promotion needs that. Free or enlarge the disk first.");
        log.Warn(status.LagMs is null
            ? "[WARNING] The source may be alive, and only cut off. Keep all clients away from it: it is not told, and accepts writes."
            : "[WARNING] The source still answers, and will go on accepting writes. To change the roles without loss: "
                + log.Commands.Tool($"switch {Invocation.Word(status.Source)} {side}"));
        return new PlanStep("promote", $"Let {side} stop following, and accept writes", () => side.Order(out _, "PROMOTE"));
    }

    private int Conclude(Side side, StandbyStatus status)
    {
        log.Report.Results.Add(status.Facts);
        log.Good($"[OK] {log.Commands.Role($"{side}", status)}");
        if (status.State == StandbyState.Promoted)
        {
            log.Line("When the old side is back, this lists what it has beyond that: "
                + log.Commands.Tool($"lost {side} {Invocation.Word(status.Source)}"));
        }

        return 0;
    }
}
