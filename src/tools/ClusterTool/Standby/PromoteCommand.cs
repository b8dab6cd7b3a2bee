using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>promote host:port — opens a standby, or a source amid a switch, for writes after the other side is lost.</summary>
public sealed class PromoteCommand(ClusterRequest request, ClusterLog log)
{
    /// <summary>Gets the side, its state and the step that opens it, before the question. False after a printed refusal.</summary>
    public Func<Side, StandbyStatus, Decision, bool>? Review { get; init; }

    /// <summary>Ends running switches and catches up, just before the side opens. False after a printed refusal.</summary>
    public required Func<bool> BeforeOpening { get; init; }

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint)
    {
        if (request.Via is { } via && !Endpoint.TryParse(via, out _)) return log.Fail($"{log.Option("via")} needs HOST:PORT, not '{via}'.");
        using var side = new Side(endpoint, request, log);
        if (side.Open() is not { } status) return 1;
        if (status.State == StandbyState.None)
        {
            log.Good($"[OK] {side} is no standby, and accepts writes.");
            return 0;
        }

        Decision opening = StandbySteps.Open($"{side}", status, request.AcceptLoss, log.Commands);
        bool fences = request.Fence ?? (opening is Done ? !IsSourceClosed(side, status) : opening is not Step { Action: "unseal" });
        if (opening is Done && !fences) return Conclude(side, status, fences);
        log.Line(log.Commands.Role($"{side}", status));
        if (opening is Refused)
        {
            string loss = $"{opening.Text} Nothing was changed.";
            return log.Fail(LossCheck.Decline(log, LossCode.CopyIncomplete, loss, log.Option("accept-loss")));
        }

        if (status is { IsStandby: true, Stamp: > 0 })
            log.Line($"{StandbyText.Lag(status)}\n{log.Commands.Loss(status)} No transaction will be partial.");
        List<Step> steps = opening is Step first ? [first] : [];
        if (fences && opening is Step { Action: "unseal" }) log.Warn("[WARNING] Only a promoted standby can seal the other side.");
        else if (fences) steps.Add(StandbySteps.Fence($"{side}", status, request.Via ?? $"{side}"));
        foreach (Step step in steps) log.Line(step.Text);
        if (Review?.Invoke(side, status, opening) == false) return 1;
        var plan = new Plan(steps) { Question = "Do that? (type 'yes' to accept): ", IsShown = true };
        int exitCode = new PlanRun(request, log) { Perform = order => Perform(side, order) }.Run(plan);
        if (exitCode != 0 || request.DryRun) return exitCode;
        if (side.Status() is not { } now) return 1;
        side.Floors.ForEachBelow(LowerFloor);
        return Conclude(side, now, fences);
    }

    // An earlier run may have ended before its fence. After a switch, the old side follows this one.
    private static bool IsSourceClosed(Side side, StandbyStatus status) => Endpoint.TryParse(status.Source, out Endpoint source)
        && side.Node!.TryRequest(out Reply described, out _, "CLUSTER", "STANDBY", "DESCRIBE", source.Host, $"{source.Port}")
        && described.Find("standby")?.Integer == 1;

    // The other side is lost, so nothing else can take the writes. With an open move, the same order would be a real takeover.
    private void LowerFloor(ClusterNode primary, DurabilityStatus shard)
    {
        primary.ReportTo(log);
        string alone = $"[WARNING] {primary.Address} has the only copy in sync";
        if (shard.OpenMoves > 0)
            log.Warn($"{alone}, and accepts no writes. After its move of slots: {log.Commands.Tool($"recover {primary.Address}")}");
        else if (primary.Do("CLUSTER", "FAILOVER", "TAKEOVER"))
            log.Warn($"{alone}, and now accepts writes on one disk. It requires two copies again as soon as three are in sync.");
    }

    // Clients must not take parked keys for missing ones. The last changes that a promotion applies can begin or end a move.
    private void CloseMovingKeys(Side side, bool warns)
    {
        using ClusterMap? map = request.DryRun ? null : ClusterMap.Load(side.Endpoint, ClusterLog.Quiet(), request.Credentials);
        if (map is null) return;
        OpenKeyMove.CloseKeys(map, log);
        if (warns) OpenKeyMove.Warn(map, log);
    }

    private bool Perform(Side side, Order order)
    {
        if (order.Arguments is not ["FENCE", ..] && !BeforeOpening()) return false;
        CloseMovingKeys(side, warns: false);
        return side.Perform(order);
    }

    private int Conclude(Side side, StandbyStatus status, bool fences)
    {
        CloseMovingKeys(side, warns: true);
        log.Report.Results.Add(status.Facts);
        log.Good($"[OK] {log.Commands.Role($"{side}", status)}");
        if (status.State == StandbyState.Promoted)
        {
            if (fences) log.Line($"Until the old side is sealed, this reports it: {log.Commands.Tool($"doctor {side}")}");
            log.Line("When the old side is back, this lists what it has beyond that: "
                + log.Commands.Tool($"lost {side} {Invocation.Word(status.Source)}"));
        }

        return 0;
    }
}
