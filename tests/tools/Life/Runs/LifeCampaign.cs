using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Simulator;
using Hexad.Simulator.Schedules;

namespace Hexad.Life;

/// <param name="Text">The story, without what differs between two runs of a seed.</param>
internal sealed record LifeResult(LifePlan Plan, Story Story, string Text)
{
    public Violation? FirstViolation => Story.Violations.FirstOrDefault();
}

/// <summary>The lives of consecutive seeds. For a regression, it ends when it has found what that expects.</summary>
internal sealed class LifeCampaign(Choices choices, TextWriter output, Regression? regression = null)
    : Campaign<LifeResult>(new Budget(choices.Seed, choices.Lives, choices.Minutes, choices.Jobs))
{
    private const long MaxEvents = 500_000_000;

    private readonly Totals _totals = new(choices.Kinds);
    private readonly List<(LifePlan Plan, Violation[] Violations)> _failed = [];
    private readonly HashSet<(Rule, Operation?)> _shrunkKinds = [];
    private int _running;

    protected override bool HasFound => regression switch
    {
        { Breaks: { } rule } => _failed.Exists(failed => failed.Violations.Any(violation => violation.Rule == rule)),
        { Expects: not KnownFault.None and var known } => _totals[known] > 0,
        _ => false,
    };

    protected override LifeResult PlaySeed(ulong seed)
    {
        LifeResult result = Live(choices.PlanOf(seed));
        if (choices.PlaysTwice && Live(result.Plan).Text != result.Text)
            result.Story.Report(new ViolationException(Rule.Repeatable, "the second run of this seed differs"));
        return result;
    }

    protected override LifeResult Shrink(LifeResult result)
    {
        if (!choices.Shrinks || regression is not null || result.FirstViolation is not { Rule: not Rule.Repeatable } first) return result;

        // A frequent bug would take the whole budget.
        lock (_shrunkKinds)
            if (!_shrunkKinds.Add(first.Kind)) return result;
        return LifeShrinker.Shrink(result, plan => IsOutOfTime ? null : Live(plan));
    }

    protected override void Report(LifeResult result, LifeResult shrunk)
    {
        (LifePlan plan, Story story, _) = result;
        _totals.Add(plan.Kind, story);
        output.WriteLine($"seed {plan.Seed}: {plan.Kind.Name}, with {plan.Features}, {story.Episodes} episodes in {story.LastMs / 1000} s");
        if (result.FirstViolation is null) return;
        _failed.Add((shrunk.Plan, [.. story.Violations]));
        foreach (Violation violation in story.Violations) output.WriteLine($"seed {plan.Seed}: {$"{violation}".Split('\n')[0]}");
        output.WriteLine($"again: {CommandOf(shrunk.Plan)}");
        if (choices.Stories is { } folder) File.WriteAllText($"{Directory.CreateDirectory(folder).FullName}/{plan.Seed}.txt", shrunk.Text);
    }

    protected override bool Conclude()
    {
        if (regression is null && Done > 1) _totals.WriteCounts(output);
        if (regression is null && choices.IsSimulated) _totals.WriteCosts(output);
        foreach (KnownFault known in Enum.GetValues<KnownFault>().Where(known => _totals[known] > 0))
            output.WriteLine($"known, {_totals[known]} times: {known}");
        output.WriteLine($"{Done} lives from seed {choices.Seed} on, with {_totals.Episodes} episodes in {Elapsed.TotalSeconds:F0} s and "
            + $"{Cpu.TotalSeconds:F0} s of CPU: {_failed.Count} failed; {_totals.Episodes / Elapsed.TotalHours:F0} episodes an hour, "
            + $"{_totals.Episodes / Cpu.TotalHours:F0} for an hour of CPU");
        string? gap = regression switch
        {
            { Breaks: { } rule } => HasFound ? null : $"no life has broken the rule {rule}",
            { Expects: not KnownFault.None } => HasFound ? null : $"{regression.Expects} no longer occurs: if mended, remove its code",
            _ => choices.DrawsEverything ? _totals.WhyIncomplete() : null,
        };
        if (gap is not null) output.WriteLine(gap);
        return gap is null && (_failed.Count == 0 || regression?.Breaks is not null);
    }

    private string CommandOf(LifePlan plan) => $"scripts/life {choices.ArgumentsOf(plan)} --verbose";

    private LifeResult Live(LifePlan plan)
    {
        using IWorld world = choices.IsSimulated
            ? new VirtualWorld(plan.Seed, choices.ShowsLog ? output : null) : new RealWorld(Program.Binary!);
        Simulator.Virtual.World? simulated = (world as VirtualWorld)?.World;
        using Watchdog? watchdog = simulated is null ? null : new Watchdog(simulated, output, CommandOf(plan), MaxEvents);
        Interlocked.Increment(ref _running);
        var story = new Story(choices.IsVerbose ? output : null, new Costs(MeterOf(simulated)));
        try
        {
            world.Run(() => plan.Kind.Create(world, plan, story).Live());
        }
        catch (Exception thrown)
        {
            story.Report(thrown as ViolationException ?? new(Rule.NoCrash, $"{thrown}"));
        }

        Interlocked.Decrement(ref _running);
        return new LifeResult(plan, story, $"{story}".Replace(world.Folder, "."));
    }

    // A life runs on many threads, one at a time. So each that runs is charged an equal share of the program's CPU time.
    private Func<Cost> MeterOf(Simulator.Virtual.World? world)
    {
        TimeSpan last = Cpu, share = TimeSpan.Zero;
        return () =>
        {
            TimeSpan now = Cpu;
            share += (now - last) / Math.Max(1, _running);
            last = now;
            return world is null ? default : new Cost(world.EventCount, world.NowUs / 1000, share);
        };
    }
}
