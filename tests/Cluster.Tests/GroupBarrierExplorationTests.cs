// Every order of events in a model of the barrier (docs/design/slot-moves.md). A key leaves shard 1 and is written anew in shard 2, while
// shard 0 writes the barrier and may start again, as after a failover. The clocks differ in every way. A standby follows each resulting
// log.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Xunit;

namespace Hexad.Cluster.Tests;

public sealed class GroupBarrierExplorationTests
{
    public enum Rule
    {
        None,
        AboveAllStamps,
        PassBeforeOpening,
        OpenNodeRefuses,
        StandbyWaitsAtBarrier,
        StandbyAppliesFirst,
    }

    [Fact]
    public void Each_write_keeps_its_slot_and_a_standby_applies_it_under_its_groups() => Assert.False(HasFault(Rule.None));

    [Theory]
    [InlineData(Rule.AboveAllStamps)]
    [InlineData(Rule.PassBeforeOpening)]
    [InlineData(Rule.OpenNodeRefuses)]
    [InlineData(Rule.StandbyWaitsAtBarrier)]
    [InlineData(Rule.StandbyAppliesFirst)]
    public void Each_rule_is_needed(Rule broken) => Assert.True(HasFault(broken));

    private static bool HasFault(Rule broken)
    {
        IEnumerable<int> clocks = Enumerable.Range(1, 4);
        Source[] ends = [.. Reach(from a in clocks from b in clocks from c in clocks select new Source(a, b, c), it => Next(it, broken))
            .Where(static it => it.Written > 0)];
        Assert.NotEmpty(ends);
        return ends.Any(static it => GroupHistory.Empty.After(it.Announced, KeyGroups.None) is var history
                && (history.At(it.Deleted) is null || history.At(it.Written) is not null))
            || ends.DistinctBy(static it => (it.Deleted, it.FirstBarrier, it.Written)).Any(log =>
                Reach([default(Standby)], it => Next(it, log, broken))
                    .Any(it => it.IsWrong || (!it.HasWritten && !Next(it, log, broken).Any())));
    }

    private static HashSet<T> Reach<T>(IEnumerable<T> starts, Func<T, IEnumerable<T>> next)
    {
        HashSet<T> seen = [.. starts];
        for (var open = new Stack<T>(seen); open.TryPop(out T? state);)
            foreach (T each in next(state).Where(seen.Add)) open.Push(each);
        return seen;
    }

    private static IEnumerable<Source> Next(Source it, Rule broken)
    {
        int barrier = 1 + (broken == Rule.AboveAllStamps ? it.Clock0 : Math.Max(it.Clock0, Math.Max(it.Deleted, it.Heard)));
        if (it.Round == 0) yield return it with { Round = 1, Heard = it.Clock2 };
        if (it.Round == 1) yield return it with { Round = 2, Clock0 = barrier, FirstBarrier = Math.Min(it.FirstBarrier, barrier) };
        if (it.Round == 2 && (!it.IsOpen || broken == Rule.OpenNodeRefuses))
            yield return it with { Round = 3, Clock2 = broken == Rule.PassBeforeOpening ? it.Clock2 : Math.Max(it.Clock2, it.Clock0 + 1) };
        if (it.Round == 3) yield return it with { Round = 4, Announced = it.Clock0 };
        if (it.Failovers < 2) yield return it with { Round = 0, Failovers = it.Failovers + 1 };
        if (it.Announced > 0) yield return it with { IsOpen = true };
        if (it is { IsOpen: true, Written: 0 }) yield return it with { Written = it.Clock2 };
    }

    private static IEnumerable<Standby> Next(Standby it, Source log, Rule broken)
    {
        bool waits = !it.HasGroups && it.Stored0 + 1 == log.FirstBarrier;
        int limit = Math.Min(it.Stored0, it.StoredOthers);
        if (it.Stored0 < log.Written && (!waits || broken == Rule.StandbyWaitsAtBarrier)) yield return it with { Stored0 = it.Stored0 + 1 };
        if (it.StoredOthers < log.Written - (it.HasGroups ? 0 : 1)) yield return it with { StoredOthers = it.StoredOthers + 1 };
        if (it.Applied < limit)
        {
            int stamp = it.Applied + 1;
            yield return it with { Applied = stamp, IsWrong = stamp == log.Deleted && it.HasGroups, HasWritten = stamp == log.Written };
        }

        if (waits && (it.Applied == it.Stored0 || broken == Rule.StandbyAppliesFirst)) yield return it with { HasGroups = true };
    }

    private readonly record struct Source(
        int Clock0, int Deleted, int Clock2, int Round = 0, int Heard = 0, int FirstBarrier = int.MaxValue, int Announced = 0,
        bool IsOpen = false, int Written = 0, int Failovers = 0);

    private readonly record struct Standby(int Stored0, int StoredOthers, int Applied, bool HasGroups, bool HasWritten, bool IsWrong);
}
