using System;
using System.IO;
using System.Linq;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests.Lives;

/// <summary>How lives are drawn, shrunk and counted. None is played here.</summary>
public sealed class LifeCampaignTests
{
    private Choices ByHand { get; } = new(["--simulated", "--by-hand"]);

    [Fact]
    public void Lives_have_all_sets_of_features_and_draw_only_what_those_allow()
    {
        LifePlan[] plans = Record(ByHand, lives: 100);
        Assert.All(Enum.GetValues<Features>(), features => Assert.InRange(plans.Count(plan => plan.Features == features), 10, 50));
        Assert.DoesNotContain(plans, static plan => plan.Episodes.Any(episode => !plan.Features.HasFlag(episode.Operation.Needs)));
    }

    // Independent draws would leave about a sixth of them out.
    [Fact]
    public void As_many_episodes_as_combinations_play_them_all()
    {
        Combination[] all = ByHand.CombinationsOf(LifeKind.ByHand);
        Record(ByHand, lives: all.Length / 12);
        Assert.StartsWith($"{all.Length} of {all.Length} combinations", ByHand.Coverage.Summary(all));
    }

    [Fact]
    public void A_short_run_draws_each_operation()
    {
        Operation[] all = LifeKind.Managed.Operations;
        LifePlan[] plans = Record(new Choices(["--simulated", "--managed"]), lives: 2 * all.Length / 12);
        Assert.Empty(all.Except(plans.SelectMany(static plan => plan.Episodes).Select(static episode => episode.Operation)));
    }

    [Fact]
    public void The_next_run_begins_with_what_a_failed_life_has_left_unplayed()
    {
        string path = Path.GetTempFileName();
        using var removal = new Undo(() => File.Delete(path));
        string[] arguments = ["--coverage", path, .. "--shape Sharded --faults none --operations Resize,Reshard,Failover".Split(' ')];
        var first = new Choices(arguments);
        LifePlan failed = first.Draw(1);
        first.Coverage.Record(failed, playedEpisodes: 2);
        first.Coverage.Save(path);
        Assert.Equal(failed.Episodes[2].Operation, new Choices(arguments).Draw(1).Episodes[0].Operation);
    }

    [Fact]
    public void The_arguments_of_a_life_repeat_it_whatever_was_played_before()
    {
        var choices = new Choices(["--simulated", "--thorough"]);
        Assert.All(Record(choices, lives: 8), plan =>
        {
            var again = new Choices(choices.ArgumentsOf(plan).Split(' '));
            Assert.Equal(Values(plan), Values(again.Draw(again.Seed)));
        });

        static object[] Values(LifePlan plan) =>
        [
            plan with { Episodes = [] },
            .. plan.Episodes.Select(static episode => episode with { Faults = [] }),
            .. plan.Episodes.SelectMany(static episode => episode.Faults),
        ];
    }

    [Fact]
    public void Each_regression_plays_the_same_episodes_with_any_seed_and_requires_something() =>
        Assert.All(Regressions.All, static regression =>
        {
            LifePlan[] plans = Record(new Choices(regression.CommandLine), lives: 4);
            Assert.Single(plans.DistinctBy(static plan => (plan.Kind, plan.Shape, plan.Features, NamedEpisode.TextOf(plan.Episodes))));
            Assert.False(regression.IsReachedIn(NewStory()));
        });

    [Fact]
    public void A_failing_life_is_shrunk_to_what_it_needs_and_its_arguments_draw_that_again()
    {
        LifePlan whole = ByHand.Draw(1);
        PlannedEpisode cause = whole.Episodes.First(static episode => episode.Faults.Length > 0), failing = whole.Episodes[5];
        string[] needed = [cause.Part, cause.Faults[^1].Part, failing.Part];
        LifePlan shrunk = LifeShrinker.Shrink(Play(whole), Play).Plan;
        Assert.Equal(needed, shrunk.Parts);

        var again = new Choices(ByHand.ArgumentsOf(shrunk).Split(' '));
        PlannedEpisode[] episodes = again.Draw(again.Seed).Episodes;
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
        story.Begin(ByHand.Draw(1).Episodes[0]);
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
        Assert.Equal([KnownFault.None],
            Enum.GetValues<KnownFault>().Except(Regressions.All.SelectMany(static each => each.Requires).OfType<KnownFault>()));

    private static LifePlan[] Record(Choices choices, int lives)
    {
        LifePlan[] plans = [.. Enumerable.Range(0, lives).Select(seed => choices.Draw((ulong)seed))];
        foreach (LifePlan plan in plans) choices.Coverage.Record(plan, plan.Episodes.Length);
        return plans;
    }

    private static Story NewStory() => new(null, new Costs(static () => default));
}
