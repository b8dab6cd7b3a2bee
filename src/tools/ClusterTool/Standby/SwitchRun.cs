using System;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Carries out the steps of an approved switch. It asks nothing, so the service of a machine can run it too.</summary>
public sealed class SwitchRun(Side from, Side to, ClusterRequest request, ClusterLog log)
{
    private SwitchStage _stage;

    // The source's last stamp, and then that of the promotion.
    private long _stamp;
    private long? _sealedAt;

    /// <summary>Runs before each attempt to send these arguments of CLUSTER STANDBY. Returns those to send; null after an error.</summary>
    public Func<string[], string[]?> Prepare { get; init; } = static arguments => arguments;

    /// <summary>Returns the stage that it has reached. Any other than <see cref="SwitchStage.Done"/> follows a printed error.</summary>
    public SwitchStage Run(SwitchStage first, SwitchSide source, SwitchSide standby, Endpoint via)
    {
        (_stage, _stamp) = (first, standby.Status.Stamp);
        foreach (Step step in StandbySteps.Switch(first, source, standby, $"{via}"))
        {
            if (!step.Orders.All(Perform))
            {
                ExplainFailure();
                return _stage;
            }

            log.Report.DoneSteps++;
        }

        if (from.Status() is not { } status) return SwitchStage.Follow;
        log.Report.Results.Add([("writes", $"{to}"), ("standby", $"{from}"), ("stamp", _stamp)]);
        log.Good($"[OK] {to} accepts writes, and has all that {from} had. Send the clients there.\n{log.Commands.Role($"{from}", status)}");
        return SwitchStage.Done;
    }

    private bool Perform(Order order)
    {
        string[] arguments = [.. order.Arguments];
        if (arguments[^1] == StandbySteps.LastStamp) arguments[^1] = $"{_stamp}";
        if (arguments is ["FOLLOW", .., "AFTER", _] && !new LastReaders(from, request, log).Await()) return false;
        Side side = order.Address == $"{from}" ? from : to;
        if (!side.Ask(out Reply reply, () => CommandFor(arguments))) return false;
        if (arguments is ["SEAL" or "PROMOTE", ..]) _stamp = reply.Integer;
        if (arguments is not ["PROMOTE", ..]) return true;

        _stage = SwitchStage.Follow;
        if (_sealedAt is { } at) log.Line($"Writes have paused for {StandbyText.Seconds((long)Ambient.Elapsed(at).TotalMilliseconds)}.");
        return true;
    }

    private string[]? CommandFor(string[] arguments)
    {
        if (Prepare(arguments) is not { } prepared) return null;
        if (prepared is ["SEAL", ..] && _stage == SwitchStage.Begin) (_stage, _sealedAt) = (SwitchStage.Seal, Ambient.Timestamp);
        return ["CLUSTER", "STANDBY", .. prepared];
    }

    // The states are not asked for: the side that has failed would keep the operator waiting again.
    private void ExplainFailure()
    {
        if (_stage == SwitchStage.Begin) return;
        log.Bad(_stage == SwitchStage.Follow
            ? $"[ERR] {to} accepts writes, and has all that {from} had. It has no standby yet: fix the cause, and run this command again."
            : $"[ERR] The switch is not finished, and both sides may refuse writes. Run this command again. If {to} is lost, and no "
                + $"client can write there, this opens the old side: {log.Commands.Reopening($"{from}", $"{to}")}");
    }
}
