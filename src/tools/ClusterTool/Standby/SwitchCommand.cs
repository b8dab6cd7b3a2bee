using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>switch from to — exchanges the roles of a source and its standby, without loss and without a copy.</summary>
public sealed class SwitchCommand(ClusterRequest request, ClusterLog log)
{
    // Writes pause for as long as the standby needs to catch up.
    private const long LongestLagMs = 1000;
    private const int LagPatienceMs = 10_000;

    // The source's last stamp, and then that of the promotion.
    private long _stamp;
    private long? _sealedAt;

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
        _stamp = next.Status.Stamp;
        List<Step> steps = StandbySteps.Switch(plan.Stage, old, next, $"{via}");
        foreach (Step step in steps) log.Line(step.Text);
        bool isUnnamed = plan.Stage == SwitchStage.Seal && old.Status.Successor.Length == 0;
        if (isUnnamed) log.Warn($"[WARNING] The seal of {from} names no successor. Make sure that no other standby accepts writes.");
        string? question = plan.Stage == SwitchStage.Begin || isUnnamed ? "Switch now? (type 'yes' to accept): " : null;
        int exitCode = new PlanRun(request, log) { Perform = order => Perform(order, plan.Stage, from, to, via) }
            .Run(new Plan(steps) { Question = question, IsShown = true });
        if (exitCode != 0 && plan.Stage == SwitchStage.Begin && _sealedAt is null) return exitCode;
        if (request.DryRun) return exitCode;
        return exitCode == 0 ? Conclude(from, to) : Explain(from, to);
    }

    private static SwitchSide? Observe(Side side) => side.Open() is { } status && side.Changes() is { } changes
        ? new SwitchSide($"{side}", status, InfoText.Field(changes, "changes_stream")) : null;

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
        if (!AreNodesReady(from, to, via) || !new LastReaders(from, request, log).MayBegin()) return false;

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
            || Fail($"The single shard of {from} is being divided, and might not be able to follow {to}. Finish or cancel the division.");
    }

    private bool AreNodesReady(Side from, Side to, Endpoint via)
    {
        if (from.Status() is not { } oldStatus || from.Nodes(oldStatus, via) is not { } old) return false;
        if (to.Status() is not { } nextStatus || to.Nodes(nextStatus) is not { } next) return false;
        if (SideFindings.Older(old, next) is { } older) return Fail($"These nodes have an older release than {to}: {older}. Upgrade them.");
        InfoFields[] all = [.. old, .. next];
        if (SideFindings.Unchecked(all) is { } others) log.Warn($"[WARNING] These nodes are down or older, and not checked: {others}.");
        if (old.Length == 0 || next.Length == 0) log.Warn("[WARNING] Of a side with Hexad 0.5.0, only one node is checked.");
        Finding[] findings = [.. SideFindings.OfMembers(all), .. SideFindings.OfLibraries(old), .. SideFindings.OfUsers(all)];
        foreach (Finding finding in findings) Fail(finding.ToLine());
        return findings.Length == 0;
    }

    private bool Perform(Order order, SwitchStage stage, Side from, Side to, Endpoint via)
    {
        string[] arguments = [.. order.Arguments];
        if (arguments[^1] == StandbySteps.LastStamp) arguments[^1] = $"{_stamp}";
        if (arguments is ["SEAL", ..] && stage == SwitchStage.Begin)
        {
            // The question may have waited for long.
            if (!request.Yes && !(from.Status() is not null && to.Status() is not null && IsReady(from, to, via))) return false;
            _sealedAt = Ambient.Timestamp;
        }

        if (arguments is ["FOLLOW", .., "AFTER", _] && !new LastReaders(from, request, log).Await()) return false;
        if (!(order.Address == $"{from}" ? from : to).AskStandby(out Reply reply, arguments)) return false;
        if (arguments is ["SEAL" or "PROMOTE", ..]) _stamp = reply.Integer;
        if (arguments is ["PROMOTE", ..] && _sealedAt is { } at)
            log.Line($"Writes have paused for {StandbyText.Seconds((long)Ambient.Elapsed(at).TotalMilliseconds)}.");
        return true;
    }

    private int Conclude(Side from, Side to)
    {
        if (from.Status() is not { } status) return 1;
        log.Report.Results.Add([("writes", $"{to}"), ("standby", $"{from}"), ("stamp", _stamp)]);
        log.Good($"[OK] {to} accepts writes, and has all that {from} had. Send the clients there.\n{log.Commands.Role($"{from}", status)}");
        return 0;
    }

    // After a failed step, the states are not asked for: the side that has failed would keep the operator waiting again.
    private int Explain(Side from, Side to)
    {
        if (log.Report.Errors is [.., PlanRun.NotConfirmed]) return 1;
        log.Bad(log.Report.Steps[log.Report.DoneSteps].Action == "follow"
            ? $"[ERR] {to} accepts writes, and has all that {from} had. It has no standby yet: mend the cause, and run this command again."
            : $"[ERR] The switch is not finished, and both sides may refuse writes. Run this command again. If {to} is lost, and no "
                + $"client can write there, this opens the old side: {log.Commands.Tool($"promote {from}")}");
        return 1;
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
