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

/// <summary>The lives of consecutive seeds. For a regression, it ends when a life has reached what that requires.</summary>
internal sealed class LifeCampaign(Choices choices, TextWriter output, Regression? regression = null)
    : Campaign<LifeResult>(new Budget(choices.Seed, choices.Lives, choices.Minutes, choices.Jobs))
{
    private const long MaxEvents = 500_000_000;

    private readonly Totals _totals = new(choices.Kinds);
    private readonly HashSet<(Rule, Operation?)> _shrunkKinds = [];
    private int _running, _failedCount;
    private bool _hasReachedRequired;

    protected override bool HasFound => _hasReachedRequired;

    // The CPU time of real processes is not this program's, and they mostly wait.
    protected override TimeSpan Spent => choices.IsSimulated ? Cpu : Elapsed;

    protected override LifeResult PlaySeed(ulong seed)
    {
        LifePlan plan;
        lock (choices.Coverage) plan = choices.Draw(seed);
        LifeResult result = Live(plan);
        lock (choices.Coverage)
        {
            choices.Coverage.Record(plan, result.Story.Episodes);
            if (choices.CoverageFile is { } path) choices.Coverage.Save(path);
        }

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
        _hasReachedRequired |= regression?.IsReachedIn(story) == true;
        output.WriteLine($"seed {plan.Seed}: {plan.Kind.Name}, {plan.Shape}, with {plan.Features}, "
            + $"{story.Episodes} episodes in {story.LastMs / 1000} s");
        if (result.FirstViolation is null) return;
        _failedCount++;
        foreach (Violation violation in story.Violations) output.WriteLine($"seed {plan.Seed}: {$"{violation}".Split('\n')[0]}");
        output.WriteLine($"again: {CommandOf(shrunk.Plan)}");
        if (choices.Stories is { } folder) File.WriteAllText($"{Directory.CreateDirectory(folder).FullName}/{plan.Seed}.txt", shrunk.Text);
    }

    protected override bool Conclude()
    {
        if (regression is null && Done > 1) _totals.WriteCounts(output);
        if (regression is null && choices.IsSimulated) _totals.WriteCosts(output);
        foreach (LifeKind kind in regression is null ? choices.Kinds : [])
            output.WriteLine($"coverage of {kind.Name} lives: {choices.Coverage.Summary(choices.CombinationsOf(kind))}");
        foreach (KnownFault known in Enum.GetValues<KnownFault>().Where(known => _totals[known] > 0))
            output.WriteLine($"known, {_totals[known]} times: {known}");
        output.WriteLine($"{Done} lives from seed {choices.Seed} on, with {_totals.Episodes} episodes in {Elapsed.TotalSeconds:F0} s and "
            + $"{Cpu.TotalSeconds:F0} s of CPU: {_failedCount} failed");
        string? gap = WhyIncomplete();
        if (gap is not null) output.WriteLine(gap);
        return gap is null && (_failedCount == 0 || regression is { BreaksRule: true });
    }

    private string? WhyIncomplete() => regression switch
    {
        null => choices.DrawsEverything ? _totals.WhyIncomplete() : null,
        _ when _hasReachedRequired => null,
        { Requires: [KnownFault known] } => $"{known} no longer occurs: if it is mended, remove its code, and require an event instead",
        _ => $"no life has reached {string.Join<Enum>(" and ", regression.Requires)}",
    };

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
