using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Carries out the plans of all commands in the same way: shows the plan, stops there with <c>--dry-run</c>, asks unless <c>--yes</c> is
/// set, runs the steps with their progress, and notes everything for <c>--json</c>.
/// </summary>
public sealed class PlanRun(ClusterRequest request, ClusterLog log)
{
    /// <summary>The error in the report if the user has not accepted the plan.</summary>
    public const string NotConfirmed = "The plan was not confirmed.";

    private Progress? _progress;

    /// <summary>The nodes that orders observe. A command for another node gets a connection of its own.</summary>
    public IReadOnlyList<ClusterNode> Nodes { get; init; } = [];

    /// <summary>Carries out the kinds of orders that <see cref="StepRunner"/> leaves to the command.</summary>
    public Func<Order, bool>? Perform { get; init; }

    /// <summary>Carries out a plan; returns the exit code.</summary>
    public int Run(Plan plan)
    {
        if (!Propose(plan)) return 1;
        if (request.DryRun) return 0;
        using IDisposable? interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, log.Interrupted);
        return Execute(plan) ? 0 : 1;
    }

    /// <summary>Shows a plan, and asks its question. Returns false if the user declines.</summary>
    public bool Propose(Plan plan)
    {
        log.Report.Steps.AddRange(plan.Steps);
        foreach (string warning in plan.Steps.SelectMany(static step => step.Warnings)) log.Warn(warning);
        if (!plan.IsShown && (request.DryRun || log.Console.OutputIsTerminal)) Show(plan);
        if (request.DryRun)
        {
            if (!request.Import.BeginsAfterwards) log.Line("Nothing was changed.");
            return true;
        }

        if (plan.Question is { } question && !request.Yes && !Question.IsAccepted(log, question))
        {
            log.Report.Errors.Add(ClusterError.Of(NotConfirmed));
            return false;
        }

        return true;
    }

    /// <summary>Runs the steps of an accepted plan; false after an error, which is printed.</summary>
    public bool Execute(Plan plan)
    {
        if (plan.Unit is { } unit) _progress = new Progress(log, unit, plan.Steps.Sum(static step => step.Size));
        bool isDone = plan.Steps.All(Run);
        _progress?.End();
        return isDone;
    }

    /// <summary>
    /// Carries out a step that is found while others are carried out, as in <c>fix</c>. With <c>--dry-run</c>, only shows it.
    /// </summary>
    public bool Do(Step step)
    {
        log.Report.Steps.Add(step);
        foreach (string warning in step.Warnings) log.Warn(warning);
        if (!request.DryRun) return Run(step);
        log.Line($"Would be done: {step.Text}");
        return true;
    }

    /// <summary>Reports that a part of the current step is done.</summary>
    public void Advance(long size = 1) => _progress?.Advance(size);

    private bool Run(Step step)
    {
        if (!(step is PlanStep own ? own.Run() : step.Orders.All(new StepRunner(request, log, Nodes, Perform).Run))) return false;
        if (step.Inner is { } inner && !Do(inner)) return false;
        _progress?.Finish(step.Size);
        log.Report.DoneSteps++;
        if (step.Outcome is { } outcome) log.Good(outcome);
        return true;
    }

    private void Show(Plan plan)
    {
        log.Line(plan.Steps.Count == 0 ? "Plan: there is nothing to do." : "Plan:");
        for (int i = 0; i < plan.Steps.Count; i++) log.Line($"  {i + 1}. {plan.Steps[i].Text}");
    }
}
