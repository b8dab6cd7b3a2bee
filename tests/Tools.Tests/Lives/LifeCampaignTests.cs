using System;
using System.Linq;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests.Lives;

/// <summary>How lives are drawn, shrunk and counted. None is played here.</summary>
public sealed class LifeCampaignTests
{
    private static readonly Choices ByHand = new(["--simulated", "--by-hand"]);

    [Fact]
    public void A_third_of_the_lives_have_each_feature_and_draw_only_what_it_allows()
    {
        LifePlan[] plans = [.. Enumerable.Range(0, 900).Select(static seed => ByHand.PlanOf((ulong)seed))];
        Assert.InRange(plans.Count(static plan => plan.Features.HasFlag(Features.Standby)), 250, 350);
        Assert.InRange(plans.Count(static plan => plan.Features.HasFlag(Features.Backup)), 250, 350);
        Assert.InRange(plans.Count(static plan => plan.Features == Features.All), 60, 120);
        Assert.DoesNotContain(plans, static plan => plan.Episodes.Any(episode => !plan.Features.HasFlag(episode.Operation.Needs)));
    }

    [Fact]
    public void A_failing_life_is_shrunk_to_what_it_needs_and_its_arguments_draw_that_again()
    {
        LifePlan whole = ByHand.PlanOf(1);
        PlannedEpisode cause = whole.Episodes.First(static episode => episode.Faults.Length > 0), failing = whole.Episodes[5];
        string[] needed = [cause.Part, cause.Faults[^1].Part, failing.Part];
        LifePlan shrunk = LifeShrinker.Shrink(Play(whole), Play).Plan;
        Assert.Equal(needed, shrunk.Parts);

        var again = new Choices(ByHand.ArgumentsOf(shrunk).Split(' '));
        PlannedEpisode[] episodes = again.PlanOf(again.Seed).Episodes;
        Assert.Equal([cause.Seed, failing.Seed], episodes.Select(static episode => episode.Seed));
        Assert.Equal([cause.Faults[^1]], episodes.SelectMany(static episode => episode.Faults));

        // Without the cause it fails too, but in another way.
        LifeResult Play(LifePlan plan)
        {
            Story story = NewStory();
            story.Begin(failing);
            story.Report(new ViolationException(needed.Except(plan.Parts).Any() ? Rule.NoDeadEnd : Rule.NoLoss, "planted"));
            return new LifeResult(plan, story, "");
        }
    }

    [Fact]
    public void A_long_run_fails_if_it_has_not_reached_everything()
    {
        var totals = new Totals(ByHand.Kinds);
        Story story = NewStory();
        story.Begin(ByHand.PlanOf(1).Episodes[0]);
        story.Count(LifeEvent.Pipeline);
        for (int i = 1; i < Totals.EpisodesForCoverage; i++) totals.Add(LifeKind.ByHand, story);
        Assert.Null(totals.WhyIncomplete());
        totals.Add(LifeKind.ByHand, story);
        Assert.Matches("Reshard.*Hang.*LossConfirmed.*ChangesLost", totals.WhyIncomplete());
        Assert.DoesNotMatch("Pipeline|BackUpSettings", totals.WhyIncomplete()!);
    }

    [Fact]
    public void A_known_fault_is_counted_and_is_no_violation()
    {
        const KnownFault Known = KnownFault.None + 1;
        Story story = NewStory();
        story.Report(new ViolationException(Rule.NoLoss, "the same words", Known));
        story.Report(new ViolationException(Rule.NoLoss, "the same words"));
        Assert.Single(story.Violations);
        Assert.Equal(1, story.Counts[Known]);
    }

    [Fact]
    public void Each_known_fault_has_a_regression_that_expects_it() =>
        Assert.Empty(Enum.GetValues<KnownFault>().Except(Regressions.All.Select(static regression => regression.Expects)));

    private static Story NewStory() => new(null, new Costs(static () => default));
}
