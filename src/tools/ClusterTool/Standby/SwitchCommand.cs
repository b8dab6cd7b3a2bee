using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>A switch that has passed its checks and its question.</summary>
/// <param name="Stage">Where it goes on.</param>
/// <param name="Via">The address at which the old side is to follow the new one.</param>
/// <param name="Stream">The stream of changes that ends with it.</param>
public sealed record ApprovedSwitch(SwitchStage Stage, Endpoint Via, string Stream);

/// <summary>switch from to — exchanges the roles of a source and its standby, without loss and without a copy.</summary>
public sealed class SwitchCommand(ClusterRequest request, ClusterLog log)
{
    // Writes pause for as long as the standby needs to catch up.
    private const long LongestLagMs = 1000;
    private const int LagPatienceMs = 10_000;

    /// <summary>Has the approved steps carried out elsewhere, and returns the exit code. Null runs them in this process.</summary>
    public Func<ApprovedSwitch, int>? Submit { get; init; }

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint source, Endpoint standby)
    {
        Endpoint via = standby;
        if (request.Via is { } text && !Endpoint.TryParse(text, out via))
            return Stop($"{log.Option("via")} needs HOST:PORT, not '{text}'.");
        using Side from = new(source, request, log), to = new(standby, request, log);
        if (Observe(from) is not { } old || Observe(to) is not { } next) return ExplainUnseen(from, to);
        var plan = SwitchPlan.Of(old, next, log.Commands);
        if (plan.Stage == SwitchStage.Refused)
            return Stop($"{plan.Refusal}\n{log.Commands.Role(old.Address, old.Status)}\n{log.Commands.Role(next.Address, next.Status)}");
        if (plan.Stage == SwitchStage.Begin && !IsReady(from, to, via)) return Stop("The switch has not begun.");
        if (plan.Stage is SwitchStage.Seal or SwitchStage.Follow) log.Note("*** An earlier run was interrupted. This one finishes it.");
        WarnOfAddress(plan.Stage, old, to, via);
        List<Step> steps = StandbySteps.Switch(plan.Stage, old, next, $"{via}");
        foreach (Step step in steps) log.Line(step.Text);
        bool isUnnamed = plan.Stage == SwitchStage.Seal && old.Status.Successor.Length == 0;
        if (isUnnamed) log.Warn($"[WARNING] The seal of {from} names no successor. Make sure that no other standby accepts writes.");
        string? question = plan.Stage == SwitchStage.Begin || isUnnamed ? "Switch now? (type 'yes' to accept): " : null;
        log.Report.Steps.AddRange(steps);
        int exitCode = new PlanRun(request, log).Run(new Plan([]) { Question = question, IsShown = true });
        if (exitCode != 0 || request.DryRun) return exitCode;

        // The question may have waited for long.
        bool checksAgain = plan.Stage == SwitchStage.Begin && !request.Yes;
        if (checksAgain && (from.Status() is null || to.Status() is null || !IsReady(from, to, via))) return 1;
        if (Submit is not null && steps.Count > 0) return Submit(new ApprovedSwitch(plan.Stage, via, next.Status.SourceStream));
        using IDisposable? interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, log.Interrupted);
        return new SwitchRun(from, to, request, log).Run(plan.Stage, old, next, via) == SwitchStage.Done ? 0 : 1;
    }

    private static SwitchSide? Observe(Side side) => side.WithStream(side.Open());

    private int ExplainUnseen(Side from, Side to)
    {
        if (!from.LacksShard && !to.LacksShard) return 1;
        Stop("A switch needs all shards of both sides. Run this command again when they are back.");
        if (from.LacksShard && to.Open() is { } status)
        {
            log.Line(log.Commands.Role($"{to}", status));
            if (status is { IsStandby: true, Stamp: > 0 })
            {
                log.Line($"{log.Commands.Loss(status)} If that source is the cluster of {from}, and its shard is lost for good, keep all "
                    + $"clients away from it, and run: {log.Commands.Takeover($"{to}", status)}");
            }
        }

        return 1;
    }

    // A repetition keeps the address, since it may only lack the --via of the first run.
    private void WarnOfAddress(SwitchStage stage, SwitchSide from, Side to, Endpoint via)
    {
        bool keepsOther = stage == SwitchStage.Done && Endpoint.TryParse(from.Status.Source, out Endpoint present) && present != via;
        bool isOneNode = via == to.Endpoint && to.IsOrdinaryPort();
        if (keepsOther && !isOneNode)
        {
            log.Warn($"[WARNING] The switch is done already, and {from.Address} goes on following {from.Status.Source}. To change that: "
                + log.Commands.Tool($"standby {from.Address} {via}"));
        }
        else if (isOneNode && !keepsOther)
        {
            log.Warn($"[WARNING] {via} is the ordinary port of a node, so {from.Address} can follow only while that node runs. After the "
                + "switch, name an address that leads to the primary-port of any node: "
                + log.Commands.Tool($"standby {from.Address} SOURCE-ADDRESS"));
        }
    }

    // Whatever could fail after the seal is tried before it.
    private bool IsReady(Side from, Side to, Endpoint via)
    {
        if (SideComparison.Of(to.Node!, from.Node!, out string fault) is not { } difference)
            return Fail($"The users of the two sides cannot be compared: {fault}");
        if (difference.UserNames.Length > 0) return Fail(difference.UsersFinding.ToLine());
        if (difference.OptionNames.Length > 0) log.Warn($"[WARNING] {difference.OptionsFinding.Problem}");
        if (difference.IsStandbyNewer) return Fail($"{from} has an older release than {to}, so it could not be its standby. Upgrade it.");
        if (!from.AskStandby(out Reply described, "DESCRIBE", via.Host, $"{via.Port}"))
            return Fail($"{from} could not follow {via}. If its nodes need another address, add {log.Option("via")} HOST:PORT.");
        if (described.Find("era")?.Integer > 0) return Fail($"At {via}, the nodes of {from} reach a cluster that is no standby.");
        if (!DoShapesFit(from, to, isStandbySharded: described.Find("sharded")?.Integer == 1)) return false;
        if (!AreNodesReady(from, to, via) || !HasEnoughCopies(to) || !new LastReaders(from, request, log).MayBegin()) return false;

        StandbyStatus? status = null;
        bool IsClose() => status is { State: StandbyState.Following, Stamp: > 0, LagMs: <= LongestLagMs, NeedsOperator: false };
        Polling.Until(() => (status = to.Status()) is null or { NeedsOperator: true } || IsClose(), LagPatienceMs);
        if (status is null || IsClose()) return status is not null;
        return Fail(StandbyText.Trouble($"{to}", status, log.Commands)?.ToLine()
            ?? $"{StandbyText.Lag(status)}. Writes would pause for that long. Try again when it is below a second.");
    }

    // A standby is converted first, and a single shard cannot follow it afterwards.
    private bool DoShapesFit(Side from, Side to, bool isStandbySharded)
    {
        if (from.IsConverting() is not { } isSourceConverting || to.IsConverting() is not { } isStandbyConverting) return false;
        return !isSourceConverting || !(isStandbySharded || isStandbyConverting)
            || Fail($"The single shard of {from} is being resharded, and might not be able to follow {to}. Finish or cancel that.");
    }

    private bool HasEnoughCopies(Side to) => to.Floors.WhyNoWrites($"{to}") is not { } reason || Fail(reason);

    private bool AreNodesReady(Side from, Side to, Endpoint via)
    {
        if (from.Nodes(via) is not { } old || to.Nodes() is not { } next) return false;
        if (SideFindings.Older(old, next) is { } older) return Fail($"These nodes have an older release than {to}: {older}. Upgrade them.");
        InfoFields[] all = [.. old, .. next];
        if (SideFindings.Unchecked(all) is { } others) log.Warn($"[WARNING] These nodes are down, and not checked: {others}.");
        Finding[] findings = [.. SideFindings.OfMembers(all), .. SideFindings.OfLibraries(old), .. SideFindings.OfUsers(all)];
        foreach (Finding finding in findings) Fail(finding.ToLine());
        return findings.Length == 0;
    }

    private bool Fail(string text)
    {
        log.Bad($"[ERR] {text}");
        return false;
    }

    private int Stop(string text)
    {
        log.Bad($"[ERR] {text} Nothing was changed.");
        return 1;
    }
}
