using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The rules of the continuous backup, without files or nodes.</summary>
public sealed class BackupRuleTests
{
    [Theory]
    [InlineData(1, 5, "a b", "1 2 3", SpanEnding.Gap)]
    [InlineData(2, 5, "a b c", "1 2 3", SpanEnding.NewEra)]
    [InlineData(2, 6, "a b c", "1 2 3", SpanEnding.NewEra)]
    [InlineData(2, 5, "a taken-over c", "1 2 3", SpanEnding.LostShard)]
    [InlineData(2, 6, "b c", "2 3", SpanEnding.LostShard)]
    [InlineData(2, 5, "a b", "1 2", SpanEnding.LostShard)]
    [InlineData(2, 6, "x y", "1 2 3", SpanEnding.OtherCluster)]
    [InlineData(1, 6, "x y", "8 9", SpanEnding.OtherCluster)]
    public void The_next_span_shows_why_one_has_ended(long era, long identity, string shards, string nodes, SpanEnding expected)
    {
        // Its third shard was added after the last snapshot.
        HistoryIndex index = new HistoryIndex([Span(1, 5, "a b", "1 2 3", 10)]).WithNext(Span(era, identity, shards, nodes, 50));
        Assert.Equal($"{index}", $"{index = HistoryIndex.Parse($"{index}")}");
        Assert.Equal(expected, index.Spans[0].Ending);
        Assert.Equal(expected is SpanEnding.Gap or SpanEnding.NewEra ? [55] : [15, 55], index.Ends().Select(static end => end.Span.Last));
    }

    [Theory]
    [InlineData(1, 10, 20, 1000, 2000)]
    [InlineData(2, 10, 1000)]
    [InlineData(3)]
    public void Each_cluster_keeps_its_own_last_snapshots(int minSnapshots, params int[] outdated)
    {
        HistoryIndex index = new HistoryIndex([Span(1, 5, "a", "1", 10, 20, 30)]).WithNext(Span(2, 6, "x", "9", 1000, 2000, 3000));
        Assert.Equal(outdated, Retention.Outdated(index, ageMs: 1, minSnapshots, nowMs: 9000).Select(static it => (int)it.Stamp));
    }

    [Theory]
    [InlineData("", 10, 20, 1000, 2000)]
    [InlineData("20 2000", 10, 20, 1000, 2000)]
    [InlineData("3000", 10, 20, 1000)]
    [InlineData("20 30", 1000, 2000)]
    public void A_snapshot_goes_only_after_a_whole_one_of_its_cluster(string damaged, params int[] outdated)
    {
        HistoryIndex index = new HistoryIndex([Span(1, 5, "a", "1", 10, 20, 30)]).WithNext(Span(2, 6, "x", "9", 1000, 2000, 3000));
        bool IsWhole(HistorySnapshot snapshot) => !damaged.Split(' ').Contains($"{snapshot.Stamp}");
        Assert.Equal(outdated, Retention.Outdated(index, ageMs: 1, 1, nowMs: 9000, IsWhole).Select(static it => (int)it.Stamp));
    }

    [Fact]
    public void A_span_is_given_up_after_the_patience_and_an_ended_era_is_drained_first()
    {
        var refusals = new ReadRefusals(patienceMs: 60);
        SpanEnding Refused(long nowMs) => refusals.Judge(RefusalCode.Temporary, era: 1, presentEra: 1, nowMs);
        Assert.Equal(SpanEnding.None, Refused(0));
        refusals.Reset();
        Assert.Equal([SpanEnding.None, SpanEnding.None, SpanEnding.Gap], [Refused(100), Refused(159), Refused(160)]);
        Assert.Equal(SpanEnding.None, refusals.Judge(RefusalCode.ChangesLost, era: 1, presentEra: 2, nowMs: 200));
        Assert.True(refusals.IsDraining(1));
        Assert.Equal(SpanEnding.NewEra, refusals.Judge(RefusalCode.ChangesLost, era: 1, presentEra: 2, nowMs: 200));
    }

    [Fact]
    public void Failed_snapshots_back_off_but_a_new_span_does_not_wait()
    {
        var schedule = new SnapshotSchedule(everyMs: 6);
        HistorySpan span = Span(1, 5, "a", "1", 10);
        Assert.False(schedule.IsDue(span, lastBytes: 0, isOutdated: false, nowMs: 0));
        Assert.Equal([1000, 2000], [schedule.Fail(span, nowMs: 0), schedule.Fail(span, nowMs: 1000)]);
        Assert.False(schedule.IsDue(span, lastBytes: 0, isOutdated: true, nowMs: 2999));
        Assert.True(schedule.IsDue(span, lastBytes: 0, isOutdated: true, nowMs: 3000));
        Assert.True(schedule.IsDue(span with { Snapshots = [] }, lastBytes: 0, isOutdated: false, nowMs: 1000));
    }

    // Each node is a primary. The changes end 5 ms after the last snapshot.
    private static HistorySpan Span(long era, long identity, string shards, string nodes, params long[] snapshots) =>
        new(era, PlaceAt(snapshots[^1] + 5), [.. snapshots.Select(static stamp => new HistorySnapshot(stamp, PlaceAt(stamp), "0"))])
        {
            Origin = new SpanOrigin(identity, shards.Split(' ')),
            Members = [.. nodes.Split(' ').Select(static id => new ClusterMember(id, new Endpoint("::1", 7000), id))],
        };

    private static HistoryPlace PlaceAt(long stamp) => new(ChangePosition.EndOf(stamp), stamp);
}
