using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The commands scale and shrink, for programs that manage a cluster: they name the nodes that it is to have. Each round observes the
/// cluster anew and takes the step of the <see cref="Reconciler"/>, so nodes may restart and fail over meanwhile.
/// </summary>
public sealed class ScaleCommand(ClusterRequest request, ClusterLog log)
{
    private const int FewestNodes = 3;
    private const int ShortestPauseMs = 20, LongestPauseMs = 1000;

    private readonly List<Endpoint> _endpoints = [];
    private readonly HashSet<string> _notes = [];
    private readonly Reconciler _reconciler = new(new ScaleGoal(
        request is { ReplicasText: null, Replicas: 0 } ? null : request.Replicas, RemovesUnlisted: request.Command == "shrink",
        request.PatienceSeconds, request.Durable, request.Require, request.When, request.UptimeSeconds,
        request.BeforeUpdate ? request.FormerNodeCount : null, request.Reshape, request.AllowEviction, request.AcceptGap,
        request.SpareNodes ?? 0), log.Commands);

    private int CopyCount => _endpoints.Count - (request.SpareNodes ?? 0);

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run()
    {
        if (ArgumentFault() is { } fault) return log.Fail(fault);
        using var scaleLock = new ScaleLock(_endpoints, request);
        for (Decision? decision = null; ;)
        {
            scaleLock.Acquire();
            using var round = new ScaleRound(_endpoints, request, log, measuresSlots: decision is NeedsSlotBytes);
            MemberSurvey observation = round.MemberSurvey;
            // A run whose arguments do not fit must not displace an earlier one.
            Decision? obstacle = round.Ambiguity ?? _reconciler.CheckRequirements(observation) ?? scaleLock.Precedence(round);
            decision = _reconciler.Next(observation, Ambient.NowMs, obstacle);
            if (_reconciler.Target is { } target) NoteOnce($"*** Goal: {target}");
            if (decision is Step && scaleLock.IsUnavailable)
                NoteOnce("*** Without CLIENT SETNAME and CLIENT LIST, this run has no lock. Start no other run until it has ended.");
            if (decision is Step step && (scaleLock.Doubt ?? Take(step, round)) is { } failure)
                decision = _reconciler.Next(observation, Ambient.NowMs, failure);
            switch (decision)
            {
                case Step when request.DryRun: return 0;
                case Step: _reconciler.ProgressMs = Ambient.NowMs; break;
                case Wait wait: Pause(wait, scaleLock); break;
                case Done: return Finish(decision.Text, round);
                case Refused: return log.Fail(decision.Text);
            }
        }
    }

    private string? ArgumentFault()
    {
        foreach (string text in request.Arguments)
        {
            if (!Endpoint.TryParse(text, out Endpoint endpoint)) return $"Invalid address format: {text}";
            _endpoints.Add(endpoint);
        }

        if (request.SpareNodes < 0) return $"{log.Option("spare-nodes")} needs a whole number.";
        if (request is { SpareNodes: not null, Command: "scale", Durable: false })
            return $"{log.Option("spare-nodes")} needs {log.Option("durable")}.";
        if (CopyCount < FewestNodes && !request.StartsAlone)
            return $"A cluster needs {FewestNodes} nodes or more, so that a majority outlives each one.";
        if (request.ReplicasText is { } replicas && !int.TryParse(replicas, out _))
            return $"{log.Option("replicas")} needs a whole number, not '{replicas}'.";
        if (request.Replicas < 0 || CopyCount % (request.Replicas + 1L) != 0)
            return $"{CopyCount} nodes do not make whole shards with {request.Replicas} replicas each.";
        if (request.PatienceSeconds < 0) return $"{log.Option("patience")} needs a number of seconds.";
        if (request.UptimeSeconds < 0) return $"{log.Option("uptime")} needs a number of seconds.";
        if (request.StandbyOf is { } source && !Endpoint.TryParse(source, out _)) return $"{log.Option("standby-of")} needs HOST:PORT.";
        if (request.Require?.IndexOf('=') < 1) return $"{log.Option("require")} needs OPTION=VALUE.";
        return request.When?.IndexOf('=') < 1 ? $"{log.Option("when")} needs OPTION=VALUE." : null;
    }

    private Wait? Take(Step step, ScaleRound round)
    {
        if (!request.DryRun) log.Step($">>> {step.Text}");
        var run = new PlanRun(request, log) { Nodes = round.Nodes, Perform = order => Perform(order, round) };
        return run.Do(step) ? null : new Wait(WaitReason.FailedStep, $"this step has failed: {step.Text}");
    }

    private bool Perform(Order order, ScaleRound round) => order.Kind switch
    {
        OrderKind.Create => new CreateCommand(For("create") with { Arguments = [.. request.Arguments.Take(CopyCount)] }, log).Run() == 0,
        OrderKind.Balance => Balance(round.To(order.Address), [.. order.Arguments.Select(round.To)], round),
        OrderKind.Close => Close(round.To(order.Address), order.Arguments),
        _ => throw new UnreachableException(),
    };

    // The cluster itself shows what is left to do, so the other commands keep no plans.
    private ClusterRequest For(string command) => request with { Command = command, Yes = true, StateFolder = null };

    private bool Balance(ClusterNode source, ClusterNode[] kept, ScaleRound round)
    {
        ClusterRequest rebalance = For("rebalance") with
        {
            UseEmptyMasters = true,
            ThresholdPercent = Reconciler.ThresholdPercent,
            By = "slots",
            // The plan is done when the shards have equal numbers of slots.
            CountsSlotsAlike = true,
            Weights = [.. round.Nodes.Where(static node => !node.IsReplica).Except(kept).Select(static node => $"{node.Id}=0")],
        };
        return kept.Where(static node => node.Slots.Count == 0).All(node => FunctionCopy.Run(source, node))
            && new ReshardCommands(rebalance, log).Rebalance(source.Endpoint) == 0;
    }

    private bool Close(ClusterNode member, IEnumerable<string> slots)
    {
        using ClusterMap? map = ClusterMap.Load(member.Endpoint, log, request.Credentials);
        return map is not null && slots.Select(static slot => CNumber.Int32(slot)).All(new SlotFixer(map, log, For("fix")).CloseSlot);
    }

    private void Pause(Wait wait, ScaleLock scaleLock)
    {
        NoteOnce($"*** Waiting: {wait.Text}");
        // Another run may be there to mend what this one cannot.
        if (wait.Reason is WaitReason.SilentNode or WaitReason.Update or WaitReason.Voters or WaitReason.OtherRun) scaleLock.Dispose();
        Ambient.Sleep(wait.Reason == WaitReason.FailedStep ? LongestPauseMs
            : (int)Math.Clamp((Ambient.NowMs - _reconciler.ProgressMs) / 4, ShortestPauseMs, LongestPauseMs));
    }

    private int Finish(string text, ScaleRound round)
    {
        if (round.MemberSurvey.Reference is not { } member) log.Warn($"[WARNING] {text}");
        else if (_reconciler.Target is null || Configure(round.To(member.Id).Endpoint) == 0) log.Good($"[OK] {text}");
        else return 1;
        return 0;
    }

    // These are no steps, which would be repeated: keys that are in the way do not go by themselves. A standby has its source's groups.
    private int Configure(Endpoint member) => Endpoint.TryParse(request.StandbyOf ?? "", out Endpoint source)
        ? new StandbyCommand(request with { Replace = false }, log).Ensure(member, source)
        : request.KeyGroups.Length == 0 ? 0
        : new KeyGroupsCommand(request with { DeleteKeys = false }, log).Run(member, ["add", request.KeyGroups.TrimStart(';')]);

    private void NoteOnce(string text)
    {
        if (_notes.Add(text)) log.Note(text);
    }
}
